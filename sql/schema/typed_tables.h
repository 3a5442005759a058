// Tables whose columns are those of a composite type, and follow it.
#pragma once

#include "sql/schema/changes.h"

namespace quorate::sql {

// 42804 unless the columns are the type's. Type 0: NOT OF.
Status set_table_type(const CatalogData& data, const DdlContext& c, Oid type, TableDescriptor* t);
// What a change of a type's fields means for each of its tables; nothing for other statements.
// 2BP01 without CASCADE, and 42809 for such a change of the table itself.
Result<std::vector<Ddl>> changes_of_typed_tables(const CatalogData& data, const DdlContext& c,
                                                 const Ddl& ddl);

}  // namespace quorate::sql
