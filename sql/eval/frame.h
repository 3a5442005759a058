// What a compiled expression reads while it is evaluated: the row, rows further out, parameters.
#pragma once

#include <span>
#include <vector>

#include "values/functions/eval_context.h"

namespace quorate::sql {

struct Frame;
struct SharedCalls;  // sql/eval/expr_eval.cc
class StableValues;  // sql/eval/stable_values.h

// Runs the sub-queries of one execution of a plan (sql/exec/subquery_runner.h).
class Subqueries {
 public:
  // Gives the value of the plan's sub-query `number` for the row of `frame`, and may wait for it.
  // `left` is the left side of IN.
  virtual Result<Datum> evaluate(uint32_t number, const Frame& frame,
                                 std::span<const Datum> left) = 0;

 protected:
  ~Subqueries() = default;
};

// One level of rows. A sub-plan that runs for an outer row has that row's frame as `outer`.
struct Frame {
  std::span<const Datum> row;
  const Frame* outer = nullptr;
  std::span<const Datum> params;  // $1...
  Subqueries* subqueries = nullptr;
  EvalContext* context = nullptr;
  StableValues* stable_values = nullptr;        // null: every part is computed each time
  mutable SharedCalls* shared_calls = nullptr;  // of the expression that is being evaluated
  // The first error of an evaluation that gave false.
  mutable Status error;
};

}  // namespace quorate::sql
