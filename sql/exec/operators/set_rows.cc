#include "sql/exec/operators/set_rows.h"

#include "base/memory.h"
#include "sql/catalog/routine.h"
#include "sql/exec/look_ahead.h"

namespace quorate::sql {

Result<std::unique_ptr<SetRows>> SetRows::start(const FunctionInfo& function,
                                                std::span<const Datum> args, EvalContext& context,
                                                StatementMemory& memory) {
  if (context.rehearses && function.volatility == Volatility::kVolatile &&
      function.name != kStoredRoutinePrefix)
    return not_rehearsed();
  const size_t limit = context.io.memory_limit;
  ASSIGN_OR_RETURN(std::unique_ptr<RowGenerator> rows,
                   within_limits(limit, [&] { return function.set_fn(context, args); }));
  const size_t kept = rows->kept_bytes();
  auto out = std::make_unique<SetRows>(std::move(rows), limit, memory);
  out->held_.add(kept);
  return out;
}

Result<bool> SetRows::next(std::vector<Datum>* row) {
  if (rows_->waits()) return rows_->next(row);
  return within_limits(row_limit_, [&] { return rows_->next(row); });
}

}  // namespace quorate::sql
