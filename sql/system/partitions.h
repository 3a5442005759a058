// Partitioned tables in pg_catalog.
#pragma once

#include "sql/system/catalog_functions.h"
#include "sql/system/rows.h"

namespace quorate::sql::system {

void fill_inherits(const Source& s, Rows* out);
void fill_partitioned_table(const Source& s, Rows* out);

// Of pg_class. Relation::kind does not tell partitioned tables and indexes from others.
char relkind(const Relation& r);
Oid partition_parent(const Relation& r);
Datum partition_bound(const Source& s, const Relation& r);

Result<Datum> partition_key_definition(const CatalogReader& r, std::span<const Datum> args);
Result<Datum> partition_constraint_definition(const CatalogReader& r, std::span<const Datum> args);
Result<Datum> partition_root(const CatalogReader& r, std::span<const Datum> args);
// These two give the values of all their rows as one record.
Result<Datum> partition_ancestors(const CatalogReader& r, std::span<const Datum> args);
Result<Datum> partition_tree(const CatalogReader& r, std::span<const Datum> args);

}  // namespace quorate::sql::system
