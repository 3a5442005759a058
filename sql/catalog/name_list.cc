#include "sql/catalog/name_list.h"

#include <fmt/ranges.h>

#include <algorithm>

#include "sql/catalog/released_values.h"
#include "values/functions/text/quote.h"
#include "values/types/scalar_io.h"
#include "values/types/time/date_time_fields.h"

namespace quorate::sql {
namespace {

constexpr std::string_view kListBlanks = " \t\n\r\f\v";

std::string_view without_leading_blanks(std::string_view text) {
  return text.substr(std::min(text.size(), text.find_first_not_of(kListBlanks)));
}

// Removes a name in double quotes from the front of `rest`.
std::optional<std::string> take_quoted_name(std::string_view* rest) {
  std::string name;
  while (rest->starts_with('"')) {
    const size_t end = rest->find('"', 1);
    if (end == std::string_view::npos) return std::nullopt;
    name += rest->substr(1, end - 1);
    rest->remove_prefix(end + 1);
    if (rest->starts_with('"')) name += '"';
  }
  return name;
}

std::optional<std::vector<std::string>> split_name_list(std::string_view list, bool fold) {
  std::vector<std::string> names;
  std::string_view rest = without_leading_blanks(list);
  if (rest.empty()) return names;
  for (;;) {
    std::optional<std::string> name;
    if (rest.starts_with('"')) {
      name = take_quoted_name(&rest);
    } else if (const auto word = rest.substr(0, rest.find_first_of(", \t\n\r\f")); !word.empty()) {
      name = fold ? ascii_lower(word) : std::string(word);
      rest.remove_prefix(word.size());
    }
    if (!name) return std::nullopt;
    const Datum truncated = name_input(*name);
    names.emplace_back(truncated.as_bytes());
    rest = without_leading_blanks(rest);
    if (rest.empty()) return names;
    if (!rest.starts_with(',')) return std::nullopt;
    rest = without_leading_blanks(rest.substr(1));
  }
}

}  // namespace

bool is_name_list_setting(std::string_view setting) {
  return setting == "search_path" || setting == "temp_tablespaces" ||
         setting == "unix_socket_directories" ||
         (setting.ends_with("_libraries") && setting.find('.') == std::string_view::npos);
}

std::optional<std::vector<std::string>> split_identifiers(std::string_view list) {
  return split_name_list(list, true);
}

std::string stored_setting_text(const std::string& setting, const std::string& value) {
  auto names = is_name_list_setting(setting) ? split_identifiers(value) : std::nullopt;
  if (!names || (!names->empty() && names == split_name_list(value, false)))
    return setting + "=" + respelled_setting(setting, value);
  if (names->empty()) names->emplace_back();
  std::ranges::transform(*names, names->begin(), quoted_identifier);
  return fmt::format("{}={}", setting, fmt::join(*names, ", "));
}

}  // namespace quorate::sql
