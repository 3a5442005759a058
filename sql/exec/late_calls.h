// Lets a cursor or portal call volatile functions only for the rows that are fetched
// (docs/decisions/0019-routines.md).
//
// The query must not see what its routines and later statements write. So Execution::read_ahead()
// runs the plan up to the projections, filters and limits at its top, and keeps their input. A
// projection also computes its columns that read the snapshot then. What is left reads nothing, and
// computes only the rows that are wanted.
#pragma once

#include "sql/exec/operators/operator.h"
#include "sql/exec/spill/kept_rows.h"

namespace quorate::sql {

// Whether those nodes of the plan call a volatile function.
bool has_late_calls(const Plan& plan);

// Gives rows that were read ahead.
class KeptInput final : public Operator {
 public:
  KeptInput(ExecContext& context, uint32_t width)
      : Operator(context, nullptr), rows(context, width), width_(width) {}
  runtime::Task<Status> open() override { UNREACHABLE("kept rows are opened again"); }
  runtime::Task<Status> next(RowBatch* out) override;

  KeptRows rows;

 private:
  const uint32_t width_;
  uint64_t given_ = 0;
};

// For read_ahead() of such a node, whose open `*input` runs `child`. At most `rows` of it are needed.
runtime::Task<Status> read_up_to_late_calls(const PlanNode* child, OperatorPtr* input,
                                            ExecContext* context, uint64_t rows);

}  // namespace quorate::sql
