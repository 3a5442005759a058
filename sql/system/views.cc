#include "sql/system/views.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <set>

#include "sql/analyze/analyze.h"
#include "sql/system/system_tables.h"

namespace quorate::sql::system {
namespace {

CheckOption check_option_of(const Relation& r) {
  return r.table && r.table->view ? r.table->view->check_option : CheckOption::kNone;
}

AnalyzeContext view_context(const Source& s) {
  AnalyzeContext context;
  context.catalog = CatalogPtr(CatalogPtr(), &s.catalog);  // borrowed
  context.system_tables = &system_tables();
  context.database = s.database;
  context.database_name = s.database_name();
  if (s.eval != nullptr) context.io = &s.eval->io;
  return context;
}

// A name as PostgreSQL writes it in a node tree.
std::string node_token(std::string_view name) {
  std::string out;
  if (name.find_first_of("<\"0123456789") == 0) out += '\\';
  for (char c : name) {
    if (std::string_view(" \n\t(){}\\").find(c) != std::string_view::npos) out += '\\';
    out += c;
  }
  return out;
}

// The relation and the column number that a column of the query only passes on; else zeros. It looks
// through sub-queries, but not through views.
std::pair<Oid, uint32_t> column_origin(const Query* q, size_t column) {
  while (q->set_operation == SetOperation::kNone) {
    const Expr& e = *q->targets[column].expr;
    if (e.kind != ExprKind::kColumn || e.levels_up != 0) break;
    const sql::Relation& r = q->relations[e.relation];
    if (const TablePtr& t = r.view ? r.view : r.table) return {t->oid, e.index + 1};
    if (r.system_table != nullptr) return {r.system_table->oid(), e.index + 1};
    if (r.subquery == nullptr) break;
    q = r.subquery.get();
    column = e.index;
  }
  return {};
}

// The parts of PostgreSQL's query tree that clients read: the relations that the view uses, and the
// table column that each of its columns comes from. API servers follow foreign keys by the latter.
std::string rule_action(const Source& s, const TablePtr& view) {
  std::set<Oid> relations;
  for (const auto& [location, source] : view->query()->sources) relations.insert(source.oid);
  std::vector<std::string> sources, targets;
  for (Oid relation : relations)
    sources.push_back(
        fmt::format("{{RANGETBLENTRY :rtekind 0 :relid {} :lateral false}}", relation));
  AnalyzeContext context = view_context(s);
  const Result<std::unique_ptr<Query>> query = analyze_view_query(view, context);
  for (size_t i = 0; i < view->columns.size(); ++i) {
    const auto [table, column] =
        query.ok() ? column_origin(query->get(), i) : std::pair<Oid, uint32_t>();
    targets.push_back(fmt::format(
        "{{TARGETENTRY :expr <> :resno {} :resname {} :ressortgroupref 0 :resorigtbl {} "
        ":resorigcol {} :resjunk false}}",
        i + 1, node_token(view->columns[i].name), table, column));
  }
  const auto list = [](const std::vector<std::string>& nodes) {
    return nodes.empty() ? "<>" : fmt::format("({})", fmt::join(nodes, " "));
  };
  return fmt::format(
      "({{QUERY :commandType 1 :querySource 0 :canSetTag true :rtable {} :targetList {} "
      ":override 0}})",
      list(sources), list(targets));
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
  AnalyzeContext context = view_context(s);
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
                flag(true), text("<>"), text(rule_action(s, t))});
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
