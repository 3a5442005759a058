// Makes a node's transactions over the cluster's ranges. One a reactor; the router, the clock and the
// environment outlive it, and it outlives its transactions. Ends of transactions run on behind
// their answers, at most limits::kTxnBackgroundMax; destroying the client drops them, which is what
// a crash does too.
#pragma once

#include "txn/node_parts.h"
#include "txn/transaction.h"

namespace quorate::txn {

class NodeClient : public Client {
 public:
  NodeClient(range::Router& router, runtime::Hlc& clock, runtime::Env& env, NodeOptions options)
      : Client(options.bugs), parts_(router, clock, env, options), env_(env) {
    gate = options.gate;
  }
  // For a session reactor. `first` is the store reactor's, after its share().
  NodeClient(range::Router& router, runtime::Env& env, NodeClient& first)
      : Client(first.planted),
        parts_(router, first.parts_.sender.clock(), env, first.parts_.options,
               &first.parts_.admission),
        env_(env) {
    gate = first.gate;
    least_history = first.least_history;
    history_settings = first.history_settings;
  }
  void share() { parts_.admission.share(); }
  // Who reads attached backups for this reactor; null: nobody.
  void set_attached_rows(AttachedRows* rows) { parts_.attached = rows; }
  AttachedRows* attached_rows() const { return parts_.attached; }

  std::unique_ptr<Transaction> begin(TxnOptions options) override;
  runtime::Task<Status> commit_until_cancelled(std::unique_ptr<Transaction> txn,
                                               runtime::CancelToken token) override;
  bool try_get(std::span<const Bytes> keys, ColumnSet columns, range::RowSet* out) override;
  bool try_scan(const ScanOptions& options, KeySpan* rest, range::RowSet* out) override;
  runtime::Task<Result<KeySpan>> clear(KeySpan span, Timestamp dropped) override;
  std::optional<Timestamp> closed_time(Timestamp oldest) override {
    return parts_.sender.closed_time(oldest);
  }
  Timestamp now() override { return parts_.sender.clock().now(); }
  int64_t wall_micros() override { return parts_.sender.clock().adopted_wall_micros(); }
  std::shared_ptr<const ClockOffsets> clock_offsets() override {
    return parts_.sender.clock().offsets();
  }
  bool is_clock_in_doubt() override {
    const runtime::Hlc& clock = parts_.sender.clock();
    return clock.trusted() ? clock.is_on_hold() : clock.standing().ok();
  }
  runtime::Task<Status> wait_for_clock(runtime::CancelToken token) override {
    return parts_.sender.clock_settled(RangeSender::ClockUse::kWallTime, std::move(token));
  }
  runtime::Env& env() override { return env_; }

  // Whether an attempt of that id, begun here, has not ended yet. A lock that a delayed request
  // took for one that has is nobody's.
  bool is_open(const TxnId& txn) const { return parts_.open.contains(txn); }
  // Nothing that is open here reads below it; zero where nothing is open.
  Timestamp oldest_read() const;
  // The oldest snapshot above `after` that is open here, or else now. Reads of the past don't count.
  Timestamp oldest_snapshot(Timestamp after);
  // As a crash does it: what runs behind answers stops where it is.
  void stop_background() { parts_.background.cancel_all(); }
  const NodeCounters& counters() const { return parts_.counters; }
  // Ends that still run; a node that drains waits until there is none.
  size_t background() const { return parts_.background.size(); }

 private:
  range::TxnHeader read_header();

  NodeParts parts_;
  runtime::Env& env_;
  // Used again by every read in place.
  range::GetResponse got_;
  range::ScanResponse scanned_;
};

}  // namespace quorate::txn
