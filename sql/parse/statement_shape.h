// What remains of a statement's text without its constants and comments.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace quorate::sql {

struct StatementShape {
  static constexpr size_t kTextBytesMax = 2048;
  std::string text;  // "SELECT a FROM t WHERE id = $1"
  uint64_t id = 0;   // never 0; independent of spacing and of the case of unquoted words
};

// Strings of every kind become $n, and with `numbers` so do numbers. Takes any text.
StatementShape statement_shape(std::string_view sql, bool numbers);
// The text with '?' for each string.
std::string without_strings(std::string_view text);

// Whether it seems to begin or end with a /* comment */. Looks at the two ends only.
bool has_outer_comment(std::string_view sql);
// The part of `sql` between such comments.
std::string_view without_outer_comments(std::string_view sql);

}  // namespace quorate::sql
