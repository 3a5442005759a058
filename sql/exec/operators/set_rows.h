// The rows of one call of a set-returning function. Every operator calls such functions through
// this class, so that one rule bounds their memory:
//
// - Starting the call, and computing each row, has the limit of an expression (base/memory.h).
// - What the call keeps between its rows counts toward the statement's memory.
#pragma once

#include "sql/exec/spill/statement_memory.h"
#include "values/functions/registry.h"

namespace quorate::sql {

class SetRows {
 public:
  // Fails with 53200 beyond the limits. `args` and the other arguments must outlive the result.
  static Result<std::unique_ptr<SetRows>> start(const FunctionInfo& function,
                                                std::span<const Datum> args, EvalContext& context,
                                                StatementMemory& memory);

  SetRows(std::unique_ptr<RowGenerator> rows, size_t row_limit, StatementMemory& memory)
      : rows_(std::move(rows)), row_limit_(row_limit), held_(memory) {}

  // As RowGenerator::next().
  Result<bool> next(std::vector<Datum>* row);

 private:
  const std::unique_ptr<RowGenerator> rows_;
  const size_t row_limit_;
  HeldMemory held_;
};

}  // namespace quorate::sql
