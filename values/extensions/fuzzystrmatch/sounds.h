// Codes for how an English word or name sounds. They look at the letters of ASCII alone.
#pragma once

#include <array>
#include <string>
#include <string_view>

namespace quorate::sql::fuzzystrmatch {

// A letter and three digits. Empty for a text without letters.
std::string soundex(std::string_view text);
// Lawrence Philips's Metaphone, in PostgreSQL's variant.
std::string metaphone(std::string_view text, size_t size_max);
// His Double Metaphone: the usual and the alternative sound, each of up to four characters.
std::array<std::string, 2> double_metaphone(std::string_view text);

// A text in upper case with a position in it, around which the rules look.
class Spelling {
 public:
  explicit Spelling(std::string_view text);

  // The character at this distance from the position; 0 outside the text.
  char operator[](int offset) const;
  // Whether that character is one of these.
  bool is(int offset, std::string_view letters) const;
  // Whether one of the words, which are separated by '|', begins there.
  bool has(int offset, std::string_view words) const;

  std::string text;
  int at = 0;
};

}  // namespace quorate::sql::fuzzystrmatch
