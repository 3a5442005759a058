// INSERT, UPDATE, DELETE.
extern "C" {
#include <pg_query/pg_query.pb-c.h>
}

#include "sql/analyze/analyzer.h"
#include "sql/analyze/ctid.h"
#include "sql/analyze/query_walk.h"
#include "sql/analyze/stored_expr.h"
#include "sql/catalog/attachment.h"
#include "sql/catalog/inheritance.h"
#include "sql/catalog/partition.h"

namespace quorate::sql {
namespace {

Type inserted_type(const Scope& scope, size_t at) {
  const Query& q = *scope.query;
  const auto part = scope.inserted_parts.find(at);
  return part != scope.inserted_parts.end()
             ? part->second
             : q.relations[q.target].columns[q.insert_columns[at]].type;
}

const PgQuery__SelectStmt* plain_values(const Node* n) {
  if (n == nullptr || n->node_case != PG_QUERY__NODE__NODE_SELECT_STMT) return nullptr;
  const PgQuery__SelectStmt* s = n->select_stmt;
  bool plain = s->n_values_lists > 0 && s->n_sort_clause == 0 && s->limit_count == nullptr &&
               s->limit_offset == nullptr && s->n_locking_clause == 0 && s->with_clause == nullptr;
  return plain ? s : nullptr;
}

// A column of a sub-query that must run once for all its columns. It gives them as one row, and its
// copies are equal by a number made from their place in the text.
ExprPtr field_of_query(std::unique_ptr<Query> q, uint32_t column, int32_t location) {
  q = wrap_query(std::move(q));
  const Oid type = q->targets[column].expr->type.oid;
  ExprPtr row = make_expr(ExprKind::kRow, oid::kRecord);
  for (Target& t : q->targets) row->args.push_back(std::move(t.expr));
  q->targets.resize(1);
  q->targets[0].expr = std::move(row);
  ExprPtr whole = make_expr(ExprKind::kScalarSubquery, oid::kRecord);
  whole->subquery = std::move(q);
  whole->index = ~static_cast<uint32_t>(location);
  ExprPtr field = make_expr(ExprKind::kField, type, std::move(whole));
  field->index = column;
  field->location = location;
  return field;
}

// A default of the view that is written to comes before the table's.
std::string target_default(const CatalogSnapshot& catalog, const Scope& scope, uint32_t column) {
  if (scope.view_target && scope.view_target->defaults.contains(column))
    return scope.view_target->defaults.at(column);
  return effective_default(catalog,
                           scope.query->relations[scope.query->target].table->columns[column]);
}

// `arbiters` empty: all unique indexes.
Status check_arbiters_immediate(const CatalogSnapshot& catalog, const TableDescriptor& t,
                                const std::vector<uint32_t>& arbiters) {
  for (uint32_t i = 0; i < t.indexes.size(); ++i)
    if (t.indexes[i].deferrable != Deferrable::kNo &&
        (arbiters.empty() || std::ranges::count(arbiters, i) > 0))
      return failed_precondition(
                 "ON CONFLICT does not support deferrable unique constraints/exclusion constraints "
                 "as arbiters")
          .with_table(catalog.schema(t.schema)->name, t.name)
          .with_constraint(t.indexes[i].name);
  return {};
}

// A generated column takes no value but DEFAULT.
Status check_not_generated(const ColumnDescriptor& c, Command command) {
  if (c.generated_sql.empty()) return {};
  return Status(StatusCode::kInvalidArgument, sqlstate::kGeneratedAlways,
                command == Command::kInsert
                    ? "cannot insert a non-DEFAULT value into column \"" + c.name + "\""
                    : "column \"" + c.name + "\" can only be updated to DEFAULT")
      .with_detail("Column \"" + c.name + "\" is a generated column.");
}

}  // namespace

Result<uint32_t> Analyzer::target_column(const std::string& name, int32_t location) {
  if (scope_->view_target) return view_column(name, location);
  const TableDescriptor& t = target_table();
  for (uint32_t i = 0; i < t.columns.size(); ++i) {
    if (target_column_name(t, i) != name) continue;
    note_target_column(t, i, location);
    return i;
  }
  return fail(sqlstate::kUndefinedColumn,
              "column \"" + name + "\" of relation \"" + t.name + "\" does not exist", location);
}

std::vector<RelationColumn> Analyzer::target_relation_columns(const TableDescriptor& table) const {
  std::vector<RelationColumn> out;
  for (size_t i = 0; i < table.columns.size(); ++i) {
    const ColumnDescriptor& c = table.columns[i];
    // Behind a view, the statement names none of them.
    if (scope_->view_target)
      out.push_back({c.dropped ? "" : c.name, c.type});
    else
      out.push_back({target_column_name(table, i), c.type});
  }
  return out;
}

// Adds the table as relation 0 and names it; INSERT's is seen by RETURNING and ON CONFLICT only.
Result<uint32_t> Analyzer::open_target(const PgQuery__RangeVar& v, bool visible) {
  if (variables() != nullptr && text_of(v.schemaname).empty() &&
      variables()->transition_table(v.relname))
    return fail(
        sqlstate::kFeatureNotSupported,
        fmt::format("relation \"{}\" cannot be the target of a modifying statement", v.relname));
  if (context_.system_tables != nullptr && bound_table(v) == nullptr) {
    std::string schema = v.schemaname != nullptr ? v.schemaname : "";
    const SystemTable* system =
        context_.system_tables->find(schema.empty() ? "pg_catalog" : schema, v.relname);
    if (system != nullptr && (schema.empty() ? !find_table(context_, "", v.relname) : true))
      return fail(sqlstate::kInsufficientPrivilege,
                  "permission denied: \"" + std::string(v.relname) + "\" is a system catalog");
  }
  std::vector<ScopeItem> items;
  ASSIGN_OR_RETURN(TablePtr table, table_of(v));
  use_table(table->oid, TableMode::kRowExclusive);
  RETURN_IF_ERROR(check_not_attached(*table));
  if (table->materialized && table->oid != context_.new_table)
    return fail(sqlstate::kWrongObjectType,
                "cannot change materialized view \"" + table->name + "\"");
  if (!v.inh) table = without_partitions(std::move(table));
  const SchemaDescriptor* s = context_.catalog->schema(table->schema);
  std::string schema = s != nullptr ? s->name : "", name = v.relname;
  bind_target(v, *table);
  if (scope_->target_source != nullptr) schema = scope_->target_source->schema;
  scope_->target_access = access.add(table, nullptr, open_views_, 0);
  if (table->view && !has_instead_trigger(*table, scope_->query->command)) {
    ASSIGN_OR_RETURN(ViewTarget target, view_target(table, scope_->query->command));
    table = target.table;
    scope_->view_target = std::make_unique<ViewTarget>(std::move(target));
  }
  // New rows go to the named table itself.
  if (scope_->query->command == Command::kInsert) {
    if (is_family(*table)) table = context_.catalog->table(table->oid);
  } else if (scope_->view_target ? is_family(*table) : v.inh != 0) {
    table = use_family(std::move(table), TableMode::kRowExclusive);
  }
  Relation r;
  r.kind = Relation::Kind::kTable;
  r.columns = target_relation_columns(*table);
  // An INSTEAD OF trigger gets the rows that the view's query gives.
  if (table->view && scope_->query->command != Command::kInsert) {
    r.kind = Relation::Kind::kSubquery;
    ASSIGN_OR_RETURN(r.subquery, view_query(table));
  }
  r.table = std::move(table);
  r.access = scope_->target_access;
  ASSIGN_OR_RETURN(auto leaf, add_relation(std::move(r), v.alias, name, schema, &items));
  scope_->query->target = *leaf->relation;
  const Command command = scope_->query->command;
  access.need(scope_->target_access, command == Command::kInsert   ? privilege::kInsert
                                     : command == Command::kUpdate ? privilege::kUpdate
                                     : command == Command::kDelete ? privilege::kDelete
                                                                   : 0);
  show_view_columns(&items[0]);
  for (ScopeColumn& column : items[0].columns) column.access = scope_->target_access;
  items[0].table_visible = items[0].columns_visible = visible;
  scope_->items.push_back(std::move(items[0]));
  if (visible) scope_->query->from = std::move(leaf);
  return scope_->query->target;
}

Result<ExprPtr> Analyzer::default_of(uint32_t column) {
  const TableDescriptor& t = target_table();
  const ColumnDescriptor& c = t.columns[column];
  const std::string sql = target_default(*context_.catalog, *scope_, column);
  if (sql.empty()) {
    ExprPtr e = make_const(c.type, Datum::null());
    return e;
  }
  return bind_table_expression(sql, scope_->query->relations[scope_->query->target].table, c.type,
                               context_);
}

Status Analyzer::add_checks() {
  Query& q = *scope_->query;
  TablePtr table = q.relations[q.target].table;
  for (const auto& c : table->checks) {
    ASSIGN_OR_RETURN(ExprPtr e,
                     bind_table_expression(c.expression_sql, table, std::nullopt, context_));
    if (q.target != 0)
      visit_expr(*e, [&](Expr& x, uint32_t) {
        if (x.kind == ExprKind::kColumn) x.relation = q.target;
      });
    q.checks.emplace_back(c.name, std::move(e));
  }
  return {};
}

Status Analyzer::add_defaults() {
  Query& q = *scope_->query;
  const TableDescriptor& t = target_table();
  for (uint32_t i = 0; i < t.columns.size(); ++i) {
    const ColumnDescriptor& c = t.columns[i];
    if (c.dropped || target_default(*context_.catalog, *scope_, i).empty()) continue;
    if (std::find(q.insert_columns.begin(), q.insert_columns.end(), i) != q.insert_columns.end())
      continue;
    if (scope_->view_target && scope_->view_target->defaults.contains(i))
      RETURN_IF_ERROR(check_insertable(c, overriding_system_));
    ASSIGN_OR_RETURN(ExprPtr e, default_of(i));
    q.defaults.push_back({i, std::move(e)});
  }
  return {};
}

Status Analyzer::insert_target_columns(Node* const* nodes, size_t n,
                                       std::vector<int32_t>* locations) {
  Query& q = *scope_->query;
  const TableDescriptor& t = target_table();
  if (n == 0) {
    if (scope_->view_target) view_insert_columns();
    for (uint32_t i = 0; !scope_->view_target && i < t.columns.size(); ++i)
      if (!t.columns[i].dropped) q.insert_columns.push_back(i);
    locations->assign(q.insert_columns.size(), -1);
    return {};
  }
  for (size_t i = 0; i < n; ++i) {
    const PgQuery__ResTarget& r = *nodes[i]->res_target;
    ASSIGN_OR_RETURN(uint32_t column, target_column(r.name, r.location));
    if (r.n_indirection > 0) {
      ASSIGN_OR_RETURN(scope_->inserted_parts[i], part_type(r, t.columns[column].type));
    }
    auto& list = q.insert_columns;
    const auto earlier = std::ranges::find(list, column);
    if (earlier != list.end() &&
        (r.n_indirection == 0 || nodes[earlier - list.begin()]->res_target->n_indirection == 0))
      return fail(sqlstate::kDuplicateColumn,
                  "column \"" + std::string(r.name) + "\" specified more than once", r.location);
    list.push_back(column);
    locations->push_back(r.location);
  }
  return {};
}

Status Analyzer::check_insertable(const ColumnDescriptor& c, bool overriding_system) {
  if (c.identity != Identity::kAlways || overriding_system)
    return check_not_generated(c, Command::kInsert);
  return invalid_argument("cannot insert a non-DEFAULT value into column \"" + c.name + "\"",
                          sqlstate::kGeneratedAlways)
      .with_detail("Column \"" + c.name + "\" is an identity column defined as GENERATED ALWAYS.")
      .with_hint("Use OVERRIDING SYSTEM VALUE to override.");
}

Status Analyzer::check_insert_width(size_t given, bool explicit_columns,
                                    const std::vector<int32_t>& locations, int32_t extra_location) {
  Query& q = *scope_->query;
  if (const ViewTarget* v = scope_->view_target.get(); v != nullptr && !explicit_columns &&
                                                       given > q.insert_columns.size() &&
                                                       given <= v->columns.size())
    RETURN_IF_ERROR(view_column(v->view->columns[q.insert_columns.size()].name, -1));
  if (given > q.insert_columns.size())
    return fail(sqlstate::kSyntaxError, "INSERT has more expressions than target columns",
                extra_location);
  if (given < q.insert_columns.size()) {
    if (explicit_columns)
      return fail(sqlstate::kSyntaxError, "INSERT has more target columns than expressions",
                  locations[given]);
    q.insert_columns.resize(given);
  }
  return {};
}

// DEFAULT and the columns' types are put in row by row, as PostgreSQL does.
Status Analyzer::insert_values(const PgQuery__SelectStmt& s,
                               const std::vector<int32_t>& locations) {
  Query& q = *scope_->query;
  TablePtr table = q.relations[q.target].table;
  bool explicit_columns = !locations.empty() && locations[0] >= 0;
  auto source = std::make_unique<Query>();
  source->command = Command::kValues;
  std::vector<std::vector<ValuesItem>> rows(s.n_values_lists);
  {
    ScopeGuard scope(*this, source.get());
    for (size_t i = 0; i < rows.size(); ++i) {
      const PgQuery__List& row = *s.values_lists[i]->list;
      ASSIGN_OR_RETURN(rows[i], values_items(row.items, row.n_items));
    }
  }
  const size_t width = rows[0].size();
  for (auto& row : rows) {
    if (row.size() == width) continue;
    ASSIGN_OR_RETURN(ExprPtr first, row.empty() ? Result<ExprPtr>(ExprPtr()) : values_expr(row[0]));
    return fail(sqlstate::kSyntaxError, "VALUES lists must all be the same length",
                first ? first->location : -1);
  }
  if (width > q.insert_columns.size()) {
    ValuesItem& extra = rows[0][q.insert_columns.size()];
    int32_t location = -1;
    if (!is_set_to_default(extra.node)) {
      ASSIGN_OR_RETURN(ExprPtr e, values_expr(extra));
      location = e->location;
    }
    return check_insert_width(width, explicit_columns, locations, location);
  }
  RETURN_IF_ERROR(check_insert_width(width, explicit_columns, locations, -1));
  std::vector<uint32_t> columns = q.insert_columns;
  const Scope& inserting = *scope_;
  std::vector<ExprPtr> defaults(width);
  const bool overriding_system = overriding_system_;

  Relation r;
  r.kind = Relation::Kind::kValues;
  {
    ScopeGuard scope(*this, source.get());
    scope->place = rows.size() == 1 ? Place::kOnlyInsertedRow : Place::kValues;
    r.values.reserve(s.n_values_lists);
    for (auto& row : rows) {
      auto& out = r.values.emplace_back();
      out.reserve(width);
      for (size_t k = 0; k < width; ++k) {
        const ColumnDescriptor& c = table->columns[columns[k]];
        const bool replaced = overriding_user_ && c.identity != Identity::kNone;
        if (is_set_to_default(row[k].node) || replaced) {
          if (inserting.inserted_parts.contains(k))
            return fail(sqlstate::kFeatureNotSupported,
                        is_row_type(c.type.oid) ? "cannot set a subfield to DEFAULT"
                                                : "cannot set an array element to DEFAULT",
                        locations[k]);
          if (!defaults[k]) {
            if (inserting.view_target && inserting.view_target->defaults.contains(columns[k]))
              RETURN_IF_ERROR(check_insertable(c, overriding_system));
            const std::string sql = target_default(*context_.catalog, inserting, columns[k]);
            ASSIGN_OR_RETURN(defaults[k],
                             sql.empty() ? Result<ExprPtr>(make_const(c.type, Datum::null()))
                                         : bind_table_expression(sql, table, c.type, context_));
          }
          out.push_back(clone(*defaults[k]));
          continue;
        }
        RETURN_IF_ERROR(check_insertable(c, overriding_system));
        ASSIGN_OR_RETURN(ExprPtr e, values_expr(row[k]));
        ASSIGN_OR_RETURN(e, assign(std::move(e), inserted_type(inserting, k), c.name));
        out.push_back(std::move(e));
      }
    }
    if (source->has_set_returning) {
      // The row is the select list of a query without FROM.
      source->command = Command::kSelect;
      for (size_t k = 0; k < width; ++k)
        source->targets.push_back({std::move(r.values[0][k]), table->columns[columns[k]].name});
      q.source = std::move(source);
      return {};
    }
    for (size_t k = 0; k < width; ++k)
      r.columns.push_back({table->columns[columns[k]].name, inserted_type(inserting, k)});
    ASSIGN_OR_RETURN(source->from,
                     add_relation(std::move(r), nullptr, "*VALUES*", "", &scope->items));
    for (const auto& c : scope->items[0].columns) {
      Target t;
      t.expr = clone(*c.expr);
      t.name = c.name;
      source->targets.push_back(std::move(t));
    }
  }
  q.source = std::move(source);
  return {};
}

Status Analyzer::insert_select(const Node* n) {
  Query& q = *scope_->query;
  TablePtr table = q.relations[q.target].table;
  const bool overriding_system = overriding_system_;
  ASSIGN_OR_RETURN(auto source, subquery(n, false));
  size_t given = 0;
  int32_t extra = -1;
  for (const auto& t : source->targets) {
    if (t.hidden) continue;
    if (given++ == q.insert_columns.size()) extra = t.expr->location;
  }
  // Where the list of columns was written its positions are not kept; PostgreSQL points at the
  // first column without value.
  RETURN_IF_ERROR(check_insert_width(given, false, {}, extra));
  auto column = [&](size_t i) -> const ColumnDescriptor& {
    return table->columns[q.insert_columns[i]];
  };
  for (size_t i = 0; i < given; ++i)
    RETURN_IF_ERROR(check_insertable(column(i), overriding_system));
  const auto type = [inserting = scope_](size_t i) { return inserted_type(*inserting, i); };
  auto cast = [&](size_t i, ExprPtr e) { return assign(std::move(e), type(i), column(i).name); };
  auto needed = [&](size_t i, const Expr& e) {
    return e.type.oid != type(i).oid || (type(i).typmod >= 0 && e.type.typmod != type(i).typmod);
  };
  ASSIGN_OR_RETURN(q.source, coerce_columns(std::move(source), cast, needed));
  return {};
}

Result<std::unique_ptr<Query>> Analyzer::insert(const PgQuery__InsertStmt& s) {
  auto q = std::make_unique<Query>();
  q->command = Command::kInsert;
  ScopeGuard scope(*this, q.get());
  RETURN_IF_ERROR(with_clause(s.with_clause));
  const bool user_value = s.override == PG_QUERY__OVERRIDING_KIND__OVERRIDING_USER_VALUE;
  if (user_value && plain_values(s.select_stmt) == nullptr && s.select_stmt != nullptr)
    return unsupported("OVERRIDING USER VALUE with a query");
  RETURN_IF_ERROR(open_target(*s.relation, false));
  overriding_user_ = user_value;
  overriding_system_ = s.override == PG_QUERY__OVERRIDING_KIND__OVERRIDING_SYSTEM_VALUE;
  std::vector<int32_t> locations;
  RETURN_IF_ERROR(insert_target_columns(s.cols, s.n_cols, &locations));
  if (s.select_stmt == nullptr) {
    q->insert_columns.clear();  // DEFAULT VALUES: one row of no columns
  } else if (const auto* v = plain_values(s.select_stmt)) {
    RETURN_IF_ERROR(insert_values(*v, locations));
  } else {
    RETURN_IF_ERROR(insert_select(s.select_stmt));
    if (s.n_cols > q->insert_columns.size())
      return fail(sqlstate::kSyntaxError, "INSERT has more target columns than expressions",
                  locations[q->insert_columns.size()]);
  }
  if (!scope->inserted_parts.empty()) RETURN_IF_ERROR(join_inserted_parts(s.cols));
  RETURN_IF_ERROR(add_defaults());
  RETURN_IF_ERROR(add_checks());
  scope->items[0].table_visible = scope->items[0].columns_visible = true;
  if (s.on_conflict_clause != nullptr) RETURN_IF_ERROR(on_conflict(*s.on_conflict_clause));
  need_written_columns();
  RETURN_IF_ERROR(add_view_conditions());
  RETURN_IF_ERROR(
      target_list(s.returning_list, s.n_returning_list, &q->targets, Place::kReturning));
  for (auto& t : q->targets) {
    ASSIGN_OR_RETURN(t.expr, resolve_unknown(std::move(t.expr)));
  }
  return q;
}

Status Analyzer::on_conflict(const PgQuery__OnConflictClause& c) {
  Query& q = *scope_->query;
  q.on_conflict = std::make_unique<OnConflict>();
  OnConflict& out = *q.on_conflict;
  out.do_nothing = c.action == PG_QUERY__ON_CONFLICT_ACTION__ONCONFLICT_NOTHING;
  if (c.infer != nullptr) {
    ASSIGN_OR_RETURN(out.arbiters, arbiters(c));
  } else if (!out.do_nothing) {
    return fail(sqlstate::kSyntaxError,
                "ON CONFLICT DO UPDATE requires inference specification or constraint name",
                c.location)
        .with_hint("For example, ON CONFLICT (column_name).");
  }
  out.refusal = check_arbiters_immediate(*context_.catalog, target_table(), out.arbiters);
  if (out.do_nothing) return {};
  if (!out.arbiters.empty() && target_table().indexes[out.arbiters[0]].excludes())
    return fail(sqlstate::kWrongObjectType,
                "ON CONFLICT DO UPDATE not supported with exclusion constraints");
  TablePtr table = q.relations[q.target].table;
  Relation r;
  r.kind = Relation::Kind::kTable;
  r.columns = target_relation_columns(*table);
  r.table = table;
  std::vector<ScopeItem> items;
  r.access = scope_->target_access;
  ASSIGN_OR_RETURN(auto leaf, add_relation(std::move(r), nullptr, "excluded", "", &items));
  out.excluded = *leaf->relation;
  show_view_columns(&items[0]);
  for (ScopeColumn& column : items[0].columns) column.access = scope_->target_access;
  // Its columns need their qualifier.
  items[0].columns_visible = false;
  scope_->items.push_back(std::move(items[0]));
  RETURN_IF_ERROR(set_clause(c.target_list, c.n_target_list, &out.assignments));
  if (c.where_clause != nullptr) {
    ASSIGN_OR_RETURN(ExprPtr e, expr_in(c.where_clause, Place::kWhere));
    ASSIGN_OR_RETURN(out.where, coerce_bool(std::move(e), "WHERE"));
  }
  scope_->items.pop_back();  // RETURNING does not see it
  return {};
}

Result<ExprPtr> Analyzer::assigned_value(const Node* n, uint32_t column, ExprPtr of_star) {
  const ColumnDescriptor c = target_table().columns[column];
  if (is_set_to_default(n)) {
    ASSIGN_OR_RETURN(ExprPtr e, default_of(column));
    return e;
  }
  RETURN_IF_ERROR(check_not_generated(c, Command::kUpdate));
  if (c.identity == Identity::kAlways)
    return Status(StatusCode::kInvalidArgument, sqlstate::kGeneratedAlways,
                  "column \"" + c.name + "\" can only be updated to DEFAULT")
        .with_detail("Column \"" + c.name +
                     "\" is an identity column defined as GENERATED ALWAYS.");
  if (of_star) return assign(std::move(of_star), c.type, c.name);
  ASSIGN_OR_RETURN(ExprPtr e, expr_in(n, Place::kUpdate));
  return assign(std::move(e), c.type, c.name);
}

// WHERE CURRENT OF c: the primary key of the cursor's row.
Result<ExprPtr> Analyzer::current_of(const std::string& cursor) {
  if (scope_->view_target || target_table().view) return unsupported("WHERE CURRENT OF on a view");
  if (!context_.current_row) return unsupported("WHERE CURRENT OF");
  const uint32_t target = scope_->query->target;
  const TablePtr table = scope_->query->relations[target].table;
  Variables* const routine = variables();
  const std::string name = routine != nullptr ? routine->cursor(cursor) : cursor;
  ASSIGN_OR_RETURN(auto key, context_.current_row(name, *table, &scope_->query->cursor));
  const auto guard = comparing_keys(&stored_);
  ExprPtr all;
  for (size_t i = 0; key && i < key->size(); ++i) {
    ExprPtr column = std::move(key_columns(*table, target)[i]);
    const Type type = column->type;
    ExprPtr value = routine != nullptr ? routine->cursor_key(cursor, table, i, type) : nullptr;
    if (value == nullptr) {
      context_.uncacheable = true;
      value = make_const(type, (*key)[i].own());
    } else {
      context_.params.resize(std::max<size_t>(context_.params.size(), value->index + 1),
                             Type{oid::kText, -1});
      context_.params[value->index] = type;
    }
    ASSIGN_OR_RETURN(ExprPtr equal, operation("=", std::move(column), std::move(value), -1));
    if (all == nullptr) {
      all = std::move(equal);
      continue;
    }
    auto both = std::make_unique<Expr>();
    both->kind = ExprKind::kAnd;
    both->type = Type{oid::kBool, -1};
    both->args.push_back(std::move(all));
    both->args.push_back(std::move(equal));
    all = std::move(both);
  }
  if (all != nullptr) return all;
  return Status(
      StatusCode::kInvalidArgument, sqlstate::kInvalidCursorState,
      "cursor \"" + name + "\" is not a simply updatable scan of table \"" + table->name + "\"");
}

// SET (a, b) = (SELECT ...): each column is a field of the row that their sub-query gives once.
Result<ExprPtr> Analyzer::column_of_subquery(const PgQuery__MultiAssignRef& m) {
  const PgQuery__SubLink& link = *m.source->sub_link;
  const Place before = std::exchange(scope_->place, Place::kUpdate);
  auto q = subquery(link.subselect);
  scope_->place = before;
  if (!q.ok()) return q.status();
  if ((*q)->distinct || (*q)->left) *q = wrap_query(std::move(*q));
  std::vector<Target*> columns;
  for (Target& t : (*q)->targets) {
    if (!t.hidden) columns.push_back(&t);
  }
  if (columns.size() != static_cast<size_t>(m.ncolumns))
    return fail(sqlstate::kSyntaxError, "number of columns does not match number of values",
                link.location);

  if (columns.size() > 1)
    return field_of_query(std::move(*q), static_cast<uint32_t>(m.colno - 1), link.location);
  auto e = std::make_unique<Expr>();
  e->kind = ExprKind::kScalarSubquery;
  e->type = columns[0]->expr->type;
  e->location = link.location;
  e->subquery = std::move(*q);
  return e;
}

Status Analyzer::set_clause(Node* const* nodes, size_t n, std::vector<Assignment>* out) {
  std::vector<ValuesItem> items;  // of the row in the latest SET (...) = (...)
  for (size_t i = 0; i < n; ++i) {
    const PgQuery__ResTarget& r = *nodes[i]->res_target;
    ASSIGN_OR_RETURN(uint32_t column, target_column(r.name, r.location));
    need_target_column(privilege::kUpdate, column);
    if (r.n_indirection > 0) {
      RETURN_IF_ERROR(check_not_generated(target_table().columns[column], Command::kUpdate));
      if (r.val->node_case == PG_QUERY__NODE__NODE_MULTI_ASSIGN_REF)
        return unsupported("this assignment to a part of a column", r.location);
      ASSIGN_OR_RETURN(ExprPtr part, is_set_to_default(r.val) ? Result<ExprPtr>(ExprPtr())
                                                              : expr_in(r.val, Place::kUpdate));
      ExprPtr whole =
          make_column(scope_->query->target, column, target_table().columns[column].type);
      RETURN_IF_ERROR(assign_part(r, column, std::move(whole), std::move(part), out));
      continue;
    }
    for (const auto& a : *out)
      if (a.column == column)
        return fail(sqlstate::kSyntaxError,
                    "multiple assignments to same column \"" + std::string(r.name) + "\"");
    const Node* value = r.val;
    ExprPtr of_star;
    if (value->node_case == PG_QUERY__NODE__NODE_MULTI_ASSIGN_REF) {
      const PgQuery__MultiAssignRef& m = *value->multi_assign_ref;
      if (m.source->node_case == PG_QUERY__NODE__NODE_SUB_LINK &&
          m.source->sub_link->sub_link_type == PG_QUERY__SUB_LINK_TYPE__EXPR_SUBLINK) {
        ASSIGN_OR_RETURN(ExprPtr e, column_of_subquery(m));
        const ColumnDescriptor& c = target_table().columns[column];
        RETURN_IF_ERROR(check_not_generated(c, Command::kUpdate));
        ASSIGN_OR_RETURN(e, assign(std::move(e), c.type, c.name));
        out->push_back({column, std::move(e)});
        continue;
      }
      if (m.source->node_case != PG_QUERY__NODE__NODE_ROW_EXPR)
        return unsupported("UPDATE ... SET (...) = this expression", r.location);
      const PgQuery__RowExpr& row = *m.source->row_expr;
      if (m.colno == 1) {
        ASSIGN_OR_RETURN(items, values_items(row.args, row.n_args));
      }
      if (items.size() != static_cast<size_t>(m.ncolumns))
        return fail(sqlstate::kSyntaxError, "number of columns does not match number of values",
                    row.location);
      value = items[m.colno - 1].node;
      of_star = std::move(items[m.colno - 1].column);
    }
    ASSIGN_OR_RETURN(ExprPtr e, assigned_value(value, column, std::move(of_star)));
    out->push_back({column, std::move(e)});
  }
  return {};
}

Result<std::unique_ptr<Query>> Analyzer::update(const PgQuery__UpdateStmt& s) {
  auto q = std::make_unique<Query>();
  q->command = Command::kUpdate;
  ScopeGuard scope(*this, q.get());
  RETURN_IF_ERROR(with_clause(s.with_clause));
  RETURN_IF_ERROR(open_target(*s.relation, true));
  RETURN_IF_ERROR(from_clause(s.from_clause, s.n_from_clause));
  RETURN_IF_ERROR(set_clause(s.target_list, s.n_target_list, &q->assignments));
  if (s.where_clause != nullptr) {
    ASSIGN_OR_RETURN(ExprPtr e, expr_in(s.where_clause, Place::kWhere));
    ASSIGN_OR_RETURN(q->where, coerce_bool(std::move(e), "WHERE"));
  }
  RETURN_IF_ERROR(add_checks());
  RETURN_IF_ERROR(add_view_conditions());
  RETURN_IF_ERROR(
      target_list(s.returning_list, s.n_returning_list, &q->targets, Place::kReturning));
  for (auto& t : q->targets) {
    ASSIGN_OR_RETURN(t.expr, resolve_unknown(std::move(t.expr)));
  }
  return q;
}

Result<std::unique_ptr<Query>> Analyzer::remove(const PgQuery__DeleteStmt& s) {
  auto q = std::make_unique<Query>();
  q->command = Command::kDelete;
  ScopeGuard scope(*this, q.get());
  RETURN_IF_ERROR(with_clause(s.with_clause));
  RETURN_IF_ERROR(open_target(*s.relation, true));
  RETURN_IF_ERROR(from_clause(s.using_clause, s.n_using_clause));
  if (s.where_clause != nullptr) {
    ASSIGN_OR_RETURN(ExprPtr e, expr_in(s.where_clause, Place::kWhere));
    ASSIGN_OR_RETURN(q->where, coerce_bool(std::move(e), "WHERE"));
  }
  RETURN_IF_ERROR(add_view_conditions());
  RETURN_IF_ERROR(
      target_list(s.returning_list, s.n_returning_list, &q->targets, Place::kReturning));
  for (auto& t : q->targets) {
    ASSIGN_OR_RETURN(t.expr, resolve_unknown(std::move(t.expr)));
  }
  return q;
}

// COPY: an INSERT without source, or the SELECT of the columns.
Result<std::unique_ptr<Query>> Analyzer::copy_target(const PgQuery__RangeVar& name,
                                                     const std::vector<std::string>& columns,
                                                     bool from, const Node* where) {
  auto q = std::make_unique<Query>();
  q->command = from ? Command::kInsert : Command::kSelect;
  ScopeGuard scope(*this, q.get());
  const TablePtr t = find_table(context_, name.schemaname, name.relname);
  if (t && t->materialized)
    return fail(sqlstate::kWrongObjectType, std::string("cannot copy ") + (from ? "to" : "from") +
                                                " materialized view \"" + t->name + "\"")
        .with_hint(from ? "" : "Try the COPY (SELECT ...) TO variant.");
  if (t && t->view && !has_instead_trigger(*t, q->command))
    return fail(sqlstate::kWrongObjectType,
                std::string("cannot copy ") + (from ? "to" : "from") + " view \"" + t->name + "\"")
        .with_hint(from ? "To enable copying to a view, provide an INSTEAD OF INSERT trigger."
                        : "Try the COPY (SELECT ...) TO variant.");
  if (from) {
    RETURN_IF_ERROR(open_target(name, where != nullptr));
    q->from.reset();
  } else {
    PgQuery__RangeVar without_children = name;
    without_children.inh = 0;
    ASSIGN_OR_RETURN(q->from, range_var(without_children, &scope->items));
  }
  const Relation& r = q->relations[0];
  if (!from && r.table && r.table->partition_key)
    return fail(sqlstate::kWrongObjectType,
                "cannot copy from partitioned table \"" + r.table->name + "\"")
        .with_hint("Try the COPY (SELECT ...) TO variant.");
  const auto generated = [&](uint32_t i) {
    return r.table != nullptr && !r.table->columns[i].generated_sql.empty();
  };
  std::vector<uint32_t> list;
  for (const auto& c : columns) {
    uint32_t at = 0;
    while (at < r.columns.size() && r.columns[at].name != c) ++at;
    if (at == r.columns.size())
      return fail(sqlstate::kUndefinedColumn,
                  "column \"" + c + "\" of relation \"" + r.alias + "\" does not exist");
    if (std::find(list.begin(), list.end(), at) != list.end())
      return fail(sqlstate::kDuplicateColumn, "column \"" + c + "\" specified more than once");
    if (generated(at))
      return fail(sqlstate::kInvalidColumnReference, "column \"" + c + "\" is a generated column")
          .with_detail("Generated columns cannot be used in COPY.");
    list.push_back(at);
  }
  if (columns.empty())
    for (uint32_t i = 0; i < r.columns.size(); ++i)
      if (!r.columns[i].name.empty() && !generated(i)) list.push_back(i);
  if (from) {
    q->insert_columns = std::move(list);
    need_written_columns();
    RETURN_IF_ERROR(add_defaults());
    RETURN_IF_ERROR(add_checks());
    if (where != nullptr) {
      ASSIGN_OR_RETURN(ExprPtr e, expr_in(where, Place::kCopyWhere));
      ASSIGN_OR_RETURN(q->where, coerce_bool(std::move(e), "WHERE"));
      std::set<uint32_t> read;
      add_columns_read(*q->where, &read);
      for (uint32_t at : read)
        if (at < r.columns.size() && generated(at))
          return fail(sqlstate::kInvalidColumnReference,
                      "generated columns are not supported in COPY FROM WHERE conditions")
              .with_detail("Column \"" + r.columns[at].name + "\" is a generated column.");
    }
    return q;
  }
  for (uint32_t i : list) {
    access.need(r.access, privilege::kSelect, i + 1);
    Target t;
    t.expr = make_column(0, i, r.columns[i].type);
    t.name = r.columns[i].name;
    q->targets.push_back(std::move(t));
  }
  return q;
}

}  // namespace quorate::sql
