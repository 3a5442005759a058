#include "txn/transaction_impl.h"

#include "base/mark.h"
#include "range/interleaving.h"
#include "runtime/fault_points.h"
#include "txn/committer.h"
#include "txn/retry.h"

namespace quorate::txn {

using range::ReadSpan;
using range::RowWrite;
using range::TxnHeader;
using runtime::CancelToken;
using runtime::Task;

namespace {

constexpr runtime::Duration kUnlockPatience = std::chrono::milliseconds(100);
constexpr runtime::Duration kSavepointUnlockTimeout = std::chrono::seconds(1);

Task<void> then_set(Task<void> task, std::shared_ptr<runtime::Event> done) {
  co_await task;
  done->set();
}

}  // namespace

TransactionImpl::TransactionImpl(NodeParts& node, TxnOptions options)
    : options_(options),
      channel_(node),
      refresher_(channel_),
      buffer_(node.options.buffer_bytes_max),
      runs_(channel_),
      reads_(limits::kTxnReadSpansMax, limits::kTxnReadBytesMax),
      checks_(limits::kTxnReadSpansMax, limits::kTxnReadBytesMax) {
  if (options_.as_of) options_.read_only = true;
  channel_.lock_timeout_ms = options_.lock_timeout_ms;
  channel_.obstacle = options_.obstacle;
  channel_.read_from = options_.read_from;
  TxnHeader& h = channel_.header;
  h.isolation = options_.isolation;
  h.coordinator = node.options.node;
  h.coordinator_incarnation = node.options.incarnation;
  begin_attempt();
  // Ranges know a read of the past by this order.
  h.began = options_.as_of ? std::max(node.sender.clock().now(), h.read_ts.next()) : h.read_ts;
  if (options_.began) h.began = options_.began;
  int64_t offset = node.sender.clock().max_offset_micros();
  h.uncertainty = options_.as_of ? h.read_ts : h.read_ts.add_micros(offset);
  // A commit takes the least timestamp that it can, often the one just above this snapshot.
  if (!options_.as_of && options_.isolation != Isolation::kReadCommitted)
    channel_.observe_own_clock_at_read();
  node.counters.begun.add();
}

// Open, or cut off in the middle of a commit: then what was staged is finished by whoever meets it.
TransactionImpl::~TransactionImpl() {
  channel_.node().open.erase(channel_.header.id);
  if (state_ == State::kEnded || (locked_ranges_.empty() && !runs_.active())) return;
  NodeParts& node = channel_.node();
  TxnEnd end = end_of({}, {}, {});
  if (runs_.active() && state_ != State::kCommitting) {
    MARK("txn: a transaction with runs is cut off");
    node.background.spawn(abandon_runs(&node, std::move(end)));
    return;
  }
  node.background.spawn(unlock(&node, std::move(end.header), std::move(end.locked)));
}

void TransactionImpl::begin_attempt() {
  NodeParts& node = channel_.node();
  TxnHeader& h = channel_.header;
  node.open.erase(h.id);
  do {
    if (node.sender.env().entropy) {
      char bytes[16];
      node.sender.env().entropy(bytes, sizeof(bytes));
      std::memcpy(&h.id.high, bytes, 8);
      std::memcpy(&h.id.low, bytes + 8, 8);
    } else {
      h.id.high = node.random.next();
      h.id.low = node.random.next();
    }
  } while (!h.id);
  node.open.emplace(h.id, &h);
  h.anchor.clear();
  const uint64_t era = node.sender.clock().era();
  h.read_ts = options_.as_of ? *options_.as_of : node.sender.clock().now();
  if (std::exchange(clock_era_, era) != era) {
    // What the first attempt took for its real time was wrong.
    h.uncertainty = h.read_ts.add_micros(node.sender.clock().max_offset_micros());
    channel_.forget_observed();
  }
  state_ = State::kOpen;
  failure_ = Status();
}

Status TransactionImpl::usable(bool writes) {
  CHECK(state_ == State::kOpen || state_ == State::kFailed);
  if (state_ == State::kFailed) return failure_;
  if (clock_era_ != channel_.node().sender.clock().era() && !options_.as_of) {
    MARK("txn: a transaction began by a wrong clock");
    return fail(clock_was_wrong());
  }
  if (writes && options_.read_only) {
    return Status(StatusCode::kFailedPrecondition, sqlstate::kReadOnlySqlTransaction,
                  "cannot write in a read-only transaction");
  }
  return Status();
}

Status TransactionImpl::fail(Status status) {
  if (status.code() == StatusCode::kAborted && state_ == State::kOpen) {
    state_ = State::kFailed;
    failure_ = status;
    channel_.node().counters.aborted.add();
    if (ticket_.admitted()) channel_.node().admission.note_end(false);
  }
  return status;
}

// Those that can't be refused for what they read do not crowd anybody.
static bool may_crowd(const TxnOptions& options) {
  return !options.read_only && options.isolation != Isolation::kReadCommitted;
}

Task<Status> TransactionImpl::admit(CancelToken token) {
  if (!may_crowd(options_) || ticket_.admitted()) co_return Status();
  NodeParts& node = channel_.node();
  bool waited = false;
  Status s = co_await node.admission.enter(&ticket_, token, &waited, &node.sender.executor());
  runtime::Env& env = node.sender.env();
  if (s.ok() && runtime::fires(env.faults, runtime::FaultPoint::kLateAdmission)) {
    const runtime::Duration turn = std::chrono::milliseconds(env.random->below(500));
    s = co_await runtime::sleep_for(node.sender.executor(), turn, token);
    waited = true;
  }
  if (!s.ok() || !waited) co_return s;
  if (channel_.trace) channel_.trace->admitted();
  // Nothing has been read yet.
  TxnHeader& h = channel_.header;
  clock_era_ = node.sender.clock().era();
  h.read_ts = node.sender.clock().now();
  h.uncertainty = h.read_ts.add_micros(node.sender.clock().max_offset_micros());
  co_return Status();
}

void TransactionImpl::begin_statement() {
  CHECK(state_ == State::kOpen || state_ == State::kFailed);
  ticket_.touch();
  channel_.forget_obstacle();
  channel_.header.own.upto = buffer_.begin_statement();
  loading_ = false;
  statement_seen_ = false;
  statement_retries_ = 0;
  if (options_.isolation == Isolation::kReadCommitted) renew_snapshot();
}

void TransactionImpl::renew_snapshot() {
  if (options_.as_of) return;
  CHECK(options_.isolation == Isolation::kReadCommitted || !suspended_.empty() ||
        (stats().requests == 0 && !has_writes()));
  if (!suspended_.empty() && !suspended_.back())
    suspended_.back() =
        Snapshot{snapshot_taken_, channel_.header.read_ts, channel_.header.uncertainty,
                 clock_era_,      std::move(reads_),       channel_.exchange_observed({})};
  // Each statement is bound in real time to what was committed before it.
  runtime::Hlc& clock = channel_.node().sender.clock();
  clock_era_ = clock.era();
  snapshot_taken_ = channel_.header.read_ts = clock.now();
  channel_.header.uncertainty = channel_.header.read_ts.add_micros(clock.max_offset_micros());
  channel_.forget_observed();
  reads_.clear();
}

void TransactionImpl::keep_reads_as_checks() {
  CHECK(!suspended_.empty() && suspended_.back());
  for (ReadSpan& read : reads_.reads()) note_check(std::move(read));
  checked_at_.forward(channel_.header.read_ts);
}

void TransactionImpl::move_as_of(Timestamp to) {
  CHECK(options_.as_of && to >= *options_.as_of);
  TxnHeader& h = channel_.header;
  options_.as_of = h.uncertainty = h.read_ts = to;
  h.began.forward(to.next());
}

void TransactionImpl::set_trace(std::shared_ptr<Trace> trace) {
  if (trace && !options_.as_of)
    trace->uncertainty_micros = channel_.node().sender.clock().max_offset_micros();
  if (trace && options_.read_from == range::ReadFrom::kFollowedReplica && !trace->staleness_micros)
    trace->staleness_micros =
        channel_.node().sender.clock().peek().micros() - read_timestamp().micros();
  channel_.trace = std::move(trace);
}

void TransactionImpl::suspend_statement(bool own_writes) {
  suspended_.emplace_back();
  buffer_.suspend_statement(own_writes);
  channel_.header.own.upto = buffer_.statement();
}

void TransactionImpl::resume_statement() {
  if (suspended_.empty()) return;
  buffer_.resume_statement();
  channel_.header.own.upto = buffer_.statement();
  loading_ = false;
  if (std::optional<Snapshot>& outer = suspended_.back()) {
    inner_read_ts_ =
        std::max(inner_read_ts_, std::exchange(channel_.header.read_ts, outer->read_ts));
    snapshot_taken_ = outer->taken;
    channel_.header.uncertainty = outer->uncertainty;
    clock_era_ = outer->clock_era;
    reads_ = std::move(outer->reads);
    channel_.exchange_observed(std::move(outer->observed));
  }
  suspended_.pop_back();
}

bool TransactionImpl::can_restart(const Status& failure) const {
  return failure.code() == StatusCode::kAborted && state_ == State::kFailed && !seen_ &&
         !has_guessed() && !buffer_.has_savepoints() && !runs_.active() && !options_.as_of &&
         restarts_ < kRestartsMax && !channel_.token.cancelled();
}

bool TransactionImpl::can_retry_statement(const Status& failure) const {
  if (options_.isolation != Isolation::kReadCommitted || options_.as_of ||
      statement_retries_ >= kRestartsMax || channel_.token.cancelled())
    return false;
  if (failure.ok()) return state_ == State::kOpen;
  // A failure among runs may have left earlier statements' writes half sent.
  return failure.code() == StatusCode::kAborted && state_ == State::kFailed && !commit_tried_ &&
         !lock_lost_ && failure.sqlstate() == sqlstate::kSerializationFailure && !statement_seen_ &&
         !runs_.active();
}

void TransactionImpl::retry_statement() {
  MARK("txn: a statement is run again");
  CHECK(can_retry_statement(failure_));
  undo_runs_above(buffer_.statement());
  buffer_.undo_statement();
  if (snapshot_taken_) {
    checks_.forget_from(snapshot_taken_);
    savepoint_log_.forget_checks_from(snapshot_taken_);
  }
  state_ = State::kOpen;
  failure_ = Status();
  ++channel_.stats.retries;
  channel_.node().counters.restarts.add();
  const uint64_t retries = statement_retries_ + 1;
  const Timestamp uncertainty = channel_.header.uncertainty;
  const uint64_t era = clock_era_;
  TxnChannel::Observed observed = channel_.exchange_observed({});
  begin_statement();
  statement_retries_ = retries;
  // The client's real time is still that of the first attempt. With a new uncertainty each time, a
  // statement that reads several busy nodes would never end.
  if (era != clock_era_) return;
  channel_.header.uncertainty = std::max(uncertainty, channel_.header.read_ts);
  channel_.exchange_observed(std::move(observed));
}

// A record of the old id may say ABORTED for good, so the next attempt has a new one; locks of the
// old id would then be a stranger's, so they go first. `began` stays: who was made a deadlock's
// victim again and again becomes the oldest.
Task<Status> TransactionImpl::restart() {
  MARK("txn: a transaction is run again");
  CHECK(can_restart(failure_));
  NodeParts& node = channel_.node();
  if (!locked_ranges_.empty()) {
    TxnEnd end = end_of({}, {}, {});
    locked_ranges_.clear();
    co_await unlock(&node, std::move(end.header), std::move(end.locked));
  }
  Status s = co_await runtime::sleep_for(node.sender.executor(), backoff(restarts_, node.random),
                                         channel_.token);
  if (!s.ok()) co_return s;
  ++restarts_;
  ++channel_.stats.retries;
  node.counters.restarts.add();
  buffer_.clear();
  runs_.clear();
  reads_.clear();
  checks_.clear();
  locked_keys_.clear();
  locked_rows_.clear();
  locked_bytes_ = extent_locks_ = batched_reads_ = 0;
  lock_lost_ = false;
  floor_ = Timestamp();
  commit_tried_ = false;
  // The client's real time is still that of the first attempt, and so are the clocks observed.
  begin_attempt();
  channel_.header.uncertainty.forward(channel_.header.read_ts);
  co_return Status();
}

Task<Status> TransactionImpl::advance(Timestamp to) {
  if (to <= channel_.header.read_ts) co_return Status();
  CO_RETURN_IF_ERROR(usable(false));
  if (options_.as_of) {
    co_return fail(aborted("could not serialize access because the snapshot is too old")
                       .with_detail("It was exported, so it can't move."));
  }
  (void)channel_.node().sender.clock().update(to);
  if (options_.isolation == Isolation::kReadCommitted) reads_.clear();
  co_return co_await raise(to);
}

Task<Status> TransactionImpl::raise_for_read(Timestamp need) {
  if (options_.fence != nullptr && need > channel_.header.read_ts) {
    Status s = options_.fence->may_advance(channel_.header.read_ts, need);
    if (!s.ok()) co_return fail(std::move(s));
  }
  co_return co_await raise(need);
}

Task<Status> TransactionImpl::raise(Timestamp need) {
  for (int n = 0; n < kRaisesMax; ++n) {
    if (need <= channel_.header.read_ts) co_return Status();
    if (options_.as_of)
      co_return internal_error("cannot advance the timestamp of a historical read");
    uint64_t additions = reads_.additions();
    if (!reads_.empty()) {
      std::vector<ReadSpan> reads = reads_.reads();
      Status s = co_await refresher_.prove(std::move(reads), need, channel_.token);
      if (!s.ok()) co_return fail(std::move(s));
      // A read beside us was answered at the old timestamp meanwhile: it must be proved too.
      if (reads_.additions() != additions) {
        MARK("txn: a read comes beside the proof of others");
        continue;
      }
    }
    reads_.advance(need);
    channel_.header.read_ts.forward(need);
    co_return Status();
  }
  co_return fail(read_changed({}, need));
}

Status TransactionImpl::put(BytesView key, BytesView value, ColumnSet changed,
                            std::optional<Timestamp> base) {
  RETURN_IF_ERROR(may_write(key));
  if (range::keys::in_index_form(key))
    return buffer_.put(range::keys::stored_key(key), value, changed, base);
  if (is_streamed(key)) return pile({key, value, false, false, base});
  return buffer_.put(key, value, changed, base);
}

Status TransactionImpl::remove(BytesView key, std::optional<Timestamp> base) {
  RETURN_IF_ERROR(may_write(key));
  if (range::keys::in_index_form(key)) return buffer_.remove(range::keys::stored_key(key), base);
  if (is_streamed(key)) return pile({key, {}, true, false, base});
  return buffer_.remove(key, base);
}

uint64_t TransactionImpl::savepoint() {
  CHECK(state_ == State::kOpen);
  return buffer_.savepoint();
}

Status TransactionImpl::rollback_to(uint64_t mark) {
  CHECK(state_ == State::kOpen || (state_ == State::kFailed && !commit_tried_));
  if (!channel_.node().options.bugs.has<"savepoint_keeps_writes">())
    RETURN_IF_ERROR(buffer_.rollback_to(mark));
  undo_runs_above(mark);
  // What was read stays read: a conflict with it comes again at commit.
  state_ = State::kOpen;
  failure_ = Status();
  return Status();
}

void TransactionImpl::release(uint64_t mark) {
  buffer_.release(mark);
  if (!buffer_.has_savepoints()) savepoint_log_.flush();
}

Task<void> TransactionImpl::unlock_since(uint64_t mark) {
  NodeParts& node = channel_.node();
  range::UndoneLocks undone;
  undone.spans = savepoint_log_.rollback_to(mark);
  if (undone.spans.empty()) co_return;
  undone.savepoint = node.options.bugs.has<"older_locks_released">() ? 0 : mark;
  undone.last = buffer_.next_sequence() - 1;  // later statements have higher numbers
  for (const KeySpan& span : undone.spans) {
    auto at = locked_keys_.lower_bound(span.start);
    while (at != locked_keys_.end() && span.contains(at->first)) {
      at->second.modes.rollback_to(undone.savepoint);
      const bool released = at->second.mode() == LockMode::kNone;
      if (released) locked_bytes_ -= at->first.size() + 64;
      at = released ? locked_keys_.erase(at) : std::next(at);
    }
  }
  Task<void> unlocking = unlock_undone(&node, channel_.header, std::move(undone));
  co_await wait_at_most(kSavepointUnlockTimeout, std::move(unlocking));
}

// What a later snapshot has read may rest on the lock, as a sum of a locked parent's children does.
Timestamp TransactionImpl::relied_on_since(const Locked& locked) const {
  const bool relied_on = options_.isolation == Isolation::kReadCommitted &&
                         locked.read_ts < std::max(channel_.header.read_ts, inner_read_ts_);
  return relied_on ? locked.read_ts : Timestamp();
}

CommitWork TransactionImpl::commit_work() {
  CommitWork work;
  work.writes = buffer_.take_writes();
  const auto write_of = [&work](BytesView key) -> RowWrite* {
    auto at = std::lower_bound(work.writes.begin(), work.writes.end(), key,
                               [](const RowWrite& w, BytesView k) { return w.key < k; });
    return at != work.writes.end() && at->key == key ? &*at : nullptr;
  };
  // The comparison of versions proves more than the refresh of a row would.
  const auto written = [&](BytesView key) {
    const RowWrite* write = write_of(key);
    return write != nullptr && write->base;
  };
  bool serializable = options_.isolation == Isolation::kSerializable;
  work.reads = (serializable ? reads_ : checks_).take(written);
  for (const auto& [key, locked] : locked_keys_) {
    const Timestamp locked_at = relied_on_since(locked);
    // What was written comes from the row as it was locked, whatever a later statement has seen,
    // or whether it looked. A key is one or the other: both would be staged, one over the other.
    RowWrite* write = write_of(key);
    if (write == nullptr) {
      work.locked_reads.push_back(key);
      work.reads_locked_at.push_back(locked_at.packed);
    } else if (locked.mode() != LockMode::kKeyShared &&
               !channel_.node().options.bugs.has<"half_row">()) {
      write->base = locked.version;
      write->locked_at = locked_at;
    }
  }
  if (std::ranges::all_of(work.reads_locked_at, std::logical_not<>())) work.reads_locked_at.clear();
  for (size_t i = 0; has_guessed() && i < work.writes.size(); ++i) {
    work.writes[i].guess = guess_;
    if (channel_.node().options.bugs.has<"guess_unverified">()) work.writes[i].base.reset();
  }
  work.releases_early = follows_ || has_guessed();
  work.floor = floor_;
  work.deadline = deadline_;
  work.deadline.after.forward(checked_at_);
  return work;
}

TxnEnd TransactionImpl::end_of(Timestamp commit_ts, Timestamp attempt,
                               std::vector<Bytes> keys) const {
  TxnEnd end;
  end.header = channel_.header;
  end.keys = std::move(keys);
  for (const auto& [range, span] : locked_ranges_) end.locked.push_back(span);
  end.commit_ts = commit_ts;
  end.attempt = attempt;
  if (runs_.active()) end.runs = runs_.spans();
  return end;
}

// Behind the answer, or before it where too many ends are still running.
Task<void> TransactionImpl::end_behind(Task<void> task) {
  runtime::TaskScope& background = channel_.node().background;
  const bool many =
      background.size() >= limits::kTxnBackgroundMax ||
      runtime::fires(channel_.node().sender.env().faults, runtime::FaultPoint::kManyEnds);
  if (!many) {
    background.spawn(std::move(task));
    co_return;
  }
  MARK("txn: too many ends are under way");
  co_await task;
}

Task<Status> TransactionImpl::commit() {
  Status ready = usable(false);
  if (!ready.ok()) co_return ready;
  if (channel_.trace) channel_.trace->begins_commit();
  // The commit must come after all that any statement has read.
  if (inner_read_ts_ > channel_.header.read_ts) begin_statement();
  savepoint_log_.flush();
  if (checked_at_ && options_.isolation == Isolation::kSerializable)
    for (ReadSpan& read : checks_.reads()) reads_.add(std::move(read));
  NodeParts& node = channel_.node();
  bool bulk = runs_.active() || !runs_.empty() || buffer_.bytes() > node.options.spill_bytes;
  if (!bulk && buffer_.rows() > node.options.commit_rows_max) bulk = co_await commits_as_runs();
  if (bulk && has_guessed()) co_return fail(aborted("the guessed row is too large"));
  if (bulk) co_return co_await commit_bulk();
  CommitWork work = commit_work();
  if (work.writes.empty() && has_guessed()) co_return fail(aborted("no write verifies the guess"));
  if (work.writes.empty()) {
    commit_ts_ = std::max(channel_.header.read_ts, deadline_.after.next());
    co_await rollback();  // lets locks go; there is nothing else
    co_return Status();
  }
  commit_tried_ = true;
  state_ = State::kCommitting;
  Committer committer(channel_, std::move(work));
  Status s = co_await committer.run();
  state_ = State::kOpen;
  if (s.code() == StatusCode::kAmbiguous) {
    MARK("txn: a client is told of an unknown outcome");
    // Locks go; intents, if there are any, belong to whoever recovers the record.
    node.counters.ambiguous.add();
    co_await rollback();
    co_return s;
  }
  commit_ts_ = s.ok() ? committer.commit_ts() : Timestamp();
  if (committer.staged()) {
    TxnEnd end = end_of(commit_ts_, committer.attempt(), committer.keys());
    locked_ranges_.clear();
    Task<void> rest =
        s.ok() ? finish_commit(&node, std::move(end)) : finish_abort(&node, std::move(end));
    co_await end_behind(std::move(rest));
  } else if (s.ok()) {
    std::erase_if(locked_ranges_,
                  [&](const auto& locked) { return committer.unlocked(locked.second); });
  }
  if (!s.ok()) {
    (void)fail(s);
    if (state_ == State::kOpen) {
      state_ = State::kFailed;
      failure_ = s;
    }
    co_return s;
  }
  node.counters.committed.add();
  if (ticket_.admitted()) node.admission.note_end(true);
  (void)node.sender.clock().update(commit_ts_);
  co_await rollback();
  co_return Status();
}

bool TransactionImpl::try_commit() {
  if (state_ != State::kOpen || has_writes() || has_locks() || has_guessed()) return false;
  commit_ts_ = channel_.header.read_ts;
  state_ = State::kEnded;
  channel_.node().open.erase(channel_.header.id);
  ticket_.release();
  return true;
}

Task<void> TransactionImpl::rollback() {
  if (state_ == State::kEnded) co_return;
  CHECK(state_ != State::kCommitting);
  state_ = State::kEnded;
  channel_.node().open.erase(channel_.header.id);
  buffer_.clear();
  ticket_.release();
  if (runs_.active() && !runs_ended_) {
    TxnEnd end = end_of({}, {}, {});
    locked_ranges_.clear();
    co_await end_behind(abandon_runs(&channel_.node(), std::move(end)));
    co_return;
  }
  if (locked_ranges_.empty()) co_return;
  TxnEnd end = end_of({}, {}, {});
  locked_ranges_.clear();
  Task<void> let_go = unlock(&channel_.node(), std::move(end.header), std::move(end.locked));
  if (runtime::on_store_core()) {
    co_await end_behind(std::move(let_go));
    co_return;
  }
  // From a session reactor the answer could overtake the release, and a client's next NOWAIT or SKIP
  // LOCKED would still meet the locks.
  co_await wait_at_most(kUnlockPatience, std::move(let_go));
}

// After the timeout the task goes on in the background.
Task<void> TransactionImpl::wait_at_most(runtime::Duration timeout, Task<void> task) {
  runtime::Executor& executor = channel_.node().sender.executor();
  const auto done = std::make_shared<runtime::Event>(executor);
  Task<void> running = then_set(std::move(task), done);
  co_await end_behind(std::move(running));
  Task<Status> waiting = done->wait({}, executor.now() + timeout);
  (void)co_await waiting;
}

}  // namespace quorate::txn
