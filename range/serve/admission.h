// What a batch passes before it is evaluated, in one range or, for a colocated commit, in several of
// one store.
//
//     arrive:  clock ──► check
//     enter:   rows in memory, room for writes, no reservation against reads ──► queue for the latches of all ranges ──► granted
//
// The check asks each range for its lease, and whether the batch's keys still lie in it. It is
// repeated after every wait, so kYes holds until the caller's next one. Nothing has happened to any
// range when the answer is another.
#pragma once

#include "range/serve/lease.h"
#include "range/tracing/batch_trace.h"

namespace quorate::range {

// What a batch holds in one range.
struct Claim {
  explicit Claim(Lease& in, const CommitRows* rows = nullptr) : lease(in), part(rows) {}
  Claim(const Claim&) = delete;

  Lease& lease;
  const CommitRows* const part;  // of a one-phase commit; null: the whole batch is for this range
  LeaseView view;                // at the last check
  Latches::Guard guard;          // empty for a read that nothing is in the way of
  Claim* next = nullptr;
};

enum class Admitted : uint8_t {
  kYes,
  kMustWait,      // from try_enter() alone
  kNoLease,       // see hint()
  kRangeChanged,  // some key lies outside its range
  kFailed,        // a wait was cancelled or timed out: take_error()
};

class Admission {
 public:
  // `first` is in the batch's own range. The batch and all claims outlive this.
  Admission(const BatchRequest& batch, Claim& first);
  void add(Claim& claim);

  // Once, for a batch that is not empty. The first try_enter() must follow in the same step.
  Admitted arrive();
  // Before each evaluation, with all guards released. After kMustWait, enter() must follow in the
  // same step. The caller releases the guards, whatever the answer.
  Admitted try_enter();
  runtime::Task<Admitted> enter(runtime::CancelToken token, BatchTrace* trace);
  Admitted check();
  // `need`: the timestamp with which the commit must come back; zero: it may be written.
  void commit_evaluated(Timestamp need);

  bool writes() const { return writes_; }
  // The transaction's, or else the clock at arrival.
  Timestamp read_ts() const { return read_ts_; }
  runtime::Instant deadline() const { return deadline_; }
  NodeId hint() const { return hint_; }  // who may hold the lease; zero: unknown
  Status take_error() { return std::move(error_); }

 private:
  bool inside(const Claim& claim) const;
  bool needs_room() const;
  bool needs_prefetch();
  runtime::Task<Admitted> prefetch(runtime::CancelToken token);
  std::optional<runtime::Instant> reserved_until() const;
  std::vector<Latch> latches_in(const Claim& claim) const;
  void enqueue();
  bool latched(const Claim& claim) const;

  const BatchRequest& batch_;
  Claim& first_;
  Claim* last_;
  const bool writes_;
  const runtime::Instant deadline_;
  Timestamp read_ts_;
  bool just_arrived_ = false;  // its check still holds
  bool queued_ = false;
  storage::Prefetcher* prefetcher_ = nullptr;  // set if enter() has rows to fetch
  NodeId hint_;
  Status error_;
};

}  // namespace quorate::range
