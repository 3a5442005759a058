// A correlated sub-query that no index serves would read its table once for each row. It becomes a
// left join with the groups of that table, which is then read once:
//
//   SELECT (SELECT max(x) FROM t WHERE t.k = o.k) FROM o
//   SELECT g.m FROM o LEFT JOIN (SELECT k, max(x) AS m FROM t GROUP BY k) g ON g.k = o.k
//
// The same goes for an EXISTS that did not become a semi join. All groups are computed, so nothing
// in the sub-query may be able to fail.
#include "sql/plan/rules/rewrites.h"
#include "values/functions/special_calls.h"

namespace quorate::sql {
namespace {

// The value over no rows at all.
ExprPtr over_nothing(const Expr& e) {
  ExprPtr out = clone(e);
  visit_places(out, [](ExprPtr& x, uint32_t) {
    if (x->kind != ExprKind::kAggregate) return true;
    const std::string_view name = x->aggregate->info->name;
    const bool counts = name == "count" || name == "regr_count";
    x = make_const(x->type, counts ? Datum::of_int(0) : Datum::null());
    return false;
  });
  return out;
}

// Whether the aggregate can fail for some rows: by a null key, by arrays that do not fit together, or
// by the overflow of a float or an interval.
bool aggregate_may_fail(const Expr& call) {
  const std::string_view name = call.aggregate->info->name;
  if (name.ends_with("object_agg")) return true;
  if (name == "array_agg") return element_type(call.args[0]->type.oid) != 0;
  const Oid type = call.type.oid;
  return name != "min" && name != "max" &&
         (type == oid::kFloat4 || type == oid::kFloat8 || type == oid::kInterval);
}

// inner = outer, either way around.
struct Link {
  ExprPtr condition;
  size_t inner_side = 0;
};

bool is_plain_aggregate(const Query& q) {
  return q.command == Command::kSelect && q.set_operation == SetOperation::kNone &&
         q.has_aggregates && q.group_by.empty() && q.omitted_keys.empty() && !q.having &&
         !q.has_windows && !q.has_set_returning && !q.limit && !q.offset && !q.distinct &&
         q.distinct_on.empty() && q.order_by.empty() && q.locks.empty() && q.targets.size() == 1;
}

// The value of the sub-query `e` as an expression over an outer join of q's rows with the
// sub-query's groups; null: it stays a sub-query.
ExprPtr join_groups(Query& q, Expr& e) {
  if (q.relations.size() >= kJoinedRelationsMax) return nullptr;
  const bool exists = e.kind == ExprKind::kExists;
  if ((!exists && e.kind != ExprKind::kScalarSubquery) || !e.subquery->from) return nullptr;
  Query& inner = *e.subquery;
  if (exists ? !chooses_rows(inner) : !is_plain_aggregate(inner) || is_volatile(inner))
    return nullptr;
  std::vector<ExprPtr> conditions = take_conditions(inner);
  std::vector<Link> links;
  bool joinable = exists || never_fails(*inner.targets[0].expr);
  // A hypothetical row has a rank even among no rows, which over_nothing() does not know.
  for (const Target& t : inner.targets)
    walk(*t.expr, [&](const Expr& x) {
      joinable &= !x.aggregate || (hypothetical_aggregate(x.aggregate->info->name) == nullptr &&
                                   !aggregate_may_fail(x));
    });
  std::vector<const Expr*> all;
  all.reserve(conditions.size());
  for (const ExprPtr& c : conditions) all.push_back(c.get());
  for (ExprPtr& c : conditions) {
    const std::optional<size_t> side = inner_side(*c);
    joinable = joinable && (side ? !is_indexed(inner, *c->args[*side], all)
                                 : relations_at(c, 1).empty() && never_fails(*c));
  }
  joinable = joinable && relations_at(inner, 1).empty();
  std::vector<ExprPtr> own;
  for (ExprPtr& c : conditions) {
    const std::optional<size_t> side = joinable ? inner_side(*c) : std::nullopt;
    if (side)
      links.push_back({std::move(c), *side});
    else
      own.push_back(std::move(c));
  }
  inner.where = all_of(std::move(own));
  if (links.empty()) return nullptr;
  MARK("sql: rule subqueries_as_groups");

  const auto relation = static_cast<uint32_t>(q.relations.size());
  Relation groups;
  groups.kind = Relation::Kind::kSubquery;
  groups.alias = "groups";
  std::vector<Target> targets;
  std::vector<ExprPtr> on;
  ExprPtr first_key;
  for (Link& link : links) {
    ExprPtr& key = link.condition->args[link.inner_side];
    const Type type = key->type;
    const auto column = static_cast<uint32_t>(groups.columns.size());
    groups.columns.push_back({"key" + std::to_string(column + 1), type});
    inner.group_by.push_back(clone(*key));
    Target target;
    target.expr = std::move(key);
    targets.push_back(std::move(target));
    key = make_column(relation, column, type);
    if (!first_key) first_key = clone(*key);
    // The other side comes out of the sub-query.
    visit_expr(*link.condition->args[1 - link.inner_side], [](Expr& x, uint32_t depth) {
      if (x.kind == ExprKind::kColumn && x.levels_up > depth) --x.levels_up;
    });
    on.push_back(std::move(link.condition));
  }
  ExprPtr value;
  if (exists) {
    value = make_test(ExprKind::kIsNotNull, std::move(first_key));
  } else {
    ExprPtr nothing = over_nothing(*inner.targets[0].expr);
    const auto column = static_cast<uint32_t>(groups.columns.size());
    groups.columns.push_back({"value", e.type});
    targets.push_back(std::move(inner.targets[0]));
    value = make_column(relation, column, e.type);
    if (nothing->kind != ExprKind::kConst || !nothing->value.is_null()) {
      ExprPtr choice =
          make_test(ExprKind::kCase, make_test(ExprKind::kIsNull, std::move(first_key)));
      choice->type = e.type;
      choice->args.push_back(std::move(nothing));
      choice->args.push_back(std::move(value));
      value = std::move(choice);
    }
  }
  inner.targets = std::move(targets);
  inner.has_aggregates = true;
  inner.distinct = false;
  groups.subquery = std::move(e.subquery);
  q.relations.push_back(std::move(groups));
  q.from =
      make_join(JoinKind::kLeft, std::move(q.from), make_leaf(relation), all_of(std::move(on)));
  q.from->for_subquery = true;
  copy_collation(e, value.get());
  return value;
}

// Whether WHERE names one row of the only table by a unique key: then nothing is worth a table of
// groups.
bool is_point(Query& q) {
  if (!q.from || !q.from->relation) return false;
  std::vector<const Expr*> conditions;
  split_conjuncts(q.where.get(), &conditions);
  return names_one_row(q, *q.from->relation, conditions);
}

}  // namespace

void subqueries_as_groups(Query& q, const PlanContext& context) {
  if (!q.from || !context.hash_joins || is_point(q)) return;
  const PlaceVisitor join = [&](ExprPtr& e, uint32_t depth) {
    if (depth > 0) return false;
    if (!e->subquery) return true;
    ExprPtr value = join_groups(q, *e);
    if (!value) return true;
    value->location = e->location;
    e = std::move(value);
    return false;
  };
  visit_places(q.where, join);
  // Above an aggregation only its groups are there to be joined.
  if (q.command != Command::kSelect || q.has_aggregates) return;
  for (Target& t : q.targets) visit_places(t.expr, join);
}

}  // namespace quorate::sql
