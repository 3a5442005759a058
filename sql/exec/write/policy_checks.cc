// Row-level security of the rows that a statement writes. They are tested after BEFORE triggers,
// and before any constraint, whose error could tell of other rows.
#include "sql/catalog/privileges.h"
#include "sql/exec/write/row_writer.h"
#include "sql/plan/partition_tree.h"

namespace quorate::sql {
namespace {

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
  const Frame frame{.row = row,
                    .params = context_.params,
                    .subqueries = context_.attempt.subqueries,
                    .context = context_.eval};
  for (const PolicyStep& step : write_.policies) {
    if (step.row != which || step.condition.holds(frame)) continue;
    return frame.error.ok() ? policy_violation(step, *write_.table) : frame.error;
  }
  return {};
}

}  // namespace quorate::sql
