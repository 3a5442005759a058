#include "sql/schema/typed_tables.h"

#include "sql/catalog/dependency_graph.h"
#include "sql/schema/access/access.h"

namespace quorate::sql {
namespace {

// As a message names it. Null: the columns stay.
const char* change_of_columns(const AlterTable& s) {
  for (const AlterAction& a : s.actions) {
    if (std::holds_alternative<AddColumn>(a)) return "add column to";
    if (std::holds_alternative<DropColumn>(a)) return "drop column from";
    if (std::holds_alternative<SetColumnType>(a)) return "alter column type of";
  }
  return nullptr;
}
const char* change_of_columns(const Rename& s) {
  return s.kind == Rename::Kind::kColumn ? "rename column of" : nullptr;
}

template <class Statement>
Result<std::vector<Ddl>> repeat_for_tables(const CatalogData& data, const DdlContext& c,
                                           const Statement& s) {
  std::vector<Ddl> out;
  const char* change = change_of_columns(s);
  const TablePtr named = change != nullptr ? lookup_table(data, c, s.name) : nullptr;
  if (named != nullptr && named->of_type != 0)
    return ddl_error(sqlstate::kWrongObjectType, fmt::format("cannot {} typed table", change));
  if (named == nullptr || !named->composite) return out;
  for (const TablePtr& t : referring_tables(data, named->oid)) {
    if (t->of_type != row_type_of(named->oid)) continue;
    if (!s.cascade)
      return ddl_error(sqlstate::kDependentObjectsStillExist,
                       "cannot alter type \"" + named->name +
                           "\" because it is the type of a typed table")
          .with_hint("Use ALTER ... CASCADE to alter the typed tables too.");
    RETURN_IF_ERROR(rights_in(data, c).require_owner(data, t->oid));
    Statement repeated = s;
    repeated.name = {"", data.schema(t->schema)->name, t->name};
    repeated.only = false;
    out.emplace_back(std::move(repeated));
  }
  return out;
}

Status check_columns_of_type(const TableDescriptor& type, const TableDescriptor& t) {
  const auto mismatch = [](std::string why) {
    return ddl_error(sqlstate::kDatatypeMismatch, std::move(why));
  };
  std::vector<ColumnDescriptor> fields = type.columns, columns = t.columns;
  for (auto* list : {&fields, &columns})
    std::erase_if(*list, [](const ColumnDescriptor& c) { return c.dropped; });
  for (size_t i = 0; i < std::max(fields.size(), columns.size()); ++i) {
    if (i == columns.size()) return mismatch("table is missing column \"" + fields[i].name + "\"");
    const ColumnDescriptor& column = columns[i];
    if (i == fields.size()) return mismatch("table has extra column \"" + column.name + "\"");
    if (column.name != fields[i].name)
      return mismatch(fmt::format("table has column \"{}\" where type requires \"{}\"", column.name,
                                  fields[i].name));
    if (column.type != fields[i].type || column.collation != fields[i].collation)
      return mismatch(
          fmt::format("table \"{}\" has different type for column \"{}\"", t.name, column.name));
  }
  return {};
}

}  // namespace

Status set_table_type(const CatalogData& data, const DdlContext& c, Oid type, TableDescriptor* t) {
  if (std::exchange(t->of_type, type) == 0 && type == 0)
    return ddl_error(sqlstate::kWrongObjectType, "\"" + t->name + "\" is not a typed table");
  if (type == 0) return {};
  if (t->partition_of != 0)
    return ddl_error(sqlstate::kWrongObjectType, "typed tables cannot inherit");
  const TablePtr row = data.table(defining_object(type));
  if (row == nullptr) return changed_since_analysis();
  RETURN_IF_ERROR(rights_in(data, c).require(data, row->oid, privilege::kUsage));
  return check_columns_of_type(*row, *t);
}

Result<std::vector<Ddl>> changes_of_typed_tables(const CatalogData& data, const DdlContext& c,
                                                 const Ddl& ddl) {
  if (const auto* s = std::get_if<AlterTable>(&ddl)) return repeat_for_tables(data, c, *s);
  if (const auto* s = std::get_if<Rename>(&ddl)) return repeat_for_tables(data, c, *s);
  return std::vector<Ddl>();
}

}  // namespace quorate::sql
