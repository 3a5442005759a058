// In which order inner and left joins are done, and whether by index. No node is made here.
#include "base/work_meter.h"
#include "sql/analyze/collations.h"
#include "sql/plan/cost.h"
#include "sql/plan/join_search.h"
#include "sql/plan/planner_impl.h"

namespace quorate::sql {
namespace {

constexpr size_t kStartsTriedMax = 12;
// A join without a condition is ruinous where an estimate is too low.
constexpr double kCrossJoinRisk = 1000;
// What the first read of a search for one match is taken to fetch.
constexpr double kMatchesRead = 2;
// Weighing one join takes about as long as reading 100 rows, so a search never takes as long as
// the greedy order would.
constexpr double kCostPerSearchStep = 200, kSearchStepsMax = 2000;
// Estimates are rough, so the greedy order stays unless another is clearly better.
constexpr double kSearchGain = 0.9;

}  // namespace

std::vector<const Expr*> QueryPlanner::conditions_of(const Item& item,
                                                     const std::vector<uint32_t>& have,
                                                     const std::vector<const Expr*>& all) const {
  const std::vector<uint32_t> with = merged(have, item.relations);
  std::vector<const Expr*> out;
  for (const Expr* e : all) {
    count_work(kItemWork);
    const auto [needs, fresh] = relations_of_.try_emplace(e);
    if (fresh) needs->second = relations_of(*e);
    if (subset(needs->second, with) && !subset(needs->second, have) && !runs_subquery(*e))
      out.push_back(e);
  }
  drop_redundant_equalities(&out);
  return out;
}

Result<QueryPlanner::JoinStep> QueryPlanner::first_step(const Item& item,
                                                        const std::vector<const Expr*>& conjuncts,
                                                        const PathWish& wish) const {
  count_work(kCallWork + query_.relations.size());
  const std::vector<const Expr*> own = conditions_of(item, given_, conjuncts);
  JoinStep step;
  step.cost = std::max(item.rows, item.whole.cost);
  step.rows = std::max(1.0, item.rows * estimator_.share(own, given_));
  if (!item.is_table()) return step;
  const std::vector<const Expr*> usable = path_conditions(*item.relation, own);
  ASSIGN_OR_RETURN(const TablePath found, best_path(*item.relation, usable, given_, wish));
  ASSIGN_OR_RETURN(const OrPath branches, cheapest_or(*item.relation, usable, given_,
                                                      !wish.order.empty(), found.path.cost));
  step.cost = branches.cost;
  step.rows = std::min(step.rows, found.path.rows);
  step.ordered = found.path.ordered && branches.either == nullptr;
  return step;
}

// A join that searches an index for each branch of an OR, if that costs less than `whole`.
Result<QueryPlanner::JoinStep> QueryPlanner::step_by_or(JoinStep whole, double rows,
                                                        const std::vector<uint32_t>& have,
                                                        uint32_t relation,
                                                        const std::vector<const Expr*>& conditions,
                                                        double path_cost) const {
  ASSIGN_OR_RETURN(const OrPath branches,
                   cheapest_or(relation, conditions, have, false, path_cost));
  const double probes = rows * (cost::kLoop + branches.cost);
  if (branches.either == nullptr || !state_.context.index_joins || probes >= whole.cost ||
      subset(relations_of(*branches.either), merged(given_, {relation})))
    return whole;
  return JoinStep{probes, std::min(whole.rows, rows * branches.rows), true, true};
}

Result<QueryPlanner::JoinStep> QueryPlanner::next_step(
    double rows, const std::vector<uint32_t>& have, const Item& item, JoinKind kind,
    const std::vector<const Expr*>& conditions) const {
  ASSIGN_OR_RETURN(const JoinStep alone, first_step(item, conditions));
  std::vector<const Expr*> links = conditions;
  for (const Expr* e : conditions_of(item, given_, conditions)) std::erase(links, e);
  JoinStep step;
  // One value for each row multiplies nothing, and may be the key of the next table.
  step.linked = !links.empty() || (!item.needs.empty() && item.rows <= 1);
  step.probes = !item.needs.empty();
  const double matches = alone.rows * estimator_.share(links, given_);  // of one row
  step.rows = std::max(1.0, rows * matches);
  const bool hashed = std::ranges::any_of(
      links, [](const Expr* e) { return is_equality(*e) || is_collated_equality(*e); });
  const KeyedQuery* by_key =
      kind != JoinKind::kFull ? keyed_query(item, have, conditions) : nullptr;
  // Of catalogs and functions only sizes are known: the smallest comes next.
  if (by_key == nullptr && item.whole.rows_read == 0 &&
      std::ranges::count(query_.relations, Relation::Kind::kTable, &Relation::kind) == 0) {
    step.cost = item.rows;
    step.rows = hashed ? std::max(rows, item.rows) : rows * item.rows;
    return step;
  }
  const double built = kind == JoinKind::kInner ? std::min(rows, alone.rows) : alone.rows;
  step.cost = alone.cost + built * cost::kHashBuild +
              (hashed ? (rows + alone.rows - built) * cost::kHashProbe : rows * alone.rows);
  step.cost *= cost::noise(state_.context.cost_seed, item.relations[0], have.size());
  if (by_key != nullptr) {
    const double runs = rows * (cost::kLoop + by_key->once.cost);
    step.rows = std::min(step.rows, rows * by_key->once.rows);
    step.probes = state_.context.index_joins && runs < step.cost;
    if (step.probes) step.cost = runs;
  }
  if (!item.is_table() || kind == JoinKind::kFull) return step;
  const uint32_t relation = *item.relation;
  const std::vector<const Expr*> usable = path_conditions(relation, conditions);
  ASSIGN_OR_RETURN(const TablePath found, best_path(relation, usable, have));
  const AccessPath& path = found.path;
  std::vector<const Expr*> keys;
  for (const ColumnCondition* c : path.conditions())
    if (std::ranges::count(keys, c->conjunct) == 0) keys.push_back(c->conjunct);
  const bool keyed = std::ranges::find_first_of(keys, links) != keys.end();
  if (!keyed && !path.unique) return step_by_or(step, rows, have, relation, usable, path.cost);
  step.linked = true;
  // The path takes its columns to be independent, and without statistics each value to have a fixed
  // share of the table. A join key rather has as many rows as both tables together suggest.
  double found_rows = path.rows;
  if (!estimator_.analyzed(relation))
    found_rows = std::clamp(item.rows * estimator_.share(links, given_), 1.0, path.rows);
  else if (!path.unique && path.in_list == nullptr &&
           std::ranges::all_of(keys, [](const Expr* e) { return is_equality(*e); }))
    found_rows = std::max(found_rows, item.rows * estimator_.share(keys, given_));
  step.rows = std::min(step.rows, rows * std::max(path.rows, found_rows));
  // A semi or anti join reads only up to the first match.
  if ((kind == JoinKind::kSemi || kind == JoinKind::kAnti) && matches > kMatchesRead)
    found_rows *= kMatchesRead / matches;
  const double search = std::min(path.cost, cost::kSeek) +
                        std::max(0.0, path.cost - cost::kSeek) * found_rows / path.rows;
  const bool batched = path.unique && relation != lock_relation_ &&
                       !estimator_.table(relation)->partition_key && late_policy(relation).empty();
  const double probes =
      rows * (batched ? cost::kLookup * (path.index == 0 ? 1 : 2) : cost::kLoop + search);
  // Lookups read no more than they need, so they meet fewer writers. Only statistics and many
  // rows outweigh that.
  const bool preferred = batched && kind != JoinKind::kSemi && kind != JoinKind::kAnti &&
                         (!estimator_.analyzed(relation) || rows <= cost::kSmallTableRows);
  step.probes = state_.context.index_joins && (preferred || probes < step.cost);
  if (step.probes) step.cost = probes;
  return step;
}

// The left join of a nullable item, without the conditions that come after it.
Result<QueryPlanner::JoinStep> QueryPlanner::nullable_step(double rows,
                                                           const std::vector<uint32_t>& have,
                                                           const Item& item) const {
  JoinStep step{.cost = rows * cost::kSeek, .rows = rows, .probes = true};
  if (!item.by_row && item.nullable->relation) {
    ASSIGN_OR_RETURN(step, next_step(rows, have, item, JoinKind::kLeft, item.on));
  } else if (!item.by_row) {
    step.cost = item.whole.cost + item.rows * cost::kHashBuild + rows * cost::kHashProbe;
    const double runs = item.searched ? rows * (cost::kLoop + item.searched->cost) : HUGE_VAL;
    step.probes = runs < step.cost;
    step.cost = std::min(step.cost, runs);
    if (item.searched) step.rows *= item.searched->rows;
  }
  step.linked = true;
  step.rows = std::max(step.rows, rows);
  return step;
}

// Always the join that costs least and leaves the fewest rows.
Result<QueryPlanner::JoinOrder> QueryPlanner::order_from(const FromParts& parts, size_t first,
                                                         JoinStep last) const {
  const std::vector<Item>& items = parts.items;
  JoinOrder order{.items = {first}, .cost = last.cost, .ordered = last.ordered};
  std::vector<uint32_t> have = merged(given_, items[first].relations);
  std::vector<bool> joined(items.size());
  joined[first] = true;
  while (order.items.size() < items.size()) {
    const double rows = last.rows;
    size_t best = items.size();
    std::optional<size_t> nullable;  // left joins keep their order among themselves
    double least = 0;
    for (size_t i = 0; i < items.size(); ++i) {
      if (joined[i] || !subset(items[i].needs, have)) continue;
      if (items[i].nullable != nullptr) {
        if (!nullable && subset(items[i].after, have)) nullable = i;
        continue;
      }
      ASSIGN_OR_RETURN(const JoinStep step,
                       next_step(rows, have, items[i], JoinKind::kInner,
                                 conditions_of(items[i], have, parts.conjuncts)));
      const double score =
          (step.cost + step.rows) * (step.linked || !items[i].needs.empty() ? 1 : kCrossJoinRisk);
      if (best < items.size() && std::pair(!step.linked, score) >= std::pair(!last.linked, least))
        continue;
      best = i;
      least = score;
      last = step;
    }
    if (nullable) {
      const Item& item = items[*nullable];
      ASSIGN_OR_RETURN(JoinStep step, nullable_step(rows, have, item));
      const double score = step.cost + step.rows;
      step.rows = std::max(
          1.0, step.rows * estimator_.share(conditions_of(item, have, parts.conjuncts), given_));
      // However cheap it is, it waits for an inner join that leaves it fewer rows.
      if (best == items.size() || !last.linked || (score < least && step.rows <= last.rows)) {
        best = *nullable;
        least = score;
        last = step;
      }
    }
    if (best == items.size())
      return internal_error("a lateral relation refers to one that is never joined");
    order.items.push_back(best);
    joined[best] = true;
    order.cost += least;
    order.ordered = order.ordered && (last.probes || items[best].nullable != nullptr);
    have = merged(std::move(have), items[best].relations);
  }
  order.rows = last.rows;
  return order;
}

// Under a LIMIT: to join row by row and stop early. ORDER BY must then come from the first table.
Result<QueryPlanner::JoinOrder> QueryPlanner::order_for_limit(const FromParts& parts,
                                                              JoinOrder best) const {
  if (wish_.limit == 0 || parts.items.size() > kStartsTriedMax || !enabled("join_for_limit"))
    return best;
  const bool sorted = !wish_.order.empty();
  const double wanted = std::min(1.0, wish_.limit / best.rows);
  if (sorted) best.cost += cost::sort(best.rows);
  for (size_t i = 0; i < parts.items.size(); ++i) {
    const Item& item = parts.items[i];
    if (!item.is_table() || item.nullable != nullptr ||
        (wish_relation_ && item.relation != wish_relation_))
      continue;
    ASSIGN_OR_RETURN(const JoinStep whole, first_step(item, parts.conjuncts));
    PathWish wish = wish_;
    wish.limit = std::max(1.0, whole.rows * wanted);
    ASSIGN_OR_RETURN(JoinStep start, first_step(item, parts.conjuncts, wish));
    start.rows = std::min(whole.rows, 2 * wish.limit);
    start.ordered = start.ordered || !sorted;
    ASSIGN_OR_RETURN(JoinOrder early, order_from(parts, i, start));
    if (!early.ordered || early.cost >= best.cost) continue;
    MARK("sql: rule join_for_limit");
    best = std::move(early);
  }
  return best;
}

// With statistics each item is tried as the first. On guesses, the one that is cheapest to read.
Result<QueryPlanner::JoinOrder> QueryPlanner::cheapest_order(const FromParts& parts) const {
  const std::vector<Item>& items = parts.items;
  std::vector<std::pair<size_t, JoinStep>> starts;
  for (size_t i = 0; i < items.size(); ++i) {
    if (items[i].nullable != nullptr || !subset(items[i].needs, given_)) continue;
    ASSIGN_OR_RETURN(JoinStep step, first_step(items[i], parts.conjuncts));
    step.ordered = false;
    starts.emplace_back(i, step);
  }
  if (starts.empty())
    return unimplemented("a LATERAL reference to a relation outside its outer join");
  std::ranges::stable_sort(starts, {}, [](const auto& start) { return start.second.cost; });
  // A lateral item links the others in one direction only.
  const bool informed = std::ranges::any_of(items, [this](const Item& i) {
    return i.is_table() ? estimator_.analyzed(*i.relation)
                        : i.relation && query_.relations[*i.relation].subquery;
  });
  if (!informed || items.size() > kStartsTriedMax) starts.resize(1);
  JoinOrder best;
  for (const auto& [first, step] : starts) {
    ASSIGN_OR_RETURN(JoinOrder order, order_from(parts, first, step));
    if (best.items.empty() || order.cost < best.cost) best = std::move(order);
  }
  const auto is_free = [](const Item& i) { return i.nullable == nullptr && i.needs.empty(); };
  if (!informed || items.size() < 3 || items.size() > kSearchedItemsMax ||
      best.cost < cost::kWorthPlanning || !std::ranges::all_of(items, is_free) ||
      !enabled("search_join_orders"))
    return best;

  const JoinExtender extend = [&](const PartialJoin& joined,
                                  size_t i) -> Result<std::optional<PartialJoin>> {
    std::vector<uint32_t> have = given_;
    for (const size_t item : joined.items) have = merged(std::move(have), items[item].relations);
    const std::vector<const Expr*> conditions = conditions_of(items[i], have, parts.conjuncts);
    if (conditions.size() == conditions_of(items[i], given_, conditions).size())
      return std::optional<PartialJoin>();
    ASSIGN_OR_RETURN(const JoinStep step,
                     next_step(joined.rows, have, items[i], JoinKind::kInner, conditions));
    PartialJoin next{joined.items, joined.cost + step.cost + step.rows, step.rows};
    next.items.push_back(i);
    return std::optional(std::move(next));
  };
  std::vector<PartialJoin> firsts;
  for (const auto& [first, step] : starts) firsts.push_back({{first}, step.cost, step.rows});
  const double steps = std::min(best.cost / kCostPerSearchStep, kSearchStepsMax);
  ASSIGN_OR_RETURN(
      std::optional<PartialJoin> better,
      search_join_orders(items.size(), std::move(firsts), extend, best.cost * kSearchGain, steps));
  if (!better) return best;
  MARK("sql: rule search_join_orders");
  return JoinOrder{std::move(better->items), better->cost, better->rows};
}

Result<QueryPlanner::JoinOrder> QueryPlanner::choose_order(const FromParts& parts) const {
  const std::vector<Item>& items = parts.items;
  const auto is_inner = [&](size_t i) { return items[i].nullable == nullptr; };
  JoinOrder written;
  for (size_t i = 0; i < items.size(); ++i) written.items.push_back(i);
  const auto inner = static_cast<size_t>(std::ranges::count_if(written.items, is_inner));
  written.ordered = inner == 1;
  if (subset(items[0].needs, given_) &&
      (inner == 1 || (inner < items.size() && !enabled("reorder_outer_joins"))))
    return written;
  ASSIGN_OR_RETURN(JoinOrder best, cheapest_order(parts));
  ASSIGN_OR_RETURN(best, order_for_limit(parts, std::move(best)));
  size_t last_inner = 0;
  for (size_t i : best.items) {
    if (is_inner(i)) last_inner = std::max(last_inner, i);
    MARK_IF(!is_inner(i) && last_inner > i, "sql: rule reorder_outer_joins");
  }
  return best;
}

// Whether the few rows of a semi join's inner side had better find those of an outer table by index.
Result<bool> QueryPlanner::inner_side_leads(const FromParts& parts, const Item& inner,
                                            const std::vector<const Expr*>& conditions) const {
  ASSIGN_OR_RETURN(const JoinStep start, first_step(inner, conditions));
  const std::vector<uint32_t> have = merged(given_, inner.relations);
  std::vector<const Expr*> all = parts.conjuncts;
  all.insert(all.end(), conditions.begin(), conditions.end());
  const bool takes_all = std::ranges::any_of(
      conditions, [this](const Expr* e) { return estimator_.joins_fixed_columns(*e); });
  double from_inner = HUGE_VAL, from_outer = HUGE_VAL;
  for (const Item& item : parts.items) {
    if (item.nullable != nullptr) continue;
    const bool wished = item.is_table() && item.relation == wish_relation_;
    PathWish wish = wished ? wish_ : PathWish();
    if (!takes_all) wish.limit *= std::max(1.0, item.rows / start.rows);
    ASSIGN_OR_RETURN(const JoinStep alone, first_step(item, parts.conjuncts, wish));
    from_outer =
        std::min(from_outer, alone.cost + std::min(start.cost, alone.cost * cost::kLookup));
    if (item.is_table() ? is_small(*item.relation) : !item.subquery) continue;
    ASSIGN_OR_RETURN(const JoinStep step, next_step(start.rows, have, item, JoinKind::kInner,
                                                    conditions_of(item, have, all)));
    if (step.probes) from_inner = std::min(from_inner, start.cost + step.cost);
  }
  return from_inner < from_outer;
}

}  // namespace quorate::sql
