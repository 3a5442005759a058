// The tables that a schema change must take from their users.
#pragma once

#include "sql/schema/schema_change.h"

namespace quorate::sql {

// Those that the statement changes and that others may be using. Sorted.
std::vector<Oid> tables_of(const CatalogData& data, const DdlContext& c, const Ddl& ddl);
std::vector<Oid> truncated_tables(const CatalogData& data, const DdlContext& c, const Truncate& s);
// What it takes outside a block, and in one, whose changes others see only at its end.
std::vector<Oid> tables_alone(const CatalogData& data, const DdlContext& c, const Ddl& ddl);
std::vector<Oid> tables_in_block(const CatalogData& data, const DdlContext& c, const Ddl& ddl);

}  // namespace quorate::sql
