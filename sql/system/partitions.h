// Partitioned tables in pg_catalog.
#pragma once

#include "sql/system/catalog_reader.h"
#include "sql/system/rows.h"

namespace quorate::sql::system {

void fill_inherits(const Source& s, Rows* out);
void fill_partitioned_table(const Source& s, Rows* out);

// Of pg_class. Relation::kind does not tell partitioned tables and indexes from others.
char relkind(const Relation& r);
Oid partition_parent(const Relation& r);
Datum partition_bound(const Source& s, const Relation& r);

}  // namespace quorate::sql::system
