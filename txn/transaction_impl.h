// A transaction over ranges: the coordinator. Its parts, in the order of a statement's
// way:
//
//   write_buffer  own writes; reads look here first
//   txn_channel   header, observed clocks, statistics; sends
//   read_set      what was read, so that the read timestamp can move
//   refresher     moves it: proves the reads up to a later timestamp
//   committer     COMMIT
//   ender         what runs behind the answer
//
//            begin              kAborted
//   (new) ---------> kOpen ---------------> kFailed
//                     ^  |   rollback_to()   |  |
//                     |  |<------------------'  |
//                     |  |commit()              | restart(): a new id, the old `began`
//                     |  v                      |
//                     | kCommitting --refused-->'
//                     |  |    '--unknown--> kEnded (08007)
//                     |  '--ok--> kEnded
//                     '--- restart()            rollback() from kOpen and kFailed --> kEnded
//
// Reads of one statement may run beside each other. Each is sent at the read timestamp of its
// moment; one that is answered after the timestamp has moved is sent again, because nobody proved
// it up to the new one.
#pragma once

#include <map>

#include "range/held_modes.h"
#include "txn/commit_work.h"
#include "txn/ender.h"
#include "txn/locked_rows.h"
#include "txn/read_set.h"
#include "txn/refresher.h"
#include "txn/run_writer.h"
#include "txn/savepoint_log.h"
#include "txn/transaction.h"
#include "txn/txn_channel.h"
#include "txn/write_buffer.h"

namespace quorate::txn {

class TransactionImpl : public Transaction {
 public:
  TransactionImpl(NodeParts& node, TxnOptions options);
  ~TransactionImpl() override;
  TransactionImpl(const TransactionImpl&) = delete;

  runtime::Task<Status> admit(runtime::CancelToken token) override;
  void begin_statement() override;
  void suspend_statement(bool own_writes) override;
  void resume_statement() override;
  void keep_reads_as_checks() override;
  void renew_snapshot() override;
  void set_cancel(runtime::CancelToken token) override { channel_.token = std::move(token); }
  void set_lock_timeout_ms(uint64_t ms) override { channel_.lock_timeout_ms = ms; }
  void set_trace(std::shared_ptr<Trace> trace) override;
  void note_results_seen() override { seen_ = statement_seen_ = true; }
  bool can_restart(const Status& failure) const override;
  runtime::Task<Status> restart() override;
  bool can_retry_statement(const Status& failure) const override;
  void retry_statement() override;
  runtime::Task<Status> advance(Timestamp to) override;

  runtime::Task<Result<range::RowSet>> get(std::vector<Bytes> keys, ReadOptions options) override;
  bool try_get(std::span<const Bytes> keys, const ReadOptions& options,
               range::RowSet* out) override;
  runtime::Task<Result<range::RowSet>> scan(ScanOptions options, KeySpan* rest) override;
  bool try_scan(const ScanOptions& options, KeySpan* rest, range::RowSet* out) override;

  Status put(BytesView key, BytesView value, ColumnSet changed,
             std::optional<Timestamp> base) override;
  Status remove(BytesView key, std::optional<Timestamp> base) override;

  Status load(BytesView key, BytesView value, bool must_be_absent) override;
  Status load_from(BytesView key, BytesView value, Timestamp base) override;
  runtime::Task<Status> relieve() override;
  bool needs_relief() const override;
  void stream_writes(TableId table) override;
  runtime::Task<Status> settle() override;
  std::pair<Bytes, Bytes> taken() const override;

  uint64_t savepoint() override;
  Status rollback_to(uint64_t mark) override;
  void release(uint64_t mark) override;
  runtime::Task<void> unlock_since(uint64_t mark) override;

  void set_deadline(CommitDeadline deadline) override { deadline_ = std::move(deadline); }
  runtime::Task<Status> commit() override;
  bool try_commit() override;
  runtime::Task<void> rollback() override;

  bool read_only() const override { return options_.read_only; }
  bool has_writes() const override { return !buffer_.empty() || runs_.active() || !runs_.empty(); }
  Isolation isolation() const override { return options_.isolation; }
  Timestamp read_timestamp() const override { return channel_.header.read_ts; }
  void fix_read_timestamp() override {
    CHECK(options_.read_only);
    options_.as_of = channel_.header.uncertainty = channel_.header.read_ts;
  }
  void move_as_of(Timestamp to) override;
  runtime::Task<Status> observe_all_nodes() override;
  Timestamp commit_timestamp() const override { return commit_ts_; }
  TxnId id() const override { return channel_.header.id; }
  bool has_locks() const override { return !locked_ranges_.empty(); }
  void allow_guess() override { may_guess_ = true; }
  bool has_guessed() const override { return guess_ != 0; }
  TxnStats stats() const override { return channel_.stats; }

 private:
  enum class State : uint8_t { kOpen, kFailed, kCommitting, kEnded };
  struct Locked {
    Timestamp version;  // the row's when it was first locked so
    range::HeldModes modes;
    uint64_t sequence;  // of the write buffer then
    bool present;       // false: `version` is that of a tombstone, or zero
    Timestamp read_ts;  // when it was first locked
    LockMode mode() const { return modes.strongest(); }
  };
  struct Slot;  // of a get over several ranges

  // transaction_impl.cc
  void begin_attempt();
  Status usable(bool writes);
  Status fail(Status status);
  runtime::Task<Status> raise(Timestamp need);
  runtime::Task<Status> raise_for_read(Timestamp need);
  Timestamp relied_on_since(const Locked& locked) const;  // see range::RowWrite::locked_at
  CommitWork commit_work();                               // once for an attempt
  TxnEnd end_of(Timestamp commit_ts, Timestamp attempt, std::vector<Bytes> keys) const;
  runtime::Task<void> end_behind(runtime::Task<void> task);
  runtime::Task<void> wait_at_most(runtime::Duration timeout, runtime::Task<void> task);

  // transaction_attached.cc
  Status may_write(BytesView key);
  runtime::Task<Result<range::RowSet>> read_attached(AttachedRead request, LockMode lock,
                                                     KeySpan* rest);

  // transaction_guess.cc
  bool try_guess(std::span<const Bytes> keys, const ReadOptions& options, range::RowSet* out);
  bool asks_to_follow(const ReadOptions& options);
  void note_proposed(const range::RowSet& rows);

  // transaction_bulk.cc
  runtime::Task<Status> spill();
  runtime::Task<bool> commits_as_runs();
  runtime::Task<Status> commit_bulk();
  // Runs sent after `mark` do not count any more.
  void undo_runs_above(uint64_t mark);
  runtime::Task<Status> confirm_runs();

  // transaction_reads.cc
  runtime::Task<Result<range::RowSet>> get_stored(std::vector<Bytes> keys, ReadOptions options);
  runtime::Task<Result<range::RowSet>> scan_stored(ScanOptions options, KeySpan* rest);
  bool try_get_in_range(std::span<const Bytes> keys, const ReadOptions& options,
                        range::RowSet* out);
  runtime::Task<Result<range::RowSet>> get_one(Bytes key, ReadOptions options);
  runtime::Task<Result<range::RowSet>> get_many(std::vector<Bytes> keys, ReadOptions options);
  runtime::Task<Status> get_round(std::vector<Slot>* slots, const std::vector<Bytes>* keys,
                                  ReadOptions options, int n, size_t keys_max, bool raised);
  bool raised_since(Timestamp at) const {
    return options_.isolation == Isolation::kSerializable && channel_.header.read_ts > at;
  }
  runtime::Task<range::BatchResponse> send_get(const Target& target, std::vector<Bytes> keys,
                                               ReadOptions options);
  bool may_observe() const;
  runtime::Task<Status> observe(KeySpan span);
  // The keys whose leaseholders should be observed before this scan, if any. `first`: the range
  // of its first key, where known.
  std::optional<KeySpan> span_to_observe(const ScanOptions& options,
                                         const range::RangeDescriptor* first) const;
  runtime::Task<Result<range::RowSet>> scan_range(ScanOptions options, KeySpan* rest);
  Status take_scan(const ScanOptions& options, KeySpan covered, Timestamp at,
                   range::ScanResponse* got, KeySpan* rest);
  // An answer that can't be used as it is: ok to send again, or the error.
  runtime::Task<Status> handle(range::BatchResponse response, int n);
  // Reads of local ranges never wait, so after some megabytes the next one lets others run first.
  bool must_yield() const { return bytes_since_yield_ >= kYieldBytes; }
  runtime::Task<Status> let_others_run();
  Status load_row(storage::RunRow row);
  Status pile(const storage::RunRow& row);
  bool is_streamed(BytesView key) const { return !streamed_.empty() && key.starts_with(streamed_); }
  bool try_get_stored(std::span<const Bytes> keys, const ReadOptions& options, range::RowSet* out);
  bool note_as_span(const range::RowSet& rows, const ReadOptions& options, Timestamp at);
  bool remembers() const;
  bool refreshes_check(const ReadOptions& options);
  void note_point(const range::RowSet& rows, size_t row, const ReadOptions& options, Timestamp at);
  void note_span(KeySpan span, const ScanOptions& options, Timestamp at);
  // Before a locking read is sent: it may take its locks and its answer be lost.
  void note_lock_sent(RangeId range, const KeySpan& range_span, BytesView first_key, LockMode lock);
  // Whether a rollback to a savepoint can undo a lock or check of the key.
  bool is_undoable(BytesView key);
  void log_lock(BytesView key);
  void log_lock(const KeySpan& span);
  void note_check(range::ReadSpan read);
  // Below SERIALIZABLE: the lock on the row read as `row` of `rows` is relied on. 40001 where it
  // was held before at another version: it was lost in between, and others wrote.
  Status note_locked(const range::RowSet& rows, size_t row, const ReadOptions& options);
  bool keeps_rows(const ReadOptions& options) const;  // in locked_rows_
  ColumnSet columns_to_ask(const ReadOptions& options) const;
  bool get_kept(std::span<const Bytes> keys, const ReadOptions& options, range::RowSet* out);
  // Adds the key's row to `out` if no range need be asked for it.
  bool own_row(BytesView key, range::RowSet& out) const;
  // Whether the transaction has written the row, perhaps under a weaker lock than is asked for.
  bool needs_stronger_lock(BytesView key, const ReadOptions& options) const;

  TxnOptions options_;
  TxnChannel channel_;
  Admission::Ticket ticket_;
  Refresher refresher_;
  WriteBuffer buffer_;
  RunWriter runs_;
  Bytes streamed_;            // the prefix of keys that pass the buffer by
  size_t batched_reads_ = 0;  // see note_as_span()
  bool runs_ended_ = false;   // by finish_commit(), or by whoever finds them
  bool loading_ = false;      // the present statement loads
  ReadSet reads_;   // what must hold when the read timestamp moves; SERIALIZABLE: at commit too
  ReadSet checks_;  // below SERIALIZABLE: constraints' reads, which must hold at commit
  SavepointLog savepoint_log_{checks_};
  // Ranges where locks were taken, with their spans then, so that their parts are found after a
  // split.
  std::vector<std::pair<RangeId, KeySpan>> locked_ranges_;
  // Below SERIALIZABLE (safety: locks-save-work).
  std::map<Bytes, Locked, std::less<>> locked_keys_;
  LockedRows locked_rows_;
  bool lock_lost_ = false;  // a statement that is run again would not bring it back
  size_t locked_bytes_ = 0;
  size_t extent_locks_ = 0;  // that were asked for
  Timestamp checked_at_;     // the last snapshot of keep_reads_as_checks()
  Timestamp floor_;          // a commit must be above it: the locked rows have been read there
  CommitDeadline deadline_;
  Timestamp commit_ts_;
  State state_ = State::kOpen;
  Status failure_;
  uint64_t guess_ = 0;      // see range::RowWrite
  bool may_guess_ = false;  // the next try_get()
  bool follows_ = false;    // a read has asked to
  bool commit_tried_ = false;
  bool seen_ = false;            // results of the transaction
  bool statement_seen_ = false;  // results of the present statement
  uint64_t restarts_ = 0;
  uint32_t sections_read_ = 0;  // see scan_interleaved()
  static constexpr size_t kYieldBytes = 4u << 20;
  size_t bytes_since_yield_ = 0;
  uint64_t statement_retries_ = 0;
  Timestamp snapshot_taken_;  // READ COMMITTED: the read timestamp before any refresh
  uint64_t clock_era_ = 0;    // of the clock that read_ts was taken from
  // One for each suspended statement. Set at READ COMMITTED, once another has begun inside it.
  struct Snapshot {
    Timestamp taken, read_ts, uncertainty;
    uint64_t clock_era;
    ReadSet reads;
    TxnChannel::Observed observed;
  };
  std::vector<std::optional<Snapshot>> suspended_;
  Timestamp inner_read_ts_;  // the newest of such inner statements
  // Used again by reads in place.
  range::GetResponse got_;
  range::ScanRequest scan_;
  range::ScanResponse scanned_;
};

}  // namespace quorate::txn
