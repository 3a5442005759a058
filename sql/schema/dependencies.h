// What depends on an object that is dropped or changed.
#pragma once

#include <string>
#include <vector>

#include "sql/schema/schema_change.h"

namespace quorate::sql {

// As messages name them: "view v" depends on "table t".
struct Dependent {
  std::string object, on;
};

// "table t", "view s.v", "sequence q": with the schema if the search path does not find it.
std::string describe_relation(const CatalogData& data, const DdlContext& c, Oid relation);

// Drops the views that use a relation (column 0) or one of its columns, and those that use them.
// Lists them in `out`, for report_dependents() to fail the statement or not. Leaves those in
// `going` to the caller.
Status drop_dependent_views(CatalogWriter& w, const DdlContext& c, Oid relation, ColumnId column,
                            const std::vector<Oid>& going, std::vector<Dependent>* out);

// With CASCADE a notice, else 2BP01; nothing for an empty list. `object` is empty for several.
Status report_dependents(DdlContext& c, const std::string& object,
                         const std::vector<Dependent>& list, bool cascade);

// DROP COLUMN: both of these.
Status drop_views_of_column(CatalogWriter& w, DdlContext& c, Oid table,
                            const ColumnDescriptor& column, bool cascade);

// 0A000 if a column that a view uses has another type in `changed` than in the catalog.
Status check_view_column_types(const CatalogData& data, const DdlContext& c,
                               const TableDescriptor& changed);

}  // namespace quorate::sql
