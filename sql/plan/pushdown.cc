#include "sql/plan/pushdown.h"

#include "base/mark.h"
#include "sql/plan/partition_tree.h"
#include "values/types/text/collation.h"

namespace quorate::sql {
namespace {

using range::PartialFunction;
using range::ValueForm;

// The scan that is `top` or stands below that filter; null: there is none.
TableScanNode* scan_at_or_below(PlanNode* top) {
  return (top->kind == NodeKind::kFilter ? top->children[0].get() : top)->get_if<TableScanNode>();
}

// Null for the hidden row id and xmin.
const ColumnDescriptor* scanned_column(const TableScanNode& scan, uint32_t position) {
  return position < scan.table->columns.size() ? &scan.table->columns[position] : nullptr;
}

std::optional<PartialFunction> partial_function(const AggregateStep& step) {
  const std::string_view name = step.info->name;
  if (step.info->ops.add_partial == nullptr || step.distinct || !step.order_by.empty() ||
      !step.by_set.empty())
    return std::nullopt;
  if (name == "count")
    return step.args.empty() && !step.filter.valid() ? PartialFunction::kCountRows
                                                     : PartialFunction::kCount;
  const std::optional<StoredFamily> family = stored_family(step.arg_types[0].oid);
  if (!family || family->form == ValueForm::kFloat || family->type == oid::kBpchar ||
      order_of_collation(step.collation) != nullptr)
    return std::nullopt;
  if (name == "sum" || name == "avg") return PartialFunction::kSum;
  if (name == "min") return PartialFunction::kMin;
  return name == "max" ? std::optional(PartialFunction::kMax) : std::nullopt;
}

// The aggregation above a scan, or above all partitions.
struct PushedAggregation {
  AggregateNode& node;
  const std::vector<const Expr*>&groups, &calls;
  const Layout& input;
  const ExprScope& scope;

  // `slots`: for each slot of the aggregation's input, that of `top`. Null: they are the same.
  void push_to(PlanNode* top, const std::vector<uint32_t>* slots, const PlanNode* append) const {
    TableScanNode* const scan = scan_at_or_below(top);
    if (scan == nullptr) return;
    Pushdown out = scan->pushdown ? *scan->pushdown : Pushdown();
    if (top != scan && top != out.whole_filter) return;
    const auto find_column = [&](const Expr& e) -> const ColumnDescriptor* {
      std::optional<uint32_t> slot = input.column(e.relation, e.index);
      if (e.levels_up != 0 || !slot) return nullptr;
      if (slots != nullptr) slot = (*slots)[*slot];
      return *slot < scan->columns.size() ? scanned_column(*scan, scan->columns[*slot]) : nullptr;
    };
    ExprPusher pusher(find_column, scope);
    if (!add_groups(pusher, &out) || !add_aggregates(pusher, &out)) return;
    MARK_IF(append != nullptr, "sql: aggregates are pushed below partitions");
    out.aggregates_rows = true;
    out.append = append;
    node.pushdown = scan->pushdown = std::make_shared<Pushdown>(std::move(out));
  }

  bool add_groups(ExprPusher& pusher, Pushdown* out) const {
    for (const Expr* group : groups) {
      std::optional<PushedExpr> value = pusher.value(group, false);
      if (!value) return false;
      out->groups.push_back({std::move(*value), group->type.oid});
    }
    return true;
  }

  bool add_aggregates(ExprPusher& pusher, Pushdown* out) const {
    for (size_t i = 0; i < calls.size(); ++i) {
      const std::optional<PartialFunction> function = partial_function(node.aggregates[i]);
      if (!function) return false;
      Pushdown::Aggregate& aggregate = out->aggregates.emplace_back();
      aggregate.function = *function;
      if (*function == PartialFunction::kCountRows) continue;
      const Expr* argument = calls[i]->args.empty() ? nullptr : calls[i]->args[0].get();
      std::optional<PushedExpr> value = pusher.value(argument, *function != PartialFunction::kCount,
                                                     calls[i]->aggregate->filter.get());
      if (!value) return false;
      aggregate.argument = std::move(*value);
      aggregate.type = argument != nullptr ? argument->type.oid : oid::kInt8;
    }
    return true;
  }
};

}  // namespace

std::optional<ValueForm> stored_form(Oid type) {
  const std::optional<StoredFamily> family = stored_family(type);
  if (!family || family->form == ValueForm::kFloat || family->type == oid::kBpchar)
    return std::nullopt;
  return family->form;
}

std::optional<uint32_t> stored_slot(const RowCodec& codec, ColumnId column) {
  if (is_in_former_key(codec.table(), column)) return std::nullopt;
  const std::span<const uint32_t> positions = codec.stored_positions();
  for (uint32_t slot = 0; slot < positions.size(); ++slot)
    if (codec.table().columns[positions[slot]].id == column) return slot;
  return std::nullopt;
}

void push_down_filter(PlanNode* top, uint32_t relation, const std::vector<const Expr*>& keyed,
                      const std::vector<const Expr*>& conjuncts, const ExprScope& scope) {
  TableScanNode* const scan = scan_at_or_below(top);
  if (scan == nullptr) return;
  const auto find_column = [&](const Expr& e) {
    return e.levels_up == 0 && e.relation == relation ? scanned_column(*scan, e.index) : nullptr;
  };
  ExprPusher pusher(find_column, scope);
  Pushdown out;
  out.has_filter = !conjuncts.empty();
  scan->tests_policy |= top->tests_policy;
  for (const Expr* e : conjuncts)
    if (std::optional<PushedExpr> test = pusher.condition(*e))
      out.tests.push_back(std::move(*test));
  for (const Expr* e : keyed) {
    if (scan->covered || std::ranges::count(conjuncts, e) > 0) continue;
    if (std::optional<PushedExpr> test = pusher.condition(*e))
      out.key_tests.push_back(std::move(*test));
  }
  if (out.has_filter && out.tests.size() == conjuncts.size()) out.whole_filter = top;
  MARK_IF(!out.tests.empty(), "sql: rule scan_programs");
  scan->pushdown = std::make_shared<Pushdown>(std::move(out));
}

void push_down_aggregates(AggregateNode* aggregate, const std::vector<const Expr*>& groups,
                          const std::vector<const Expr*>& calls, const Layout& input,
                          const ExprScope& scope) {
  if (!aggregate->omitted_keys.empty() || aggregate->groups.size() != groups.size()) return;
  const PushedAggregation pushed{*aggregate, groups, calls, input, scope};
  PlanNode* const child = aggregate->children[0].get();
  auto* const append = child->get_if<AppendNode>();
  if (append == nullptr) return pushed.push_to(child, nullptr, nullptr);
  for (size_t i = 0; i < append->children.size(); ++i)
    pushed.push_to(append->children[i].get(), &append->append->children[i].slots, append);
}

}  // namespace quorate::sql
