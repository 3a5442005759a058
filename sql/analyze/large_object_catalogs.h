// pg_largeobject and pg_largeobject_metadata as queries over the tables that hold a database's large
// objects. Unlike the rows of other catalogs, theirs may not fit in memory.
#pragma once

#include "sql/analyze/analyze.h"

namespace quorate::sql {

// Its only relation is the table. Null for other catalogs, and if there are no such tables.
std::unique_ptr<Query> large_object_catalog_query(const AnalyzeContext& context, Oid catalog);

}  // namespace quorate::sql
