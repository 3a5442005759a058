#include "range/tracing/batch_trace.h"

#include <algorithm>

namespace quorate::range {
namespace {

constexpr size_t kTracedWaitsMax = 16;  // of one batch

TraceEvent lock_blocker(const Evaluation& e, const Bytes& key, LockMode mode) {
  TraceEvent event;
  event.key = key;
  if (const TxnHeader* other = e.state.locks.blocker(key, e.txn.id, mode)) {
    event.txn = other->id;
    event.node = other->coordinator;
  }
  return event;
}

// The columns of the row that the batch asks to refresh; all, if it asks for none.
ColumnSet refreshed_columns(const BatchRequest& batch, BytesView key) {
  ColumnSet columns = 0;
  const auto add = [&](const std::vector<ReadSpan>& reads) {
    for (const ReadSpan& read : reads)
      if (read.span.contains(key)) columns |= used_columns(read.columns);
  };
  for (const Request& request : batch.requests) {
    if (const auto* refresh = std::get_if<RefreshRequest>(&request)) add(refresh->reads);
    if (const auto* commit = std::get_if<CommitRequest>(&request)) add(commit->refresh);
  }
  return used_columns(columns);
}

}  // namespace

int64_t BatchTrace::elapsed_ns() {
  const runtime::Instant now = executor_.now();
  if (!arrived_) arrived_ = now;
  return (now - *arrived_).count();
}

// The proposals of a commit in several ranges run side by side.
void BatchTrace::begin(TraceKind kind, TraceEvent event) {
  if (kind != TraceKind::kProposal) {
    resumed();
    if (events_->size() >= kTracedWaitsMax) return;
  }
  event.kind = kind;
  event.start_ns = elapsed_ns();
  events_->push_back(std::move(event));
  ++open_;
}

void BatchTrace::begin_blocked(const Evaluation& eval) {
  const Blocked& b = eval.blocked;
  if (!b.by_intent) return begin(TraceKind::kLockWait, lock_blocker(eval, b.key, b.mode));
  TraceEvent event;
  event.key = b.key;
  event.txn = b.txn;
  if (const TxnHeader* other = eval.state.locks.header_of(b.txn)) event.node = other->coordinator;
  begin(TraceKind::kIntentWait, std::move(event));
}

uint64_t BatchTrace::begin_proposal(ReplicaContext& range) {
  const uint64_t id = range.env().random->next() | 1;
  TraceEvent event;
  event.node = range.node();
  event.proposal = id;
  for (const ReplicaDescriptor& r : range.descriptor().replicas)
    if (r.votes()) ++event.count;
  range.watch_proposal(id);
  begin(TraceKind::kProposal, std::move(event));
  return id;
}

void BatchTrace::end() {
  for (TraceEvent& event : std::span(*events_).last(std::exchange(open_, 0)))
    event.duration_ns = elapsed_ns() - event.start_ns;
}

void BatchTrace::finish() {
  resumed();
  events_->emplace_back().duration_ns = elapsed_ns();
}

void report_conflict(const BatchRequest& request, const Evaluation& e, BatchResponse& out) {
  const SqlState state = out.error.sqlstate();
  TraceEvent event;
  if (state == sqlstate::kLockNotAvailable || state == sqlstate::kDeadlockDetected) {
    event = lock_blocker(e, e.conflict, e.blocked.mode);
  } else if (state == sqlstate::kSerializationFailure || out.outcome == Outcome::kOk) {
    event.key = e.conflict;
    std::tie(event.txn, event.node) =
        e.state.recent.last_writer(e.conflict, refreshed_columns(request, e.conflict), e.txn);
  } else {
    return;
  }
  event.kind = TraceKind::kConflict;
  out.trace.push_back(std::move(event));
}

void DeliveryTrace::merge(NodeId by, BatchResponse& response) {
  const int64_t start = (sent_ - began_).count(), end = (executor_->now() - began_).count();
  // Clocks differ between nodes, so the ways there and back are taken to be equally long.
  int64_t travel = end - start;
  for (const TraceEvent& e : response.trace)
    if (e.kind == TraceKind::kServed) travel -= e.duration_ns;
  for (TraceEvent& e : response.trace) e.start_ns += start + std::max<int64_t>(travel, 0) / 2;
  if (response.outcome == Outcome::kNotLeaseholder || !response.now) {
    const TraceKind kind = response.now ? TraceKind::kRedirected : TraceKind::kNoAnswer;
    auto known = std::find_if(failures_.begin(), failures_.end(),
                              [&](const TraceEvent& e) { return e.kind == kind && e.node == by; });
    if (known == failures_.end()) {
      known = failures_.emplace(known);
      known->kind = kind;
      known->node = by;
      known->start_ns = start;
    }
    ++known->count;
    known->duration_ns = end - known->start_ns;
  }
  response.trace.insert(response.trace.begin(), failures_.begin(), failures_.end());
}

}  // namespace quorate::range
