// INSERT, UPDATE and DELETE on a view: they become statements on the table below it.
extern "C" {
#include <pg_query/pg_query.pb-c.h>
}

#include "base/stack.h"
#include "sql/analyze/analyzer.h"
#include "sql/analyze/query_walk.h"

namespace quorate::sql {
namespace {

// Expression nodes that putting views into each other may make.
constexpr size_t kViewTargetNodesMax = 100'000;

Status view_not_updatable(const std::string& view, Command command, const char* why) {
  const bool insert = command == Command::kInsert, update = command == Command::kUpdate;
  const std::string verb = insert ? "insert into" : update ? "update" : "delete from";
  const std::string doing = insert ? "inserting into" : update ? "updating" : "deleting from";
  const std::string event = insert ? "INSERT" : update ? "UPDATE" : "DELETE";
  return failed_precondition("cannot " + verb + " view \"" + view + "\"",
                             sqlstate::kObjectNotInPrerequisiteState)
      .with_detail(std::string("Views ") + why + " are not automatically updatable.")
      .with_hint("To enable " + doing + " the view, provide an INSTEAD OF " + event +
                 " trigger or an unconditional ON " + event + " DO INSTEAD rule.");
}

// Replaces references to the columns of an inner view by what they stand for.
Status inline_view_columns(ExprPtr& e, const std::vector<ExprPtr>& columns, size_t* nodes) {
  visit_places(e, [&](ExprPtr& x, uint32_t depth) {
    if (x->kind != ExprKind::kColumn || x->levels_up != depth) return true;
    if (*nodes > kViewTargetNodesMax) return false;
    const Oid collate = x->collate;
    x = clone(*columns[x->index]);
    if (collate != 0) x->collate = collate;
    shift_levels(*x, depth);
    visit_expr(*x, [&](Expr&, uint32_t) { ++*nodes; });
    return false;
  });
  if (*nodes <= kViewTargetNodesMax) return {};
  return resource_exhausted("statement too complex", sqlstate::kStatementTooComplex);
}

Result<Datum> refuse_hidden_row(EvalContext&, std::span<const Datum> args) {
  return failed_precondition(
      fmt::format("conflicting row is not visible through view \"{}\"", args[0].as_bytes()),
      sqlstate::kObjectNotInPrerequisiteState);
}
// Not in the registry, so no statement can name it.
constexpr FunctionInfo kRefuseHiddenRow{
    0,    "refuse_hidden_row", oid::kBool, {oid::kText}, Volatility::kVolatile,
    true, refuse_hidden_row};

ExprPtr truth_value(bool value) { return make_const(Type{oid::kBool, -1}, Datum::of_bool(value)); }

// `first AND later`, where no part of `later` is evaluated for a row that fails `first`.
ExprPtr only_after(ExprPtr first, ExprPtr later) {
  bool has_subquery = false;
  walk(*later, [&](const Expr& x) { has_subquery |= x.subquery != nullptr; });
  if (!has_subquery)
    return make_expr(ExprKind::kCase, oid::kBool, std::move(first), std::move(later),
                     truth_value(false));
  // Sub-queries may run before the CASE that they are in. So: (SELECT later WHERE first).
  shift_levels(*first, 1);
  shift_levels(*later, 1);
  ExprPtr out = make_expr(ExprKind::kScalarSubquery, oid::kBool);
  out->subquery = std::make_unique<Query>();
  out->subquery->where = std::move(first);
  out->subquery->targets.push_back({std::move(later), "?column?"});
  return out;
}

// ON CONFLICT DO UPDATE fails for a row that a view hides, before its own condition sees the row.
void refuse_hidden_conflicts(const ViewTarget& target, OnConflict* conflict) {
  for (auto c = target.conditions.rbegin(); c != target.conditions.rend(); ++c) {
    ExprPtr refusal = make_expr(ExprKind::kCall, oid::kBool,
                                make_const(Type{oid::kText, -1}, Datum::of_bytes(c->view)));
    refusal->function = &kRefuseHiddenRow;
    ExprPtr visible = make_expr(ExprKind::kCase, oid::kBool, clone(*c->expr), truth_value(true),
                                std::move(refusal));
    conflict->where = conflict->where ? only_after(std::move(visible), std::move(conflict->where))
                                      : std::move(visible);
  }
}

Result<ViewTarget> reduce_view(const TablePtr& view, Query& q, Command command, bool cascaded,
                               size_t* nodes) {
  check_stack();
  if (const char* why = why_not_updatable(q, *view->view))
    return view_not_updatable(view->name, command, why);
  const CheckOption option = view->view->check_option;
  Relation& below = q.relations[0];
  ViewTarget out;
  if (below.view && has_instead_trigger(*below.view, command)) {
    out.table = below.view;
  } else if (below.view) {
    ASSIGN_OR_RETURN(out, reduce_view(below.view, *below.subquery, command,
                                      cascaded || option == CheckOption::kCascaded, nodes));
    RETURN_IF_ERROR(inline_view_columns(q.where, out.columns, nodes));
    for (Target& t : q.targets) RETURN_IF_ERROR(inline_view_columns(t.expr, out.columns, nodes));
  } else {
    out.table = below.table;
  }
  out.view = view;
  out.columns.clear();
  for (Target& t : q.targets)
    if (!t.hidden) out.columns.push_back(std::move(t.expr));
  out.barrier |= view->view->security_barrier;
  for (size_t i = 0; i < out.columns.size(); ++i)
    if (out.columns[i]->kind == ExprKind::kColumn && !view->columns[i].default_sql.empty())
      out.defaults[out.columns[i]->index] = view->columns[i].default_sql;
  if (q.where)
    out.conditions.push_back(
        {view->name, std::move(q.where), cascaded || option != CheckOption::kNone});
  return out;
}

}  // namespace

const char* why_not_updatable(const Query& q, const ViewDefinition& view) {
  const Result<ParsedStatement> parsed = parse_one(view.sql, nullptr);
  CHECK(parsed.ok());
  const PgQuery__SelectStmt& s = *parsed->node()->select_stmt;
  if (s.n_distinct_clause > 0) return "containing DISTINCT";
  if (s.n_group_clause > 0) return "containing GROUP BY";
  if (s.having_clause != nullptr) return "containing HAVING";
  if (s.op != PG_QUERY__SET_OPERATION__SETOP_NONE) return "containing UNION, INTERSECT, or EXCEPT";
  if (s.with_clause != nullptr) return "containing WITH";
  if (s.limit_count != nullptr || s.limit_offset != nullptr) return "containing LIMIT or OFFSET";
  if (q.has_aggregates) return "that return aggregate functions";
  if (q.has_windows) return "that return window functions";
  if (q.has_set_returning) return "that return set-returning functions";
  if (q.relations.size() != 1 || !(q.relations[0].table || q.relations[0].view) ||
      (q.relations[0].table && q.relations[0].table->materialized))
    return "that do not select from a single table or view";
  return nullptr;
}

Result<ViewTarget> Analyzer::view_target(const TablePtr& view, Command command) {
  const AccessList::Entry entry = access.last();
  ASSIGN_OR_RETURN(std::unique_ptr<Query> q, view_query(view));
  access.expanded(entry, *q);
  size_t nodes = 0;
  return reduce_view(view, *q, command, false, &nodes);
}

std::optional<std::vector<bool>> updatable_columns(const TablePtr& view, AnalyzeContext& context) {
  Analyzer a(ParsedStatement(), context);
  const Result<ViewTarget> target = a.view_target(view, Command::kDelete);
  if (!target.ok()) return std::nullopt;
  std::vector<bool> out;
  for (const ExprPtr& e : target->columns) out.push_back(e->kind == ExprKind::kColumn);
  return out;
}

void Analyzer::show_view_columns(ScopeItem* item) const {
  const ViewTarget* target = scope_->view_target.get();
  if (target == nullptr) return;
  item->columns.clear();
  for (size_t i = 0; i < target->columns.size(); ++i) {
    const std::string& name = target_column_name(*target->view, i);
    if (name.empty()) continue;
    ExprPtr e = clone(*target->columns[i]);
    visit_expr(*e, [&](Expr& x, uint32_t depth) {
      if (x.kind == ExprKind::kColumn && x.levels_up == depth) x.relation = *item->relation;
    });
    item->columns.push_back({name, std::move(e), target->view->oid, static_cast<int16_t>(i + 1)});
  }
}

Result<uint32_t> Analyzer::view_column(const std::string& name, int32_t location) {
  const ViewTarget& target = *scope_->view_target;
  size_t at = 0;
  while (at < target.columns.size() && target_column_name(*target.view, at) != name) ++at;
  if (at == target.columns.size())
    return fail(sqlstate::kUndefinedColumn,
                "column \"" + name + "\" of relation \"" + target.view->name + "\" does not exist",
                location);
  note_target_column(*target.view, at, location);
  const Expr& e = *target.columns[at];
  if (e.kind == ExprKind::kColumn) return e.index;
  const std::string verb = scope_->query->command == Command::kInsert ? "insert into" : "update";
  return fail(sqlstate::kFeatureNotSupported,
              "cannot " + verb + " column \"" + name + "\" of view \"" + target.view->name + "\"")
      .with_detail("View columns that are not columns of their base relation are not updatable.");
}

// Without a column list, an INSERT fills the view's columns up to the first computed one.
void Analyzer::view_insert_columns() {
  std::vector<uint32_t>& list = scope_->query->insert_columns;
  for (const ExprPtr& e : scope_->view_target->columns) {
    if (e->kind != ExprKind::kColumn || std::find(list.begin(), list.end(), e->index) != list.end())
      break;
    list.push_back(e->index);
  }
}

Status Analyzer::add_view_conditions() {
  if (!scope_->view_target) return {};
  Query& q = *scope_->query;
  CHECK(q.target == 0);
  if (q.on_conflict && !q.on_conflict->do_nothing)
    refuse_hidden_conflicts(*scope_->view_target, q.on_conflict.get());
  auto all = std::make_unique<Expr>();
  all->kind = ExprKind::kAnd;
  all->type = Type{oid::kBool, -1};
  for (ViewTarget::Condition& c : scope_->view_target->conditions) {
    if (c.checked && q.command != Command::kDelete)
      q.view_checks.emplace_back(c.view, clone(*c.expr));
    all->args.push_back(std::move(c.expr));
  }
  if (q.command == Command::kInsert || all->args.empty()) return {};
  if (q.where) all->args.push_back(std::move(q.where));
  // Behind a barrier, a condition is evaluated only for rows that passed those before it.
  while (scope_->view_target->barrier && all->args.size() > 1) {
    ExprPtr later = std::move(all->args.back());
    all->args.pop_back();
    all->args.back() = only_after(std::move(all->args.back()), std::move(later));
  }
  q.where = all->args.size() == 1 ? std::move(all->args[0]) : std::move(all);
  return {};
}

}  // namespace quorate::sql
