// Records the events of one batch at its leaseholder and at its router. For an untraced batch each
// inline member tests one pointer.
#pragma once

#include "range/eval/evaluation.h"

namespace quorate::range {

class BatchTrace {
 public:
  BatchTrace(const BatchRequest& request, const Evaluation& eval, BatchResponse& out)
      : eval_(eval), events_(request.trace ? &out.trace : nullptr) {
    if (events_ != nullptr) arrived_ = now();
  }

  // Each begins an event that lasts until the next one begins, or until resumed().
  void stalled() {
    if (events_ != nullptr) begin(TraceKind::kStall, {});
  }
  void waits_for(const Latches::Guard& guard) {
    if (events_ != nullptr) begin(TraceKind::kLatchWait, guard.blocker());
  }
  void blocked() {
    if (events_ != nullptr) begin_blocked();
  }
  void proposes(const Command& command) {
    if (events_ != nullptr) begin_proposal(command);
  }
  void resumed() {
    if (open_) end();
  }
  void served() {
    if (events_ != nullptr) finish();
  }

 private:
  runtime::Instant now() const;
  void begin(TraceKind kind, TraceEvent event);
  void begin_blocked();
  void begin_proposal(const Command& command);
  void end();
  void finish();

  const Evaluation& eval_;
  std::vector<TraceEvent>* const events_;
  runtime::Instant arrived_;
  bool open_ = false;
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
