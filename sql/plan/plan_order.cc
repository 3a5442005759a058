// Which order a query asks of its leading table, so that it can stop at its LIMIT.
//
// That is all of ORDER BY or, under a LIMIT, its first items: the rows that tie in these are then
// sorted, or grouped, run by run (sql/exec/operators/sorted_runs.h).
#include "sql/analyze/stored_expr.h"
#include "sql/catalog/collation.h"
#include "sql/catalog/gin.h"
#include "sql/plan/conditions.h"
#include "sql/plan/planner_impl.h"

namespace quorate::sql {
namespace {

constexpr double kGuessedLimit = 100;
// No more prefixes of a long ORDER BY are tried.
constexpr size_t kOrderPrefixMax = 8;
// A shorter prefix needs a sort, so it must be clearly cheaper.
constexpr double kShorterPrefixGain = 0.7;

// To read a larger share of the rows by an index saves nothing over one sort of all of them.
constexpr double kRunsShareMax = 0.25;

// How many rows LIMIT and OFFSET ask for together. 0: all.
double rows_wanted(const Query& q) {
  if (!q.limit) return 0;
  const std::optional<Datum> limit = constant_value(*q.limit);
  if (limit && limit->is_null()) return 0;
  const std::optional<Datum> offset = q.offset ? constant_value(*q.offset) : std::nullopt;
  return std::max(1.0,
                  (limit ? static_cast<double>(limit->as_int()) : kGuessedLimit) +
                      (offset && !offset->is_null() ? static_cast<double>(offset->as_int()) : 0));
}

// The key of a B-tree that is this expression, as an expression_column().
std::optional<uint32_t> expression_key(const Expr& e, uint32_t relation, const TablePtr& table,
                                       PlanState& state) {
  if (table->partition_key || is_stable(e)) return std::nullopt;
  for (size_t i = 1; i < table->indexes.size(); ++i) {
    const IndexDescriptor& index = table->indexes[i];
    if (index.state != SchemaState::kPublic || !is_btree(index)) continue;
    for (size_t k = 0; k < index.columns.size(); ++k) {
      if (index.columns[k].column != 0) continue;
      const Result<ExprPtr> key =
          bind_stored(index.columns[k].expression_sql, table, state.context.catalog);
      // The first matcher notes the parameters that might make them the same.
      if (key.ok() && ExprMatcher(relation, &state.decisive_params).same(e, **key) &&
          ExprMatcher(relation).same(e, **key))
        return expression_column(i, k);
    }
  }
  return std::nullopt;
}

// Whether rows that the query groups as equal by a collation may stand apart in the order of `e`.
bool may_split_groups(const Query& q, const Expr& e) {
  const auto differs = [&e](const ExprPtr& key) {
    const Collation* equality = equality_of_collation(key->collation);
    return equality != nullptr && equality != order_of_collation(e.collation);
  };
  return (is_collatable(e.type.oid) || holds_rows(e.type.oid)) &&
         (std::ranges::any_of(q.group_by, differs) ||
          (q.distinct && std::ranges::any_of(q.targets, differs, &Target::expr)));
}

}  // namespace

// The first items of ORDER BY that are columns of the leading table, or expressions of its indexes. Without ORDER BY, groups may
// come in the order of any of their keys.
std::vector<QueryPlanner::OrderKey> QueryPlanner::order_keys() const {
  if (!wish_relation_) return {};
  const auto key_of = [this](const Expr& e) -> std::optional<uint32_t> {
    if (may_split_groups(query_, e)) return std::nullopt;
    // Of the casts that keep a value, only those to text or a wider integer surely keep its order.
    const Expr* column = plain_column(e);
    if (column != nullptr && column->relation == wish_relation_) {
      const bool keeps_order = e.type.oid == oid::kText ||
                               (is_integer_type(e.type.oid) && is_integer_type(column->type.oid));
      if (column == &e || (keeps_order && !query_.has_aggregates)) return column->index;
    }
    if (query_.has_aggregates || !enabled("order_by_expression")) return std::nullopt;
    return expression_key(e, *wish_relation_, estimator_.table(*wish_relation_), state_);
  };
  std::vector<OrderKey> out;
  if (query_.order_by.empty() && !query_.group_by.empty()) {
    if (const std::optional<uint32_t> key = key_of(*query_.group_by[0]))
      out.push_back({query_.group_by[0].get(),
                     {*key, false, false, order_of_collation(query_.group_by[0]->collation)},
                     0});
  }
  for (size_t i = 0; i < query_.order_by.size(); ++i) {
    const SortItem& item = query_.order_by[i];
    const Expr& e = *query_.targets[item.target].expr;
    if (const std::optional<uint32_t> key = key_of(e))
      out.push_back(
          {&e, {*key, item.descending, item.nulls_first, order_of_collation(e.collation)}, i + 1});
    else if (!is_stable(e) || find_kind(e, ExprKind::kSetReturning) != nullptr)
      break;
    else if (!out.empty())
      out.back().items = i + 1;  // a constant orders nothing
  }
  return out;
}

Result<QueryPlanner::OrderWish> QueryPlanner::order_wish(
    const std::vector<const Expr*>& where) const {
  const bool groups = query_.distinct || query_.has_aggregates;
  if ((query_.has_set_returning && groups) || query_.has_windows || !query_.omitted_keys.empty())
    return OrderWish();
  const double limit = rows_wanted(query_);
  if (!groups && query_.order_by.empty()) return OrderWish{{.limit = limit}};
  const std::vector<OrderKey> keys = order_keys();
  if (keys.empty() || (groups && (limit == 0 || !enabled("ordered_groups")))) return OrderWish();

  const auto first_keys = [&](size_t count) {
    OrderWish out{{.limit = limit}, keys[count - 1].items};
    for (const OrderKey& key : std::span(keys).first(count)) out.path.order.push_back(key.order);
    return out;
  };
  const auto is_whole = [this](const OrderWish& w) { return w.items == query_.order_by.size(); };
  OrderWish best = first_keys(keys.size());
  if (groups || !is_whole(best)) best = OrderWish();
  if (limit == 0 || (keys.size() == 1 && !best.path.order.empty())) return best;

  const uint32_t relation = *wish_relation_;
  std::vector<const Expr*> own = where, columns;
  std::erase_if(own, [&](const Expr* e) { return !depends_only_on(*e, {relation}); });
  own = path_conditions(relation, own);
  const double rows = std::max(1.0, estimator_.rows(relation) * estimator_.share(own, given_));
  for (const OrderKey& key : keys) columns.push_back(key.column);
  double least = HUGE_VAL;
  for (size_t count = keys.size(); count > 0; count = std::min(count - 1, kOrderPrefixMax)) {
    OrderWish wish = first_keys(count);
    if (!is_whole(wish) && !enabled("sort_within_ties")) break;
    columns.resize(count);
    const double ties = rows / estimator_.groups(columns, rows);
    if (groups)
      wish.path.limit = (limit + 1) * ties;
    else if (!is_whole(wish))
      wish.path.limit += ties;
    const bool by_runs = groups || !is_whole(wish);
    if (by_runs && wish.path.limit > rows * kRunsShareMax && state_.context.full_scans) continue;
    ASSIGN_OR_RETURN(const TablePath found, best_path(relation, own, given_, wish.path));
    if (!found.path.ordered || found.path.cost >= least * kShorterPrefixGain) continue;
    least = found.path.cost;
    best = std::move(wish);
  }
  return best;
}

// Called when the rows of FROM have been planned, in the order of `wish_` if `order_given_`. From
// here on `order_given_` tells whether ORDER BY needs no sort.
void QueryPlanner::note_given_order(size_t items, const PlanNode& rows) {
  if (!order_given_ || wish_.order.empty()) {
    // One row of FROM is in any order, but the rows that it expands to are not.
    order_given_ = order_given_ && !query_.has_aggregates && !query_.has_set_returning;
    return;
  }
  MARK_IF(query_.distinct || query_.has_aggregates, "sql: rule ordered_groups");
  const auto is_expression = [](const auto& key) { return key.column >= expression_column(0, 0); };
  MARK_IF(std::ranges::any_of(wish_.order, is_expression), "sql: rule order_by_expression");
  if (at_most_one_row(rows) && !query_.has_set_returning) return;
  presorted_ = wish_.order;
  presorted_items_ = items;
  order_given_ = items == query_.order_by.size();
}

// Whether the relation is a subquery whose order is that of ORDER BY. A lock may give newer rows than
// those that were sorted.
bool QueryPlanner::is_sorted_as_wanted(uint32_t relation) const {
  if (query_.order_by.empty() || query_.has_aggregates || query_.has_windows ||
      query_.has_set_returning || query_.distinct || !query_.locks.empty())
    return false;
  const Query* const inner = query_.relations[relation].subquery.get();
  if (inner == nullptr || !inner->locks.empty() || inner->order_by.size() < query_.order_by.size())
    return false;
  const auto is_same = [&](const SortItem& wanted, const SortItem& given) {
    const Expr& key = *query_.targets[wanted.target].expr;
    return key.kind == ExprKind::kColumn && key.levels_up == 0 && key.relation == relation &&
           key.index == given.target && wanted.descending == given.descending &&
           wanted.nulls_first == given.nulls_first &&
           order_of_collation(key.collation) ==
               order_of_collation(inner->targets[given.target].expr->collation);
  };
  const auto given = std::span(inner->order_by).first(query_.order_by.size());
  return std::ranges::equal(query_.order_by, given, is_same) && enabled("order_from_subquery");
}

void QueryPlanner::add_presorted_keys(SortNode* node) const {
  if (presorted_items_ == 0) return;
  MARK("sql: rule sort_within_ties");
  std::string note;
  for (size_t i = 0; i < presorted_items_; ++i) {
    node->presorted.push_back(node->sort[i]);
    note += (i > 0 ? ", " : "") + describe(query_, *query_.targets[query_.order_by[i].target].expr);
  }
  node->notes.push_back("Presorted Key: " + note);
}

void QueryPlanner::add_presorted_keys(const Planned& input, AggregateNode* node) const {
  for (const PathWish::Order& key : presorted_) {
    const uint32_t slot = *input.layout.column(*wish_relation_, key.column);
    node->presorted.push_back(
        {slot, input.node->types[slot], key.descending, key.nulls_first, key.order});
  }
}

}  // namespace quorate::sql
