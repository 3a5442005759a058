// moddatetime: a trigger that puts the transaction's time into a column of each updated row.
#include "fmt/format.h"
#include "values/extensions/available.h"
#include "values/functions/row_trigger.h"
#include "values/types/text_io.h"

namespace quorate::sql {
namespace moddatetime {
namespace {

constexpr SqlState kTriggeredActionException{"09000"};

Status misused(std::string message) {
  return invalid_argument(std::move(message), sqlstate::kInternalError);
}

Status stamp_row(EvalContext& ctx, const RowTrigger& t) {
  if (!t.for_each_row) return misused("moddatetime: must be fired for row");
  if (!t.before) return misused("moddatetime: must be fired before event");
  if (t.event != "UPDATE")
    return misused(fmt::format("moddatetime: cannot process {} events", t.event));
  if (t.arguments.size() != 1)
    return misused(fmt::format("moddatetime ({}): A single argument was expected", t.table));
  const std::string& name = t.arguments[0];
  const auto column = std::ranges::find(t.columns, name, &RowField::name);
  if (column == t.columns.end() || name.empty())
    return invalid_argument(fmt::format(R"("{}" has no attribute "{}")", t.table, name),
                            kTriggeredActionException);
  if (column->type.oid != oid::kTimestamp && column->type.oid != oid::kTimestamptz)
    return invalid_argument(
        fmt::format(R"(attribute "{}" of "{}" must be type TIMESTAMP or TIMESTAMPTZ)", name,
                    t.table),
        kTriggeredActionException);
  ASSIGN_OR_RETURN(t.row[static_cast<size_t>(column - t.columns.begin())],
                   input_text(column->type, "now", ctx.io));
  return {};
}

Result<Datum> called_directly(EvalContext&, std::span<const Datum>) {
  return misused("moddatetime: not fired by trigger manager");
}

constexpr FunctionInfo kFunctions[] = {
    {15750, "moddatetime", oid::kTrigger, {}, Volatility::kVolatile, false, called_directly}};
constexpr TriggerFunction kTriggers[] = {{15750, stamp_row}};

}  // namespace
}  // namespace moddatetime

ExtensionInfo moddatetime_extension() {
  return {.name = "moddatetime",
          .version = "1.0",
          .comment = "functions for tracking last modification time",
          .first_oid = 15750,
          .last_oid = 15759,
          .functions = moddatetime::kFunctions,
          .triggers = moddatetime::kTriggers,
          .trusted = false};
}

}  // namespace quorate::sql
