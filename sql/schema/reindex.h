// REINDEX. The plain one rewrites its table (alter.cc).
//
// CONCURRENTLY mends an index in place. It computes all entries from one snapshot of the rows, and
// compares their digest with that of the index. If they differ, ordinary transactions remove what no
// row has and add what is missing. So it may stop anywhere, and leaves nothing behind.
#pragma once

#include "sql/schema/schema_change.h"

namespace quorate::sql {

// If not, `c` gets a notice.
bool has_indexes_to_rebuild(const CatalogSnapshot& catalog, const TableDescriptor& table,
                            DdlContext* c);
// For the options TABLESPACE and VERBOSE.
std::vector<SetTablespace> moves_of_rebuild(const RebuildTable& how, const TableDescriptor& table);
void tell_rebuilt(const RebuildTable& how, const TableDescriptor& table, DdlContext* c);

// Of a secondary index that is public. 23505 if rows share a unique key.
runtime::Task<Status> mend_index(DdlContext* c, CatalogPtr catalog, TablePtr table, size_t index);

}  // namespace quorate::sql
