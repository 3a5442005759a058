// Adds and removes the parents of a table.
#include <fmt/format.h>

#include "sql/analyze/ddl/inherits.h"
#include "sql/catalog/temporary_schema.h"
#include "sql/schema/access/access.h"
#include "sql/schema/inheritance/inheritance.h"

namespace quorate::sql {
namespace {

Status child_mismatch(std::string message) {
  return ddl_error(sqlstate::kDatatypeMismatch, std::move(message));
}

Status check_has_columns_of(const TableDescriptor& parent, const TableDescriptor& child) {
  for (const ColumnDescriptor& inherited : parent.columns) {
    if (inherited.dropped) continue;
    const std::string column = "column \"" + inherited.name + "\"";
    const ColumnDescriptor* own = child.column(std::string_view(inherited.name));
    if (own == nullptr) return child_mismatch("child table is missing " + column);
    RETURN_IF_ERROR(check_child_column(child, *own, inherited));
    if (inherited.not_null && !own->not_null)
      return child_mismatch(column + " in child table must be marked NOT NULL");
    if (!inherited.generated_sql.empty() && own->generated_sql != inherited.generated_sql)
      return child_mismatch(column + " in child table " +
                            (own->generated_sql.empty()
                                 ? "must be a generated column"
                                 : "has a conflicting generation expression"));
  }
  return {};
}

Status check_has_checks_of(const TableDescriptor& parent, const TableDescriptor& child) {
  for (const CheckDescriptor& inherited : parent.checks) {
    if (inherited.no_inherit) continue;
    const CheckDescriptor* own = check_named(child, inherited.name);
    if (own == nullptr)
      return child_mismatch("child table is missing constraint \"" + inherited.name + "\"");
    if (own->expression_sql != inherited.expression_sql)
      return child_mismatch(
          fmt::format("child table \"{}\" has different definition for check constraint \"{}\"",
                      child.name, own->name));
    if (own->no_inherit || (inherited.validated && !own->validated))
      return ddl_error(
          sqlstate::kInvalidObjectDefinition,
          fmt::format("constraint \"{}\" conflicts with {} constraint on child table \"{}\"",
                      own->name, own->no_inherit ? "non-inherited" : "NOT VALID", child.name));
  }
  return {};
}

Status add_parent(CatalogWriter& w, DdlContext& c, const TablePtr& parent, TableDescriptor* child) {
  RETURN_IF_ERROR(rights_in(w.data(), c).require_owner(w.data(), parent->oid));
  RETURN_IF_ERROR(check_can_be_parent(*parent, true));
  if (std::ranges::count(with_descendants(w.data(), w.data().table(child->oid)), parent->oid,
                         &TableDescriptor::oid) > 0)
    return ddl_error(sqlstate::kDuplicateTable, "circular inheritance not allowed")
        .with_detail(
            fmt::format("\"{}\" is already a child of \"{}\".", parent->name, child->name));
  for (const TriggerDescriptor& trigger : child->triggers)
    if (trigger.for_each_row && !(trigger.old_table.empty() && trigger.new_table.empty()))
      return ddl_error(
                 sqlstate::kFeatureNotSupported,
                 fmt::format(
                     "trigger \"{}\" prevents table \"{}\" from becoming an inheritance child",
                     trigger.name, child->name))
          .with_detail(
              "ROW triggers with transition tables are not supported in inheritance hierarchies.");
  RETURN_IF_ERROR(link_to_parent(w, parent->oid, child));
  RETURN_IF_ERROR(check_has_columns_of(*parent, *child));
  return check_has_checks_of(*parent, *child);
}

// What no other parent passes on becomes the table's own.
Status remove_parent(CatalogWriter& w, TableDescriptor parent, TableDescriptor* child) {
  if (std::erase(child->parents, parent.oid) == 0)
    return ddl_error(sqlstate::kUndefinedTable,
                     fmt::format("relation \"{}\" is not a parent of relation \"{}\"", parent.name,
                                 child->name));
  for (ColumnDescriptor& column : child->columns)
    column.local |= parents_with_column(w.data(), *child, column.name) == 0;
  for (CheckDescriptor& check : child->checks)
    check.local |= parents_with_check(w.data(), *child, check.name) == 0;
  std::erase(parent.children, child->oid);
  return w.put(std::move(parent));
}

}  // namespace

Status check_child_column(const TableDescriptor& child, const ColumnDescriptor& own,
                          const ColumnDescriptor& inherited) {
  const bool same_type = own.type == inherited.type;
  if (same_type && own.collation == inherited.collation) return {};
  return ddl_error(same_type ? sqlstate::kCollationMismatch : sqlstate::kDatatypeMismatch,
                   fmt::format("child table \"{}\" has different {} for column \"{}\"", child.name,
                               same_type ? "collation" : "type", own.name));
}

Status link_to_parent(CatalogWriter& w, Oid oid, TableDescriptor* child) {
  if (w.data().table(oid) == nullptr) return changed_since_analysis();
  TableDescriptor parent = *w.data().table(oid);
  if (parent.schema != child->schema) {
    if (is_temporary_schema(w.data(), parent.schema))
      return ddl_error(sqlstate::kWrongObjectType,
                       "cannot inherit from temporary relation \"" + parent.name + "\"");
    // The parent would mean other tables in each session.
    if (is_temporary_schema(w.data(), child->schema))
      return unimplemented("a temporary table that inherits from a permanent one");
  }
  if (std::ranges::count(child->parents, oid) > 0)
    return ddl_error(sqlstate::kDuplicateTable,
                     "relation \"" + parent.name + "\" would be inherited from more than once");
  child->parents.push_back(oid);
  parent.children.insert(std::ranges::lower_bound(parent.children, child->oid), child->oid);
  return w.put(std::move(parent));
}

Status set_parent(CatalogWriter& w, DdlContext& c, const SetParent& s, TableDescriptor* child) {
  ASSIGN_OR_RETURN(const TablePtr parent, require_table(w.data(), c, s.parent));
  return s.inherits ? add_parent(w, c, parent, child) : remove_parent(w, *parent, child);
}

}  // namespace quorate::sql
