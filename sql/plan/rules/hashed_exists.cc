// An EXISTS that is no join, because it stands under OR or in a policy, searches its table once for
// each row. If it is cheaper to read all its keys once, they go into a hash table:
//
//   EXISTS (SELECT FROM members m WHERE m.team = d.team AND m.person = 7)
//   (d.team IN (SELECT m.team FROM members m WHERE m.person = 7)) IS TRUE
//
// The estimate may be wrong. So the rewritten condition first asks whether there are too many keys
// to keep, and in that case runs the EXISTS as it was written.
#include "sql/plan/cost.h"
#include "sql/plan/estimate.h"
#include "sql/plan/rules/rewrites.h"
#include "sql/plan/rules/simplify.h"
#include "sql/plan/trial_plan.h"

namespace quorate::sql {
namespace {

constexpr int64_t kHashedKeysMax = 65'536;

ExprPtr make_subquery_test(ExprKind kind, std::unique_ptr<Query> query) {
  ExprPtr out = make_expr(kind, oid::kBool);
  out->subquery = std::move(query);
  return out;
}

ExprPtr hashed(UncorrelatedExists parts, ExprPtr as_written) {
  std::unique_ptr<Query> excess = clone_query(*parts.keys);
  excess->offset = make_const({oid::kInt8, -1}, Datum::of_int(kHashedKeysMax));
  // IN would compare a row that has a null with every other.
  std::vector<ExprPtr> tests;
  for (size_t i = 0; parts.values.size() > 1 && i < parts.values.size(); ++i) {
    tests.push_back(make_test(ExprKind::kIsNotNull, clone(*parts.values[i])));
    add_conditions(parts.keys->where, nullptr,
                   make_test(ExprKind::kIsNotNull, clone(*parts.keys->targets[i].expr)));
  }
  ExprPtr in = make_subquery_test(ExprKind::kInSubquery, std::move(parts.keys));
  in->args = std::move(parts.values);
  tests.push_back(make_test(ExprKind::kIsTrue, std::move(in)));
  return make_expr(ExprKind::kCase, oid::kBool,
                   make_subquery_test(ExprKind::kExists, std::move(excess)), std::move(as_written),
                   all_of(std::move(tests)));
}

// Whether `key IN (...)` over the two types, without a cast, means what their = means.
bool compares_by_hash(const Expr& a, const Expr& b) {
  const Oid type = a.type.oid;
  return hash_fn(type) != nullptr && compare_fn(type) != nullptr && !is_row_type(stored_as(type)) &&
         element_type(stored_as(type)) == 0 && (type == oid::kOid) == (b.type.oid == oid::kOid);
}

// What the EXISTS costs for one outer row. Without an index on a key it reads half of all rows.
double search_cost(const Query& keys, const PlanEstimate& whole) {
  const auto has_no_index = [&keys](const Target& key) {
    const Expr* column = plain_column(*key.expr);
    return column != nullptr && !is_in_a_btree(keys, *column);
  };
  return std::ranges::all_of(keys.targets, has_no_index) ? std::max(cost::kSeek, whole.cost / 2)
                                                         : cost::kSeek;
}

}  // namespace

std::optional<UncorrelatedExists> uncorrelate(const Expr& exists) {
  if (exists.kind != ExprKind::kExists || !exists.subquery->from || !chooses_rows(*exists.subquery))
    return std::nullopt;
  UncorrelatedExists out{clone_query(*exists.subquery)};
  Query& keys = *out.keys;
  keys.targets.clear();
  keys.order_by.clear();
  keys.distinct_on.clear();
  keys.distinct = false;
  std::vector<ExprPtr> own;
  for (ExprPtr& c : take_conditions(keys)) {
    const std::optional<size_t> side = inner_side(*c);
    if (!side) {
      own.push_back(std::move(c));
      continue;
    }
    ExprPtr &key = c->args[*side], &value = c->args[1 - *side];
    const OperatorInfo* equal = *side == 1 ? c->op : find_operator(c->op->commutator);
    visit_expr(*value,
               [](Expr& x, uint32_t) { x.levels_up -= x.kind == ExprKind::kColumn ? 1 : 0; });
    if (equal == nullptr || !compares_by_hash(*key, *value) || !fails_for_no_row(*value))
      return std::nullopt;
    keys.targets.emplace_back().expr = std::move(key);
    out.values.push_back(std::move(value));
    out.equal.push_back(equal);
  }
  keys.where = all_of(std::move(own));
  // Rows are read that no outer row asks for, so none may fail.
  bool safe = std::ranges::all_of(
      keys.relations, [](const Relation& r) { return r.kind == Relation::Kind::kTable; });
  visit_places(keys, [&](ExprPtr& e, uint32_t) {
    safe = safe && fails_for_no_row(*e) && find_kind(*e, ExprKind::kExists) == nullptr;
    return false;
  });
  if (out.values.empty() || !safe || !is_closed(keys) || has_effects(keys)) return std::nullopt;
  return out;
}

double rows_to_test(Query& q, const PlanContext& context) {
  constexpr double kRowsUnderLimit = 100;
  if (!q.from) return 1;
  std::vector<const Expr*> conditions;
  split_conjuncts(q.where.get(), &conditions);
  const Estimator estimator(q, context);
  std::optional<double> fewest;
  for (uint32_t r : relations_in(*q.from)) {
    if (q.relations[r].kind != Relation::Kind::kTable) continue;
    std::vector<const Expr*> own;
    for (const Expr* e : conditions)
      if (relations_of(*e) == std::vector<uint32_t>{r} &&
          find_kind(*e, ExprKind::kExists) == nullptr)
        own.push_back(e);
    const double rows = names_one_row(q, r, own) ? 1 : estimator.rows(r) * estimator.share(own, {});
    fewest = std::min(rows, fewest.value_or(rows));
  }
  const double rows = fewest.value_or(1);
  return q.limit && !q.has_aggregates ? std::min(rows, kRowsUnderLimit) : rows;
}

void hashed_exists(Query& q, const PlanContext& context) {
  if (!context.hash_joins || !q.from) return;
  std::optional<double> loops;
  const PlaceVisitor visit = [&](ExprPtr& e, uint32_t depth) {
    if (depth > 0 || e->kind != ExprKind::kExists) return depth == 0;
    std::optional<UncorrelatedExists> parts = uncorrelate(*e);
    if (!parts) return false;
    if (!loops) loops = rows_to_test(q, context);
    const std::optional<PlanEstimate> once = estimate_plan(*parts->keys, context);
    // The keys are read twice.
    if (!once || 2 * once->rows > kHashedKeysMax ||
        2 * once->cost >= *loops * search_cost(*parts->keys, *once))
      return false;
    MARK("sql: rule hashed_exists");
    e = hashed(std::move(*parts), clone(*e));
    return false;
  };
  for (Relation& r : q.relations) visit_places(r.policy, visit);
  for_each_condition(q, [&visit](ExprPtr& condition) { visit_places(condition, visit); });
  if (q.command != Command::kSelect) return;
  // Above an aggregation, only the arguments of the aggregates are computed for each row.
  const PlaceVisitor visit_aggregates = [&visit](ExprPtr& e, uint32_t depth) {
    if (depth > 0 || e->kind != ExprKind::kAggregate) return depth == 0;
    for (ExprPtr& arg : e->args) visit_places(arg, visit);
    visit_places(e->aggregate->filter, visit);
    return false;
  };
  for (Target& t : q.targets) visit_places(t.expr, q.has_aggregates ? visit_aggregates : visit);
}

}  // namespace quorate::sql
