// Runs the sub-queries of one execution, each when an expression asks for its value
// (docs/decisions/0077-subqueries-on-demand.md).
//
// An uncorrelated sub-query runs at most once; for IN its rows are kept in a hash table, which counts
// toward the statement's memory. A correlated one runs each time it is asked for. The evaluator is no
// coroutine, so the execution must be on a fiber, where the runner can wait.
#pragma once

#include <absl/container/flat_hash_set.h>

#include "sql/exec/operators/operator.h"

namespace quorate::sql {

class SubqueryRunner final : public Subqueries {
 public:
  // Both outlive it.
  SubqueryRunner(const Plan& plan, ExecContext& context);
  SubqueryRunner(const SubqueryRunner&) = delete;

  Result<Datum> evaluate(uint32_t number, const Frame& frame, std::span<const Datum> left) override;

  // What the statement gives if its operators have given `outcome`. A sub-query that has failed may
  // have done part of its work, so it fails the statement even if its caller went on without it, as
  // partition pruning does.
  Status judge(Status outcome) const;

  // A runner for rehearsals (sql/exec/look_ahead.h), which knows the values that this one has.
  std::unique_ptr<SubqueryRunner> for_rehearsal(ExecContext& rehearsal) const;
  // Of such a runner: goes on after a failure, with new operators.
  void recover();

 private:
  // The rows of an uncorrelated IN.
  struct KeptSet {
    bool empty = true, has_null = false;
    absl::flat_hash_set<Bytes> keys;  // of rows without nulls
    std::optional<RowStore> rows;     // all, where there are several columns: some may be null
  };
  // The last value that any copy of a sub-query has computed (SubPlan::original).
  struct SharedValue {
    std::vector<Datum> inputs;
    std::vector<uint32_t> given_to;  // a copy that asks again does so for another row
    Datum value;
  };
  struct State {
    Frame row;  // what the operators see one level out
    OperatorPtr root;
    std::optional<Datum> value;  // of an uncorrelated one that has run
    std::optional<KeptSet> set;  // the same for IN
    std::optional<SharedValue> shared;
    uint64_t runs = 0, repeats = 0;  // of a stable one: with new inputs, and with known ones
  };

  State& state_of(uint32_t number);
  Result<Datum> evaluate_copy(uint32_t number, const Frame& frame, std::span<const Datum> left);
  Result<Datum> evaluate_stable(uint32_t number, const Frame& frame, std::span<const Datum> left);
  Result<Datum> run_and_wait(uint32_t number, const Frame& frame, std::span<const Datum> left);
  runtime::Task<Result<Datum>> run(const SubPlan* sub, State* state, std::span<const Datum> left);
  runtime::Task<Status> keep_set(const SubPlan* sub, State* state);
  Datum look_up(const SubPlan& sub, const KeptSet& set, std::span<const Datum> left);

  const Plan& plan_;
  ExecContext& context_;
  const SubqueryRunner* rehearsed_ = nullptr;  // the runner that this one rehearses for
  HeldMemory held_;
  std::vector<std::unique_ptr<State>> states_;  // null: never asked for
  Status failure_;
  uint32_t runs_ = 0;
  Bytes key_;
};

}  // namespace quorate::sql
