// Values that releases up to 0.4 stored as they were written, and that a statement may no longer give
// because PostgreSQL refuses them. Each function spells such a value as a statement may give it, and
// returns all others unchanged.
#pragma once

#include <string>
#include <string_view>

#include "values/types/type.h"

namespace quorate::sql {

// Of a role, a database or a routine. `setting` is a canonical name.
std::string respelled_setting(std::string_view setting, const std::string& stored);
// A literal of this type in the text of a definition.
std::string respelled_literal(Oid type, const std::string& stored);

}  // namespace quorate::sql
