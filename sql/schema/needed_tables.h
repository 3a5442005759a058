// The tables that a schema change must lock.
#pragma once

#include "sql/schema/schema_change.h"

namespace quorate::sql {

// Those that the statement changes and that others may be using. Sorted.
std::vector<Oid> tables_of(const CatalogData& data, const DdlContext& c, const Ddl& ddl);
std::vector<Oid> truncated_tables(const CatalogData& data, const DdlContext& c, const Truncate& s);
// The table that has that position in the statement, with its partitions or descendants.
std::vector<TablePtr> truncated_with(const CatalogData& data, const Truncate& s, size_t name,
                                     const TablePtr& table);

}  // namespace quorate::sql
