// The first rows, in some order, of those that have a value of an outer row:
//
//   SELECT ARRAY(SELECT id FROM doc WHERE shelf = s.id ORDER BY made DESC LIMIT 10) FROM shelf s
//
// For a common value, the index on `made` soon finds enough of them. For a rare one it would be read to
// its end, and the index on `shelf` and a sort are far cheaper. The plan therefore has both ways, and
// chooses for each outer row by the common values of the statistics.
#include "base/mark.h"
#include "sql/plan/conditions.h"
#include "sql/plan/planner_impl.h"
#include "values/types/key_encoding.h"

namespace quorate::sql {
namespace {

bool is_on_outer_value(const ColumnCondition& c, const TableDescriptor& table) {
  return c.basis == ColumnCondition::Basis::kAverage && c.kind == ComparisonKind::kEqual &&
         c.origin == ColumnCondition::Origin::kWritten && c.column < table.columns.size() &&
         c.order == nullptr && c.value != nullptr && c.value->kind == ExprKind::kColumn &&
         c.value->levels_up > 0 && is_equality(*c.conjunct);
}

// Whether the outer value is one of these.
Result<ExprPtr> is_among(const ColumnCondition& c, Oid type,
                         std::span<const std::pair<Bytes, double>> values) {
  const size_t side = c.conjunct->args[0].get() == c.value ? 1 : 0;
  std::vector<ExprPtr> tests;
  for (const auto& value : values) {
    BytesView key = value.first;
    Datum decoded;
    if (!decode_key({type, -1}, key, false, false, &decoded).ok()) continue;
    ExprPtr& test = tests.emplace_back(clone(*c.conjunct));
    ExprPtr* column = &test->args[side];
    while ((*column)->kind == ExprKind::kCast) column = (*column)->args.data();
    *column = make_const((*column)->type, decoded.own());
  }
  if (tests.empty()) return make_const({oid::kBool, -1}, Datum::of_bool(false));
  return any_of_conditions(std::move(tests));
}

}  // namespace

Result<std::optional<Planned>> QueryPlanner::plan_by_value(
    uint32_t relation, const std::vector<const Expr*>& conjuncts, const PathWish& wish,
    const TablePath& usual) {
  const TableDescriptor& table = *estimator_.table(relation);
  const auto is_read = [&](const PathWish::Order& key) {
    return std::ranges::count(usual.used, key.column) > 0;
  };
  const auto c = std::ranges::find_if(
      usual.conditions, [&](const ColumnCondition& x) { return is_on_outer_value(x, table); });
  if (c == usual.conditions.end() || wish.limit == 0 || wish.order.empty() || usual.path.unique ||
      !query_.locks.empty() || query_.relations[relation].policy ||
      !std::ranges::all_of(wish.order, is_read) || !enabled("choose_by_value") ||
      std::ranges::any_of(conjuncts, [](const Expr* e) { return has_subquery(*e); }))
    return std::optional<Planned>();

  const ColumnStatistics& statistics = *estimator_.statistics_of(relation, c->column);
  const auto path_for = [&](double share) {
    PathWish assuming = wish;
    assuming.assumed = {c->conjunct, share};
    return best_path(relation, conjuncts, given_, assuming);
  };
  const auto rare = std::ranges::partition_point(statistics.common, [&](const auto& value) {
    const Result<TablePath> found = path_for(value.second);
    return found.ok() && found->path.ordered;
  });
  const std::span<const std::pair<Bytes, double>> common(statistics.common.begin(), rare);
  if (common.empty()) return std::optional<Planned>();
  ASSIGN_OR_RETURN(const TablePath walk, path_for(common.back().second));
  ASSIGN_OR_RETURN(const TablePath search, path_for(1 / estimator_.rows(relation)));
  if (search.path.ordered) return std::optional<Planned>();
  MARK("sql: rule choose_by_value");

  ASSIGN_OR_RETURN(Planned walked, plan_path(relation, walk, conjuncts));
  walked.node->rows = estimator_.rows(relation) * common.back().second;
  ASSIGN_OR_RETURN(Planned searched, plan_path(relation, search, conjuncts));
  auto& sort = put_above<SortNode>(&searched.node);
  for (const PathWish::Order& key : wish.order) {
    const uint32_t slot = *searched.layout.column(relation, key.column);
    sort.sort.push_back({slot, sort.types[slot], key.descending, key.nulls_first, key.order});
  }
  ASSIGN_OR_RETURN(const ExprPtr is_common, is_among(*c, statistics.type, common));
  const std::shared_ptr<const Expr> is_rare =
      node_around(make_expr(ExprKind::kIsNotTrue, oid::kBool), *is_common);
  // EXPLAIN names no values, since its reader may have no right to see them.
  const auto only_if = [&](const Expr& test, std::string_view word, PlanPtr* plan) -> Status {
    auto& filter = put_above<FilterNode>(plan);
    filter.once = true;
    ASSIGN_OR_RETURN(filter.exprs.emplace_back(), compile(test, Layout()));
    filter.notes.push_back(
        fmt::format("One-Time Filter: the value of {} is {}", table.columns[c->column].name, word));
    return {};
  };
  RETURN_IF_ERROR(only_if(*is_common, "common", &walked.node));
  RETURN_IF_ERROR(only_if(*is_rare, "rare", &searched.node));
  put_above<SetOperationNode>(&walked.node).set_all = true;
  walked.node->children.push_back(std::move(searched.node));
  order_given_ = true;
  return std::optional(std::move(walked));
}

}  // namespace quorate::sql
