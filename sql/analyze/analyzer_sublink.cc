// Sub-queries in expressions.
extern "C" {
#include <pg_query/pg_query.pb-c.h>
}

#include "sql/analyze/analyzer.h"
#include "sql/analyze/ctid.h"
#include "sql/analyze/query_walk.h"

namespace quorate::sql {
namespace {

ExprPtr with_query(ExprKind kind, Type type, std::unique_ptr<Query> q, int32_t location) {
  auto e = std::make_unique<Expr>();
  e->kind = kind;
  e->type = type;
  e->location = location;
  e->subquery = std::move(q);
  return e;
}

Status move_into_subquery(Expr& e) {
  bool movable = true;
  visit_expr(e, [&](Expr& x, uint32_t depth) {
    if ((x.kind == ExprKind::kColumn || x.kind == ExprKind::kAggregate) && x.levels_up >= depth)
      ++x.levels_up;
    if (depth == 0 && (x.kind == ExprKind::kWindow || x.kind == ExprKind::kSetReturning))
      movable = false;
  });
  if (movable) return {};
  return unimplemented("a window or set-returning function in a row compared with a sub-query");
}

std::vector<const Target*> shown_targets(const Query& q) {
  std::vector<const Target*> out;
  for (const auto& t : q.targets)
    if (!t.hidden) out.push_back(&t);
  return out;
}

// Rows of two types can be compared, but neither can be cast to the other's.
bool mixes_row_types(const std::vector<ExprPtr>& left, const std::vector<const Target*>& right) {
  for (size_t i = 0; i < left.size(); ++i) {
    const Oid a = base_type(left[i]->type.oid), b = base_type(right[i]->expr->type.oid);
    if (a != b && is_row_type(a) && is_row_type(b)) return true;
  }
  return false;
}

struct SubqueryUses {
  bool volatile_calls = false;
  bool row = false;  // of the query around it
  bool any_outer_row = false;
};

SubqueryUses uses_of(Query& q) {
  SubqueryUses uses;
  visit_query(q, [&](Expr& e, uint32_t depth) {
    uses.volatile_calls |= is_volatile_call(e);
    if (e.kind != ExprKind::kColumn && e.kind != ExprKind::kAggregate) return;
    uses.row |= e.levels_up == depth + 1;
    uses.any_outer_row |= e.levels_up > depth;
  });
  return uses;
}

// Makes it a WITH query of the query around it, unless it uses that one's row. Then it runs once for
// all those rows, and for all its copies.
std::unique_ptr<Query> run_once(std::unique_ptr<Query> q, const SubqueryUses& uses, Query* around) {
  if (uses.row) return q;
  q->shared = std::make_shared<SharedCte>(SharedCte{"subquery", uses.any_outer_row});
  if (uses.any_outer_row) around->correlated_ctes.push_back(q->shared);
  return wrap_query(std::move(q));
}

}  // namespace

void Analyzer::share_subquery(Expr& e) {
  const SubqueryUses uses = uses_of(*e.subquery);
  const bool has_effects = uses.volatile_calls || !e.subquery->locks.empty();
  // The number also tells the planner that the copies in a row comparison are the same bound.
  if (has_effects || (e.kind == ExprKind::kScalarSubquery && !uses.any_outer_row))
    e.index = ++shared_calls_;
  if (has_effects) e.subquery = run_once(std::move(e.subquery), uses, scope_->query);
}

Result<std::unique_ptr<Query>> Analyzer::subquery(const Node* n, bool resolve_unknowns) {
  if (n->node_case != PG_QUERY__NODE__NODE_SELECT_STMT) return unsupported("this sub-query");
  return select(*n->select_stmt, resolve_unknowns);
}

Result<ExprPtr> Analyzer::sublink(const PgQuery__SubLink& s) {
  if (scope_->place == Place::kCheck)
    return fail(sqlstate::kFeatureNotSupported, "cannot use subquery in check constraint",
                s.location);
  if (scope_->place == Place::kIndexExpression)
    return fail(sqlstate::kFeatureNotSupported, "cannot use subquery in index expression",
                s.location);
  if (scope_->place == Place::kIndexPredicate)
    return fail(sqlstate::kFeatureNotSupported, "cannot use subquery in index predicate",
                s.location);
  if (scope_->place == Place::kPartitionKey)
    return fail(sqlstate::kFeatureNotSupported, "cannot use subquery in partition key expression");
  if (scope_->place == Place::kPartitionBound)
    return fail(sqlstate::kFeatureNotSupported, "cannot use subquery in partition bound",
                s.location);
  if (scope_->place == Place::kGenerated)
    return fail(sqlstate::kFeatureNotSupported,
                "cannot use subquery in column generation expression", s.location);
  if (scope_->place == Place::kTransform)
    return fail(sqlstate::kFeatureNotSupported, "cannot use subquery in transform expression",
                s.location);
  if (scope_->place == Place::kCopyWhere)
    return fail(sqlstate::kFeatureNotSupported, "cannot use subquery in COPY FROM WHERE condition",
                s.location);
  if (scope_->place == Place::kDefault)
    return fail(sqlstate::kFeatureNotSupported, "cannot use subquery in DEFAULT expression",
                s.location);
  if (scope_->place == Place::kExecute)
    return fail(sqlstate::kFeatureNotSupported, "cannot use subquery in EXECUTE parameter",
                s.location);
  scope_->sublinks[s.location] = &s;
  std::vector<ExprPtr> left;
  if (s.testexpr != nullptr) {
    if (s.testexpr->node_case == PG_QUERY__NODE__NODE_ROW_EXPR) {
      ASSIGN_OR_RETURN(left, expr_list(s.testexpr->row_expr->args, s.testexpr->row_expr->n_args));
    } else {
      ASSIGN_OR_RETURN(ExprPtr e, expr(s.testexpr));
      left.push_back(std::move(e));
    }
  }
  const size_t locks_before = locking_clauses_;
  ASSIGN_OR_RETURN(auto q, subquery(s.subselect));
  const SubqueryUses uses = uses_of(*q);
  const bool has_effects = uses.volatile_calls || locking_clauses_ != locks_before;
  // The planner runs it for each row if it uses any outer row, also one from further out.
  const auto once = [&](bool would_repeat = false) {
    const bool needed = uses.any_outer_row ? has_effects : would_repeat;
    return needed ? run_once(std::move(q), uses, scope_->query) : std::move(q);
  };
  auto columns = shown_targets(*q);
  switch (s.sub_link_type) {
    case PG_QUERY__SUB_LINK_TYPE__EXISTS_SUBLINK:
      return with_query(ExprKind::kExists, Type{oid::kBool, -1}, once(), s.location);
    case PG_QUERY__SUB_LINK_TYPE__EXPR_SUBLINK:
    case PG_QUERY__SUB_LINK_TYPE__ARRAY_SUBLINK: {
      if (columns.size() != 1)
        return fail(sqlstate::kSyntaxError, "subquery must return only one column", s.location);
      Type type = columns[0]->expr->type;
      if (s.sub_link_type == PG_QUERY__SUB_LINK_TYPE__EXPR_SUBLINK)
        return with_query(ExprKind::kScalarSubquery, type, once(), s.location);
      Oid array = element_type(type.oid) != 0 && array_type(type.oid) == 0 ? type.oid
                                                                           : array_type(type.oid);
      if (array == 0)
        return fail(sqlstate::kUndefinedObject,
                    "could not find array type for data type " + format_type(type.oid), s.location);
      return with_query(ExprKind::kArraySubquery, Type{array, -1}, once(), s.location);
    }
    case PG_QUERY__SUB_LINK_TYPE__ANY_SUBLINK:
    case PG_QUERY__SUB_LINK_TYPE__ALL_SUBLINK:
    case PG_QUERY__SUB_LINK_TYPE__ROWCOMPARE_SUBLINK:
      break;
    default:
      return unsupported("this sub-query", s.location);
  }
  if (left.size() < columns.size())
    return fail(sqlstate::kSyntaxError, "subquery has too many columns", s.location);
  if (left.size() > columns.size())
    return fail(sqlstate::kSyntaxError, "subquery has too few columns", s.location);
  bool all = s.sub_link_type == PG_QUERY__SUB_LINK_TYPE__ALL_SUBLINK;
  std::string name = s.n_oper_name > 0 ? string_of(s.oper_name[s.n_oper_name - 1]) : "=";
  const bool one_row = s.sub_link_type == PG_QUERY__SUB_LINK_TYPE__ROWCOMPARE_SUBLINK;
  if (((name == "=" && !all && !one_row) || (name == "<>" && all)) &&
      !mixes_row_types(left, columns)) {
    const bool writes = scope_->query != nullptr && scope_->query->command != Command::kSelect;
    if (is_ctid(*left[0]) && new_view_ == nullptr) q = with_known_tids(std::move(q));
    const bool by_keys = compare_keys_for_ctid(&left, q.get(), writes && !all);
    q = once();
    const auto guard = comparing_keys(&stored_, by_keys);
    ASSIGN_OR_RETURN(ExprPtr in,
                     in_subquery(std::move(left), std::move(q), s.location,
                                 by_keys ? "" : written_schema(s.oper_name, s.n_oper_name)));
    in->negated = all;
    return in;
  }
  if (one_row && !uses.any_outer_row) {
    // It runs once, and each column is a value of its own, which an index can search for.
    q = once(true);
    std::vector<ExprPtr> right;
    for (size_t i = 0; i < left.size(); ++i) {
      std::unique_ptr<Query> column = clone_query(*q);
      std::swap(column->targets[0], column->targets[i]);
      column->targets.resize(1);
      const Type type = column->targets[0].expr->type;
      right.push_back(with_query(ExprKind::kScalarSubquery, type, std::move(column), s.location));
    }
    return row_compare(name, std::move(left), std::move(right), s.location,
                       written_schema(s.oper_name, s.n_oper_name));
  }
  if (one_row || left.size() != 1) {
    // The comparison moves into the sub-query.
    q = wrap_query(once(true));
    std::vector<ExprPtr> right;
    for (Target& t : q->targets) right.push_back(std::move(t.expr));
    for (ExprPtr& e : left) RETURN_IF_ERROR(at(move_into_subquery(*e), s.location));
    q->targets.resize(1);
    ASSIGN_OR_RETURN(q->targets[0].expr,
                     row_compare(name, std::move(left), std::move(right), s.location,
                                 written_schema(s.oper_name, s.n_oper_name)));
    const Type truth{oid::kBool, -1};
    if (one_row) return with_query(ExprKind::kScalarSubquery, truth, std::move(q), s.location);
    ExprPtr results = with_query(ExprKind::kArraySubquery, Type{array_type(truth.oid), -1},
                                 std::move(q), s.location);
    return any_all("=", make_const(truth, Datum::of_bool(true)), std::move(results), all,
                   s.location);
  }
  // x < ANY (SELECT ...) is x < ANY (ARRAY(SELECT ...)).
  Oid array = array_type(columns[0]->expr->type.oid);
  if (array == 0) return unsupported("ANY or ALL over values of this type", s.location);
  ExprPtr list = with_query(ExprKind::kArraySubquery, Type{array, -1}, once(), s.location);
  return any_all(name, std::move(left[0]), std::move(list), all, s.location,
                 written_schema(s.oper_name, s.n_oper_name));
}

// Both sides get the type in which they are compared, so that one hash table can answer.
Result<ExprPtr> Analyzer::in_subquery(std::vector<ExprPtr> left, std::unique_ptr<Query> q,
                                      int32_t location, const std::string& schema) {
  auto columns = shown_targets(*q);
  std::vector<Type> types;
  const OperatorInfo* op = nullptr;
  for (size_t i = 0; i < left.size(); ++i) {
    Oid right = columns[i]->expr->type.oid;
    if (is_read_as_tid(right, left[i]->type.oid)) right = oid::kTid;
    RETURN_IF_ERROR(refuse_user_operator("IN with a sub-query", "=", left[i]->type.oid, right,
                                         location, schema));
    auto resolved = registry(schema, location).operation("=", left[i]->type.oid, right);
    if (!resolved.ok()) return at(resolved.status(), location);
    op = resolved->op;
    Oid common = resolved->left;
    if (resolved->left != resolved->right) {
      // int4 = int8 compares across types: the wider one holds both.
      std::vector<Oid> both{resolved->left, resolved->right};
      ASSIGN_OR_RETURN(common, common_type("IN", both));
    }
    if (is_polymorphic(common)) common = right;
    types.push_back(Type{common, -1});
    ASSIGN_OR_RETURN(left[i], coerce_argument(std::move(left[i]), types[i]));
    if (const OperatorInfo* same = comparison_operator(ComparisonKind::kEqual, common)) op = same;
  }
  auto cast = [&](size_t column, ExprPtr e) {
    if (types[column].oid == oid::kTid) return explicit_cast(std::move(e), types[column], location);
    return coerce_argument(std::move(e), types[column]);
  };
  auto needed = [&](size_t column, const Expr& e) { return e.type.oid != types[column].oid; };
  ASSIGN_OR_RETURN(q, coerce_columns(std::move(q), cast, needed));
  ExprPtr e = with_query(ExprKind::kInSubquery, Type{oid::kBool, -1}, std::move(q), location);
  e->op = op;
  e->function = op != nullptr ? find_function(op->function) : nullptr;
  e->args = std::move(left);
  return e;
}

}  // namespace quorate::sql
