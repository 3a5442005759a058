// DDL on tables that inherit or are inherited from (sql/catalog/inheritance.h).
#pragma once

#include "sql/catalog/inheritance.h"
#include "sql/schema/changes.h"

namespace quorate::sql {

// --- parents.cc ---

// Makes `child` inherit from a table whose columns and checks it has. Puts the parent, but not the
// child.
Status link_to_parent(CatalogWriter& w, Oid parent, TableDescriptor* child);
// INHERIT and NO INHERIT. It too puts only the parent.
Status set_parent(CatalogWriter& w, DdlContext& c, const SetParent& s, TableDescriptor* child);
// 42804 or 42P21 unless the child's column has the parent's type and collation.
Status check_child_column(const TableDescriptor& child, const ColumnDescriptor& own,
                          const ColumnDescriptor& inherited);

// --- descent.cc ---

inline bool in_a_hierarchy(const TablePtr& t) {
  return t && (!t->parents.empty() || !t->children.empty());
}
// ALTER TABLE of such a table: first the table itself, then each descendant after its parents. The
// tables are put at once, and `all` gathers the work on rows.
Status alter_hierarchy(CatalogWriter& w, DdlContext& c, const AlterTable& s, Change* all);
// The tables in which RENAME changes a column or a check that `table` has.
Result<std::vector<TablePtr>> heirs_to_rename_in(const CatalogData& data, const Rename& s,
                                                 const TablePtr& table);
// Changes whenever the columns, checks or NOT NULL that children and partitions take over change.
Bytes inherited_outline(const TableDescriptor& parent);

}  // namespace quorate::sql
