// Records the events of one batch at its leaseholder and at its router. For an untraced batch each
// inline member tests one pointer.
#pragma once

#include "range/eval/evaluation.h"
#include "runtime/store_lock.h"

namespace quorate::range {

class BatchTrace {
 public:
  // `executor` is the store reactor's. A batch that begins on another reactor is timed from its
  // first event on.
  BatchTrace(const BatchRequest& request, runtime::Executor& executor, BatchResponse& out)
      : executor_(executor), events_(request.trace ? &out.trace : nullptr) {
    if (events_ != nullptr && runtime::on_store_core()) arrived_ = executor_.now();
  }

  // Each begins an event that lasts until resumed(). A wait also ends the wait before it.
  void stalled() {
    if (events_ != nullptr) begin(TraceKind::kStall, {});
  }
  void waits_for(const Latches::Guard& guard) {
    if (events_ != nullptr) begin(TraceKind::kLatchWait, guard.blocker());
  }
  void blocked(const Evaluation& eval) {
    if (events_ != nullptr) begin_blocked(eval);
  }
  // Gives the Command::id_low by which the trace finds the entry. Zero: there is no trace.
  uint64_t proposes(ReplicaContext& range) {
    return events_ != nullptr ? begin_proposal(range) : 0;
  }
  void resumed() {
    if (open_ > 0) end();
  }
  void served() {
    if (events_ != nullptr) finish();
  }

 private:
  int64_t elapsed_ns();
  void begin(TraceKind kind, TraceEvent event);
  void begin_blocked(const Evaluation& eval);
  uint64_t begin_proposal(ReplicaContext& range);
  void end();
  void finish();

  runtime::Executor& executor_;
  std::vector<TraceEvent>* const events_;
  std::optional<runtime::Instant> arrived_;
  size_t open_ = 0;  // so many of the last events have not ended
};

// Adds a kConflict event if the batch was refused because of the row `eval.conflict`.
void report_conflict(const BatchRequest& request, const Evaluation& eval, BatchResponse& out);

class DeliveryTrace {
 public:
  DeliveryTrace(const BatchRequest& request, runtime::Executor& executor)
      : executor_(request.trace ? &executor : nullptr) {
    if (executor_ != nullptr) began_ = executor.now();
  }
  void sends() {
    if (executor_ != nullptr) sent_ = executor_->now();
  }
  // Puts the failed tries so far before the response's own events.
  void answered(NodeId by, BatchResponse& response) {
    if (executor_ != nullptr) merge(by, response);
  }

 private:
  void merge(NodeId by, BatchResponse& response);

  runtime::Executor* const executor_;
  runtime::Instant began_, sent_;
  std::vector<TraceEvent> failures_;  // one for each node and kind
};

}  // namespace quorate::range
