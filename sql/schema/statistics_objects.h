// Statistics objects, which are kept as hints of their tables (sql/catalog/storage_hints.h).
#pragma once

#include "sql/schema/changes.h"

namespace quorate::sql {

// Checks the rights too.
Status change_statistics(CatalogWriter& w, DdlContext& c, const ChangeStatistics& s);
Status copy_statistics(CatalogWriter& w, const LikeSource& like, TableDescriptor* t);
// 42710 if the schema has one of that name.
Status check_statistics_name_free(const CatalogData& data, Oid schema, const std::string& name);
// What SET STATISTICS stores, also for a column.
Result<int32_t> statistics_target(DdlContext& c, int32_t wanted);

}  // namespace quorate::sql
