// Characters of UTF-8 text and what PostgreSQL knows of them in a database whose lc_ctype is
// C.UTF-8: one code point maps to one, so upper('ß') stays 'ß'. Classes are those of Unicode 14,
// whatever newer tables the linked ICU has, so that all nodes agree.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace quorate::sql {

// Which letters have two cases and belong to classes: collation "C" knows those of ASCII alone, and
// ICU's collations go by ICU's own classes.
enum class Alphabet : uint8_t { kUnicode, kAscii, kIcu };

// [[:alpha:]] and the others of a regular expression; kWord is \w.
enum class LetterClass : uint8_t {
  kAlnum,
  kAlpha,
  kAscii,
  kBlank,
  kControl,
  kDigit,
  kGraph,
  kLower,
  kPrint,
  kPunct,
  kSpace,
  kUpper,
  kHexDigit,
  kWord
};

// The first character of `s`, which is valid UTF-8 and not empty, and how many bytes it has.
char32_t first_character(std::string_view s, size_t* size);
// Where the character behind, or before, the one at `at` begins.
inline size_t next_character(std::string_view s, size_t at) {
  ++at;
  while (at < s.size() && (static_cast<unsigned char>(s[at]) & 0xc0) == 0x80) ++at;
  return at;
}
inline size_t previous_character(std::string_view s, size_t at) {
  --at;
  while (at > 0 && (static_cast<unsigned char>(s[at]) & 0xc0) == 0x80) --at;
  return at;
}
void put_character(char32_t c, std::string& out);

char32_t lower_character(char32_t c, Alphabet alphabet = Alphabet::kUnicode);
char32_t upper_character(char32_t c, Alphabet alphabet = Alphabet::kUnicode);
bool is_in_class(LetterClass k, char32_t c, Alphabet alphabet = Alphabet::kUnicode);

std::string lower_text(std::string_view s, Alphabet alphabet = Alphabet::kUnicode);
std::string upper_text(std::string_view s, Alphabet alphabet = Alphabet::kUnicode);
// The first letter of each word in upper case, the others in lower case.
std::string capitalized_text(std::string_view s, Alphabet alphabet = Alphabet::kUnicode);

}  // namespace quorate::sql
