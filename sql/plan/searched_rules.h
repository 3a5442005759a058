// Refuses a search that would rely on keys or columns from other rules for text
// (sql/analyze/text_rules.h). Reading the whole table stays possible, so that it can be dumped.
#pragma once

#include "sql/plan/access_path.h"

namespace quorate::sql {

// `conditions` are the `conjuncts` that an index could serve, and `path` is the chosen one.
Status check_searched_rules(const CatalogPtr& catalog, const TablePtr& table, uint32_t relation,
                            const std::vector<const Expr*>& conjuncts,
                            const std::vector<ColumnCondition>& conditions, const AccessPath& path);

}  // namespace quorate::sql
