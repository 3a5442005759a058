// One transaction's exchange with ranges: who it is and as of when it reads (the header), which
// store's clock it has met, what it has cost.
#pragma once

#include <vector>

#include "base/memory_account.h"
#include "range/serve/leaseholder.h"
#include "txn/node_parts.h"
#include "txn/retry.h"
#include "txn/trace.h"
#include "txn/transaction.h"

namespace quorate::txn {

// The request, the command, the log entry and the memtable's row exist at the same time.
inline constexpr size_t kCopiesOfWrite = 4;

class TxnChannel {
 public:
  explicit TxnChannel(NodeParts& node) : node_(node) {
    if (MemoryAccount* const account = MemoryAccount::current())
      memory_ = account->shared_from_this();
  }
  TxnChannel(const TxnChannel&) = delete;

  range::TxnHeader header;
  TxnStats stats;
  runtime::CancelToken token;
  uint64_t lock_timeout_ms = 0;
  std::shared_ptr<Trace> trace;  // null: not traced
  Obstacle* obstacle = nullptr;
  range::ReadFrom read_from = range::ReadFrom::kLeaseholder;

  void forget_obstacle() {
    if (obstacle != nullptr && (obstacle->range || !obstacle->key.empty())) *obstacle = Obstacle();
  }

  // Sends at the header's present read timestamp; `patience_ms` is besides the timeout of locks.
  runtime::Task<range::BatchResponse> send(RangeId range, uint64_t generation,
                                           std::vector<range::Request> requests,
                                           runtime::CancelToken token,
                                           uint64_t patience_ms = kRequestPatienceMs,
                                           uint32_t bytes_max = 0);
  // The same for one request, under the statement's token.
  runtime::Task<range::BatchResponse> send_one(RangeId range, uint64_t generation,
                                               range::Request request);
  // For a read in place. The router must see the reads that keep a range followed.
  range::Router::Local local(BytesView key) {
    if (read_from == range::ReadFrom::kFollowedReplica) return {};
    return node_.sender.local(key);
  }
  // The range's leaseholder is this node's own and is asked in place: what send() would put into
  // the header (the store's clock is ours, so a first meeting is observed before it), and what it
  // would note of the answer.
  range::Leaseholder::Reader reader(const range::Router::Local& local);
  void note_in_place(const range::Router::Local& local);
  // Requests that only note a store's clock: this node's, and that of the range's leaseholder.
  void observe_own_clock();
  // The same where the read timestamp has just been taken from it.
  void observe_own_clock_at_read();
  // Fails also if the range does not have all of `span`.
  runtime::Task<Status> observe_clock(Target target, KeySpan span, uint64_t patience_ms);
  // Observes all nodes that answer within `patience`.
  runtime::Task<void> observe_peers(runtime::Duration patience);
  Timestamp latest_observed() const;
  // A new real-time bound begins (a statement of READ COMMITTED): clocks seen before mean nothing.
  void forget_observed() { observed_.clear(); }
  using Observed = std::vector<range::ObservedClock>;
  // For a statement that is suspended and resumed, or run again.
  Observed exchange_observed(Observed other) { return std::exchange(observed_, std::move(other)); }
  // Of the session that has begun the transaction. Null for the node's own transactions.
  MemoryAccount* memory() const { return memory_.get(); }
  // Raft and the store make copies of a write, and can neither wait for memory nor fail. So the
  // session waits for `bytes` before it sends the write, and holds them until it has the answer.
  bool must_hold_memory(size_t bytes) const {
    return memory_ != nullptr && bytes > kSmallWorkBytes;
  }
  runtime::Task<Result<MemoryHold>> hold_memory(size_t bytes);
  NodeParts& node() const { return node_; }

  // Here and in the other parts of a transaction: for txn/loan.cc.
  template <class A>
  void serialize(A& a) {
    range::TxnHeader& h = header;
    a(h.id, h.read_ts, h.uncertainty, h.began, h.coordinator, h.coordinator_incarnation,
      h.isolation, h.lock_floor, lock_timeout_ms, served_by_, observed_, sends_clocks_);
  }

 private:
  bool has_observed(StoreId store) const;
  Timestamp observed_at(RangeId range) const;
  void note(RangeId range, const range::BatchResponse& response);
  void note_obstacle(RangeId range, const range::BatchResponse& response);
  void note_store(RangeId range, StoreId store, Timestamp now);

  NodeParts& node_;
  std::shared_ptr<MemoryAccount> memory_;
  // Which store served a range last, and its clock when the transaction first met it. Where the
  // lease has moved since, the new leaseholder sees that the clock is from before its lease and
  // does not use it (safety: observed). Few, so they are searched one by one.
  std::vector<std::pair<RangeId, StoreId>> served_by_;
  Observed observed_;
  bool sends_clocks_ = false;  // a range has told that its lease has moved
};

}  // namespace quorate::txn
