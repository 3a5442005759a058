// User-defined types in pg_catalog.
#pragma once

#include "sql/catalog/types.h"
#include "sql/system/rows.h"

namespace quorate::sql::system {

// Enums, domains, row types, and the array type of each.
std::vector<Oid> user_types(const Source& s);
void fill_enum(const Source& s, Rows* out);
void add_type_dependencies(const Source& s, Rows* depend);

}  // namespace quorate::sql::system
