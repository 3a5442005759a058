// Row-level security of the rows that a statement writes. They are tested after BEFORE triggers,
// and before any constraint, whose error could tell of other rows.
#include "runtime/fiber.h"
#include "sql/catalog/privileges.h"
#include "sql/exec/operator.h"
#include "sql/exec/row_writer.h"
#include "sql/plan/partition_tree.h"

namespace quorate::sql {
namespace {

Result<bool> policy_holds(const RowExpr& condition, std::span<const Datum> row,
                          ExecContext& context) {
  Frame frame{
      .params = context.params, .init_values = context.init_values, .context = context.eval};
  frame.row = row;
  if (condition.plain.valid()) {
    const bool holds = condition.plain.holds(frame);
    RETURN_IF_ERROR(frame.error);
    return holds;
  }
  const OperatorPtr root = make_operator(*condition.query.plan, context, &frame);
  ASSIGN_OR_RETURN(const Datum value,
                   runtime::Fiber::wait(run_subplan(condition.query, context, *root)));
  return !value.is_null() && value.as_bool();
}

Status policy_violation(const PolicyStep& step, const TableDescriptor& table) {
  return denied(fmt::format("{} row violates row-level security policy{}{} for table \"{}\"",
                            step.row >= PolicyRow::kMergeUpdates ? "target" : "new",
                            step.name.empty() ? "" : " \"" + step.name + "\"",
                            step.row >= PolicyRow::kConflicting ? " (USING expression)" : "",
                            table.name));
}

}  // namespace

Status RowWriter::test_policies(PolicyRow which, std::span<const Datum> row) const {
  if (top().finishing_) return {};  // the action of a foreign key
  if (router_ != nullptr) {
    std::vector<Datum> routed = leaf_->from_leaf(row);
    routed.back() = leaf_->address({});  // for tableoid
    return router_->test_policies(which, routed);
  }
  for (const PolicyStep& step : write_.policies) {
    if (step.row != which) continue;
    ASSIGN_OR_RETURN(const bool holds, policy_holds(step.condition, row, context_));
    if (!holds) return policy_violation(step, *write_.table);
  }
  return {};
}

}  // namespace quorate::sql
