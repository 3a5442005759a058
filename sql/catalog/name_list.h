// Settings whose value is a list of names, such as search_path. The value is one text, in which a
// name is in double quotes or else is folded to lower case. In a SET statement each argument is one
// name, whatever characters it has.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace quorate::sql {

bool is_name_list_setting(std::string_view setting);

// The names of such a text, or nullopt if it is malformed.
std::optional<std::vector<std::string>> split_identifiers(std::string_view list);

// A stored setting as the catalogs show it: "name=value". pg_dump copies the names of a list into a
// SET statement without folding them, and cannot write an empty list. Such lists are respelled, so
// that they mean the same after a restore. Release 0.3 stored them for `"Acme"` and for `''`.
std::string stored_setting_text(const std::string& setting, const std::string& value);

}  // namespace quorate::sql
