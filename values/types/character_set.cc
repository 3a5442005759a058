#include "values/types/character_set.h"

#include <unicode/ucnv.h>

#include <algorithm>
#include <array>
#include <memory>

#include "base/work_meter.h"
#include "fmt/format.h"
#include "values/types/letters.h"
#include "values/types/scan.h"
#include "values/types/text_io.h"

namespace quorate::sql {
namespace {

constexpr int kSqlAscii = 0, kUtf8 = 6;

struct Known {
  CharacterSet set;
  std::string_view aliases;   // in lower case, letters and digits only, as names are compared
  const char* icu = nullptr;  // what ICU calls it; null: not converted
};

constexpr Known kKnown[] = {
    {{0, "SQL_ASCII"}, ""},
    {{1, "EUC_JP"}, ""},
    {{2, "EUC_CN"}, ""},
    {{3, "EUC_KR"}, ""},
    {{4, "EUC_TW"}, ""},
    {{5, "EUC_JIS_2004"}, ""},
    {{6, "UTF8"}, "unicode"},
    {{7, "MULE_INTERNAL"}, ""},
    {{8, "LATIN1"}, "iso88591", "ISO-8859-1"},
    {{9, "LATIN2"}, "iso88592", "ISO-8859-2"},
    {{10, "LATIN3"}, "iso88593", "ISO-8859-3"},
    {{11, "LATIN4"}, "iso88594", "ISO-8859-4"},
    {{12, "LATIN5"}, "iso88599", "ISO-8859-9"},
    {{13, "LATIN6"}, "iso885910", "ISO-8859-10"},
    {{14, "LATIN7"}, "iso885913", "ISO-8859-13"},
    {{15, "LATIN8"}, "iso885914", "ISO-8859-14"},
    {{16, "LATIN9"}, "iso885915", "ISO-8859-15"},
    {{17, "LATIN10"}, "iso885916"},
    {{18, "WIN1256"}, "windows1256", "windows-1256"},
    {{19, "WIN1258"}, "abc tcvn tcvn5712 vscii windows1258", "windows-1258"},
    {{20, "WIN866"}, "alt windows866", "IBM866"},
    {{21, "WIN874"}, "windows874", "windows-874"},
    {{22, "KOI8R"}, "koi8", "KOI8-R"},
    {{23, "WIN1251"}, "win windows1251", "windows-1251"},
    {{24, "WIN1252"}, "windows1252", "windows-1252"},
    {{25, "ISO_8859_5"}, "", "ISO-8859-5"},
    {{26, "ISO_8859_6"}, "", "ISO-8859-6"},
    {{27, "ISO_8859_7"}, "", "ISO-8859-7"},
    {{28, "ISO_8859_8"}, "", "ISO-8859-8"},
    {{29, "WIN1250"}, "windows1250", "windows-1250"},
    {{30, "WIN1253"}, "windows1253", "windows-1253"},
    {{31, "WIN1254"}, "windows1254", "windows-1254"},
    {{32, "WIN1255"}, "windows1255", "windows-1255"},
    {{33, "WIN1257"}, "windows1257", "windows-1257"},
    {{34, "KOI8U"}, "", "KOI8-U"},
    {{35, "SJIS"}, "mskanji shiftjis win932 windows932"},
    {{36, "BIG5"}, "win950 windows950"},
    {{37, "GBK"}, "win936 windows936"},
    {{38, "UHC"}, "win949 windows949"},
    {{39, "GB18030"}, ""},
    {{40, "JOHAB"}, ""},
    {{41, "SHIFT_JIS_2004"}, ""},
};
constexpr size_t kCount = std::size(kKnown);

std::string plain_name(std::string_view name) {
  std::string out;
  for (char c : name)
    if (is_alpha(c) || is_digit(c)) out.push_back(to_lower(c));
  return out;
}

// What the upper half of a set stands for; 0: nothing.
using UpperHalf = std::array<char32_t, 128>;

UpperHalf read_upper_half(const char* icu) {
  UpperHalf out{};
  UErrorCode error = U_ZERO_ERROR;
  const std::unique_ptr<UConverter, void (*)(UConverter*)> converter(ucnv_open(icu, &error),
                                                                     ucnv_close);
  ucnv_setToUCallBack(converter.get(), UCNV_TO_U_CALLBACK_STOP, nullptr, nullptr, nullptr, &error);
  CHECK_MSG(U_SUCCESS(error), icu);
  // Windows' sets have holes, which ICU fills with controls and private characters.
  const bool holes = std::string_view(icu).starts_with("windows");
  for (size_t i = 0; i < out.size(); ++i) {
    const auto byte = static_cast<char>(0x80 + i);
    UChar c[4];
    error = U_ZERO_ERROR;
    if (ucnv_toUChars(converter.get(), c, 4, &byte, 1, &error) != 1 || U_FAILURE(error)) continue;
    if (holes && (c[0] < 0xa0 || (c[0] >= 0xe000 && c[0] < 0xf900))) continue;
    if (std::string_view(icu) == "windows-1253" && c[0] == 0xaa) continue;
    out[i] = c[0];
  }
  return out;
}

// Read once, at the first use.
const UpperHalf* upper_half(const CharacterSet& set) {
  static const auto halves = [] {
    std::array<UpperHalf, kCount> all{};
    for (size_t i = 0; i < kCount; ++i)
      if (kKnown[i].icu != nullptr) all[i] = read_upper_half(kKnown[i].icu);
    return all;
  }();
  const auto i = static_cast<size_t>(set.number);
  return kKnown[i].icu == nullptr ? nullptr : &halves[i];
}

Status not_converted(const CharacterSet& set) {
  return unimplemented(fmt::format("the character set {}", set.name));
}

Status unmapped_character(std::string_view character, std::string_view from, std::string_view to) {
  std::string bytes;
  for (const char c : character)
    bytes += fmt::format("{}0x{:02x}", bytes.empty() ? "" : " ", static_cast<unsigned char>(c));
  return invalid_argument(
      fmt::format(
          "character with byte sequence {} in encoding \"{}\" has no equivalent in encoding \"{}\"",
          bytes, from, to),
      sqlstate::kUntranslatableCharacter);
}

}  // namespace

const CharacterSet* find_character_set(std::string_view name) {
  const std::string wanted = plain_name(name);
  if (wanted.empty()) return nullptr;
  for (const Known& k : kKnown) {
    if (wanted == plain_name(k.set.name)) return &k.set;
    for (std::string_view rest = k.aliases; !rest.empty();) {
      const std::string_view alias = rest.substr(0, rest.find(' '));
      if (wanted == alias) return &k.set;
      rest.remove_prefix(std::min(alias.size() + 1, rest.size()));
    }
  }
  return nullptr;
}

const CharacterSet* find_character_set(int number) {
  return number >= 0 && number < static_cast<int>(kCount) ? &kKnown[number].set : nullptr;
}

Result<std::string> decode_text(const CharacterSet& from, BytesView bytes) {
  if (from.number == kUtf8 || from.number == kSqlAscii) {
    RETURN_IF_ERROR(check_utf8(bytes));
    return copy_counted(bytes);
  }
  const UpperHalf* upper = upper_half(from);
  if (upper == nullptr) return not_converted(from);
  std::string out;
  out.reserve(bytes.size());
  for (const char& c : bytes) {
    count_work(kByteWork);
    const auto byte = static_cast<unsigned char>(c);
    if (byte == 0) {
      return invalid_argument(
          fmt::format("invalid byte sequence for encoding \"{}\": 0x00", from.name),
          sqlstate::kCharacterNotInRepertoire);
    }
    const char32_t character = byte < 0x80 ? byte : (*upper)[byte - 0x80];
    if (character == 0) return unmapped_character({&c, 1}, from.name, "UTF8");
    put_character(character, out);
  }
  return out;
}

Result<Bytes> encode_text(const CharacterSet& to, std::string_view text) {
  if (to.number == kUtf8 || to.number == kSqlAscii) return copy_counted(text);
  const UpperHalf* upper = upper_half(to);
  if (upper == nullptr) return not_converted(to);
  Bytes out;
  out.reserve(text.size());
  for (size_t size = 0; !text.empty(); text.remove_prefix(size)) {
    count_work(kItemWork);
    const char32_t c = first_character(text, &size);
    if (c < 0x80) {
      out.push_back(static_cast<char>(c));
      continue;
    }
    const auto* at = std::find(upper->begin(), upper->end(), c);
    if (at == upper->end()) return unmapped_character(text.substr(0, size), "UTF8", to.name);
    out.push_back(static_cast<char>(0x80 + (at - upper->begin())));
  }
  return out;
}

}  // namespace quorate::sql
