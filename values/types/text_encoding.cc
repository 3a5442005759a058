#include "values/types/text_encoding.h"

#include <unicode/ucnv.h>
#include <unicode/unistr.h>
#include <unicode/utf16.h>

#include <algorithm>

#include "base/memory.h"
#include "fmt/format.h"
#include "values/types/scan.h"

namespace quorate::sql {
namespace {

constexpr Encoding kEncodings[] = {
    {"UTF8", "UTF-8"},
    {"SQL_ASCII", ""},
    {"EUC_JP", "EUC-JP"},
    {"EUC_CN", "GB2312"},
    {"EUC_KR", "EUC-KR"},
    {"EUC_TW", "EUC-TW"},
    {"EUC_JIS_2004", ""},
    {"MULE_INTERNAL", ""},
    {"LATIN1", "ISO-8859-1"},
    {"LATIN2", "ISO-8859-2"},
    {"LATIN3", "ISO-8859-3"},
    {"LATIN4", "ISO-8859-4"},
    {"LATIN5", "ISO-8859-9"},
    {"LATIN6", "ISO-8859-10"},
    {"LATIN7", "ISO-8859-13"},
    {"LATIN8", "ISO-8859-14"},
    {"LATIN9", "ISO-8859-15"},
    {"LATIN10", ""},
    {"ISO_8859_5", "ISO-8859-5"},
    {"ISO_8859_6", "ISO-8859-6"},
    {"ISO_8859_7", "ISO-8859-7"},
    {"ISO_8859_8", "ISO-8859-8"},
    {"WIN866", "IBM866"},
    {"WIN874", "windows-874"},
    {"WIN1250", "windows-1250"},
    {"WIN1251", "windows-1251"},
    {"WIN1252", "windows-1252"},
    {"WIN1253", "windows-1253"},
    {"WIN1254", "windows-1254"},
    {"WIN1255", "windows-1255"},
    {"WIN1256", "windows-1256"},
    {"WIN1257", "windows-1257"},
    {"WIN1258", "windows-1258"},
    {"KOI8R", "KOI8-R"},
    {"KOI8U", "KOI8-U"},
    {"SJIS", "windows-932"},
    {"SHIFT_JIS_2004", ""},
    {"BIG5", "windows-950"},
    {"GBK", "windows-936"},
    {"UHC", "windows-949"},
    {"GB18030", "GB18030"},
    {"JOHAB", ""},
};

// Other names, without case and punctuation.
constexpr std::pair<std::string_view, std::string_view> kAliases[] = {
    {"abc", "WIN1258"},         {"alt", "WIN866"},          {"iso88591", "LATIN1"},
    {"iso885910", "LATIN6"},    {"iso885913", "LATIN7"},    {"iso885914", "LATIN8"},
    {"iso885915", "LATIN9"},    {"iso885916", "LATIN10"},   {"iso88592", "LATIN2"},
    {"iso88593", "LATIN3"},     {"iso88594", "LATIN4"},     {"iso88599", "LATIN5"},
    {"koi8", "KOI8R"},          {"mskanji", "SJIS"},        {"shiftjis", "SJIS"},
    {"tcvn", "WIN1258"},        {"tcvn5712", "WIN1258"},    {"unicode", "UTF8"},
    {"vscii", "WIN1258"},       {"win", "WIN1251"},         {"win932", "SJIS"},
    {"win936", "GBK"},          {"win949", "UHC"},          {"win950", "BIG5"},
    {"windows1250", "WIN1250"}, {"windows1251", "WIN1251"}, {"windows1252", "WIN1252"},
    {"windows1253", "WIN1253"}, {"windows1254", "WIN1254"}, {"windows1255", "WIN1255"},
    {"windows1256", "WIN1256"}, {"windows1257", "WIN1257"}, {"windows1258", "WIN1258"},
    {"windows866", "WIN866"},   {"windows874", "WIN874"},   {"windows932", "SJIS"},
    {"windows936", "GBK"},      {"windows949", "UHC"},      {"windows950", "BIG5"},
};

std::string plain(std::string_view name) {
  std::string out;
  for (char c : name) {
    if (is_alpha(c) || is_digit(c)) out.push_back(to_lower(c));
  }
  return out;
}

std::string shown(BytesView bytes) {
  std::string out;
  for (char c : bytes)
    out += fmt::format("{}0x{:02x}", out.empty() ? "" : " ", static_cast<unsigned char>(c));
  return out;
}

Status no_equivalent(BytesView bytes, std::string_view from, std::string_view to) {
  return invalid_argument(fmt::format("character with byte sequence {} in encoding \"{}\" has no "
                                      "equivalent in encoding \"{}\"",
                                      shown(bytes), from, to),
                          sqlstate::kUntranslatableCharacter);
}

void append_utf8(std::u16string_view text, Bytes& out) {
  icu::UnicodeString(false, text.data(), static_cast<int32_t>(text.size())).toUTF8String(out);
}

}  // namespace

const Encoding* find_encoding(std::string_view name) {
  const std::string wanted = plain(name);
  if (wanted.empty()) return nullptr;
  std::string_view official;
  for (auto [alias, encoding] : kAliases) {
    if (alias == wanted) official = encoding;
  }
  for (const Encoding& e : kEncodings) {
    if (e.name == official || plain(e.name) == wanted) return &e;
  }
  return nullptr;
}

void EncodingConverter::Close::operator()(UConverter* c) const { ucnv_close(c); }

Result<EncodingConverter> EncodingConverter::open(const Encoding& encoding) {
  if (encoding.icu.empty())
    return unimplemented(fmt::format("conversion of the encoding {}", encoding.name));
  UErrorCode error = U_ZERO_ERROR;
  UConverter* c = ucnv_open(std::string(encoding.icu).c_str(), &error);
  if (error == U_MEMORY_ALLOCATION_ERROR) return out_of_memory();
  if (U_FAILURE(error))
    return unimplemented(fmt::format("conversion of the encoding {}", encoding.name));
  EncodingConverter out(encoding, c);
  ucnv_setToUCallBack(c, UCNV_TO_U_CALLBACK_STOP, nullptr, nullptr, nullptr, &error);
  ucnv_setFromUCallBack(c, UCNV_FROM_U_CALLBACK_STOP, nullptr, nullptr, nullptr, &error);
  if (U_FAILURE(error)) return internal_error("could not set the encoding converter's callback");
  return out;
}

Status EncodingConverter::decode(BytesView bytes, bool end, Bytes& out) {
  text_.resize(bytes.size() * 2 + 16);
  const char* from = bytes.data();
  char16_t* to = text_.data();
  UErrorCode error = U_ZERO_ERROR;
  ucnv_toUnicode(converter_.get(), &to, text_.data() + text_.size(), &from,
                 bytes.data() + bytes.size(), nullptr, end, &error);
  std::u16string_view text(text_.data(), static_cast<size_t>(to - text_.data()));
  // The library gives the bytes that a Windows code page leaves free as control characters.
  if (encoding_->name.starts_with("WIN")) {
    const auto free =
        std::find_if(text.begin(), text.end(), [](char16_t c) { return c >= 0x80 && c < 0xa0; });
    if (free != text.end()) {
      append_utf8(text.substr(0, static_cast<size_t>(free - text.begin())), out);
      const char byte = static_cast<char>(*free);
      return no_equivalent({&byte, 1}, encoding_->name, "UTF8");
    }
  }
  append_utf8(text, out);
  if (U_SUCCESS(error)) return {};
  char bad[32];
  int8_t size = sizeof bad;
  UErrorCode ignored = U_ZERO_ERROR;
  ucnv_getInvalidChars(converter_.get(), bad, &size, &ignored);
  const BytesView sequence(bad, U_SUCCESS(ignored) ? static_cast<size_t>(size) : 0);
  if (error == U_INVALID_CHAR_FOUND) return no_equivalent(sequence, encoding_->name, "UTF8");
  return invalid_argument(fmt::format("invalid byte sequence for encoding \"{}\": {}",
                                      encoding_->name, shown(sequence)),
                          sqlstate::kCharacterNotInRepertoire);
}

Status EncodingConverter::encode(BytesView text, Bytes& out) {
  const icu::UnicodeString wide =
      icu::UnicodeString::fromUTF8({text.data(), static_cast<int32_t>(text.size())});
  const char16_t* from = wide.getBuffer();
  const char16_t* const from_end = from + wide.length();
  UErrorCode error = U_ZERO_ERROR;
  do {
    char buffer[1024];
    char* to = buffer;
    error = U_ZERO_ERROR;
    ucnv_fromUnicode(converter_.get(), &to, buffer + sizeof buffer, &from, from_end, nullptr, true,
                     &error);
    out.append(buffer, static_cast<size_t>(to - buffer));
  } while (error == U_BUFFER_OVERFLOW_ERROR);
  if (U_SUCCESS(error)) return {};
  char16_t bad[8];
  int8_t size = std::size(bad);
  UErrorCode ignored = U_ZERO_ERROR;
  ucnv_getInvalidUChars(converter_.get(), bad, &size, &ignored);
  ucnv_resetFromUnicode(converter_.get());
  Bytes character;
  append_utf8({bad, U_SUCCESS(ignored) ? static_cast<size_t>(size) : 0}, character);
  return no_equivalent(character, "UTF8", encoding_->name);
}

}  // namespace quorate::sql
