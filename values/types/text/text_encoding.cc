#include "values/types/text/text_encoding.h"

#include <algorithm>

#include "base/work_meter.h"
#include "fmt/format.h"
#include "values/types/scan.h"
#include "values/types/text/code_table.h"
#include "values/types/text/letters.h"
#include "values/types/text_io.h"

namespace quorate::sql {
namespace {

// In the order of their numbers.
constexpr Encoding kEncodings[] = {
    {0, "SQL_ASCII", ""},
    {1, "EUC_JP", "", "EUC-JP", CodeForm::kEucJp},
    {2, "EUC_CN", "", "GB2312", CodeForm::kEuc},
    {3, "EUC_KR", "", "EUC-KR", CodeForm::kEuc},
    {4, "EUC_TW", "", "EUC-TW", CodeForm::kEucTw},
    {5, "EUC_JIS_2004", ""},
    {6, "UTF8", "unicode"},
    {7, "MULE_INTERNAL", ""},
    {8, "LATIN1", "iso88591", "ISO-8859-1"},
    {9, "LATIN2", "iso88592", "ISO-8859-2"},
    {10, "LATIN3", "iso88593", "ISO-8859-3"},
    {11, "LATIN4", "iso88594", "ISO-8859-4"},
    {12, "LATIN5", "iso88599", "ISO-8859-9"},
    {13, "LATIN6", "iso885910", "ISO-8859-10"},
    {14, "LATIN7", "iso885913", "ISO-8859-13"},
    {15, "LATIN8", "iso885914", "ISO-8859-14"},
    {16, "LATIN9", "iso885915", "ISO-8859-15"},
    {17, "LATIN10", "iso885916"},
    {18, "WIN1256", "windows1256", "windows-1256"},
    {19, "WIN1258", "abc tcvn tcvn5712 vscii windows1258", "windows-1258"},
    {20, "WIN866", "alt windows866", "IBM866"},
    {21, "WIN874", "windows874", "windows-874"},
    {22, "KOI8R", "koi8", "KOI8-R"},
    {23, "WIN1251", "win windows1251", "windows-1251"},
    {24, "WIN1252", "windows1252", "windows-1252"},
    {25, "ISO_8859_5", "", "ISO-8859-5"},
    {26, "ISO_8859_6", "", "ISO-8859-6"},
    {27, "ISO_8859_7", "", "ISO-8859-7"},
    {28, "ISO_8859_8", "", "ISO-8859-8"},
    {29, "WIN1250", "windows1250", "windows-1250"},
    {30, "WIN1253", "windows1253", "windows-1253"},
    {31, "WIN1254", "windows1254", "windows-1254"},
    {32, "WIN1255", "windows1255", "windows-1255"},
    {33, "WIN1257", "windows1257", "windows-1257"},
    {34, "KOI8U", "", "KOI8-U"},
    {35, "SJIS", "mskanji shiftjis win932 windows932", "windows-932", CodeForm::kShiftJis},
    {36, "BIG5", "win950 windows950", "windows-950", CodeForm::kDoubleByte},
    {37, "GBK", "win936 windows936", "windows-936", CodeForm::kDoubleByte},
    {38, "UHC", "win949 windows949", "windows-949", CodeForm::kDoubleByte},
    {39, "GB18030", "", "GB18030", CodeForm::kGb18030},
    {40, "JOHAB", ""},
    {41, "SHIFT_JIS_2004", ""},
};
static_assert(std::size(kEncodings) == kEncodingCount);

std::string plain_name(std::string_view name) {
  std::string out;
  for (const char c : name)
    if (is_alpha(c) || is_digit(c)) out.push_back(to_lower(c));
  return out;
}

std::string shown_bytes(BytesView bytes) {
  std::string out;
  for (const char c : bytes)
    out += fmt::format("{}0x{:02x}", out.empty() ? "" : " ", static_cast<unsigned char>(c));
  return out;
}

Status no_equivalent(BytesView bytes, std::string_view from, std::string_view to) {
  return invalid_argument(
      fmt::format(
          R"(character with byte sequence {} in encoding "{}" has no equivalent in encoding "{}")",
          shown_bytes(bytes), from, to),
      sqlstate::kUntranslatableCharacter);
}

// Appends the ASCII characters at the start of `*text`, and takes them from it.
void pass_ascii(BytesView* text, Bytes& out) {
  const auto* end =
      std::find_if(text->begin(), text->end(), [](char c) { return c == 0 || (c & 0x80) != 0; });
  const auto size = static_cast<size_t>(end - text->begin());
  append_counted(text->substr(0, size), &out);
  text->remove_prefix(size);
}

// How many bytes the character at the start of `bytes` has, by its first one or two.
size_t character_size(const Encoding& encoding, BytesView bytes) {
  const auto first = static_cast<uint8_t>(bytes[0]);
  if (first < 0x80) return 1;
  if (encoding.is_utf8())
    return first >= 0xf8 ? 1 : first >= 0xf0 ? 4 : first >= 0xe0 ? 3 : first >= 0xc0 ? 2 : 1;
  switch (encoding.form) {
    case CodeForm::kSingleByte:
      return 1;
    case CodeForm::kEuc:
    case CodeForm::kEucJp:
      return first == 0x8f ? 3 : 2;
    case CodeForm::kEucTw:
      return first == 0x8e ? 4 : first == 0x8f ? 3 : 2;
    case CodeForm::kShiftJis:
      return first >= 0xa1 && first <= 0xdf ? 1 : 2;
    case CodeForm::kGb18030:
      return bytes.size() > 1 && is_digit(bytes[1]) ? 4 : 2;
    case CodeForm::kDoubleByte:
      break;
  }
  return 2;
}

// Whether the bytes have the form of a character. It need not be one that is assigned.
bool is_well_formed(const Encoding& encoding, BytesView bytes) {
  const auto in = [bytes](size_t at, int low, int high) {
    return static_cast<uint8_t>(bytes[at]) >= low && static_cast<uint8_t>(bytes[at]) <= high;
  };
  const auto high = [&](size_t at) { return in(at, 0xa1, 0xfe); };
  const size_t size = bytes.size();
  if (encoding.is_utf8()) return check_utf8(bytes).ok();
  if (size == 1) return bytes[0] != 0;
  switch (encoding.form) {
    case CodeForm::kEucJp:
      if (size == 3) return high(1) && high(2);
      if (in(0, 0x8e, 0x8e)) return in(1, 0xa1, 0xdf);
      [[fallthrough]];
    case CodeForm::kEuc:
      return high(0) && high(1);
    case CodeForm::kEucTw:
      return size == 4 ? in(1, 0xa1, 0xa7) && high(2) && high(3) : size == 2 && high(1);
    case CodeForm::kShiftJis:
      return (in(0, 0x81, 0x9f) || in(0, 0xe0, 0xfc)) && in(1, 0x40, 0xfc) && bytes[1] != 0x7f;
    case CodeForm::kGb18030:
      if (size == 4) return in(0, 0x81, 0xfe) && in(2, 0x81, 0xfe) && is_digit(bytes[3]);
      return in(0, 0x81, 0xfe) && in(1, 0x40, 0xfe) && bytes[1] != 0x7f;
    default:
      return bytes[1] != 0 && bytes != "\x8d ";
  }
}

// The character at the start of `bytes`. It is empty if more may come and it is not whole yet.
Result<BytesView> first_code(const Encoding& encoding, BytesView bytes, bool more_may_come) {
  count_work(kItemWork);
  const size_t size = character_size(encoding, bytes);
  if (size > bytes.size() && more_may_come) return BytesView();
  const BytesView code = bytes.substr(0, size);
  if (code.size() == size && is_well_formed(encoding, code)) return code;
  return invalid_argument(fmt::format("invalid byte sequence for encoding \"{}\": {}",
                                      encoding.name, shown_bytes(code)),
                          sqlstate::kCharacterNotInRepertoire);
}

}  // namespace

const Encoding* find_encoding(std::string_view name) {
  const std::string wanted = plain_name(name);
  if (wanted.empty()) return nullptr;
  for (const Encoding& e : kEncodings)
    if (wanted == plain_name(e.name) ||
        fmt::format(" {} ", e.aliases).find(" " + wanted + " ") != std::string::npos)
      return &e;
  return nullptr;
}

const Encoding* find_encoding(int64_t number) {
  return number >= 0 && number < std::ssize(kEncodings) ? &kEncodings[number] : nullptr;
}

Status check_convertible(const Encoding& encoding) {
  if (encoding.is_utf8() || encoding.is_sql_ascii() || encoding.icu != nullptr) return {};
  return unimplemented(fmt::format("conversion of the encoding {}", encoding.name));
}

Status check_text(const Encoding& encoding, BytesView bytes, size_t* used) {
  size_t at = 0;
  for (; at < bytes.size(); ++at) {
    if (bytes[at] != 0 && (bytes[at] & 0x80) == 0) continue;
    if (used != nullptr) *used = at;
    ASSIGN_OR_RETURN(const BytesView code, first_code(encoding, bytes.substr(at), used != nullptr));
    if (code.empty()) break;
    at += code.size() - 1;
  }
  if (used != nullptr) *used = at;
  return {};
}

Status decode_text(const Encoding& from, BytesView bytes, Bytes& out, size_t* used) {
  if (from.is_utf8() || from.is_sql_ascii()) {
    Status valid = check_text(kEncodings[kUtf8Number], bytes, used);
    if (valid.ok() || used != nullptr)
      append_counted(used != nullptr ? bytes.substr(0, *used) : bytes, &out);
    return valid;
  }
  RETURN_IF_ERROR(check_convertible(from));
  const CodeTable& table = CodeTable::of(from);
  BytesView rest = bytes;
  for (pass_ascii(&rest, out); !rest.empty(); pass_ascii(&rest, out)) {
    ASSIGN_OR_RETURN(const BytesView code, first_code(from, rest, used != nullptr));
    if (code.empty()) break;
    const char32_t c = table.character(code);
    if (c == 0) return no_equivalent(code, from.name, "UTF8");
    put_character(c, out);
    rest.remove_prefix(code.size());
  }
  if (used != nullptr) *used = bytes.size() - rest.size();
  return {};
}

Status encode_text(const Encoding& to, std::string_view text, Bytes& out, Unmapped unmapped) {
  if (to.is_utf8() || to.is_sql_ascii()) {
    append_counted(text, &out);
    return {};
  }
  RETURN_IF_ERROR(check_convertible(to));
  const CodeTable& table = CodeTable::of(to);
  for (pass_ascii(&text, out); !text.empty(); pass_ascii(&text, out)) {
    // Messages may quote bytes that are no UTF-8.
    const BytesView character = text.substr(0, next_character(text, 0));
    size_t size = 0;
    if (character[0] == 0) {
      out += character;
    } else if (!check_utf8(character).ok() ||
               !table.put_code(first_character(character, &size), out)) {
      if (unmapped == Unmapped::kFails) return no_equivalent(character, "UTF8", to.name);
      out += '?';
    }
    text.remove_prefix(character.size());
  }
  return {};
}

}  // namespace quorate::sql
