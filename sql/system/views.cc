#include "sql/system/views.h"

#include <algorithm>

#include "sql/analyze/analyze.h"
#include "sql/system/system_tables.h"

namespace quorate::sql::system {
namespace {

CheckOption check_option_of(const Relation& r) {
  return r.table && r.table->view ? r.table->view->check_option : CheckOption::kNone;
}

}  // namespace

std::string_view check_option_name(const Relation& r) {
  const CheckOption option = check_option_of(r);
  return option == CheckOption::kNone    ? "NONE"
         : option == CheckOption::kLocal ? "LOCAL"
                                         : "CASCADED";
}

std::vector<bool> writable_columns(const Source& s, const Relation& r) {
  if (!r.table) return {};
  if (!r.table->view) return std::vector<bool>(r.table->columns.size(), true);
  AnalyzeContext context;
  context.catalog = CatalogPtr(CatalogPtr(), &s.catalog);  // borrowed
  context.system_tables = &system_tables();
  context.database = s.database;
  context.database_name = s.database_name();
  if (s.eval != nullptr) context.io = &s.eval->io;
  return updatable_columns(r.table, context).value_or(std::vector<bool>());
}

bool is_writable(const Source& s, const Relation& r) {
  if (r.kind != 'v') return r.table != nullptr && !r.table->materialized;
  const std::vector<bool> columns = writable_columns(s, r);
  return std::find(columns.begin(), columns.end(), true) != columns.end();
}

void fill_rewrite(const Source& s, Rows* out) {
  for (const TablePtr& t : s.catalog.tables(s.database))
    if (t->query())
      out->add({num(t->query()->rule), text("_RETURN"), num(t->oid), letter('1'), letter('O'),
                flag(true), text("<>"), text(t->query()->sql)});
}

void add_index_dependencies(const Source& s, Oid cls, Oid object, const ViewDefinition& names,
                            Rows* out) {
  for (const auto& [location, constant] : names.constants) {
    if (constant.type != oid::kRegclass) continue;
    const auto index = static_cast<Oid>(std::strtoul(constant.text.c_str(), nullptr, 10));
    if (index != 0 && s.catalog.table_of_part(index))
      out->add(
          {num(cls), num(object), num(0), num(kRelationClass), num(index), num(0), letter('n')});
  }
}

void add_view_dependencies(const Source& s, const TableDescriptor& t, Rows* out) {
  const auto add = [&](Oid relation, ColumnId column, char type) {
    const Oid on = s.catalog.schema(relation) ? kNamespaceClass : kRelationClass;
    out->add({num(kRewriteClass), num(t.query()->rule), num(0), num(on), num(relation), num(column),
              letter(type)});
  };
  add(t.oid, 0, 'i');
  add_index_dependencies(s, kRewriteClass, t.query()->rule, *t.query(), out);
  for (Oid key : t.query()->grouped_keys)
    out->add({num(kRewriteClass), num(t.query()->rule), num(0), num(kConstraintClass), num(key),
              num(0), letter('n')});
  const auto& list = t.query()->dependencies;
  for (size_t i = 0; i < list.size(); ++i) {
    if (is_user_type(list[i].first)) continue;
    // A relation is listed as a whole only if none of its columns is.
    if (list[i].second == 0 && i + 1 < list.size() && list[i + 1].first == list[i].first) continue;
    add(list[i].first, list[i].second, 'n');
  }
}

}  // namespace quorate::sql::system
