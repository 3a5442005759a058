// Text of the assessed schema in a report. Whoever may create an object chooses its name, and must not
// be able to steer the reader's terminal or to add lines.
#pragma once

#include <string>
#include <string_view>

namespace quorate::server {

// With each control character as \XXXX, and each byte that is not UTF-8 as U+FFFD in that form.
std::string printable(std::string_view text);
// A name or a string as SQL writes it between these quotes, without a control character.
std::string printable_sql(std::string_view text, char quote);

}  // namespace quorate::server
