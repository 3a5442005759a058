#include "range/serve/commit_parts.h"

#include "base/mark.h"
#include "range/check_rule.h"
#include "range/keys.h"
#include "range/serve/commit_queue.h"

namespace quorate::range {
namespace {

using runtime::Task;
using storage::Keyspace;

constexpr runtime::Duration kAskPauseFirst = std::chrono::milliseconds(5);
constexpr runtime::Duration kAskPauseMost = std::chrono::milliseconds(200);
// An idle range removes its spent records by an entry of their own after this time.
constexpr runtime::Duration kRemovalDelay = std::chrono::seconds(1);

// The latch on a transaction record also keeps garbage collection and splits away.
std::vector<Latch> latches_of(const PartRecord& record) {
  std::vector<Latch> out;
  for (const Bytes& key : record.keys)
    out.push_back(Latch::key(LatchSpace::kRows, LatchMode::kWrite, key, record.commit_ts));
  out.push_back(Latch::key(LatchSpace::kRecords, LatchMode::kWrite,
                           txn_record_key(record.anchor, record.txn), Timestamp()));
  return out;
}

}  // namespace

Bytes encode_part_head(const TxnId& txn, Timestamp commit_ts, Timestamp stamp) {
  Bytes out;
  Encoder encoder(out);
  encoder(PartRecord().format, txn, commit_ts, stamp);
  return out;
}

Bytes encode_part_body(BytesView anchor, std::span<const RowWrite> writes,
                       std::span<const OtherPart> others) {
  constexpr size_t kHeadBytesMax = 48, kBesideKeyBytes = 4;
  size_t bytes = kHeadBytesMax + anchor.size();
  for (const RowWrite& w : writes) bytes += w.key.size() + kBesideKeyBytes;
  for (const OtherPart& other : others) bytes += other.range_start.size() + kBesideKeyBytes;
  Bytes out;
  out.reserve(bytes);
  Encoder encoder(out);
  const auto put_key = [&](BytesView key) {
    encoder.varint(key.size());
    out.append(key);
  };
  put_key(anchor);
  encoder.varint(writes.size());
  for (const RowWrite& w : writes) put_key(w.key);
  encoder.varint(others.size());
  for (const OtherPart& other : others) {
    put_key(other.range_start);
    encoder(other.term);
  }
  return out;
}

void write_part_record(RangeId range, Term term, Timestamp stamp, BytesView key, BytesView record,
                       storage::WriteBatch& out) {
  constexpr size_t kBesideRecordBytes = 64;
  out.reserve_more(record.size() + kBesideRecordBytes);
  out.put(Keyspace::kRange, key, record);
  out.put(Keyspace::kRange, keys::newest_part_key(range, term), encode(stamp));
}

CommitParts::CommitParts(Lease& lease, ConflictResolver& resolver)
    : lease_(lease), resolver_(resolver), tasks_(lease.executor) {
  health_ = load();
}

Status CommitParts::load() {
  const std::unique_ptr<storage::ReadView> view = lease_.context.engine().view();
  const Bytes prefix =
      keys::range_record_key(lease_.context.descriptor().id, keys::RangeRecord::kPart);
  auto it = view->plains(Keyspace::kRange, KeySpan::prefix(prefix));
  for (; it->valid(); it->next()) {
    PartRecord record;
    RETURN_IF_ERROR(decode(it->value(), record));
    MARK("range: a lease begins with a part in doubt");
    Latches::Guard guard = lease_.latches.enqueue(latches_of(record), record.txn);
    if (lease_.planted.has<"part_unlatched">()) guard.release();
    decide(Bytes(it->key()), std::move(record), std::move(guard));
  }
  return it->status();
}

void CommitParts::close() { cancel_.cancel(unavailable("lease was lost")); }

Evaluation CommitParts::evaluation(const TxnHeader& txn) {
  return {.context = lease_.context,
          .state = lease_.state,
          .planted = lease_.planted,
          .txn = txn,
          .read_ts = txn.read_ts};
}

// To overwrite a spent record costs each replica much less than to remove it and add another.
Bytes CommitParts::take_record_key(Timestamp stamp) {
  std::vector<Bytes>& spent = lease_.state.spent_parts;
  if (lease_.planted.has<"part_key_shared">()) stamp = Timestamp();
  if (spent.empty() || !lease_.context.is_active(kReusedPartKeys))
    return keys::part_record_key(lease_.context.descriptor().id, stamp);
  MARK("range: a part's record overwrites a spent one");
  Bytes key = std::move(spent.back());
  spent.pop_back();
  return key;
}

void CommitParts::spend(Bytes key) {
  if (lease_.closed) return;
  lease_.state.spent_parts.push_back(std::move(key));
  if (spends_++ == 0) tasks_.spawn(remove_spent_later());
}

// While commits keep coming, their entries remove the records.
Task<void> CommitParts::remove_spent_later() {
  for (uint64_t seen = 0; std::exchange(seen, spends_) != spends_;)
    (void)co_await runtime::sleep_for(lease_.executor, kRemovalDelay, cancel_.token());
  spends_ = 0;
  if (lease_.closed || lease_.state.spent_parts.empty()) co_return;
  storage::WriteBatch writes;
  for (const Bytes& key : std::exchange(lease_.state.spent_parts, {}))
    writes.remove(Keyspace::kRange, key);
  (void)co_await propose(writes);  // else the next lease decides them again
}

void CommitParts::decide(Bytes key, PartRecord record, Latches::Guard guard) {
  CHECK_RULE("all-parts", lease_.planted, guard.valid());
  if (guard.valid()) guard.keep_if_dropped();
  guard.forget_batch();
  if (lease_.closed) return;
  ++undecided_;
  tasks_.spawn(settle(std::move(key), std::move(record), std::move(guard)));
}

// It need not wait for `guard`: only records of committed parts can be ahead of it.
Task<void> CommitParts::settle(Bytes key, PartRecord record, Latches::Guard guard) {
  for (auto pause = kAskPauseFirst; !lease_.closed; pause = std::min(2 * pause, kAskPauseMost)) {
    const Result<bool> whole = co_await all_applied(record);
    if (lease_.closed) break;
    Status ended = whole.status();
    if (whole.ok() && !*whole && !lease_.planted.has<"part_never_undone">()) {
      ended = co_await undo(key, record);
    } else if (whole.ok()) {
      MARK("range: a part in doubt is committed");
      spend(key);
    }
    if (ended.ok()) {
      guard.release();
      --undecided_;
      break;
    }
    if (ended.code() == StatusCode::kCorruption && whole.ok()) health_ = ended;
    (void)co_await runtime::sleep_for(lease_.executor, pause, cancel_.token());
  }
}

// False if one range says no, even if another does not answer.
Task<Result<bool>> CommitParts::all_applied(const PartRecord& record) {
  std::vector<Task<Result<bool>>> asked;
  for (const PartRecord::Other& other : record.others) {
    const QueryPartRequest query{other.range_start, other.term, record.stamp};
    asked.push_back(resolver_.part_applied(query, cancel_.token()));
  }
  const std::vector<Result<bool>> answers =
      co_await runtime::when_all(lease_.executor, std::move(asked));
  Result<bool> out = true;
  for (const Result<bool>& answer : answers) {
    if (answer.ok() && !*answer) co_return false;
    if (!answer.ok()) out = answer;
  }
  co_return out;
}

// The rows before are still there: no collection has passed the latches since the part was written.
Task<Status> CommitParts::undo(const Bytes& record_key, const PartRecord& record) {
  MARK("range: a part in doubt is undone");
  storage::WriteBatch writes;
  {
    const std::unique_ptr<storage::ReadView> view = lease_.context.engine().view();
    for (const Bytes& key : record.keys) {
      CO_ASSIGN_OR_RETURN(const auto before, view->get(key, record.commit_ts.prev()));
      if (before && !before->deleted)
        writes.put_version(key, record.commit_ts, before->value);
      else
        writes.delete_version(key, record.commit_ts);
    }
  }
  // A staging of the same transaction must not take these versions for its own.
  lease_.state.recent.disown(record.txn);
  // Another copy of the commit may still come: it fails like the first.
  if (!record.anchor.empty()) {
    TxnRecord aborted;
    aborted.status = TxnStatus::kAborted;
    aborted.attempt = aborted.heartbeat = record.stamp;
    writes.put(Keyspace::kTxnRecord, txn_record_key(record.anchor, record.txn), encode(aborted));
  }
  writes.remove(Keyspace::kRange, record_key);
  co_return co_await propose(writes);
}

Task<Status> CommitParts::propose(storage::WriteBatch& writes) {
  Command command;
  command.lease_term = lease_.context.lease(Timestamp()).term;
  command.operations = writes.take_bytes();
  return lease_.queue.propose(lease_, std::move(command));
}

}  // namespace quorate::range
