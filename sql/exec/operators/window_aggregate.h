// An aggregate over the frames of one partition.
//
// A frame that only grows goes on from the state of the row before. Other frames are put together
// from a segment tree of partial states, in logarithmic time. Aggregates whose states can't be
// merged exactly (sums of floats, lists) read such a frame row by row.
#pragma once

#include <memory>
#include <vector>

#include "sql/exec/execution.h"
#include "sql/exec/operators/window_frame.h"

namespace quorate::sql {

// The arguments of one call for the rows of a partition.
struct WindowArguments {
  std::vector<Datum> values;  // row after row
  std::vector<bool> wanted;   // by FILTER
};

class WindowAggregate {
 public:
  // All arguments outlive it.
  WindowAggregate(const WindowStep& step, const WindowArguments& arguments, ExecContext& context)
      : step_(step),
        ops_(step.call->aggregate->ops),
        arguments_(arguments),
        context_(context),
        held_(context.memory) {}

  // Adds the number of steps that it took to `work`.
  Result<Datum> over(const FrameRuns& frame, size_t* work);

 private:
  struct Destroy {
    void (*destroy)(void*);
    void operator()(void* state) const;
  };
  using State = std::unique_ptr<void, Destroy>;
  static constexpr size_t kFanOut = 8;

  State new_state() const;
  Status add_node(void* state, size_t level, size_t index);
  Status add_run(RowRun run, bool by_tree);

  const WindowStep& step_;
  const AggregateOps& ops_;
  const WindowArguments& arguments_;
  ExecContext& context_;
  HeldMemory held_;
  // tree_[l][i] covers the i-th kFanOut^(l+1) rows. A node is made when it is first needed.
  std::vector<std::vector<State>> tree_;
  // Of the last frame.
  State state_{nullptr, Destroy{nullptr}};
  size_t state_bytes_ = 0;
  FrameRuns frame_;
  Datum value_;
  size_t work_ = 0;
};

}  // namespace quorate::sql
