#include "server/assess/report_text.h"

#include <fmt/format.h>

#include "values/types/text/letters.h"
#include "values/types/text_io.h"

namespace quorate::server {
namespace {

// Control characters, separators of lines, and what changes the direction of text.
bool steers_terminal(char32_t c) {
  return c < 0x20 || (c >= 0x7f && c <= 0x9f) || c == 0x61c || c == 0x200e || c == 0x200f ||
         (c >= 0x2028 && c <= 0x202e) || (c >= 0x2066 && c <= 0x2069);
}

}  // namespace

std::string printable(std::string_view text) {
  std::string out;
  for (size_t size = 0; !text.empty(); text.remove_prefix(size)) {
    const char32_t c = sql::first_character(text, &size);
    if (!sql::check_utf8(text.substr(0, size)).ok()) {
      out += "\\FFFD";
      size = 1;
    } else if (steers_terminal(c)) {
      out += fmt::format("\\{:04X}", static_cast<uint32_t>(c));
    } else {
      out += text.substr(0, size);
    }
  }
  return out;
}

std::string printable_sql(std::string_view text, char quote) {
  const bool escapes = text.find('\\') != std::string_view::npos || printable(text) != text;
  std::string doubled;
  for (const char c : text) doubled.append(c == quote || c == '\\' ? 2 : 1, c);
  return fmt::format("{}{}{}{}", escapes ? "U&" : "", quote, printable(doubled), quote);
}

}  // namespace quorate::server
