#include "sql/routine/extension_calls.h"

#include "base/memory.h"
#include "base/work_meter.h"
#include "values/functions/row_trigger.h"

namespace quorate::sql::routine {
namespace {

// The columns of the rows that it returns. None: it leaves them to a caller that names none.
Result<std::optional<RowFields>> declared_columns(const EvalContext& eval,
                                                  const RoutineDescriptor& r) {
  std::optional<RowFields> out;
  if (is_composite(r.result)) {
    ASSIGN_OR_RETURN(out, composite_fields(r.result));
  } else if (r.returns_outputs()) {
    out.emplace();
    for (const RoutineParameter& p : r.parameters)
      if (p.is_output()) out->push_back({p.name, Type{p.type}});
  } else if (eval.result_fields != nullptr) {
    out = *eval.result_fields;
  }
  return out;
}

}  // namespace

Result<Datum> call_library_function(EvalContext& eval, const RoutineDescriptor& r,
                                    std::span<const Datum> args, RowSet* rows) {
  const FunctionInfo& f = *find_function(r.implementation);
  if (f.strict && std::ranges::any_of(args, &Datum::is_null)) return Datum::null();
  const auto limited = [&](auto work) {
    return within_limits(eval.io.memory_limit, [&] { return interruptibly(work); });
  };
  if (!f.returns_set()) {
    ASSIGN_OR_RETURN(const Datum value, limited([&] { return f.fn(eval, args); }));
    return value.own();
  }
  ASSIGN_OR_RETURN(const std::optional<RowFields> columns, declared_columns(eval, r));
  eval.result_fields = columns ? &*columns : nullptr;
  const auto made = limited([&] { return f.set_fn(eval, args); });
  eval.result_fields = nullptr;
  RETURN_IF_ERROR(made.status());
  for (std::vector<Datum> row; rows != nullptr;) {
    ASSIGN_OR_RETURN(const bool more, (*made)->next(&row));
    if (!more) break;
    RETURN_IF_ERROR(rows->add(row));
  }
  return Datum::null();
}

Status fire_extension_trigger(EvalContext& eval, const TriggerFunction& function,
                              const TriggerCall& call, std::span<Datum> row) {
  RowTrigger trigger{.name = call.trigger->name,
                     .table = call.table->name,
                     .event = keyword_of(call.event),
                     .before = call.trigger->timing == TriggerTiming::kBefore,
                     .for_each_row = call.trigger->for_each_row,
                     .arguments = call.trigger->arguments,
                     .columns = {},
                     .row = row,
                     .old_row = call.old_row,
                     .new_row = call.new_row};
  for (const ColumnDescriptor& c : call.table->columns)
    trigger.columns.push_back({c.dropped ? "" : c.name, c.type});
  return interruptibly([&] { return function.run(eval, trigger); });
}

}  // namespace quorate::sql::routine
