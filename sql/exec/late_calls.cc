#include "sql/exec/late_calls.h"

#include <algorithm>

#include "sql/plan/nodes/compute.h"
#include "sql/plan/nodes/sort.h"

namespace quorate::sql {
namespace {

// `limited`: below a LIMIT, where a filter does not know how many rows it will need.
bool calls_late(const PlanNode& node, bool limited) {
  if (const auto* limit = node.get_if<LimitNode>())
    return limit->sort.empty() && calls_late(*node.children[0], true);
  const std::vector<CompiledExpr>* exprs = nullptr;
  if (const auto* project = node.get_if<ProjectNode>()) exprs = &project->exprs;
  if (const auto* filter = node.get_if<FilterNode>(); filter && !filter->once && !limited)
    exprs = &filter->exprs;
  if (exprs == nullptr) return false;
  const bool calls = std::ranges::any_of(*exprs, &CompiledExpr::calls_volatile);
  if (std::ranges::none_of(*exprs, &CompiledExpr::reads_snapshot))
    return calls || calls_late(*node.children[0], limited);
  const auto is_tied = [](const CompiledExpr& e) {
    return e.keeps_its_turn() || (e.calls_volatile() && e.reads_snapshot());
  };
  return calls && node.kind == NodeKind::kProject && std::ranges::none_of(*exprs, is_tied);
}

}  // namespace

// Without routines, a query that locks rows is left to locks_as_fetched().
bool has_late_calls(const Plan& plan) {
  return (plan.calls_routines || plan.read_only) && plan.command == Command::kSelect &&
         !plan.writes_in_with && calls_late(*plan.root, false);
}

runtime::Task<Status> KeptInput::next(RowBatch* out) {
  out->reset(width_);
  CO_RETURN_IF_ERROR(co_await rows.read(given_, out));
  given_ += out->rows();
  co_return Status();
}

runtime::Task<Status> read_up_to_late_calls(const PlanNode* child, OperatorPtr* input,
                                            ExecContext* context, uint64_t rows) {
  const bool limited = rows != UINT64_MAX;
  if (calls_late(*child, limited)) {
    (*input)->want(rows);
    co_return co_await (*input)->read_ahead();
  }
  auto kept = std::make_unique<KeptInput>(*context, child->width);
  for (RowBatch batch; kept->rows.rows() < rows;) {
    (*input)->want(limited ? rows - kept->rows.rows() : rows);
    CO_RETURN_IF_ERROR(co_await (*input)->next(&batch));
    if (batch.rows() == 0) break;
    for (size_t r = 0; r < batch.rows(); ++r) {
      kept->rows.add(batch.row(r));
      if (kept->rows.full()) CO_RETURN_IF_ERROR(co_await kept->rows.relieve());
    }
    CO_RETURN_IF_ERROR(context->cancel.status());
  }
  *input = std::move(kept);
  co_return Status();
}

}  // namespace quorate::sql
