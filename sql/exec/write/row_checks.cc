#include "sql/exec/write/row_checks.h"

#include "sql/catalog/privileges.h"
#include "sql/plan/partition_tree.h"
#include "values/types/text_io.h"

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

std::string failing_row(const TableDescriptor& table, std::span<const Datum> row,
                        const IoContext& io) {
  constexpr size_t kTextMax = 64;
  std::string out, names;
  bool first = true, all = true;
  for (size_t i = 0; i < table.columns.size(); ++i) {
    const ColumnDescriptor& c = table.columns[i];
    if (c.dropped) continue;
    if (!may_show(io, table, c.id)) {
      all = false;
      continue;
    }
    names += (first ? "" : ", ") + c.name;
    std::string text = row[i].is_null() ? "null" : to_text(c.type, row[i], io);
    if (text.size() > kTextMax) text = text.substr(0, kTextMax) + "...";
    out += (first ? "" : ", ") + text;
    first = false;
  }
  if (first && !all) return "";
  return std::string("Failing row contains (") + (all ? "" : names + ") = (") + out + ").";
}

Status check_constraints(const ExecContext& context, const TableWrite& write,
                         std::span<const Datum> row, FailingRow detail) {
  const TableDescriptor& table = *write.table;
  for (size_t i = 0; i < table.columns.size(); ++i) {
    const ColumnDescriptor& c = table.columns[i];
    if (!c.not_null || c.dropped || !row[i].is_null()) continue;
    return Status(StatusCode::kInvalidArgument, sqlstate::kNotNullViolation,
                  "null value in column \"" + c.name + "\" of relation \"" + table.name +
                      "\" violates not-null constraint")
        .with_detail(detail())
        .with_table(write.schema, table.name)
        .with_column(c.name);
  }
  for (const CheckStep& check : write.checks) {
    if (check.of_view) continue;
    const Frame f{.row = row, .params = context.params, .context = context.eval};
    Datum v;
    if (!check.condition.eval(f, &v)) return f.error;
    if (v.is_null() || v.as_bool()) continue;
    return Status(StatusCode::kInvalidArgument, sqlstate::kCheckViolation,
                  "new row for relation \"" + table.name + "\" violates check constraint \"" +
                      check.name + "\"")
        .with_detail(detail())
        .with_table(write.schema, table.name)
        .with_constraint(check.name);
  }
  return Status();
}

Status check_bound(const ExecContext& context, const TableWrite& write, std::span<const Datum> row,
                   FailingRow detail) {
  if (!write.bound) return {};
  ASSIGN_OR_RETURN(const bool fits, write.bound->holds(row, context.eval));
  if (fits) return {};
  return invalid_argument(
             "new row for relation \"" + write.table->name + "\" violates partition constraint",
             sqlstate::kCheckViolation)
      .with_detail(detail())
      .with_table(write.schema, write.table->name);
}

Status check_policies(const ExecContext& context, const TableWrite& write, PolicyRow which,
                      std::span<const Datum> row) {
  const Frame frame{.row = row,
                    .params = context.params,
                    .subqueries = context.attempt.subqueries,
                    .context = context.eval};
  for (const PolicyStep& step : write.policies) {
    if (step.row != which || step.condition.holds(frame)) continue;
    return frame.error.ok() ? policy_violation(step, *write.table) : frame.error;
  }
  return {};
}

}  // namespace quorate::sql
