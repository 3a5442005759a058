// Sorts and limits the rows before the joins that keep all of them. ORMs load the nested rows of a page so:
//
//   SELECT d.id, t.words FROM doc d LEFT JOIN LATERAL (...) t ON true ORDER BY made LIMIT 10
//   SELECT d.id, t.words FROM (SELECT id, made FROM doc ORDER BY made LIMIT 10) d
//     LEFT JOIN LATERAL (...) t ON true ORDER BY made
//
// If such a join may give several rows for one, the query also keeps its own LIMIT and OFFSET.
#include "sql/plan/conditions.h"
#include "sql/plan/rewrite.h"
#include "sql/plan/rules/inner_rows.h"
#include "sql/plan/rules/rewrites.h"

namespace quorate::sql {
namespace {

// The rows are sorted twice, which only a short page makes up for.
constexpr int64_t kPageRowsMax = 10'000;

std::optional<int64_t> known_count(const ExprPtr& e) {
  const std::optional<Datum> value = e ? known_value(*e) : Datum::of_int(0);
  return value && !value->is_null() ? std::optional(value->as_int()) : std::nullopt;
}

bool gives_exactly_one_row(const Query& q) {
  return q.command == Command::kSelect && q.set_operation == SetOperation::kNone &&
         q.has_aggregates && q.group_by.empty() && q.omitted_keys.empty() && !q.having &&
         !q.has_set_returning && !q.limit && !q.offset;
}

// The joins that can come last, from the top down.
class LateJoins {
 public:
  explicit LateJoins(Query& q) : q_(q) {
    if (q.where) need(*q.where);
    for (const SortItem& item : q.order_by) need(*q.targets[item.target].expr);
    for (FromPtr* place = &q.from; !(*place)->relation; place = &(*place)->left) {
      FromNode& join = **place;
      if (join.join == JoinKind::kRight || join.join == JoinKind::kFull) break;
      if (keeps_rows(join) && std::ranges::none_of(relations_in(*join.right), [this](uint32_t r) {
            return needed_.contains(r);
          })) {
        places.push_back(place);
        multiplies |= !has_one_match_at_most(join);
        continue;
      }
      if (join.condition) need(*join.condition);
      for (const uint32_t r : relations_in(*join.right))
        for_each_column(q.relations[r], [this](uint32_t used, uint32_t) { needed_.insert(used); });
      need_conditions(*join.right);
    }
  }

  std::vector<FromPtr*> places;
  bool multiplies = false;

 private:
  void need(const Expr& e) {
    for_each_column(e, 0, [this](uint32_t used, uint32_t) { needed_.insert(used); });
  }
  void need_conditions(const FromNode& n) {
    if (n.relation) return;
    if (n.condition) need(*n.condition);
    need_conditions(*n.left);
    need_conditions(*n.right);
  }
  Query* subquery_of(const FromNode& n) const {
    return n.relation ? q_.relations[*n.relation].subquery.get() : nullptr;
  }

  bool keeps_rows(const FromNode& join) const {
    if (join.join == JoinKind::kLeft) return true;
    const std::optional<Datum> on =
        join.condition ? known_value(*join.condition) : Datum::of_bool(true);
    const Query* const inner = subquery_of(*join.right);
    return join.join == JoinKind::kInner && on && !on->is_null() && on->as_bool() &&
           inner != nullptr && gives_exactly_one_row(*inner);
  }

  bool has_one_match_at_most(const FromNode& join) const {
    if (!join.right->relation) return false;
    std::vector<const Expr*> conditions;
    split_conjuncts(join.condition.get(), &conditions);
    Query* const inner = subquery_of(*join.right);
    if (inner == nullptr) return names_one_row(q_, *join.right->relation, conditions);
    return (inner->limit && !inner->with_ties && known_count(inner->limit) == 1) ||
           names_one_group(*inner, *join.right->relation, conditions);
  }

  Query& q_;
  std::set<uint32_t> needed_;  // the relations that the rows before the limit depend on
};

// Moves the joins and their right sides out of `q`. Relation 0 of `out` stands for the rest.
void take_joins(Query& q, const LateJoins& late, Query& out,
                std::map<uint32_t, uint32_t>* numbers) {
  out.relations.emplace_back();
  out.from = make_leaf(0);
  const std::function<void(FromNode&)> move_relations = [&](FromNode& n) {
    if (!n.relation) {
      move_relations(*n.left);
      return move_relations(*n.right);
    }
    const uint32_t number = (*numbers)[*n.relation] = static_cast<uint32_t>(out.relations.size());
    out.relations.push_back(std::move(q.relations[*n.relation]));
    q.relations[*n.relation].kind = Relation::Kind::kSubquery;  // an empty one, until it is dropped
    n.relation = number;
  };
  for (auto place = late.places.rbegin(); place != late.places.rend(); ++place) {
    FromPtr join = std::move(**place);
    **place = std::exchange(join->left, std::move(out.from));
    move_relations(*join->right);
    out.from = std::move(join);
  }
}

bool reads_limited_subquery(const Query& q) {
  const FromNode* first = q.from.get();
  while (!first->relation) first = first->left.get();
  const Query* const inner = q.relations[*first->relation].subquery.get();
  return inner != nullptr && inner->limit != nullptr;
}

}  // namespace

void limit_before_joins(Query& q, const PlanContext& context) {
  if (q.command != Command::kSelect || !q.from || q.from->relation || !q.limit ||
      (q.order_by.empty() && !q.offset) || q.set_operation != SetOperation::kNone || q.distinct ||
      !q.distinct_on.empty() || q.has_aggregates || q.has_windows || q.has_set_returning ||
      q.with_ties || !q.correlated_ctes.empty() || reads_limited_subquery(q))
    return;
  const std::optional<int64_t> rows = known_count(q.limit), skipped = known_count(q.offset);
  if (rows > kPageRowsMax || (!rows && known_value(*q.limit))) return;
  const LateJoins late(q);
  if (late.places.empty() || has_effects(q)) return;
  const bool is_countable = rows >= 0 && skipped >= 0 && skipped <= kPageRowsMax;
  if (late.multiplies && (q.offset ? !is_countable : has_subquery(*q.limit))) return;
  MARK("sql: rule limit_before_joins");

  std::map<uint32_t, uint32_t> numbers;
  Query joins;
  take_joins(q, late, joins, &numbers);
  InnerRows first("limited");
  const PlaceVisitor rebind = [&](ExprPtr& e, uint32_t depth) {
    if (e->kind != ExprKind::kColumn || e->levels_up != depth) return true;
    if (const auto moved = numbers.find(e->relation); moved != numbers.end())
      e->relation = moved->second;
    else
      first.move_column(q, e, depth);
    return false;
  };
  visit_places(joins, rebind);
  for (uint32_t i = 0; i < q.targets.size(); ++i) {
    ExprPtr& e = q.targets[i].expr;
    const bool is_column = e->kind == ExprKind::kColumn && e->levels_up == 0;
    if (is_column || std::ranges::count(q.order_by, i, &SortItem::target) == 0)
      visit_places(e, rebind);
    else
      first.move(e, 0, q.targets[i].name);
  }
  Query& inner = first.query();
  inner.order_by = q.order_by;
  for (SortItem& item : inner.order_by) item.target = q.targets[item.target].expr->index;
  if (!late.multiplies) {
    inner.limit = std::move(q.limit);
    inner.offset = std::move(q.offset);
  } else if (q.offset) {
    inner.limit = make_const({oid::kInt8, -1}, Datum::of_int(*rows + *skipped));
  } else {
    inner.limit = clone(*q.limit);
  }
  first.finish(q);
  joins.relations[0] = std::move(q.relations[0]);
  q.relations = std::move(joins.relations);
  q.from = std::move(joins.from);
  apply_rules(inner, context);
}

}  // namespace quorate::sql
