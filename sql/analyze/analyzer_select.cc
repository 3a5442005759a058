// SELECT, VALUES, set operations.
extern "C" {
#include <pg_query/pg_query.pb-c.h>
}

#include "base/stack.h"
#include "sql/analyze/analyzer.h"
#include "sql/analyze/system_column_order.h"
#include "sql/catalog/attachment.h"

namespace quorate::sql {
namespace {

constexpr size_t kTargetsMax = 1664;

Status too_many_targets() {
  return resource_exhausted("target lists can have at most 1664 entries",
                            sqlstate::kTooManyColumns);
}

bool used_by_order(const Query& q, uint32_t target) {
  for (const auto& s : q.order_by)
    if (s.target == target) return true;
  return std::find(q.distinct_on.begin(), q.distinct_on.end(), target) != q.distinct_on.end();
}

// Whether a cast of this target inside the query leaves what the query computes as it is.
bool casts_in_place(const Query& q, uint32_t target) {
  if (q.command != Command::kSelect || q.set_operation != SetOperation::kNone) return false;
  if (q.targets[target].expr->kind == ExprKind::kSetReturning) return false;
  return !q.distinct && !used_by_order(q, target);
}

Status check_takes_row_locks(const Relation& r) {
  if (!r.table) return {};
  if (!r.table->materialized) return check_not_attached(*r.table, "lock rows in");
  return invalid_argument("cannot lock rows in materialized view \"" + r.table->name + "\"",
                          sqlstate::kWrongObjectType);
}

// `whole`: its sub-queries in FROM are locked too.
Status check_lockable(const Query& q, const std::string& clause, bool whole) {
  const char* clash = q.left                                 ? "UNION/INTERSECT/EXCEPT"
                      : q.distinct || !q.distinct_on.empty() ? "DISTINCT clause"
                      : !q.group_by.empty()                  ? "GROUP BY clause"
                      : q.having != nullptr                  ? "HAVING clause"
                      : q.has_aggregates                     ? "aggregate functions"
                      : q.has_windows                        ? "window functions"
                      : q.has_set_returning ? "set-returning functions in the target list"
                                            : nullptr;
  if (clash != nullptr)
    return invalid_argument(clause + " is not allowed with " + clash,
                            sqlstate::kFeatureNotSupported);
  if (!whole) return {};
  for (const Relation& r : q.relations) {
    RETURN_IF_ERROR(check_takes_row_locks(r));
    if (r.kind == Relation::Kind::kSubquery)
      RETURN_IF_ERROR(check_lockable(*r.subquery, clause, true));
  }
  return {};
}

range::LockMode lock_mode(PgQuery__LockClauseStrength strength) {
  switch (strength) {
    case PG_QUERY__LOCK_CLAUSE_STRENGTH__LCS_FORKEYSHARE:
      return range::LockMode::kKeyShared;
    case PG_QUERY__LOCK_CLAUSE_STRENGTH__LCS_FORSHARE:
      return range::LockMode::kShared;
    case PG_QUERY__LOCK_CLAUSE_STRENGTH__LCS_FORNOKEYUPDATE:
      return range::LockMode::kNoKeyExclusive;
    default:
      return range::LockMode::kExclusive;
  }
}

}  // namespace

Result<std::unique_ptr<Query>> Analyzer::query(const Node* n) {
  ASSIGN_OR_RETURN(std::unique_ptr<Query> q, query_of_kind(n));
  if (names_system_column_ && scope_ == nullptr && bound_names() == nullptr)
    RETURN_IF_ERROR(check_system_column_order(*q));
  return q;
}

Result<std::unique_ptr<Query>> Analyzer::query_of_kind(const Node* n) {
  if (statement_.is_call() && n == statement_.node()) return call_statement(n);
  if (scope_ == nullptr && variables() != nullptr && variables()->assigns_part)
    return part_assignment(*n->select_stmt);
  switch (n->node_case) {
    case PG_QUERY__NODE__NODE_SELECT_STMT:
      return select(*n->select_stmt, true);
    case PG_QUERY__NODE__NODE_INSERT_STMT:
      return insert(*n->insert_stmt);
    case PG_QUERY__NODE__NODE_UPDATE_STMT:
      return update(*n->update_stmt);
    case PG_QUERY__NODE__NODE_DELETE_STMT:
      return remove(*n->delete_stmt);
    case PG_QUERY__NODE__NODE_MERGE_STMT:
      return merge(*n->merge_stmt);
    default:
      return unsupported("this statement");
  }
}

Result<std::unique_ptr<Query>> Analyzer::select(const PgQuery__SelectStmt& s,
                                                bool resolve_unknowns) {
  check_stack();
  if (s.into_clause != nullptr) return unsupported("SELECT INTO in a sub-query or a set operation");
  if (s.op != PG_QUERY__SET_OPERATION__SETOP_NONE) return set_operation(s);
  if (s.n_values_lists > 0) return values(s);
  return plain_select(s, resolve_unknowns);
}

Status Analyzer::target_list(Node* const* nodes, size_t n, std::vector<Target>* out, Place place) {
  for (size_t i = 0; i < n && out->size() <= kTargetsMax; ++i) {
    const PgQuery__ResTarget& r = *nodes[i]->res_target;
    if (r.val->node_case == PG_QUERY__NODE__NODE_COLUMN_REF) {
      const PgQuery__ColumnRef& c = *r.val->column_ref;
      if (c.fields[c.n_fields - 1]->node_case == PG_QUERY__NODE__NODE_A_STAR) {
        RETURN_IF_ERROR(expand_star(c, out));
        continue;
      }
    }
    ASSIGN_OR_RETURN(const bool expanded, expand_fields(r.val, place, out));
    if (expanded) continue;
    Target t;
    ASSIGN_OR_RETURN(t.expr, expr_in(r.val, place));
    t.name = r.name != nullptr && r.name[0] != '\0' ? r.name : figure_column_name(r.val);
    if (t.expr->kind == ExprKind::kColumn) {
      const Scope* s = scope_;
      for (uint32_t up = t.expr->levels_up; up > 0 && s != nullptr; --up) s = s->parent;
      const Relation* rel = s != nullptr ? &s->query->relations[t.expr->relation] : nullptr;
      if (rel != nullptr && rel->table) {
        t.table_oid = rel->table->oid;
        t.column_number = static_cast<int16_t>(rel->table->columns[t.expr->index].id);
      } else if (rel != nullptr && rel->view) {
        t.table_oid = rel->view->oid;
        t.column_number = static_cast<int16_t>(t.expr->index + 1);
      } else if (rel != nullptr && rel->system_table != nullptr) {
        t.table_oid = rel->system_table->oid();
        t.column_number = static_cast<int16_t>(t.expr->index + 1);
      }
    }
    out->push_back(std::move(t));
  }
  if (out->size() > kTargetsMax) return too_many_targets();
  return {};
}

Result<std::unique_ptr<Query>> Analyzer::plain_select(const PgQuery__SelectStmt& s,
                                                      bool resolve_unknowns) {
  auto q = std::make_unique<Query>();
  ScopeGuard scope(*this, q.get());
  RETURN_IF_ERROR(with_clause(s.with_clause));
  RETURN_IF_ERROR(from_clause(s.from_clause, s.n_from_clause));
  RETURN_IF_ERROR(window_clause(s.window_clause, s.n_window_clause));
  RETURN_IF_ERROR(target_list(s.target_list, s.n_target_list, &q->targets, Place::kSelect));
  if (s.where_clause != nullptr) {
    ASSIGN_OR_RETURN(ExprPtr e, expr_in(s.where_clause, Place::kWhere));
    ASSIGN_OR_RETURN(q->where, coerce_bool(std::move(e), "WHERE"));
  }
  if (s.having_clause != nullptr) {
    ASSIGN_OR_RETURN(ExprPtr e, expr_in(s.having_clause, Place::kHaving));
    ASSIGN_OR_RETURN(q->having, coerce_bool(std::move(e), "HAVING"));
    q->has_aggregates = true;
  }
  RETURN_IF_ERROR(order_by(s.sort_clause, s.n_sort_clause));
  RETURN_IF_ERROR(group_by(s));
  RETURN_IF_ERROR(distinct_clause(s.distinct_clause, s.n_distinct_clause));
  RETURN_IF_ERROR(limit_clause(s));
  if (resolve_unknowns) {
    for (auto& t : q->targets) {
      ASSIGN_OR_RETURN(t.expr, resolve_unknown(std::move(t.expr)));
    }
  }
  share_keys();
  RETURN_IF_ERROR(check_grouping());
  RETURN_IF_ERROR(locking_clause(s));
  return q;
}

Status Analyzer::limit_clause(const PgQuery__SelectStmt& s) {
  scope_->query->with_ties = s.limit_option == PG_QUERY__LIMIT_OPTION__LIMIT_OPTION_WITH_TIES;
  if (scope_->query->with_ties && s.limit_count->node_case == PG_QUERY__NODE__NODE_A_CONST &&
      s.limit_count->a_const->isnull)
    return fail(sqlstate::kInvalidRowCountInLimitClause,
                "row count cannot be null in FETCH FIRST ... WITH TIES clause");
  auto number = [&](const Node* n, Place place, const char* what, ExprPtr* out) -> Status {
    if (n == nullptr) return {};
    ASSIGN_OR_RETURN(ExprPtr e, expr_in(n, place));
    if (e->kind == ExprKind::kConst && e->value.is_null()) return {};  // LIMIT ALL
    Status column;
    visit_expr(*e, [&](Expr& x, uint32_t depth) {
      if (x.kind == ExprKind::kColumn && x.levels_up == depth)
        column =
            fail(sqlstate::kInvalidColumnReference,
                 std::string("argument of ") + what + " must not contain variables", x.location);
    });
    RETURN_IF_ERROR(column);
    ASSIGN_OR_RETURN(*out, coerce_int8(std::move(e), what));
    return {};
  };
  RETURN_IF_ERROR(number(s.limit_offset, Place::kOffset, "OFFSET", &scope_->query->offset));
  return number(s.limit_count, Place::kLimit, "LIMIT", &scope_->query->limit);
}

Status Analyzer::locking_clause(const PgQuery__SelectStmt& s) {
  if (s.n_locking_clause == 0) return {};
  ++locking_clauses_;
  Query& q = *scope_->query;
  for (size_t i = 0; i < s.n_locking_clause; ++i) {
    const PgQuery__LockingClause& c = *s.locking_clause[i]->locking_clause;
    const range::LockMode mode = lock_mode(c.strength);
    const std::string name(lock_clause(mode));
    RETURN_IF_ERROR(check_lockable(q, name, false));
    RowLock lock;
    lock.mode = mode;
    lock.wait =
        c.wait_policy == PG_QUERY__LOCK_WAIT_POLICY__LockWaitSkip ? range::WaitPolicy::kSkipLocked
        : c.wait_policy == PG_QUERY__LOCK_WAIT_POLICY__LockWaitError ? range::WaitPolicy::kNoWait
                                                                     : range::WaitPolicy::kBlock;
    if (c.n_locked_rels == 0) {
      for (uint32_t r = 0; r < q.relations.size(); ++r) {
        if (q.relations[r].lockable()) lock.relations.push_back(r);
      }
    }
    for (size_t k = 0; k < c.n_locked_rels; ++k) {
      const PgQuery__RangeVar& v = *c.locked_rels[k]->range_var;
      bool found = false;
      for (const auto& item : scope_->items) {
        if (item.name != v.relname) continue;
        if (!item.relation)
          return fail(sqlstate::kFeatureNotSupported,
                      std::string(name) + " cannot be applied to a join", v.location);
        found = true;
        if (!q.relations[*item.relation].lockable())
          return unsupported(std::string(name) + " of a relation that is not a table", v.location);
        lock.relations.push_back(*item.relation);
      }
      if (!found)
        return fail(sqlstate::kUndefinedTable,
                    "relation \"" + std::string(v.relname) + "\" in " + name +
                        " clause not found in FROM clause",
                    v.location);
    }
    for (uint32_t r : lock.relations)
      if (const auto& inner = q.relations[r].subquery)
        RETURN_IF_ERROR(check_lockable(*inner, name, true));
    for (uint32_t r : lock.relations) RETURN_IF_ERROR(check_takes_row_locks(q.relations[r]));
    for (uint32_t r : lock.relations) {
      access.need_lock(q.relations[r]);
      use_for_row_locks(q.relations[r]);
    }
    q.locks.push_back(std::move(lock));
  }
  return {};
}

Result<std::unique_ptr<Query>> Analyzer::values(const PgQuery__SelectStmt& s) {
  auto q = std::make_unique<Query>();
  q->command = Command::kValues;
  ScopeGuard scope(*this, q.get());
  RETURN_IF_ERROR(with_clause(s.with_clause));
  Relation r;
  r.kind = Relation::Kind::kValues;
  r.alias = "*VALUES*";
  for (size_t i = 0; i < s.n_values_lists; ++i) {
    const PgQuery__List& row = *s.values_lists[i]->list;
    ASSIGN_OR_RETURN(auto items, values_items(row.items, row.n_items));
    if (items.size() > kTargetsMax) return too_many_targets();
    std::vector<ExprPtr>& list = r.values.emplace_back(items.size());
    for (size_t k = 0; k < items.size(); ++k) {
      ASSIGN_OR_RETURN(list[k], values_expr(items[k]));
    }
    if (list.size() != r.values[0].size())
      return fail(sqlstate::kSyntaxError, "VALUES lists must all be the same length",
                  list.empty() ? -1 : list.front()->location);
  }
  const size_t width = r.values[0].size();
  for (size_t c = 0; c < width; ++c) {
    std::vector<ExprPtr*> column;
    for (auto& row : r.values) column.push_back(&row[c]);
    ASSIGN_OR_RETURN(Type type, unify("VALUES", std::move(column)));
    r.columns.push_back({"column" + std::to_string(c + 1), type});
  }
  ASSIGN_OR_RETURN(q->from, add_relation(std::move(r), nullptr, "*VALUES*", "", &scope_->items));
  for (const auto& c : scope_->items[0].columns) {
    Target t;
    t.expr = clone(*c.expr);
    t.name = c.name;
    q->targets.push_back(std::move(t));
  }
  if (s.n_locking_clause > 0)
    return fail(sqlstate::kFeatureNotSupported, "FOR UPDATE cannot be applied to VALUES");
  RETURN_IF_ERROR(order_by(s.sort_clause, s.n_sort_clause));
  RETURN_IF_ERROR(limit_clause(s));
  return q;
}

Result<std::unique_ptr<Query>> Analyzer::coerce_columns(
    std::unique_ptr<Query> q, const std::function<Result<ExprPtr>(size_t, ExprPtr)>& cast,
    const std::function<bool(size_t, const Expr&)>& needed) {
  bool wrap = false;
  size_t column = 0;
  for (uint32_t i = 0; i < q->targets.size(); ++i) {
    const Target& t = q->targets[i];
    if (t.hidden) continue;
    bool literal = t.expr->kind == ExprKind::kConst || t.expr->kind == ExprKind::kParam;
    if (needed(column, *t.expr) && !(literal && !q->distinct) && !casts_in_place(*q, i))
      wrap = true;
    ++column;
  }
  // A literal whose type is still open gets it where it stands, even below what wraps it.
  if (wrap) {
    for (auto& t : q->targets) {
      ASSIGN_OR_RETURN(t.expr, resolve_unknown(std::move(t.expr)));
    }
    q = wrap_query(std::move(q));
  }
  column = 0;
  for (auto& t : q->targets) {
    if (t.hidden) continue;
    if (needed(column, *t.expr)) {
      int32_t location = t.expr->location;
      ASSIGN_OR_RETURN(t.expr, cast(column, std::move(t.expr)));
      CHECK(t.expr != nullptr);
      t.expr->location = location;
    }
    ++column;
  }
  return q;
}

namespace {

const char* set_name(PgQuery__SetOperation op) {
  return op == PG_QUERY__SET_OPERATION__SETOP_UNION       ? "UNION"
         : op == PG_QUERY__SET_OPERATION__SETOP_INTERSECT ? "INTERSECT"
                                                          : "EXCEPT";
}

std::vector<Target*> visible(Query& q) {
  std::vector<Target*> out;
  for (auto& t : q.targets)
    if (!t.hidden) out.push_back(&t);
  return out;
}

}  // namespace

Result<std::unique_ptr<Query>> Analyzer::set_operation(const PgQuery__SelectStmt& s) {
  auto q = std::make_unique<Query>();
  ScopeGuard scope(*this, q.get());
  RETURN_IF_ERROR(with_clause(s.with_clause));
  q->set_operation = s.op == PG_QUERY__SET_OPERATION__SETOP_UNION       ? SetOperation::kUnion
                     : s.op == PG_QUERY__SET_OPERATION__SETOP_INTERSECT ? SetOperation::kIntersect
                                                                        : SetOperation::kExcept;
  q->set_all = s.all != 0;
  const char* name = set_name(s.op);
  if (s.n_locking_clause > 0)
    return fail(sqlstate::kFeatureNotSupported,
                "FOR UPDATE is not allowed with UNION/INTERSECT/EXCEPT");
  ASSIGN_OR_RETURN(q->left, select(*s.larg, false));
  ASSIGN_OR_RETURN(q->right, select(*s.rarg, false));
  auto left = visible(*q->left), right = visible(*q->right);
  if (left.size() != right.size())
    return fail(sqlstate::kSyntaxError,
                std::string("each ") + name + " query must have the same number of columns",
                right.empty() ? -1 : right[0]->expr->location);
  Relation r;
  r.kind = Relation::Kind::kSubquery;
  for (size_t i = 0; i < left.size(); ++i) {
    std::vector<Oid> types{left[i]->expr->type.oid, right[i]->expr->type.oid};
    auto common = common_type(name, types);
    if (!common.ok()) return at(common.status(), right[i]->expr->location);
    Type type{*common, -1};
    if (left[i]->expr->type == right[i]->expr->type) type.typmod = left[i]->expr->type.typmod;
    if (!q->set_all || q->set_operation != SetOperation::kUnion)
      RETURN_IF_ERROR(check_sortable(type, false, left[i]->expr->location));
    r.columns.push_back({left[i]->name, type});
  }
  for (auto* side : {&q->left, &q->right}) {
    auto cast = [&](size_t column, ExprPtr e) -> Result<ExprPtr> {
      Type source = e->type;
      int32_t location = e->location;
      ASSIGN_OR_RETURN(ExprPtr out, coerce(std::move(e), Type{r.columns[column].type.oid, -1},
                                           CastContext::kImplicit));
      if (out) return out;
      return fail(sqlstate::kCannotCoerce,
                  std::string(name) + " could not convert type " + format_type(source.oid) +
                      " to " + format_type(r.columns[column].type.oid),
                  location);
    };
    auto needed = [&](size_t column, const Expr& e) {
      return e.type.oid != r.columns[column].type.oid;
    };
    ASSIGN_OR_RETURN(*side, coerce_columns(std::move(*side), cast, needed));
  }
  std::unique_ptr<FromNode> unused;
  ASSIGN_OR_RETURN(unused, add_relation(std::move(r), nullptr, "", "", &scope_->items));
  for (const auto& c : scope_->items[0].columns) {
    Target t;
    t.expr = clone(*c.expr);
    t.name = c.name;
    q->targets.push_back(std::move(t));
  }
  size_t columns = q->targets.size();
  RETURN_IF_ERROR(order_by(s.sort_clause, s.n_sort_clause));
  if (q->targets.size() > columns)
    return fail(sqlstate::kFeatureNotSupported, "invalid UNION/INTERSECT/EXCEPT ORDER BY clause",
                q->targets[columns].expr->location)
        .with_detail("Only result column names can be used, not expressions or functions.")
        .with_hint(
            "Add the expression/function to every SELECT, or move the UNION into a FROM clause.");
  RETURN_IF_ERROR(limit_clause(s));
  return q;
}

}  // namespace quorate::sql
