// How a transaction that outgrows its buffer writes: sorted runs (run_writer), and its COMMIT.
#include "base/mark.h"
#include "range/interleaving.h"
#include "range/keys.h"
#include "runtime/memory_pressure.h"
#include "txn/bulk_committer.h"
#include "txn/ender.h"
#include "txn/retry.h"
#include "txn/transaction_impl.h"

namespace quorate::txn {

using runtime::Task;
using storage::RunRow;

std::pair<Bytes, Bytes> TransactionImpl::taken() const {
  return {range::keys::index_form(runs_.taken().first), runs_.taken().second};
}

Status TransactionImpl::load(BytesView key, BytesView value, bool must_be_absent) {
  return load_row({key, value, false, must_be_absent, std::nullopt});
}

Status TransactionImpl::load_from(BytesView key, BytesView value, Timestamp base) {
  return load_row({key, value, false, false, base});
}

Status TransactionImpl::load_row(RunRow row) {
  Bytes stored;
  if (range::keys::in_index_form(row.key)) row.key = stored = range::keys::stored_key(row.key);
  RETURN_IF_ERROR(may_write(row.key));
  loading_ = true;
  return pile(row);
}

// With an empty buffer, this is as if each write were spilled at once (safety: streamed-writes). Below
// SERIALIZABLE a spill also hands its rows' locks over.
void TransactionImpl::stream_writes(TableId table) {
  if (!runs_.active() || !buffer_.empty() || options_.isolation != Isolation::kSerializable) return;
  MARK("txn: a statement writes straight into runs");
  streamed_ = range::keys::table_prefix(table);
}

Status TransactionImpl::pile(const RunRow& row) {
  RETURN_IF_ERROR(buffer_.check_sizes(row.key, row.value));
  // Rows that wait have offsets of 32 bits.
  if (runs_.bytes() > size_t{1} << 30)
    return resource_exhausted("transaction exceeds the write buffer limit", sqlstate::kOutOfMemory);
  RETURN_IF_ERROR(runtime::claim_room_for_writes(buffer_.claim(), runs_.bytes(),
                                                 row.key.size() + row.value.size()));
  runs_.add(row);
  return Status();
}

bool TransactionImpl::needs_relief() const {
  return runs_.full() || buffer_.bytes() > channel_.node().options.spill_bytes;
}

Task<Status> TransactionImpl::relieve() {
  if (!needs_relief()) co_return Status();
  const size_t spill_bytes = channel_.node().options.spill_bytes;
  Status ready = usable(true);
  if (!ready.ok()) co_return ready;
  // Rows of earlier statements come before those that are loaded.
  if (buffer_.bytes() > spill_bytes || (loading_ && !buffer_.empty())) {
    Status spilled = co_await spill();
    if (!spilled.ok()) co_return fail(std::move(spilled));
  }
  Status sent = co_await runs_.send(false, &buffer_);
  co_return fail(std::move(sent));
}

Task<Status> TransactionImpl::settle() {
  const bool overtakes =
      channel_.node().options.bugs.has<"stream_passes_buffer">() && !streamed_.empty();
  const uint64_t fixed = overtakes ? 1 : 0;
  streamed_.clear();
  if (runs_.empty()) co_return Status();
  Status ready = usable(true);
  if (!ready.ok()) co_return ready;
  if (!buffer_.empty()) {
    Status spilled = co_await spill();
    if (!spilled.ok()) co_return fail(std::move(spilled));
  }
  Status sent = co_await runs_.send(true, &buffer_, fixed);
  co_return fail(std::move(sent));
}

// Everything that is buffered becomes runs. What waits in the piles of a load has not been numbered
// yet, so that it counts as later.
Task<Status> TransactionImpl::spill() {
  RunWriter::Piles loaded = runs_.take_piles();
  runtime::Executor& executor = channel_.node().sender.executor();
  const size_t step = channel_.node().options.commit_rows_max;
  const auto add = [this](const Bytes& key, const WriteBuffer::Version& v,
                          std::optional<Timestamp> base) {
    auto locked = locked_keys_.find(key);
    if (locked != locked_keys_.end() && locked->second.mode() != LockMode::kKeyShared)
      base = locked->second.version;
    runs_.add({key, v.value, v.deleted, false, base});
    if (locked == locked_keys_.end()) return;
    const Timestamp locked_at = relied_on_since(locked->second);
    if (locked_at && locked->second.mode() != LockMode::kKeyShared) runs_.add_lock(key, locked_at);
    // The run is the lock from now on.
    locked_bytes_ -= key.size() + 64;
    locked_keys_.erase(locked);
  };
  uint64_t above = 0;
  const bool large = buffer_.bytes() > RunWriter::kOwnStepBytes;
  for (uint64_t last : buffer_.parts()) {
    if (large) co_await runtime::yield(executor);
    while ((above = buffer_.each_of_part(above, last, step, add)) < last)
      co_await runtime::yield(executor);
    if (large) co_await runtime::yield(executor);
    Status sent = co_await runs_.send(true, &buffer_, last);
    if (!sent.ok()) co_return sent;
  }
  while (buffer_.forget_writes(step)) co_await runtime::yield(executor);
  runs_.put_back(std::move(loaded));
  co_return Status();
}

// Whoever takes the transaction for dead aborts its record before he drops the first of its runs:
// while the record stands, all that was sent was there to be read.
Task<Status> TransactionImpl::confirm_runs() {
  Result<range::TxnRecord> record =
      co_await read_record(channel_.node(), channel_.header, channel_.trace);
  if (!record.ok()) co_return fail(record.status());
  // Of a record that was aborted and collected nothing is told: no attempt.
  if (record->status == range::TxnStatus::kPending && record->attempt) co_return Status();
  MARK("txn: a bulk transaction reads and finds itself aborted");
  co_return fail(aborted("the transaction was aborted by another one")
                     .with_detail("Its coordinator's heartbeat timed out.")
                     .with_hint("The transaction might succeed if retried."));
}

void TransactionImpl::undo_runs_above(uint64_t mark) {
  streamed_.clear();
  runs_.clear();
  if (channel_.node().options.bugs.has<"undone_runs_stay">()) return;
  if (runs_.sent_after(mark)) {
    MARK("txn: runs are undone to a savepoint");
    channel_.header.own.undone.emplace_back(mark + 1, buffer_.sequence());
    // What was locked since may have been a row of these runs, with no version of its own.
    for (auto at = locked_keys_.begin(); at != locked_keys_.end();) {
      const bool undone = at->second.sequence > mark;
      if (undone) locked_bytes_ -= at->first.size() + 64;
      at = undone ? locked_keys_.erase(at) : std::next(at);
    }
  }
}

// An ordinary commit is evaluated in one step of the store, so one of many rows goes as runs. Those
// commit at the present time. If reads have changed by now, only an ordinary commit can succeed.
Task<bool> TransactionImpl::commits_as_runs() {
  ReadSet& proved = options_.isolation == Isolation::kSerializable ? reads_ : checks_;
  std::vector<range::ReadSpan> reads = proved.reads();
  const Timestamp now = channel_.node().sender.clock().now();
  const Status unchanged = co_await refresher_.prove(std::move(reads), now, channel_.token);
  MARK_IF(!unchanged.ok(), "txn: a large commit stays whole since its reads have changed");
  co_return unchanged.ok();
}

Task<Status> TransactionImpl::commit_bulk() {
  NodeParts& node = channel_.node();
  Status sent = co_await settle();
  if (sent.ok() && !buffer_.empty()) sent = co_await spill();
  if (!sent.ok()) {
    (void)fail(sent);
    state_ = State::kFailed;
    failure_ = sent;
    co_return sent;
  }
  commit_tried_ = true;
  state_ = State::kCommitting;
  CommitWork work = commit_work();
  std::vector<Bytes> staged_locks = work.locked_reads;
  std::vector<range::RunRef> laid = runs_.laid();
  // The runs keep others from these keys. So this proof only asks each of their ranges whether it
  // still had all tombstones since `began` when it checked the bases (safety: online-fill).
  for (size_t i = 0; options_.began && i < laid.size(); ++i)
    work.reads.push_back({KeySpan::point(laid[i].first), options_.began});
  BulkCommitter committer(channel_, std::move(work), std::move(laid));
  Status s = co_await committer.run();
  state_ = State::kOpen;
  if (s.code() == StatusCode::kAmbiguous) {
    // The record decides, and whoever meets the runs asks it.
    node.counters.ambiguous.add();
    runs_ended_ = true;
    co_await rollback();
    co_return s;
  }
  if (!s.ok()) {
    (void)fail(s);
    state_ = State::kFailed;
    failure_ = s;
    co_return s;
  }
  commit_ts_ = committer.commit_ts();
  runs_ended_ = true;
  TxnEnd end = end_of(commit_ts_, committer.attempt(), std::move(staged_locks));
  locked_ranges_.clear();
  co_await end_behind(finish_commit(&node, std::move(end)));
  node.counters.committed.add();
  (void)node.sender.clock().update(commit_ts_);
  co_await rollback();
  co_return Status();
}

}  // namespace quorate::txn
