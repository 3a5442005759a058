// Window functions get only the rows that the first rows of their result depend on:
//
//   SELECT rank() OVER (ORDER BY at) FROM t ORDER BY at LIMIT 20
//   SELECT rank() OVER (ORDER BY at) FROM (SELECT at FROM t ORDER BY at FETCH FIRST 20 ROWS WITH TIES) ...
//
// The same goes for `row_number() <= 20` or `rank() <= 20` in the query around them. The rows that
// remain are a beginning of every window's order, and they end between two groups of peers. A window
// that looks at later rows must get whole partitions, or a known number of further rows.
#include "sql/plan/access_path.h"
#include "sql/plan/conditions.h"
#include "sql/plan/rewrite.h"
#include "sql/plan/rules/inner_rows.h"
#include "sql/plan/rules/rewrites.h"

namespace quorate::sql {
namespace {

constexpr int64_t kWindowInputRowsMax = 1'000'000;

struct InputKey {
  const Expr* expr;
  WindowCall::Direction direction;
};

std::optional<int64_t> known_row_count(const Expr& e) {
  const std::optional<Datum> value = known_value(e);
  if (!value || value->is_null() ||
      std::abs(static_cast<double>(value->as_int())) > kWindowInputRowsMax)
    return std::nullopt;
  return value->as_int();
}

// How many rows after a row's peers its value depends on. None: the rest of its partition.
std::optional<int64_t> rows_ahead(const Expr& call, bool peers_are_whole) {
  const WindowCall& w = *call.window;
  switch (w.function) {
    case WindowFunction::kRowNumber:
    case WindowFunction::kRank:
    case WindowFunction::kDenseRank:
      return 0;
    case WindowFunction::kPercentRank:
    case WindowFunction::kCumeDist:
    case WindowFunction::kNtile:
      return std::nullopt;
    case WindowFunction::kLag:
    case WindowFunction::kLead: {
      const std::optional<int64_t> distance = w.arguments > 1 ? known_row_count(*call.args[1]) : 1;
      if (!distance) return std::nullopt;
      return std::max<int64_t>(0, w.function == WindowFunction::kLead ? *distance : -*distance);
    }
    case WindowFunction::kFirstValue:
    case WindowFunction::kLastValue:
    case WindowFunction::kNthValue:
    case WindowFunction::kAggregate:
      break;
  }
  const bool by_rows = w.frame.unit == WindowFrame::Unit::kRows;
  if (w.frame.end == WindowFrame::Bound::kUnbounded || (!by_rows && !peers_are_whole))
    return std::nullopt;
  if (w.frame.end != WindowFrame::Bound::kFollowing) return 0;
  const std::optional<int64_t> rows = by_rows ? known_row_count(*call.args.back()) : std::nullopt;
  return rows && *rows >= 0 ? rows : std::nullopt;
}

std::vector<InputKey> keys_of_window(const Expr& call) {
  const WindowCall& w = *call.window;
  std::vector<InputKey> out;
  for (size_t i = w.partition_at(); i < w.offsets_at(); ++i)
    out.push_back({call.args[i].get(),
                   i < w.order_at() ? WindowCall::Direction() : w.order[i - w.order_at()]});
  return out;
}

// How many of the first keys are among the window's PARTITION BY, and how many agree with its order.
std::pair<size_t, size_t> agreeing_keys(const Expr& call, std::span<const InputKey> keys) {
  const std::vector<InputKey> own = keys_of_window(call);
  const std::span<const InputKey> partition = std::span(own).first(call.window->partition_keys);
  const auto is_among = [](std::span<const InputKey> list, const InputKey& key) {
    return std::ranges::any_of(list,
                               [&](const InputKey& k) { return same_expr(*k.expr, *key.expr); });
  };
  size_t whole = 0;
  while (whole < keys.size() && is_among(partition, keys[whole])) ++whole;
  const auto is_given = [&](const InputKey& key) { return is_among(keys.first(whole), key); };
  if (!std::ranges::all_of(partition, is_given)) return {whole, whole};
  size_t ordered = whole;
  for (const InputKey& key : std::span(own).subspan(partition.size())) {
    if (ordered == keys.size() || !same_expr(*key.expr, *keys[ordered].expr) ||
        key.direction != keys[ordered].direction)
      break;
    ++ordered;
  }
  return {whole, ordered};
}

// Whether no two rows of the query's only table have the same keys.
bool has_no_ties(const Query& q, std::span<const InputKey> keys) {
  if (!q.from->relation || q.relations[*q.from->relation].kind != Relation::Kind::kTable)
    return false;
  const TableDescriptor& table = *q.relations[*q.from->relation].table;
  const auto is_key = [&](const IndexColumn& column) {
    return std::ranges::any_of(keys, [&](const InputKey& key) {
      const Expr& e = *key.expr;
      return e.kind == ExprKind::kColumn && e.levels_up == 0 && e.collate == 0 &&
             e.index < table.columns.size() && table.columns[e.index].id == column.column;
    });
  };
  return table.indexes[0].primary && std::ranges::all_of(table.indexes[0].columns, is_key);
}

// Cuts `keys` to those that suit all calls, and returns how many further rows these need. None:
// some call needs all rows.
std::optional<int64_t> fit_keys(const Query& q, const std::vector<const Expr*>& calls,
                                std::vector<InputKey>* keys) {
  if (keys->empty()) {
    int64_t most = 0;
    for (const Expr* call : calls) {
      const std::optional<int64_t> ahead = rows_ahead(*call, false);
      if (!ahead || !keys_of_window(*call).empty()) return std::nullopt;
      most = std::max(most, *ahead);
    }
    return most;
  }
  for (; !keys->empty(); keys->pop_back()) {
    int64_t most = 0;
    const auto suits = [&](const Expr* call) {
      const auto [whole, ordered] = agreeing_keys(*call, *keys);
      if (whole == keys->size()) return true;
      const std::optional<int64_t> ahead = rows_ahead(*call, true);
      most = std::max(most, ahead.value_or(0));
      return ordered == keys->size() && ahead && (*ahead == 0 || has_no_ties(q, *keys));
    };
    if (std::ranges::all_of(calls, suits)) return most;
  }
  return std::nullopt;
}

// The window calls of a query whose result has one row for each row of FROM. Otherwise none.
std::vector<const Expr*> plain_window_calls(Query& q) {
  if (!q.has_windows || q.command != Command::kSelect || !q.from || q.has_aggregates ||
      q.has_set_returning || q.distinct || !q.distinct_on.empty() || !q.correlated_ctes.empty())
    return {};
  const Query* input = q.from->relation ? q.relations[*q.from->relation].subquery.get() : nullptr;
  if ((input != nullptr && input->limit) || has_effects(q)) return {};
  std::vector<const Expr*> calls;
  for (const Target& t : q.targets) {
    walk(*t.expr, [&](const Expr& e) {
      if (e.kind == ExprKind::kWindow) calls.push_back(&e);
    });
  }
  return calls;
}

ExprPtr row_count_constant(int64_t rows) {
  return make_const({oid::kInt8, -1}, Datum::of_int(rows));
}

void limit_window_input(Query& q, const std::vector<InputKey>& keys, ExprPtr rows,
                        const PlanContext& context) {
  MARK("sql: rule limit_windows");
  std::vector<ExprPtr> order;
  for (const InputKey& key : keys) order.push_back(clone(*key.expr));
  InnerRows input("window_input");
  for (Target& t : q.targets) input.move_columns(q, t.expr);
  Query& inner = input.query();
  for (size_t i = 0; i < keys.size(); ++i) {
    inner.order_by.push_back({static_cast<uint32_t>(inner.targets.size()),
                              keys[i].direction.descending, keys[i].direction.nulls_first});
    inner.targets.push_back({.expr = std::move(order[i]), .hidden = true});
  }
  inner.limit = std::move(rows);
  inner.with_ties = !keys.empty();
  input.finish(q);
  apply_rules(inner, context);
}

void limit_by_own_limit(Query& q, const PlanContext& context) {
  const std::vector<const Expr*> calls = plain_window_calls(q);
  if (calls.empty()) return;
  const std::optional<int64_t> rows = known_row_count(*q.limit);
  const std::optional<int64_t> skipped = q.offset ? known_row_count(*q.offset) : 0;
  if (!rows || !skipped || *rows < 0 || *skipped < 0) return;
  std::vector<InputKey> keys;
  for (const SortItem& item : q.order_by)
    keys.push_back({q.targets[item.target].expr.get(), {item.descending, item.nulls_first}});
  if (keys.empty()) keys = keys_of_window(*calls[0]);
  const std::optional<int64_t> ahead = fit_keys(q, calls, &keys);
  // The further rows get wrong values, so they must come last. Partitions may come in any order.
  const auto has_partitions = [](const Expr* call) { return call->window->partition_keys > 0; };
  if (!ahead || (*ahead > 0 && q.order_by.empty() && std::ranges::any_of(calls, has_partitions)))
    return;
  limit_window_input(q, keys, row_count_constant(*rows + *skipped + *ahead), context);
}

// GREATEST(bound, 0) as a bigint. A null bound lets no row pass, and gives 0.
ExprPtr row_count_up_to(const Expr& bound) {
  if (const std::optional<int64_t> rows = known_row_count(bound))
    return row_count_constant(std::max<int64_t>(0, *rows));
  return make_expr(ExprKind::kGreatest, oid::kInt8,
                   make_expr(ExprKind::kCast, oid::kInt8, clone(bound)), row_count_constant(0));
}

// `condition` holds for all rows of `q`.
void limit_by_condition(Query& q, const Expr& condition, const PlanContext& context) {
  for (size_t side = 0; side < 2 && is_comparison(condition); ++side) {
    const Expr &place = *condition.args[side], &bound = *condition.args[1 - side];
    const ComparisonKind written = condition.op->comparison;
    const ComparisonKind kind = side == 0 ? written : commuted(written);
    if (place.kind != ExprKind::kColumn || place.levels_up != 0 || holds_for_order(kind, 1) ||
        !is_integer_type(bound.type.oid) || !is_stable(bound))
      continue;
    Query* inner = q.relations[place.relation].subquery.get();
    if (inner == nullptr || inner->shared || inner->limit || inner->offset) continue;
    const Expr& call = *inner->targets[place.index].expr;
    if (call.kind != ExprKind::kWindow || call.window->partition_keys > 0 ||
        (call.window->function != WindowFunction::kRowNumber &&
         (call.window->function != WindowFunction::kRank || call.window->order.empty())))
      continue;
    const std::vector<const Expr*> calls = plain_window_calls(*inner);
    std::vector<InputKey> keys = keys_of_window(call);
    if (!calls.empty() && fit_keys(*inner, calls, &keys) == 0)
      limit_window_input(*inner, keys, row_count_up_to(bound), context);
  }
}

}  // namespace

void limit_windows(Query& q, const PlanContext& context) {
  if (q.has_windows && q.limit) limit_by_own_limit(q, context);
  // A comparison refuses the nulls that an outer join gives for the rows which are left out.
  std::vector<const Expr*> conditions;
  split_conjuncts(q.where.get(), &conditions);
  for (const Expr* e : conditions) limit_by_condition(q, *e, context);
}

}  // namespace quorate::sql
