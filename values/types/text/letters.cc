#include "values/types/text/letters.h"

#include <unicode/uchar.h>

#include <algorithm>

#include "base/work_meter.h"
#include "values/types/scan.h"

namespace quorate::sql {
namespace {

constexpr char32_t kAsciiEnd = 0x80;

bool in_unicode_14(char32_t c) {
  UVersionInfo age;
  u_charAge(static_cast<UChar32>(c), age);
  return age[0] != 0 && age[0] <= 14;
}

// Later versions of Unicode add case pairs, also for old characters. Stored keys must not follow.
char32_t mapped_in_unicode_14(char32_t c, UChar32 by_icu) {
  const auto mapped = static_cast<char32_t>(by_icu);
  return mapped == c || (in_unicode_14(c) && in_unicode_14(mapped)) ? mapped : c;
}

// Letters that Unicode 15 added to these classes, though the characters are older.
bool is_later_letter(char32_t c) {
  constexpr char32_t kLater[] = {0x0c04, 0x0f82, 0x0f83, 0x11080, 0x11081};
  return std::find(std::begin(kLater), std::end(kLater), c) != std::end(kLater);
}
bool is_later_lower(char32_t c) {
  constexpr char32_t kLater[] = {0x10fc, 0xa7f2, 0xa7f3, 0xa7f4, 0xab69};
  return std::find(std::begin(kLater), std::end(kLater), c) != std::end(kLater);
}

// Digits of other scripts count as letters, as in the C library.
bool is_letter(char32_t c) {
  const auto u = static_cast<UChar32>(c);
  if (c < kAsciiEnd) return is_alpha(static_cast<char>(c));
  return (u_isUAlphabetic(u) || u_charType(u) == U_DECIMAL_DIGIT_NUMBER) && !is_later_letter(c) &&
         in_unicode_14(c);
}
bool is_ascii_digit(char32_t c) { return c >= '0' && c <= '9'; }
bool is_title(char32_t c) { return u_charType(static_cast<UChar32>(c)) == U_TITLECASE_LETTER; }
bool is_upper(char32_t c) {
  return (u_isUUppercase(static_cast<UChar32>(c)) || is_title(c)) && in_unicode_14(c);
}
bool is_lower(char32_t c) {
  // Of the title case letters those that stand for two letters have both cases.
  return (u_isULowercase(static_cast<UChar32>(c)) || (is_title(c) && c < 0x1000)) &&
         !is_later_lower(c) && in_unicode_14(c);
}
bool is_space(char32_t c) {
  // Blanks that don't let a line break are none here, nor is the next-line control.
  return u_isUWhiteSpace(static_cast<UChar32>(c)) && c != 0x85 && c != 0xa0 && c != 0x2007 &&
         c != 0x202f;
}
bool is_print(char32_t c) {
  const int8_t type = u_charType(static_cast<UChar32>(c));
  return type != U_UNASSIGNED && type != U_CONTROL_CHAR && type != U_LINE_SEPARATOR &&
         type != U_PARAGRAPH_SEPARATOR && in_unicode_14(c);
}
bool is_hex_digit(char32_t c) {
  return is_ascii_digit(c) || (c >= 'a' && c <= 'f') || (c >= 'A' && c <= 'F');
}

bool is_in_icu_class(LetterClass k, UChar32 c) {
  switch (k) {
    case LetterClass::kAlpha:
      return u_isalpha(c) != 0;
    case LetterClass::kAlnum:
      return u_isalnum(c) != 0;
    case LetterClass::kWord:
      return c == '_' || u_isalnum(c) != 0;
    case LetterClass::kUpper:
      return u_isupper(c) != 0;
    case LetterClass::kLower:
      return u_islower(c) != 0;
    case LetterClass::kSpace:
      return u_isspace(c) != 0;
    case LetterClass::kPrint:
      return u_isprint(c) != 0;
    case LetterClass::kGraph:
      return u_isgraph(c) != 0;
    case LetterClass::kPunct:
      return u_ispunct(c) != 0;
    case LetterClass::kDigit:
      return u_isdigit(c) != 0;
    default:
      return false;
  }
}

constexpr size_t kAsciiRunMax = 4096;

// `map` must give ASCII for ASCII.
template <class Map>
std::string map_text(std::string_view s, Map map) {
  // A leading run of ASCII is mapped in place, in a loop without calls.
  const std::string_view ascii = s.substr(0, kAsciiRunMax);
  std::string out(ascii.begin(),
                  std::ranges::find_if(ascii, [](char c) { return (c & 0x80) != 0; }));
  count_work(kByteWork * out.size());
  for (char& c : out) c = static_cast<char>(map(static_cast<char32_t>(c) & 0x7f));
  s.remove_prefix(out.size());
  out.reserve(out.size() + s.size());
  for (size_t size = 0; !s.empty(); s.remove_prefix(size)) {
    count_work(kItemWork);
    put_character(map(first_character(s, &size)), out);
  }
  return out;
}

}  // namespace

char32_t first_character(std::string_view s, size_t* size) {
  const auto first = static_cast<unsigned char>(s[0]);
  const size_t wanted = first < 0xc0 ? 1 : first < 0xe0 ? 2 : first < 0xf0 ? 3 : 4;
  *size = std::min(wanted, s.size());
  if (*size == 1) return first;
  char32_t c = first & (0x7f >> wanted);
  for (size_t i = 1; i < *size; ++i) c = c << 6 | (static_cast<unsigned char>(s[i]) & 0x3f);
  return c;
}

void put_character(char32_t c, std::string& out) {
  const auto put = [&](char32_t byte) { out.push_back(static_cast<char>(byte)); };
  if (c < 0x80) {
    put(c);
  } else if (c < 0x800) {
    put(0xc0 | c >> 6), put(0x80 | (c & 0x3f));
  } else if (c < 0x10000) {
    put(0xe0 | c >> 12), put(0x80 | (c >> 6 & 0x3f)), put(0x80 | (c & 0x3f));
  } else {
    put(0xf0 | c >> 18), put(0x80 | (c >> 12 & 0x3f)), put(0x80 | (c >> 6 & 0x3f)),
        put(0x80 | (c & 0x3f));
  }
}

char32_t lower_character(char32_t c, Alphabet alphabet) {
  if (c < kAsciiEnd) return static_cast<char32_t>(to_lower(static_cast<char>(c)));
  if (alphabet == Alphabet::kAscii) return c;
  return mapped_in_unicode_14(c, u_tolower(static_cast<UChar32>(c)));
}

char32_t upper_character(char32_t c, Alphabet alphabet) {
  if (c < kAsciiEnd) return c >= 'a' && c <= 'z' ? c - 32 : c;
  if (alphabet == Alphabet::kAscii) return c;
  return mapped_in_unicode_14(c, u_toupper(static_cast<UChar32>(c)));
}

bool is_in_class(LetterClass k, char32_t c, Alphabet alphabet) {
  switch (k) {
    case LetterClass::kAscii:
      return c < kAsciiEnd;
    case LetterClass::kBlank:
      return c == ' ' || c == '\t';
    case LetterClass::kControl:
      return c < 0x20 || (c >= 0x7f && c < 0xa0);
    case LetterClass::kHexDigit:
      return is_hex_digit(c);
    default:
      break;
  }
  if (alphabet == Alphabet::kIcu) return is_in_icu_class(k, static_cast<UChar32>(c));
  if (alphabet == Alphabet::kAscii && c >= kAsciiEnd) return false;
  switch (k) {
    case LetterClass::kDigit:
      return is_ascii_digit(c);
    case LetterClass::kAlpha:
      return is_letter(c);
    case LetterClass::kAlnum:
      return is_letter(c) || is_ascii_digit(c);
    case LetterClass::kWord:
      return c == '_' || is_letter(c) || is_ascii_digit(c);
    case LetterClass::kUpper:
      return is_upper(c);
    case LetterClass::kLower:
      return is_lower(c);
    case LetterClass::kSpace:
      return is_space(c);
    case LetterClass::kPrint:
      return is_print(c);
    case LetterClass::kGraph:
      return is_print(c) && !is_space(c);
    case LetterClass::kPunct:
      return is_print(c) && !is_space(c) && !is_letter(c) && !is_ascii_digit(c);
    default:
      return false;
  }
}

std::string lower_text(std::string_view s, Alphabet alphabet) {
  return map_text(s, [&](char32_t c) { return lower_character(c, alphabet); });
}

std::string upper_text(std::string_view s, Alphabet alphabet) {
  return map_text(s, [&](char32_t c) { return upper_character(c, alphabet); });
}

std::string capitalized_text(std::string_view s, Alphabet alphabet) {
  bool inside = false;
  return map_text(s, [&](char32_t c) {
    c = inside ? lower_character(c, alphabet) : upper_character(c, alphabet);
    inside = is_in_class(LetterClass::kAlnum, c, alphabet);
    return c;
  });
}

}  // namespace quorate::sql
