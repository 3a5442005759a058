#include "txn/transaction_impl.h"

#include <absl/cleanup/cleanup.h>

#include "base/mark.h"
#include "range/interleaving.h"
#include "range/route/row_lanes.h"
#include "runtime/fault_points.h"
#include "txn/bulk/bulk_committer.h"
#include "txn/commit/commit_sampling.h"
#include "txn/commit/committer.h"
#include "txn/commit/lock_proof.h"
#include "txn/read/interleaved_reads.h"
#include "txn/read/read_kinds.h"
#include "txn/retry.h"

namespace quorate::txn {

using range::RowWrite;
using range::TxnHeader;
using runtime::CancelToken;
using runtime::Task;

namespace {

constexpr runtime::Duration kUnlockPatience = std::chrono::milliseconds(100);
// Clients try named locks without waiting, as soon as they have heard of their holder's end.
constexpr runtime::Duration kNamedUnlockPatience = std::chrono::seconds(1);
constexpr runtime::Duration kSavepointUnlockTimeout = std::chrono::seconds(1);

Task<void> then_set(Task<void> task, std::shared_ptr<runtime::Event> done) {
  co_await task;
  done->set();
}

}  // namespace

TransactionImpl::TransactionImpl(NodeParts& node, TxnOptions options)
    : state_(node, options), channel_(node), buffer_(node.options.buffer_bytes_max) {
  channel_.lock_timeout_ms = state_.options.lock_timeout_ms;
  channel_.obstacle = state_.options.obstacle;
  channel_.read_from = state_.options.read_from;
  TxnHeader& h = channel_.header;
  h.isolation = state_.options.isolation;
  h.coordinator = node.options.node;
  h.coordinator_incarnation = node.options.incarnation;
  begin_attempt();
  // Ranges know a read of the past by this order.
  h.began =
      state_.options.as_of ? std::max(node.sender.clock().now(), h.read_ts.next()) : h.read_ts;
  if (state_.options.began) h.began = state_.options.began;
  int64_t offset = node.sender.clock().max_offset_micros();
  h.uncertainty = state_.options.as_of ? h.read_ts : h.read_ts.add_micros(offset);
  // A commit takes the least timestamp that it can, often the one just above this snapshot.
  if (!state_.options.as_of && !state_.is_read_committed()) channel_.observe_own_clock_at_read();
  node.counters.begun.add();
}

// Open, or cut off in the middle of a commit: then what was staged is finished by whoever meets it.
TransactionImpl::~TransactionImpl() {
  if (is_borrowed_) return;
  channel_.node().open.erase(channel_.header.id);
  if (state_.is(Phase::kEnded) || (!locks_.any() && !bulk_.has_runs())) return;
  NodeParts& node = channel_.node();
  TxnEnd end = take_end();
  if (bulk_.has_runs() && !state_.is(Phase::kCommitting)) {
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
  snapshot_.begin_attempt();
  state_.reopen();
}

// Those that can't be refused for what they read do not crowd anybody.
static bool may_crowd(const TxnOptions& options) {
  return !options.read_only && options.isolation != Isolation::kReadCommitted;
}

Task<Status> TransactionImpl::admit(CancelToken token) {
  if (!snapshot_.awaits_all_clocks({})) return await_turn(std::move(token));
  return await_turn_and_clocks(std::move(token));
}

// A block's snapshot is that of its first statement, even if that one reads no row.
Task<Status> TransactionImpl::await_turn_and_clocks(CancelToken token) {
  CO_RETURN_IF_ERROR(co_await await_turn(token));
  channel_.token = std::move(token);
  co_return co_await snapshot_.observe(Snapshot::all_tables());
}

Task<Status> TransactionImpl::await_turn(CancelToken token) {
  if (!may_crowd(state_.options) || state_.ticket.admitted()) co_return Status();
  NodeParts& node = channel_.node();
  bool waited = false;
  Status s = co_await node.admission.enter(&state_.ticket, token, &waited, &node.sender.executor());
  runtime::Env& env = node.sender.env();
  if (s.ok() && runtime::fires(env.faults, runtime::FaultPoint::kLateAdmission)) {
    const runtime::Duration turn = std::chrono::milliseconds(env.random->below(500));
    s = co_await runtime::sleep_for(node.sender.executor(), turn, token);
    waited = true;
  }
  if (!s.ok() || !waited) co_return s;
  if (channel_.trace) channel_.trace->admitted();
  snapshot_.begin_now();
  co_return Status();
}

void TransactionImpl::open_statement() {
  CHECK(state_.is(Phase::kOpen) || state_.is(Phase::kFailed));
  state_.ticket.touch();
  channel_.forget_obstacle();
  channel_.header.own.upto = buffer_.begin_statement();
  bulk_.end_load();
  locks_.begin_statement();
  if (!snapshot_.is_suspended()) {
    tracker_.adopt_looks();
    channel_.stats.peer_lead = 0;
  }
  // The statements of a routine may use what was fetched for the statement that calls it.
  if (snapshot_.is_suspended())
    ahead_.forget_locked();
  else
    ahead_.forget();
  statement_seen_ = false;
}

void TransactionImpl::begin_statement() {
  open_statement();
  statement_retries_ = 0;
  if (state_.is_read_committed()) snapshot_.renew();
}

void TransactionImpl::renew_snapshot() {
  CHECK(state_.options.as_of || state_.is_read_committed() || snapshot_.is_suspended() ||
        (!stats().has_read() && !has_writes()));
  snapshot_.renew();
}

void TransactionImpl::keep_reads_as_checks() {
  CHECK(snapshot_.is_renewed_inside());
  tracker_.keep_reads_as_checks();
}

void TransactionImpl::note_results_seen() {
  snapshot_.note_results_seen();
  statement_seen_ = true;
}

void TransactionImpl::fix_read_timestamp() {
  CHECK(state_.options.read_only);
  state_.options.as_of = channel_.header.uncertainty = channel_.header.read_ts;
}

void TransactionImpl::move_as_of(Timestamp to) {
  CHECK(state_.options.as_of && to >= *state_.options.as_of);
  TxnHeader& h = channel_.header;
  state_.options.as_of = h.uncertainty = h.read_ts = to;
  h.began.forward(to.next());
}

Task<Status> TransactionImpl::observe_all_nodes() {
  CO_RETURN_IF_ERROR(state_.usable(false));
  if (!snapshot_.may_observe() || snapshot_.has_observed() || !channel_.node().sender.has_peers())
    co_return Status();
  co_return co_await snapshot_.observe(Snapshot::all_tables());
}

void TransactionImpl::set_trace(std::shared_ptr<Trace> trace) {
  if (trace && !state_.options.as_of)
    trace->uncertainty_micros = channel_.node().sender.clock().max_offset_micros();
  if (trace && state_.options.read_from == range::ReadFrom::kFollowedReplica &&
      !trace->staleness_micros)
    trace->staleness_micros =
        channel_.node().sender.clock().peek().micros() - read_timestamp().micros();
  channel_.trace = std::move(trace);
}

void TransactionImpl::note_trip(Trip trip, NodeId to, runtime::Instant began) {
  channel_.stats.count_remote(to);
  // Sequences have a counter of their own.
  if (trip == Trip::kDelegation) channel_.node().counters.requests.add();
  if (channel_.trace == nullptr) return;
  using enum TraceStep::Kind;
  channel_.trace->went_to(trip == Trip::kDelegation ? kDelegation : kSequence, to, began);
}

void TransactionImpl::suspend_statement(bool own_writes) {
  snapshot_.suspend();
  buffer_.suspend_statement(own_writes);
  channel_.header.own.upto = buffer_.statement();
}

void TransactionImpl::resume_statement() {
  if (!snapshot_.is_suspended()) return;
  buffer_.resume_statement();
  channel_.header.own.upto = buffer_.statement();
  bulk_.end_load();
  snapshot_.resume();
}

bool TransactionImpl::can_restart(const Status& failure) const {
  return failure.code() == StatusCode::kAborted && state_.is(Phase::kFailed) &&
         !snapshot_.results_seen() && !has_guessed() && !buffer_.has_savepoints() &&
         !bulk_.has_runs() && !state_.options.as_of && restarts_ < kRestartsMax &&
         !channel_.token.cancelled();
}

bool TransactionImpl::can_retry_statement(const Status& failure) const {
  if (!state_.is_read_committed() || state_.options.as_of || statement_retries_ >= kRestartsMax ||
      channel_.token.cancelled())
    return false;
  if (failure.ok()) return state_.is(Phase::kOpen);
  // A failure among runs may have left earlier statements' writes half sent.
  return failure.code() == StatusCode::kAborted && state_.is(Phase::kFailed) && !commit_tried_ &&
         !locks_.one_was_lost() && failure.sqlstate() == sqlstate::kSerializationFailure &&
         !statement_seen_ && !bulk_.has_runs();
}

void TransactionImpl::retry_statement() {
  MARK("txn: a statement is run again");
  CHECK(can_retry_statement(state_.failure()));
  bulk_.undo_above(buffer_.statement());
  buffer_.undo_statement();
  if (snapshot_.taken()) tracker_.forget_checks_from(snapshot_.taken());
  state_.reopen();
  ++channel_.stats.retries;
  channel_.node().counters.restarts.add();
  ++statement_retries_;
  open_statement();
  snapshot_.renew_for_retry();
}

// A record of the old id may say ABORTED for good, so the next attempt has a new one; locks of the
// old id would then be a stranger's, so they go first. `began` stays: who was made a deadlock's
// victim again and again becomes the oldest.
Task<Status> TransactionImpl::restart() {
  MARK("txn: a transaction is run again");
  CHECK(can_restart(state_.failure()));
  NodeParts& node = channel_.node();
  if (locks_.any()) {
    TxnEnd end = take_end();
    co_await unlock(&node, std::move(end.header), std::move(end.locked));
  }
  Status s = co_await runtime::sleep_for(node.sender.executor(), backoff(restarts_, node.random),
                                         channel_.token);
  if (!s.ok()) co_return s;
  ++restarts_;
  ++channel_.stats.retries;
  node.counters.restarts.add();
  buffer_.clear();
  bulk_.runs().clear();
  tracker_.clear();
  locks_.clear();
  locked_rows_.clear();
  commit_tried_ = false;
  // The client's real time is still that of the first attempt, and so are the clocks observed.
  begin_attempt();
  channel_.header.uncertainty.forward(channel_.header.read_ts);
  co_return Status();
}

Task<Status> TransactionImpl::advance(Timestamp to) {
  if (to <= channel_.header.read_ts) co_return Status();
  CO_RETURN_IF_ERROR(state_.usable(false));
  if (state_.options.as_of) {
    co_return state_.fail(aborted("could not serialize access because the snapshot is too old")
                              .with_detail("It was exported, so it can't move."));
  }
  (void)channel_.node().sender.clock().update(to);
  if (state_.is_read_committed()) tracker_.reads().clear();
  co_return co_await snapshot_.raise(to);
}

static bool may_replace_rows(const ReadOptions& options) {
  return is_exclusive(options.lock) && locks_rows(options);
}

Task<Result<range::RowSet>> TransactionImpl::get(std::vector<Bytes> keys, ReadOptions options) {
  Task<Result<range::RowSet>> read = get_rows(std::move(keys), options);
  if (!may_replace_rows(options)) return read;
  return noting_replaced(std::move(read));
}

Task<Result<range::RowSet>> TransactionImpl::noting_replaced(Task<Result<range::RowSet>> read) {
  Result<range::RowSet> rows = co_await read;
  if (rows.ok()) replaced.note(*rows);
  co_return std::move(rows);
}

Task<Result<range::RowSet>> TransactionImpl::get_at(ReadMoment moment, std::vector<Bytes> keys) {
  TxnHeader& h = channel_.header;
  const absl::Cleanup restore = [this, &h, read_ts = h.read_ts, uncertainty = h.uncertainty] {
    h.read_ts = read_ts;
    h.uncertainty = uncertainty;
    buffer_.resume_statement();
    h.own.upto = buffer_.statement();
  };
  if (!channel_.node().options.bugs.has<"pieces_of_snapshot">() && !any_attached(keys))
    h.read_ts = h.uncertainty = moment.at;
  buffer_.suspend_for(moment.statement);
  h.own.upto = moment.statement;
  ReadOptions options;
  options.remembered = false;
  if (range::RowSet rows; try_get(keys, options, &rows)) co_return std::move(rows);
  co_return co_await get_rows(std::move(keys), options);
}

Task<Result<range::RowSet>> TransactionImpl::get_rows(std::vector<Bytes> keys,
                                                      ReadOptions options) {
  if (any_attached(keys)) {
    return read_attached(channel_.node().attached, &state_,
                         {std::move(keys), options.caller_splits}, options.lock, nullptr,
                         channel_.token);
  }
  if (any_in_index_form(keys)) return get_interleaved(this, std::move(keys), options);
  if (options.scope == LockScope::kExtent) locks_.limit_extent_locks(keys.size(), &options);
  return getter_.get(std::move(keys), options);
}

bool TransactionImpl::try_get(std::span<const Bytes> keys, const ReadOptions& options,
                              range::RowSet* out) {
  if (any_attached(keys)) return false;
  if (!any_in_index_form(keys)) {
    if (!getter_.try_get(keys, options, out)) return false;
  } else {
    if (!getter_.try_get(stored_keys(keys), options, out)) return false;
    to_index_form(out);
  }
  if (may_replace_rows(options)) replaced.note(*out);
  return true;
}

bool TransactionImpl::infer_free(std::span<const Bytes> keys, std::span<const Bytes> parents) {
  if (!state_.options.may_infer_keys || !state_.usable(true).ok()) return false;
  if (!any_in_index_form(keys) && !any_in_index_form(parents))
    return getter_.infer_free(keys, parents);
  return getter_.infer_free(stored_keys(keys), stored_keys(parents));
}

Task<Result<range::RowSet>> TransactionImpl::scan(ScanOptions options, KeySpan* rest) {
  NodeParts& node = channel_.node();
  if (is_attached_key(options.span.start)) {
    return read_attached(
        node.attached, &state_,
        {.span = std::move(options.span), .reverse = options.reverse, .rows_max = options.rows_max},
        options.lock, rest, channel_.token);
  }
  if (range::keys::in_index_form(options.span.start)) {
    return scan_interleaved(this, std::move(options), rest, &node.sender.executor(),
                            &sections_read_, node.options.bugs);
  }
  return scanner_.scan(std::move(options), rest);
}

bool TransactionImpl::try_scan(const ScanOptions& options, KeySpan* rest, range::RowSet* out) {
  if (range::keys::in_index_form(options.span.start))
    return try_scan_interleaved(scanner_, options, rest, out);
  return !is_attached_key(options.span.start) && scanner_.try_scan(options, rest, out);
}

Task<Status> TransactionImpl::confirm_look(std::shared_ptr<Look> look) {
  if (!tracker_.has_older_look()) co_return Status();
  const Timestamp to = channel_.header.read_ts;
  ReadSet looked(limits::kTxnReadSpansMax, limits::kTxnReadBytesMax);
  look->add_to(&looked);
  std::vector<range::ReadSpan> reads = looked.reads();
  Status s = co_await snapshot_.prove(std::move(reads), to);
  if (!s.ok()) co_return state_.fail(std::move(s));
  look->advance(to);
  co_return Status();
}

Status TransactionImpl::may_write(BytesView key) {
  return is_attached_key(key) ? attached_is_read_only() : state_.usable(true);
}

Status TransactionImpl::put(BytesView key, BytesView value, ColumnSet changed,
                            std::optional<Timestamp> base) {
  RETURN_IF_ERROR(may_write(key));
  if (range::keys::in_index_form(key))
    return buffer_.put(range::keys::stored_key(key), value, changed, base);
  if (bulk_.is_streamed(key)) return bulk_.pile({key, value, false, false, base});
  return buffer_.put(key, value, changed, base);
}

Status TransactionImpl::remove(BytesView key, std::optional<Timestamp> base) {
  RETURN_IF_ERROR(may_write(key));
  if (range::keys::in_index_form(key)) return buffer_.remove(range::keys::stored_key(key), base);
  if (bulk_.is_streamed(key)) return bulk_.pile({key, {}, true, false, base});
  return buffer_.remove(key, base);
}

// Before its first lock, a transaction is taken to be at home on this node.
std::optional<int64_t> TransactionImpl::row_id_in_lane(TableId table, IndexId index) {
  RangeSender& sender = channel_.node().sender;
  range::RowLanes* const lanes = sender.lanes();
  if (lanes == nullptr || lanes->is_empty() || !lanes->has(range::keys::index_prefix(table, index)))
    return std::nullopt;
  const Bytes& anchor = channel_.header.anchor;
  const range::RangeDescriptor* const range = anchor.empty() ? nullptr : sender.cached(anchor);
  const NodeId holder = range != nullptr ? sender.likely_leaseholder(range->id) : NodeId();
  MARK("txn: a row id is drawn from a lane");
  const int64_t id =
      lanes->next_id(holder ? holder : sender.node(), sender.node(), sender.clock().now());
  constexpr int64_t kLowBits = 0xfff;
  return channel_.node().options.bugs.has<"lane_ids_repeat">() ? id & ~kLowBits : id;
}

std::pair<Bytes, Bytes> TransactionImpl::taken() const {
  return {range::keys::index_form(bulk_.runs().taken().first), bulk_.runs().taken().second};
}

Status TransactionImpl::load(BytesView key, BytesView value, bool must_be_absent) {
  return load_row({key, value, false, must_be_absent, std::nullopt});
}

Status TransactionImpl::load_from(BytesView key, BytesView value, Timestamp base) {
  return load_row({key, value, false, false, base});
}

static Status outgrows_loan() { return unavailable("a lent transaction cannot write in bulk"); }

static Task<Status> refuse_relief() { co_return outgrows_loan(); }

Task<Status> TransactionImpl::relieve() {
  return is_borrowed_ && bulk_.needs_relief() ? refuse_relief() : bulk_.relieve();
}

Status TransactionImpl::load_row(storage::RunRow row) {
  if (is_borrowed_) return outgrows_loan();
  Bytes stored;
  if (range::keys::in_index_form(row.key)) row.key = stored = range::keys::stored_key(row.key);
  RETURN_IF_ERROR(may_write(row.key));
  return bulk_.load(row);
}

uint64_t TransactionImpl::savepoint() {
  CHECK(state_.is(Phase::kOpen));
  return buffer_.savepoint();
}

Status TransactionImpl::rollback_to(uint64_t mark) {
  CHECK(state_.is(Phase::kOpen) || (state_.is(Phase::kFailed) && !commit_tried_));
  if (!channel_.node().options.bugs.has<"savepoint_keeps_writes">())
    RETURN_IF_ERROR(buffer_.rollback_to(mark));
  bulk_.undo_above(mark);
  // What was read stays read: a conflict with it comes again at commit.
  state_.reopen();
  return Status();
}

void TransactionImpl::release(uint64_t mark) {
  buffer_.release(mark);
  if (!buffer_.has_savepoints()) tracker_.savepoint_log().flush();
}

Task<void> TransactionImpl::unlock_since(uint64_t mark) {
  NodeParts& node = channel_.node();
  range::UndoneLocks undone = locks_.undo_since(mark);
  if (undone.spans.empty()) co_return;
  undone.last = buffer_.next_sequence() - 1;  // later statements have higher numbers
  Task<void> unlocking = unlock_undone(&node, channel_.header, std::move(undone));
  co_await wait_at_most(kSavepointUnlockTimeout, std::move(unlocking));
}

// A read of the past must not show a commit that was asked for later (decision 113).
CommitDate TransactionImpl::commit_date() const {
  NodeParts& node = channel_.node();
  const PlantedBugs& bugs = node.options.bugs;
  if (bugs.has<"commit_backdated">() || bugs.has<"commit_below_catalog">())
    return CommitDate::kEarliest;
  const runtime::Hlc& clock = node.sender.clock();
  const bool is_recent =
      clock.peek() < channel_.header.read_ts.add_micros(clock.max_offset_micros());
  // A single statement has taken its snapshot after its client asked for the commit.
  if (!snapshot_.results_seen())
    return is_recent ? CommitDate::kEarliest : CommitDate::kPresentIfUnchanged;
  // Each read would have to hold until now, and this is within the precision of clocks.
  return is_recent && state_.is_serializable() ? CommitDate::kEarliest : CommitDate::kPresent;
}

CommitWork TransactionImpl::commit_work() {
  CommitWork work;
  work.writes = buffer_.take_writes();
  // The comparison of versions proves more than the refresh of a row would.
  work.reads = tracker_.proved_at_commit().take([&work](BytesView key) {
    const auto at = std::lower_bound(work.writes.begin(), work.writes.end(), key,
                                     [](const RowWrite& w, BytesView k) { return w.key < k; });
    return at != work.writes.end() && at->key == key && at->base;
  });
  locks_.add_to(&work);
  guess_.add_to(&work);
  work.date = commit_date();
  work.deadline = deadline_;
  work.deadline.after.forward(tracker_.checked_at());
  return work;
}

TxnEnd TransactionImpl::take_end(Timestamp commit_ts, Timestamp attempt, std::vector<Bytes> keys) {
  TxnEnd end;
  end.header = channel_.header;
  end.keys = std::move(keys);
  end.locked = locks_.range_spans();
  locks_.forget_ranges();
  end.commit_ts = commit_ts;
  end.attempt = attempt;
  if (bulk_.has_runs()) end.runs = bulk_.runs().spans();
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
  CHECK(!is_borrowed_);
  Status ready = state_.usable(false);
  if (!ready.ok()) co_return ready;
  if (channel_.trace) channel_.trace->begins_commit();
  // The commit must come after all that any statement has read.
  if (snapshot_.latest() > channel_.header.read_ts) begin_statement();
  tracker_.prepare_commit();
  NodeParts& node = channel_.node();
  bool bulk = bulk_.has_runs() || bulk_.has_piles() || buffer_.bytes() > node.options.spill_bytes;
  if (!bulk && buffer_.rows() > node.options.commit_rows_max) bulk = co_await commits_as_runs();
  if (bulk && has_guessed()) co_return state_.fail(aborted("the guessed row is too large"));
  if (bulk) co_return co_await commit_bulk();
  Result<MemoryHold> copies = MemoryHold();
  if (const size_t bytes = kCopiesOfWrite * buffer_.bytes(); channel_.must_hold_memory(bytes)) {
    copies = co_await channel_.hold_memory(bytes);
    if (!copies.ok()) co_return state_.fail_commit(copies.status());
  }
  CommitWork work = commit_work();
  if (!guess_.is_verified_by(work)) co_return state_.fail(aborted("no write verifies the guess"));
  if (work.writes.empty()) {
    if (locks_.any() || tracker_.has_older_look()) {
      commit_tried_ = true;
      Status verified = co_await verify_without_writes(std::move(work));
      if (!verified.ok()) co_return state_.fail_commit(std::move(verified));
    }
    commit_ts_ = std::max(channel_.header.read_ts, deadline_.after.next());
    co_await rollback();  // lets locks go; there is nothing else
    co_return Status();
  }
  commit_tried_ = true;
  state_.enter(Phase::kCommitting);
  sample_commit(node.sender, channel_.header.id, work);
  Committer committer(channel_, std::move(work));
  Status s = co_await committer.run();
  state_.enter(Phase::kOpen);
  if (s.code() == StatusCode::kAmbiguous) {
    MARK("txn: a client is told of an unknown outcome");
    // Locks go; intents, if there are any, belong to whoever recovers the record.
    node.counters.ambiguous.add();
    co_await rollback();
    co_return s;
  }
  commit_ts_ = s.ok() ? committer.commit_ts() : Timestamp();
  if (committer.staged()) {
    TxnEnd end = take_end(commit_ts_, committer.attempt(), committer.keys());
    Task<void> rest =
        s.ok() ? finish_commit(&node, std::move(end)) : finish_abort(&node, std::move(end));
    Task<void> ending = locks_.has_names() ? wait_at_most(kNamedUnlockPatience, std::move(rest))
                                           : end_behind(std::move(rest));
    co_await ending;
  } else if (s.ok()) {
    locks_.forget_ranges([&](const KeySpan& span) { return committer.unlocked(span); });
  }
  if (!s.ok()) co_return state_.fail_commit(std::move(s));
  node.counters.committed.add();
  if (state_.ticket.admitted()) node.admission.note_end(true);
  (void)node.sender.clock().update(commit_ts_);
  co_await rollback();
  co_return Status();
}

// Such a transaction takes effect at its read timestamp, up to which all reads but its looks hold.
Task<Status> TransactionImpl::verify_without_writes(CommitWork work) {
  if (tracker_.has_older_look()) {
    if (!state_.is_serializable()) work.reads = tracker_.reads().reads();
    CO_RETURN_IF_ERROR(co_await snapshot_.prove(std::move(work.reads), channel_.header.read_ts));
  }
  const auto& node = channel_.node().options;
  if ((node.gate != nullptr && !node.gate->active(range::kLockProofs)) ||
      node.bugs.has<"unwritten_locks_trusted">())
    co_return Status();
  std::vector<range::HeldLock> promised = locks_.promised();
  co_return co_await prove_locks(&channel_, std::move(promised));
}

// An ordinary commit is evaluated in one step of the store, so one of many rows goes as runs. Those
// commit at the present time. If reads have changed by now, only an ordinary commit can succeed.
Task<bool> TransactionImpl::commits_as_runs() {
  std::vector<range::ReadSpan> reads = tracker_.proved_at_commit().reads();
  const Timestamp now = channel_.node().sender.clock().now();
  const Status unchanged = co_await snapshot_.prove(std::move(reads), now);
  MARK_IF(!unchanged.ok(), "txn: a large commit stays whole since its reads have changed");
  co_return unchanged.ok();
}

Task<Status> TransactionImpl::commit_bulk() {
  NodeParts& node = channel_.node();
  Status sent = co_await bulk_.settle();
  if (sent.ok() && !buffer_.empty()) sent = co_await bulk_.spill();
  if (!sent.ok()) co_return state_.fail_commit(std::move(sent));
  commit_tried_ = true;
  state_.enter(Phase::kCommitting);
  CommitWork work = commit_work();
  std::vector<Bytes> staged_locks = work.locked_reads;
  std::vector<range::RunRef> laid = bulk_.runs().laid();
  // The runs keep others from these keys. So this proof only asks each of their ranges whether it
  // still had all tombstones since `began` when it checked the bases (safety: online-fill).
  for (size_t i = 0; state_.options.began && i < laid.size(); ++i)
    work.reads.push_back({KeySpan::point(laid[i].first), state_.options.began});
  BulkCommitter committer(channel_, std::move(work), std::move(laid));
  Status s = co_await committer.run();
  state_.enter(Phase::kOpen);
  if (s.code() == StatusCode::kAmbiguous) {
    // The record decides, and whoever meets the runs asks it.
    node.counters.ambiguous.add();
    runs_ended_ = true;
    co_await rollback();
    co_return s;
  }
  if (!s.ok()) co_return state_.fail_commit(std::move(s));
  commit_ts_ = committer.commit_ts();
  runs_ended_ = true;
  TxnEnd end = take_end(commit_ts_, committer.attempt(), std::move(staged_locks));
  co_await end_behind(finish_commit(&node, std::move(end)));
  node.counters.committed.add();
  (void)node.sender.clock().update(commit_ts_);
  co_await rollback();
  co_return Status();
}

bool TransactionImpl::try_commit() {
  if (!state_.is(Phase::kOpen) || has_writes() || has_locks() || has_guessed() ||
      tracker_.has_older_look())
    return false;
  commit_ts_ = channel_.header.read_ts;
  state_.enter(Phase::kEnded);
  channel_.node().open.erase(channel_.header.id);
  state_.ticket.release();
  return true;
}

Task<void> TransactionImpl::rollback() {
  if (state_.is(Phase::kEnded)) co_return;
  CHECK(!state_.is(Phase::kCommitting) && !is_borrowed_);
  state_.enter(Phase::kEnded);
  channel_.node().open.erase(channel_.header.id);
  buffer_.clear();
  state_.ticket.release();
  if (bulk_.has_runs() && !runs_ended_) {
    TxnEnd end = take_end();
    co_await end_behind(abandon_runs(&channel_.node(), std::move(end)));
    co_return;
  }
  if (!locks_.any()) co_return;
  TxnEnd end = take_end();
  Task<void> let_go = unlock(&channel_.node(), std::move(end.header), std::move(end.locked));
  if (runtime::on_store_core() && !locks_.has_names()) {
    co_await end_behind(std::move(let_go));
    co_return;
  }
  // From a session reactor the answer could overtake the release, and a client's next NOWAIT or SKIP
  // LOCKED would still meet the locks.
  co_await wait_at_most(locks_.has_names() ? kNamedUnlockPatience : kUnlockPatience,
                        std::move(let_go));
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
