// What the patterns of dates and of numbers have in common.
#pragma once

#include <algorithm>
#include <string_view>

#include "values/types/scan.h"
#include "values/types/text/letters.h"

namespace quorate::sql {

// Removes the first character, if there is one, and returns it.
inline std::string_view take_character(std::string_view& text) {
  const std::string_view first = text.substr(0, next_character(text, 0));
  text.remove_prefix(first.size());
  return first;
}

inline bool take_prefix(std::string_view& text, std::string_view prefix) {
  if (!text.starts_with(prefix)) return false;
  text.remove_prefix(prefix.size());
  return true;
}

// Removes `keyword` if the text starts with it, spelled as given or all in lower case.
inline bool take_keyword(std::string_view& text, std::string_view keyword) {
  const std::string_view start = text.substr(0, keyword.size());
  if (start != keyword && !std::ranges::equal(start, keyword, {}, {}, to_lower)) return false;
  text.remove_prefix(start.size());
  return true;
}

// Removes one character or one quoted string, and calls emit(character, quoted) for what it holds.
template <typename Emit>
void take_literal(std::string_view& pattern, Emit emit) {
  if (!take_prefix(pattern, "\"")) {
    if (pattern.starts_with("\\\"")) pattern.remove_prefix(1);
    if (!pattern.empty()) emit(take_character(pattern), false);
    return;
  }
  while (!pattern.empty() && !take_prefix(pattern, "\"")) {
    if (pattern.size() > 1) take_prefix(pattern, "\\");
    emit(take_character(pattern), true);
  }
}

// "ST" for "21". `number` ends with a digit.
inline std::string_view ordinal_suffix(std::string_view number, bool lower) {
  const bool teen = number.size() > 1 && number[number.size() - 2] == '1';
  const auto last = static_cast<size_t>(number.back() - '0');
  return std::string_view(lower ? "thstndrd" : "THSTNDRD")
      .substr(teen || last > 3 ? 0 : last * 2, 2);
}

}  // namespace quorate::sql
