// The nodes that read one table.
#include "base/stack.h"
#include "sql/analyze/query_walk.h"
#include "sql/plan/conditions.h"
#include "sql/plan/cost.h"
#include "sql/plan/implied_keys.h"
#include "sql/plan/planner_impl.h"
#include "sql/plan/pushdown.h"
#include "sql/plan/searched_rules.h"

namespace quorate::sql {
namespace {

constexpr size_t kOrBranchesMax = 32;
constexpr double kFewValues = 20;
// A sample misses rare values, and nulls are not counted.
constexpr double kSkippedValuesSlack = 8;

// Adds a row comparison's bounds on the key columns after the first, as far as they narrow the same
// end of the span. `at` is the position of `bound` among the keys.
Status add_ties(const ColumnCondition& bound, const ScanNode& node, size_t at, bool suffix,
                const ExprScope& scope, KeyBound* out) {
  const std::vector<IndexKey> keys = index_keys(
      *node.table, node.range.index, suffix && !node.table->indexes[node.range.index].unique);
  const bool starts = bound.is_lower() != keys[at].descending;
  std::shared_ptr<const std::vector<KeyBranch>> tied = bound.branches;
  while (++at < keys.size()) {
    const auto tie =
        common_bound(*tied, keys[at].column, keys[at].order, starts != keys[at].descending);
    if (!tie) break;
    ASSIGN_OR_RETURN(out->ties.emplace_back(), scope.compile(*tie->value));
    tied = tie->branches;
  }
  out->inclusive = !tied->empty();
  return Status();
}

// Gives the scan what the path asks of the index column after the equal ones.
Status add_next_column(const AccessPath& path, bool suffix, const ExprScope& scope,
                       ScanNode* node) {
  IndexRange& range = node->range;
  if (const ColumnCondition* c = path.spans) {
    range.next_null = c->is_null;
    for (const Expr* e : c->list) {
      ASSIGN_OR_RETURN(range.any_of.emplace_back(), scope.compile(*e));
    }
    if (c->array != nullptr) {
      ASSIGN_OR_RETURN(range.any_of_array, scope.compile(*c->array));
    }
    if (c->kind == ComparisonKind::kLike) {
      ASSIGN_OR_RETURN(range.pattern, scope.compile(*c->value));
      range.optional = !path.covered && !path.ordered && path.equal.empty() &&
                       !node->table->indexes[path.index].partial();
    }
  }
  for (const ColumnCondition* c : path.equal_after) {
    ASSIGN_OR_RETURN(range.equal_after.emplace_back(), scope.compile(*c->value));
  }
  range.next_not_null = path.not_null != nullptr;
  range.skipped = path.skipped;
  range.skipped_values_max = static_cast<size_t>(kSkippedValuesSlack * path.skipped_values);
  const size_t at =
      path.equal.size() + (path.spans != nullptr ? 1 : path.skipped) + path.equal_after.size();
  for (const ColumnCondition* bound : {path.lower, path.upper}) {
    if (bound == nullptr) continue;
    ASSIGN_OR_RETURN(CompiledExpr v, scope.compile(*bound->value));
    const bool inclusive =
        bound->kind == ComparisonKind::kGreaterEqual || bound->kind == ComparisonKind::kLessEqual;
    std::optional<KeyBound>& end = bound == path.lower ? range.lower : range.upper;
    end = KeyBound{std::move(v), inclusive};
    if (bound->branches) RETURN_IF_ERROR(add_ties(*bound, *node, at, suffix, scope, &*end));
    range.next_not_null = true;
  }
  return Status();
}

Status add_keys(const AccessPath& path, bool suffix, const ExprScope& scope, ScanNode* node) {
  node->range.index = path.index;
  for (const ColumnCondition* c : path.searches) {
    IndexRange::Search& search = node->range.searches.emplace_back();
    search.column = c->column - expression_column(path.index, 0);
    search.op = *c->search;
    search.of_array = c->array != nullptr;
    std::vector<const Expr*> values = c->list;
    if (values.empty()) values.push_back(search.of_array ? c->array : c->value);
    for (const Expr* e : values) {
      ASSIGN_OR_RETURN(search.values.emplace_back(), scope.compile(*e));
    }
  }
  for (const ColumnCondition* c : path.equal) {
    ASSIGN_OR_RETURN(node->range.equal.emplace_back(), scope.compile(*c->value));
  }
  auto* get = node->get_if<PointGetNode>();
  if (get == nullptr) return add_next_column(path, suffix, scope, node);
  for (const std::vector<const Expr*>& values : path.listed_keys) {
    std::vector<CompiledExpr>& key = get->keys.emplace_back(node->range.equal);
    for (const Expr* e : values) {
      ASSIGN_OR_RETURN(key.emplace_back(), scope.compile(*e));
    }
  }
  if (!path.listed_keys.empty()) return Status();
  if (path.unique || path.in_list->array != nullptr) get->keys.push_back(node->range.equal);
  if (path.unique) return Status();
  if (path.in_list->array != nullptr) {
    ASSIGN_OR_RETURN(get->key_array, scope.compile(*path.in_list->array));
  }
  for (const Expr* e : path.in_list->list) {
    ASSIGN_OR_RETURN(CompiledExpr v, scope.compile(*e));
    get->keys.emplace_back(node->range.equal).push_back(std::move(v));
  }
  return Status();
}

// What holds for the rows that one branch of an OR finds.
std::vector<const Expr*> with_branch(std::vector<const Expr*> conjuncts, const Expr* either,
                                     size_t branch) {
  std::vector<const Expr*> parts;
  split_conjuncts(either->args[branch].get(), &parts);
  conjuncts.insert(conjuncts.erase(std::ranges::find(conjuncts, either)), parts.begin(),
                   parts.end());
  return conjuncts;
}

// A search for a comparison finds what the statistics of its column say.
void share_estimate(const std::vector<ColumnCondition>& on_columns, ColumnCondition* search) {
  const auto same = std::ranges::find(on_columns, search->conjunct, &ColumnCondition::conjunct);
  if (!search->search || same == on_columns.end() || same->kind != search->kind) return;
  ColumnCondition weighed = *same;
  weighed.column = search->column;
  weighed.search = search->search;
  *search = std::move(weighed);
}

// The hidden row id equals a value, or one of several: what a comparison of ctid, or CURRENT OF, comes to.
std::optional<ColumnCondition> rowid_condition(const Expr& conjunct, uint32_t relation,
                                               const TableDescriptor& table,
                                               const std::function<bool(const Expr&)>& usable) {
  if (table.partition_key || (!is_equality(conjunct) && conjunct.kind != ExprKind::kAnyOf))
    return std::nullopt;
  const auto key_of = [&](const Expr& e) -> std::optional<uint32_t> {
    const Expr* c = plain_column(e);
    if (c == nullptr || c->relation != relation || c->index != table.columns.size())
      return std::nullopt;
    return c->index;
  };
  return key_condition(conjunct, key_of, usable);
}

// Whether every row that the path finds by `c` passes its conjunct.
bool decides_conjunct(const AccessPath& path, const ColumnCondition& c) {
  if (&c == path.in_list && !path.listed_keys.empty()) return path.keys_exact;
  if (path.skipped > 0 && std::ranges::count(path.equal, &c) == 0) return false;
  return c.exact && c.kind != ComparisonKind::kLike && !c.search;
}

void mark_rules_of(const AccessPath& path) {
  for (const ColumnCondition* c : path.conditions()) {
    MARK_IF(c->origin == ColumnCondition::Origin::kTest, "sql: rule keys_from_tests");
    MARK_IF(c->origin == ColumnCondition::Origin::kDate, "sql: rule keys_across_date_types");
    MARK_IF(c->origin == ColumnCondition::Origin::kOr, "sql: rule keys_from_or");
    MARK_IF(c->origin == ColumnCondition::Origin::kPattern, "sql: rule keys_from_patterns");
  }
  MARK_IF(path.spans != nullptr && path.conditions().back() != path.spans,
          "sql: rule keys_after_list");
  MARK_IF(path.skipped > 0, "sql: rule skip_scans");
  MARK_IF(!path.implied.empty(), "sql: rule trust_predicates");
  MARK_IF(path.uses_suffix, "sql: rule key_suffix");
}

}  // namespace

bool QueryPlanner::is_small(uint32_t relation) const {
  return estimator_.rows(relation) <= cost::kSmallTableRows && state_.context.full_scans;
}

bool QueryPlanner::uses_xmin(uint32_t relation) const {
  const auto used = used_columns_.find(relation);
  return used != used_columns_.end() &&
         used->second.contains(xmin_position(*query_.relations[relation].table));
}

PathWish QueryPlanner::complete_wish(uint32_t relation, PathWish wish) const {
  const TableDescriptor& table = *estimator_.table(relation);
  wish.avoids_full_scan = !state_.context.full_scans;
  wish.spans = !is_small(relation);
  wish.key_suffix = enabled("key_suffix");
  wish.keys_after_list = enabled("keys_after_list");
  wish.cost_seed = state_.context.cost_seed;
  const auto waits = [](const RowLock& lock) { return lock.wait == range::WaitPolicy::kBlock; };
  if (wish.spans && enabled("skip_scans") && std::ranges::all_of(query_.locks, waits)) {
    wish.distinct = [this, relation](uint32_t column) -> std::optional<double> {
      // Tests that distort the costs have few rows, and seldom statistics.
      if (state_.context.cost_seed != 0) return 0.25;
      return estimator_.distinct(relation, column);
    };
  }
  if (relation == lock_relation_) {
    if (uses_xmin(relation)) wish.used.push_back(xmin_position(table));
    for (uint32_t i = 0; i < table.columns.size() + table.hidden_rowid; ++i) wish.used.push_back(i);
    wish.whole_rows = true;
  } else if (const auto used = used_columns_.find(relation); used != used_columns_.end()) {
    wish.used.assign(used->second.begin(), used->second.end());
  }
  return wish;
}

Result<QueryPlanner::TablePath> QueryPlanner::best_path(uint32_t relation,
                                                        const std::vector<const Expr*>& conjuncts,
                                                        const std::vector<uint32_t>& known,
                                                        const PathWish& base_wish) const {
  const TablePtr& table = estimator_.table(relation);
  const auto codec = state_.context.codec(table);
  const auto usable = [&](const Expr& v) { return depends_only_on(v, known); };
  const double rows = std::max(cost::kSmallTableRows, estimator_.rows(relation));
  PathWish wish = complete_wish(relation, base_wish);
  TablePath out;
  for (const Expr* e : conjuncts) {
    add_column_conditions(*e, relation, *table, usable, state_.context.rules, &out.conditions);
    if (auto c = table->hidden_rowid ? rowid_condition(*e, relation, *table, usable) : std::nullopt)
      out.conditions.push_back(std::move(*c));
  }
  for (ColumnCondition& c : out.conditions) {
    if (rows > cost::kSmallTableRows) estimator_.weigh(relation, &c);
    if (c.conjunct == wish.assumed.first)
      std::tie(c.share, c.basis) = std::pair(wish.assumed.second, ColumnCondition::Basis::kValue);
  }
  out.path = choose_path(*table, *codec, rows, out.conditions, wish);
  const auto needs_match = [](const IndexDescriptor& i) {
    return i.has_expressions() || !is_btree(i);
  };
  if (!out.path.unique && std::ranges::any_of(table->indexes, needs_match)) {
    ASSIGN_OR_RETURN(IndexMatches found,
                     match_indexes(table, relation, conjuncts, usable, state_.context.catalog,
                                   enabled("implied_predicates")));
    for (ColumnCondition& c : found.conditions) {
      share_estimate(out.conditions, &c);
      if (!c.search && rows > cost::kSmallTableRows) estimator_.weigh(relation, &c);
    }
    out.conditions.insert(out.conditions.end(), found.conditions.begin(), found.conditions.end());
    for (auto& entry : found.partial) weigh_partial_index(relation, conjuncts, wish, &entry.second);
    wish.partial = std::move(found.partial);
    state_.decisive_params.merge(found.decisive_params);
    out.path = choose_path(*table, *codec, rows, out.conditions, wish);
    MARK_IF(found.implied_by_order.contains(out.path.index), "sql: rule implied_predicates");
  }
  if (!out.path.unique && out.path.in_list == nullptr && rows > cost::kSmallTableRows)
    out.path.rows =
        std::max(1.0, out.path.rows * estimator_.correlation(relation, out.path.conditions()));
  RETURN_IF_ERROR(check_searched_rules(state_.context.catalog, table, relation, conjuncts,
                                       out.conditions, out.path));
  out.used = std::move(wish.used);
  return Result<TablePath>(std::move(out));
}

void QueryPlanner::weigh_partial_index(uint32_t relation, const std::vector<const Expr*>& conjuncts,
                                       const PathWish& wish, PartialIndex* index) const {
  if (estimator_.analyzed(relation) && estimator_.rows(relation) > cost::kSmallTableRows) {
    std::vector<const Expr*> parts;
    split_conjuncts(index->predicate.get(), &parts);
    index->share = estimator_.share(parts, {});
  }
  // A row that is locked may be newer than its entry.
  if (wish.whole_rows || !query_.locks.empty() || !enabled("trust_predicates")) return;
  index->implied = implied_conjuncts(*index->predicate, relation, conjuncts);
  if (index->implied.empty()) return;
  std::set<const Expr*> untested;
  std::set<uint32_t> unneeded;
  for (const Expr* e : index->implied) {
    walk(*e, [&](const Expr& x) {
      if (x.kind == ExprKind::kColumn && untested.insert(&x).second) unneeded.insert(x.index);
    });
  }
  const ExprVisitor keep_if_used = [&](const Expr& e, uint32_t depth) {
    if (e.kind == ExprKind::kColumn && e.levels_up == depth && e.relation == relation &&
        !untested.contains(&e))
      unneeded.erase(e.index);
  };
  // The conjuncts need not be parts of the query. Neither visit changes anything.
  visit_query(const_cast<Query&>(query_), keep_if_used);
  for (const Expr* e : conjuncts) visit_expr(const_cast<Expr&>(*e), keep_if_used);
  index->unneeded.assign(unneeded.begin(), unneeded.end());
}

// Tells the plan cache which parameters, if their values were known, might lead to another plan.
void QueryPlanner::note_params(uint32_t relation, const TablePath& found,
                               const std::vector<const Expr*>& conjuncts) {
  if (found.path.unique || found.path.in_list != nullptr || is_small(relation)) return;
  const TableDescriptor& table = *estimator_.table(relation);
  // A value may turn any other condition into one on a column, or prove the predicate of an index.
  const bool partial = std::ranges::any_of(table.indexes, &IndexDescriptor::partial);
  const std::vector<const ColumnCondition*> keys = found.path.conditions();
  for (const Expr* e : conjuncts) {
    const auto c = std::ranges::find(found.conditions, e, &ColumnCondition::conjunct);
    const bool is_key = std::ranges::count(keys, e, &ColumnCondition::conjunct) > 0;
    if (c == found.conditions.end() || !c->exact || (partial && !is_key))
      add_params(*e, &state_.estimated_params);
  }
  const auto leads_index = [&](const ColumnCondition& c) {
    const auto leads = [&](const IndexDescriptor& index) {
      return c.column < table.columns.size() && is_btree(index) &&
             index.columns[0].column == table.columns[c.column].id;
    };
    return !leads(table.indexes[0]) && std::ranges::any_of(table.indexes, leads);
  };
  const auto indexed = [&](const ColumnCondition& c) { return c.search || leads_index(c); };
  if (query_.relations.size() == 1 && std::ranges::none_of(found.conditions, indexed)) return;
  for (const ColumnCondition& c : found.conditions) {
    if (c.basis != ColumnCondition::Basis::kAverage) continue;
    // A state or a flag: there are few plans to cache, and rare values need their own.
    const bool few = c.kind == ComparisonKind::kEqual && leads_index(c) &&
                     estimator_.distinct(relation, c.column) <= kFewValues;
    add_params(*c.conjunct, few ? &state_.decisive_params : &state_.estimated_params);
  }
}

Result<Planned> QueryPlanner::plan_path(uint32_t relation, const TablePath& found,
                                        const std::vector<const Expr*>& conjuncts) {
  const Relation& r = leaf_ != nullptr ? *leaf_ : query_.relations[relation];
  const AccessPath& path = found.path;
  Planned out;
  if (path.unique || path.in_list != nullptr) {
    out.node = make_node<PointGetNode>();
  } else {
    out.node = make_node<TableScanNode>();
    out.node->as<TableScanNode>().reverse = path.reverse;
  }
  auto& node = out.node->as<ScanNode>();
  node.table = r.table;
  node.codec = state_.context.codec(r.table);
  node.label = r.alias;
  node.columns = found.used;
  node.covered = path.covered;
  mark_skip_locked(relation, &node);
  RETURN_IF_ERROR(add_keys(path, enabled("key_suffix"), scope(nullptr, outer_), &node));
  std::vector<const Expr*> keyed, rest = conjuncts;
  for (const ColumnCondition* c : path.conditions()) {
    if (std::ranges::count(keyed, c->conjunct) == 0) keyed.push_back(c->conjunct);
    if (decides_conjunct(path, *c)) std::erase(rest, c->conjunct);
  }
  mark_rules_of(path);
  for (const Expr* e : keys_only_) std::erase(rest, e);
  for (const Expr* e : path.implied) std::erase(rest, e);
  add_note("Index Cond", keyed, &node);
  const double rows = estimator_.rows(relation);
  const bool counted = node.kind == NodeKind::kPointGet || rows > cost::kSmallTableRows;
  node.rows = counted ? path.rows : std::max(1.0, rows * estimator_.share(keyed, given_));
  node.used = 0;
  for (uint32_t c : found.used) {
    out.layout.add_column(relation, c, node.width++);
    node.types.push_back(c < r.table->columns.size() ? r.table->columns[c].type
                                                     : system_column_type(*r.table, c));
    node.used |= columns_behind(*r.table, c);
  }
  for (const ColumnCondition& c : found.conditions) node.used |= columns_behind(*r.table, c.column);
  if (found.used.empty()) node.used = range::kAllColumns;
  if (relation == lock_relation_) {
    node.with_version = true;
    node.types.push_back({oid::kInt8, -1});
    ++node.width;
    node.used = range::kAllColumns;
  }
  ASSIGN_OR_RETURN(out, add_filter(std::move(out), rest));
  out.node->tests_policy = query_.relations[relation].policy != nullptr;
  if (enabled("scan_programs"))
    push_down_filter(out.node.get(), relation, keyed, rest, scope(nullptr, outer_));
  if (node.kind != NodeKind::kTableScan || rest.empty()) return out;
  // Few rows within a derived bound fail the conjunct that it comes from.
  const size_t tested = rest.size();
  for (const ColumnCondition* bound : {path.lower, path.upper})
    if (bound != nullptr) std::erase(rest, bound->conjunct);
  const double passed = rest.size() < tested ? node.rows * estimator_.share(rest, given_)
                                             : rows * estimator_.share(conjuncts, given_);
  out.node->rows = std::clamp(passed, 1.0, node.rows);
  return out;
}

// The OR whose branches, each by an index, cost least and less than `limit`.
Result<QueryPlanner::OrPath> QueryPlanner::cheapest_or(uint32_t relation,
                                                       const std::vector<const Expr*>& conjuncts,
                                                       const std::vector<uint32_t>& known,
                                                       bool sorted, double limit) const {
  OrPath best{.cost = limit};
  const auto is_or = [](const Expr* e) { return e->kind == ExprKind::kOr; };
  if (std::ranges::none_of(conjuncts, is_or) || is_small(relation) || !enabled("or_by_indexes"))
    return best;
  // The branches stand above the partitions, where a row lock could not find its row.
  const TableDescriptor& table = *estimator_.table(relation);
  if (table.partition_key && (relation == lock_relation_ || !query_.locks.empty())) return best;
  for (const Expr* e : conjuncts) {
    if (!is_or(e) || e->args.size() > kOrBranchesMax || runs_subquery(*e)) continue;
    ASSIGN_OR_RETURN(OrPath path, path_by_branches(relation, conjuncts, e, known, best.cost));
    if (sorted) path.cost += cost::sort(path.rows);
    if (path.cost < best.cost) best = path;
  }
  return best;
}

Result<QueryPlanner::OrPath> QueryPlanner::cheapest_inner_or(
    uint32_t relation, const std::vector<const Expr*>& conjuncts, const Expr& branch,
    const std::vector<uint32_t>& known, double limit) const {
  OrPath best{.cost = limit};
  if (estimator_.table(relation)->partition_key) return best;
  std::vector<const Expr*> parts;
  split_conjuncts(&branch, &parts);
  for (const Expr* e : parts) {
    if (e->kind != ExprKind::kOr || e->args.size() > kOrBranchesMax) continue;
    ASSIGN_OR_RETURN(const OrPath path, path_by_branches(relation, conjuncts, e, known, best.cost));
    if (path.cost < best.cost) best = path;
  }
  return best;
}

Result<QueryPlanner::OrPath> QueryPlanner::path_by_branches(
    uint32_t relation, const std::vector<const Expr*>& conjuncts, const Expr* either,
    const std::vector<uint32_t>& known, double limit) const {
  check_stack();
  const double seeks =
      cost::kSeek * static_cast<double>(estimator_.table(relation)->partitions.size());
  OrPath path{either};
  for (size_t i = 0; i < either->args.size() && path.cost < limit; ++i) {
    const std::vector<const Expr*> mine = with_branch(conjuncts, either, i);
    ASSIGN_OR_RETURN(const TablePath found, best_path(relation, mine, known));
    ASSIGN_OR_RETURN(const OrPath inner,
                     cheapest_inner_or(relation, mine, *either->args[i], known, found.path.cost));
    path.cost += inner.cost + seeks;
    path.rows += inner.either != nullptr ? inner.rows : found.path.rows;
  }
  return path;
}

// One scan a branch. Each leaves out the rows of earlier branches, so that nothing is remembered.
Result<Planned> QueryPlanner::plan_or(uint32_t relation, const std::vector<const Expr*>& conjuncts,
                                      const Expr* either) {
  Planned out;
  MARK("sql: rule or_by_indexes");
  std::vector<std::shared_ptr<const Expr>> not_earlier;
  for (size_t i = 0; i < either->args.size(); ++i) {
    std::vector<const Expr*> mine = conjuncts;
    for (const auto& e : not_earlier) mine.insert(std::ranges::find(mine, either), e.get());
    mine = with_branch(std::move(mine), either, i);
    Planned branch;
    if (estimator_.table(relation)->partition_key) {
      std::vector<const Expr*> left_over;
      ASSIGN_OR_RETURN(branch, plan_partitions(relation, mine, PathWish(), &left_over));
      ASSIGN_OR_RETURN(branch, add_filter(std::move(branch), left_over));
    } else {
      ASSIGN_OR_RETURN(const TablePath found, best_path(relation, mine, given_));
      ASSIGN_OR_RETURN(const OrPath inner, cheapest_inner_or(relation, mine, *either->args[i],
                                                             given_, found.path.cost));
      ASSIGN_OR_RETURN(branch, inner.either != nullptr ? plan_or(relation, mine, inner.either)
                                                       : plan_path(relation, found, mine));
    }
    not_earlier.push_back(
        node_around(make_expr(ExprKind::kIsNotTrue, oid::kBool), *either->args[i]));
    if (i == 0) {
      out = std::move(branch);
      continue;
    }
    put_above<SetOperationNode>(&out.node).set_all = true;
    out.node->rows += branch.node->rows;
    out.node->children.push_back(std::move(branch.node));
  }
  order_given_ = false;
  return out;
}

Result<Planned> QueryPlanner::plan_scans(uint32_t relation,
                                         const std::vector<const Expr*>& conjuncts,
                                         const PathWish& wish,
                                         std::vector<const Expr*>* left_over) {
  const bool partitioned = estimator_.table(relation)->partition_key.has_value();
  const auto is_or = [](const Expr* e) { return e->kind == ExprKind::kOr; };
  if (partitioned && std::ranges::none_of(conjuncts, is_or))
    return plan_partitions(relation, conjuncts, wish, left_over);
  const std::vector<uint32_t> known = merged(given_, {relation});
  std::vector<const Expr*> mine;
  for (const Expr* e : conjuncts) (depends_only_on(*e, known) ? mine : *left_over).push_back(e);
  ASSIGN_OR_RETURN(const TablePath found, best_path(relation, mine, given_, wish));
  note_params(relation, found, mine);
  // A partition has one scan.
  if (leaf_ == nullptr) {
    // A path that counts on stopping at the limit reads on until enough rows have passed the OR.
    const bool stops = wish.limit > 0 && (found.path.ordered || wish.order.empty());
    const double whole = stops ? found.path.rows * (found.path.covered ? 1 : 1 + cost::kFetch) : 0;
    ASSIGN_OR_RETURN(const OrPath branches, cheapest_or(relation, mine, given_, !wish.order.empty(),
                                                        std::max(found.path.cost, whole)));
    const double until_limit = whole * std::min(1.0, wish.limit / std::max(1.0, branches.rows));
    if (branches.either != nullptr && branches.cost < std::max(found.path.cost, until_limit))
      return plan_or(relation, mine, branches.either);
  }
  if (partitioned) return plan_partitions(relation, mine, wish, left_over);
  if (leaf_ == nullptr) {
    ASSIGN_OR_RETURN(std::optional<Planned> both, plan_by_value(relation, mine, wish, found));
    if (both) return std::move(*both);
  }
  order_given_ = found.path.ordered;
  return plan_path(relation, found, mine);
}

}  // namespace quorate::sql
