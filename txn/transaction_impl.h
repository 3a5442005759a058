// A transaction over ranges: the coordinator. It begins and ends attempts and statements, and hands
// all other work to its parts. Each part knows only those before it:
//
//   txn_state     its options and its phase
//   txn_channel   the header, observed clocks and statistics; sends requests
//   write_buffer  its own writes, which reads see first
//   read_tracker  what it has read, so that the read timestamp can move
//   snapshot      the read timestamp, and the proofs that move it
//   held_locks    its row locks
//   bulk_writer   writes that outgrow the buffer
//   guessed_row   a row or free keys that were read without their leaseholder
//   locked_rows   the rows that it has locked last
//   read_pacer    the waits between requests
//   read_ahead    reads that share a round trip
//   row_getter    reads by key
//   span_scanner  scans
//
// A committer or bulk_committer lives for one COMMIT. The ender runs behind the answer.
#pragma once

#include "txn/commit/ender.h"
#include "txn/read/row_getter.h"
#include "txn/read/span_scanner.h"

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
  Trace* trace() const override { return channel_.trace.get(); }
  void note_results_seen() override;
  bool can_restart(const Status& failure) const override;
  runtime::Task<Status> restart() override;
  bool can_retry_statement(const Status& failure) const override;
  void retry_statement() override;
  runtime::Task<Status> advance(Timestamp to) override;

  runtime::Task<Result<range::RowSet>> get(std::vector<Bytes> keys, ReadOptions options) override;
  bool try_get(std::span<const Bytes> keys, const ReadOptions& options,
               range::RowSet* out) override;
  runtime::Task<Result<range::RowSet>> get_at(ReadMoment moment, std::vector<Bytes> keys) override;
  uint64_t statement_number() const override { return buffer_.statement(); }
  runtime::Task<Result<range::RowSet>> scan(ScanOptions options, KeySpan* rest) override;
  bool try_scan(const ScanOptions& options, KeySpan* rest, range::RowSet* out) override;
  std::shared_ptr<Look> begin_look() override { return tracker_.begin_look(); }
  runtime::Task<Status> confirm_look(std::shared_ptr<Look> look) override;
  runtime::Task<Status> fetch_postponed(size_t bytes_max) override {
    return ahead_.fetch(bytes_max);
  }
  bool can_postpone_more() const override { return ahead_.has_room(); }
  void forget_fetched() override { ahead_.forget(); }
  void allow_guess(Guessable what) override { guess_.allow(what); }
  bool has_guessed() const override { return guess_.is_guessed(); }
  bool infer_free(std::span<const Bytes> keys, std::span<const Bytes> parents) override;
  bool has_inferred() const override { return getter_.has_inferred(); }
  void stop_inferring() override { getter_.stop_inferring(); }

  Status put(BytesView key, BytesView value, ColumnSet changed,
             std::optional<Timestamp> base) override;
  Status remove(BytesView key, std::optional<Timestamp> base) override;
  std::optional<int64_t> row_id_in_lane(TableId table, IndexId index) override;

  Status load(BytesView key, BytesView value, bool must_be_absent) override;
  Status load_from(BytesView key, BytesView value, Timestamp base) override;
  runtime::Task<Status> relieve() override;
  runtime::Task<Status> spill_idle() override { return bulk_.spill_idle(); }
  bool needs_relief() const override { return bulk_.needs_relief(); }
  void stream_writes(TableId table) override { bulk_.stream_writes(table); }
  runtime::Task<Status> settle() override { return bulk_.settle(); }
  std::pair<Bytes, Bytes> taken() const override;

  runtime::Task<Result<bool>> lock_name(const NamedLock* lock) override;  // named_lock.cc
  runtime::Task<Result<LockMode>> prove_name(Bytes key) override;

  // loan.cc
  std::optional<size_t> bytes_to_lend() const override;
  NodeId likely_peer(BytesView key) override;
  Bytes image(Share share) override;
  Status borrow(BytesView image) override;
  Status take_back(BytesView image, Share share) override;
  void note_trip(Trip trip, NodeId to, runtime::Instant began) override;

  uint64_t savepoint() override;
  Status rollback_to(uint64_t mark) override;
  void release(uint64_t mark) override;
  runtime::Task<void> unlock_since(uint64_t mark) override;

  void set_deadline(CommitDeadline deadline) override { deadline_ = std::move(deadline); }
  runtime::Task<Status> commit() override;
  bool try_commit() override;
  runtime::Task<void> rollback() override;

  bool read_only() const override { return state_.options.read_only; }
  bool has_writes() const override {
    return !buffer_.empty() || bulk_.has_runs() || bulk_.has_piles();
  }
  bool has_locks() const override { return locks_.any(); }
  Isolation isolation() const override { return state_.options.isolation; }
  Timestamp read_timestamp() const override { return channel_.header.read_ts; }
  void fix_read_timestamp() override;
  void move_as_of(Timestamp to) override;
  runtime::Task<Status> observe_all_nodes() override;
  runtime::Task<Status> end_uncertainty() override { return snapshot_.end_uncertainty(); }
  Timestamp commit_timestamp() const override { return commit_ts_; }
  TxnId id() const override { return channel_.header.id; }
  TxnStats stats() const override { return channel_.stats; }

 private:
  using Phase = TxnState::Phase;

  ReadParts read_parts() {
    return {state_, channel_,     buffer_, tracker_, snapshot_,
            locks_, locked_rows_, bulk_,   pacer_,   ahead_};
  }
  runtime::Task<Status> await_turn(runtime::CancelToken token);
  runtime::Task<Status> await_turn_and_clocks(runtime::CancelToken token);
  void begin_attempt();
  void open_statement();
  runtime::Task<Result<range::RowSet>> get_rows(std::vector<Bytes> keys, ReadOptions options);
  runtime::Task<Result<range::RowSet>> noting_replaced(runtime::Task<Result<range::RowSet>> read);
  Status may_write(BytesView key);
  Status load_row(storage::RunRow row);
  template <class A>
  void carry(A& a);  // writes or reads the work of a lent transaction
  Status adopt(BytesView image, Share share);

  CommitDate commit_date() const;
  CommitWork commit_work();  // once for an attempt
  runtime::Task<Status> verify_without_writes(CommitWork work);
  runtime::Task<bool> commits_as_runs();
  runtime::Task<Status> commit_bulk();
  // What is to be released and resolved. The transaction holds no lock afterwards.
  TxnEnd take_end(Timestamp commit_ts = {}, Timestamp attempt = {}, std::vector<Bytes> keys = {});
  runtime::Task<void> end_behind(runtime::Task<void> task);
  runtime::Task<void> wait_at_most(runtime::Duration timeout, runtime::Task<void> task);

  TxnState state_;
  TxnChannel channel_;
  WriteBuffer buffer_;
  ReadTracker tracker_{state_, channel_, buffer_};
  Snapshot snapshot_{state_, channel_, tracker_};
  HeldLocks locks_{state_, channel_, buffer_, tracker_.savepoint_log(), snapshot_};
  LockedRows locked_rows_;
  BulkWriter bulk_{state_, channel_, buffer_, locks_};
  GuessedRow guess_{channel_};
  ReadPacer pacer_{state_, channel_, snapshot_};
  ReadAhead ahead_{channel_, bulk_, pacer_};
  RowGetter getter_{read_parts(), guess_};
  SpanScanner scanner_{read_parts()};
  uint32_t sections_read_ = 0;  // see scan_interleaved()

  CommitDeadline deadline_;
  Timestamp commit_ts_;
  bool is_borrowed_ = false;
  bool commit_tried_ = false;
  bool runs_ended_ = false;      // by finish_commit(), or by whoever finds them
  bool statement_seen_ = false;  // results of the present statement
  uint64_t restarts_ = 0, statement_retries_ = 0;
};

}  // namespace quorate::txn
