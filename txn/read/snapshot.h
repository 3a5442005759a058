// The time as of which a transaction reads, and how it moves. The timestamps themselves stand in the
// channel's header, which goes with every request.
//
// Reads of one statement may run beside each other. Each is sent at the read timestamp of its
// moment; one that is answered after the timestamp has moved is sent again, because nobody proved
// it up to the new one.
#pragma once

#include "txn/read/read_tracker.h"
#include "txn/read/refresher.h"

namespace quorate::txn {

class Snapshot {
 public:
  Snapshot(TxnState& state, TxnChannel& channel, ReadTracker& tracker)
      : state_(state), channel_(channel), reads_(tracker.reads()), refresher_(channel) {}
  Snapshot(const Snapshot&) = delete;

  // For a new attempt of the transaction, which keeps the real time of the first one.
  void begin_attempt();
  // Moves to the present while nothing has been read.
  void begin_now();

  // --- snapshots of single statements; see Transaction ---
  void renew();
  // A statement is run again. Its client's real time is still that of the first attempt.
  void renew_for_retry();
  void suspend() { suspended_.emplace_back(); }
  void resume();
  bool is_suspended() const { return !suspended_.empty(); }
  bool is_renewed_inside() const { return is_suspended() && suspended_.back(); }
  Timestamp taken() const { return taken_; }  // READ COMMITTED: before any refresh
  // The latest read timestamp of any statement so far, also of those that ran inside others.
  Timestamp latest() const { return std::max(channel_.header.read_ts, inner_read_ts_); }

  // --- moving ---
  // Proves the reads up to `need`, and then moves there.
  runtime::Task<Status> raise(Timestamp need);
  // The same, if the transaction's fence allows it.
  runtime::Task<Status> raise_for_read(Timestamp need);
  // Proves `reads` up to `to`, and changes nothing.
  runtime::Task<Status> prove(std::vector<range::ReadSpan> reads, Timestamp to) {
    return refresher_.prove(std::move(reads), to, channel_.token);
  }

  // --- shortening the uncertainty (txn/read/observe_clocks.h) ---
  // Only while nothing has been read, when the read timestamp moves without a refresh.
  bool may_observe() const {
    return reads_.empty() && channel_.header.read_ts < channel_.header.uncertainty;
  }
  // Whether all nodes must be observed before this read. A REPEATABLE READ block may never write,
  // a READ ONLY one will not, and then they must not fail for an uncertain row.
  bool awaits_all_clocks(const ReadOptions& options) {
    const bool is_report =
        state_.is_serializable() ? state_.options.read_only : !state_.is_read_committed();
    return is_report && !observed_ && options.lock == LockMode::kNone && needs_all_clocks();
  }
  bool has_observed() const { return observed_; }
  runtime::Task<Status> observe(KeySpan span);
  // The keys whose leaseholders should be observed before this scan, if any. `first`: the range
  // of its first key, where known.
  std::optional<KeySpan> span_to_observe(const ScanOptions& options,
                                         const range::RangeDescriptor* first) const;
  static KeySpan all_tables();
  runtime::Task<Status> end_uncertainty();  // see Transaction

  void note_results_seen() { seen_ = true; }
  bool results_seen() const { return seen_; }

  template <class A>
  void serialize(A& a) {
    a(taken_, inner_read_ts_, observed_);
  }

 private:
  // What a suspended statement gets back, if the snapshot was renewed inside it.
  struct Outer {
    Timestamp taken, read_ts, uncertainty;
    uint64_t clock_era;
    ReadSet reads;
    TxnChannel::Observed observed;
    bool has_observed_all;
  };

  bool needs_all_clocks();

  TxnState& state_;
  TxnChannel& channel_;
  ReadSet& reads_;
  Refresher refresher_;
  Timestamp taken_;
  std::vector<std::optional<Outer>> suspended_;
  Timestamp inner_read_ts_;  // the newest of statements that ran inside others
  bool observed_ = false;    // observe() has run for this snapshot
  bool seen_ = false;
};

}  // namespace quorate::txn
