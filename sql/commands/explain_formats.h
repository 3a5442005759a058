// EXPLAIN in YAML and XML, laid out as PostgreSQL does. Both are made from the JSON form, so that
// the three formats always have the same properties.
#pragma once

#include <string>
#include <string_view>

namespace quorate::sql::commands {

// `json` is what explain_plan() gave.
std::string plan_as_yaml(std::string_view json);
std::string plan_as_xml(std::string_view json);

}  // namespace quorate::sql::commands
