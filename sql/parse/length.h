// A bound on the tokens of a text. The scanner, the grammar and the analyzer take hundreds of bytes
// for each token, so tokens are counted first, without memory.
#pragma once

#include <string_view>

#include "base/status.h"

namespace quorate::sql {

inline constexpr size_t kTokensMax = 4'000'000;

// A word, a quoted text, a comment and any other character count as one. Never fewer than the
// grammar reads.
size_t count_tokens(std::string_view sql);
// 54000 beyond kTokensMax. 54001 for thousands of operators or comments with nothing between them,
// which take the scanner time in the square of their number.
Status check_length(std::string_view sql);
// About what libpg_query allocates for the text. It calls malloc, so no session is charged for that.
size_t library_bytes(std::string_view sql);

}  // namespace quorate::sql
