#include "txn/held_locks.h"

#include "base/mark.h"
#include "txn/read/read_kinds.h"

namespace quorate::txn {
namespace {

// A range compares each lock of an extent with all of its group. Further ones only wait.
constexpr size_t kExtentLocksMax = 1024;

// See records_at_serializable().
constexpr size_t kEveryPromisedRowMax = 1024;

// Every lock and intent holds a copy of the anchor.
bool is_long_anchor(BytesView key) { return key.size() > limits::kShortKeyBytesMax + 1; }

size_t locked_row_bytes(BytesView key) { return key.size() + 64; }

}  // namespace

void HeldLocks::begin_statement() {
  if (!last_promise_) return;
  const auto& node = channel_.node().options;
  if ((node.gate == nullptr || node.gate->active(range::kLockProofs)) &&
      !node.bugs.has<"lock_taken_again">())
    channel_.header.lock_floor = last_promise_.next();
}

void HeldLocks::note_sent(RangeId range, const KeySpan& range_span, BytesView first_key,
                          LockMode lock) {
  if (is_exclusive(lock) && channel_.header.anchor.empty() && !is_long_anchor(first_key) &&
      !is_lock_name(first_key))
    channel_.header.anchor.assign(first_key);
  for (const auto& [known, span] : ranges_) {
    if (known == range && span.contains(range_span)) return;
  }
  ranges_.emplace_back(range, range_span);
}

void HeldLocks::log(BytesView key) {
  if (is_undoable(buffer_, key)) log_.add_lock(buffer_.sequence(), KeySpan::point(key));
}

void HeldLocks::log(const KeySpan& span) {
  if (is_undoable(buffer_, span.start)) log_.add_lock(buffer_.sequence(), span);
}

Status HeldLocks::note_locked(const range::RowSet& rows, size_t row, const ReadOptions& options,
                              bool has_runs) {
  if (state_.is_serializable() && !options.promised && rows_.empty()) return Status();
  if (!is_locked(options, rows, row)) return Status();
  // A large load may refer to any number of its own rows. The commit proves the check itself.
  if (options.check && options.lock == LockMode::kKeyShared && has_runs) return Status();
  const BytesView key = rows.key(row);
  const auto at = rows_.lower_bound(key);
  const bool promised = options.promised && (rows.present(row) || is_lock_name(key));
  if (promised) last_promise_.forward(channel_.header.lock_time());
  if (at != rows_.end() && at->first == key) {
    at->second.promised |= promised;
    return note_locked_again(at, rows.ts(row), rows.present(row), options.lock);
  }
  if (state_.is_serializable() && !(promised && records_at_serializable(rows, row)))
    return Status();
  const Bytes& anchor = channel_.header.anchor;
  const size_t anchors = is_long_anchor(anchor) ? rows_.size() * anchor.size() / 8 : 0;
  if (bytes_ + anchors + locked_row_bytes(key) > limits::kTxnLockedBytesMax)
    return resource_exhausted("transaction holds too many row locks", sqlstate::kOutOfMemory);
  bytes_ += locked_row_bytes(key);
  rows_.emplace_hint(at, key,
                     Row{rows.ts(row),
                         {options.lock, buffer_.statement()},
                         buffer_.sequence(),
                         rows.present(row),
                         channel_.header.read_ts,
                         channel_.header.lock_time(),
                         promised});
  return Status();
}

// A range loses all its locks at once. So of very many rows, the first and the last that it has locked
// for one request stand for those in between.
bool HeldLocks::records_at_serializable(const range::RowSet& rows, size_t row) const {
  return rows_.size() < kEveryPromisedRowMax || row == 0 || row + 1 == rows.size() ||
         !rows.present(row - 1) || !rows.present(row + 1);
}

Status HeldLocks::note_locked_again(Rows::iterator at, Timestamp version, bool present,
                                    LockMode mode) {
  Row& locked = at->second;
  // Others may change what is not the key of a row that is locked FOR KEY SHARE.
  if (locked.mode() == LockMode::kKeyShared && mode != LockMode::kKeyShared &&
      locked.present == present) {
    locked.version = version;
  }
  locked.modes.add(mode, buffer_.statement());
  if (locked.mode() == LockMode::kKeyShared) return Status();
  // A tombstone may have been collected meanwhile.
  if (locked.version == version || (!locked.present && version == Timestamp())) return Status();
  if (channel_.node().options.bugs.has<"write_past_lost_lock">()) {
    locked.version = version;
    locked.read_ts = channel_.header.read_ts;
    locked.since = channel_.header.lock_time();  // or the commit would notice the gap
    return Status();
  }
  MARK("txn: a lock was lost and its row has changed");
  lost_ = true;
  if (channel_.obstacle != nullptr) channel_.obstacle->key = at->first;
  return state_.fail(lock_lost(at->first));
}

void HeldLocks::limit_extent_locks(size_t count, ReadOptions* options) {
  if (extent_locks_ >= kExtentLocksMax) options->wait = WaitPolicy::kPass;
  if (takes_lock(*options)) extent_locks_ += count;
}

bool HeldLocks::holds(BytesView key, LockMode mode) const {
  const auto at = rows_.find(key);
  return at != rows_.end() && at->second.mode() >= mode;
}

bool HeldLocks::has_names() const {
  if (!last_promise_) return false;
  const auto at = rows_.lower_bound(named_locks_prefix());
  return at != rows_.end() && is_lock_name(at->first);
}

bool HeldLocks::has_promised(BytesView key) const {
  const auto at = rows_.find(key);
  return at != rows_.end() && at->second.promised;
}

// What a later snapshot has read may rest on the lock, as a sum of a locked parent's children does.
Timestamp HeldLocks::relied_on_since(const Row& row) const {
  const bool relied_on = state_.is_read_committed() && row.read_ts < snapshot_.latest();
  return relied_on || row.promised ? row.since : Timestamp();
}

void HeldLocks::add_to(CommitWork* work) const {
  for (const auto& [key, locked] : rows_) {
    const Timestamp locked_at = relied_on_since(locked);
    // What was written comes from the row as it was locked, whatever a later statement has seen,
    // or whether it looked. A key is one or the other: both would be staged, one over the other.
    const auto write = std::ranges::lower_bound(work->writes, key, {}, &range::RowWrite::key);
    if (write == work->writes.end() || write->key != key) {
      work->locked_reads.push_back(key);
      work->reads_locked_at.push_back(locked_at.packed);
    } else if (locked.mode() != LockMode::kKeyShared &&
               !channel_.node().options.bugs.has<"half_row">()) {
      write->base = locked.version;
      write->locked_at = locked_at;
    }
  }
  if (std::ranges::all_of(work->reads_locked_at, std::logical_not<>()))
    work->reads_locked_at.clear();
  work->floor = floor_;
}

std::vector<range::HeldLock> HeldLocks::promised() const {
  std::vector<range::HeldLock> out;
  for (const auto& [key, locked] : rows_)
    if (locked.promised) out.push_back({key, locked.since});
  return out;
}

std::optional<HeldLocks::Handed> HeldLocks::hand_to_run(BytesView key) {
  const auto at = rows_.find(key);
  if (at == rows_.end()) return std::nullopt;
  std::optional<Handed> handed;
  if (at->second.mode() != LockMode::kKeyShared)
    handed = Handed{at->second.version, relied_on_since(at->second)};
  erase(at);
  return handed;
}

HeldLocks::Rows::iterator HeldLocks::erase(Rows::iterator at) {
  bytes_ -= locked_row_bytes(at->first);
  return rows_.erase(at);
}

std::vector<KeySpan> HeldLocks::range_spans() const {
  std::vector<KeySpan> spans;
  for (const auto& [range, span] : ranges_) spans.push_back(span);
  return spans;
}

range::UndoneLocks HeldLocks::undo_since(uint64_t mark) {
  range::UndoneLocks undone;
  undone.spans = log_.rollback_to(mark);
  undone.savepoint = channel_.node().options.bugs.has<"older_locks_released">() ? 0 : mark;
  for (const KeySpan& span : undone.spans) {
    auto at = rows_.lower_bound(span.start);
    while (at != rows_.end() && span.contains(at->first)) {
      at->second.modes.rollback_to(undone.savepoint);
      at = at->second.mode() == LockMode::kNone ? erase(at) : std::next(at);
    }
  }
  return undone;
}

void HeldLocks::forget_rows_above(uint64_t sequence) {
  for (auto at = rows_.begin(); at != rows_.end();)
    at = at->second.sequence > sequence ? erase(at) : std::next(at);
}

void HeldLocks::serialize(Encoder& out) {
  out(bytes_, extent_locks_, floor_, last_promise_, lost_, rows_.size());
  for (const auto& [key, row] : rows_) out(key, row);
}

void HeldLocks::serialize(Decoder& in) {
  rows_.clear();
  size_t count = 0;
  for (in(bytes_, extent_locks_, floor_, last_promise_, lost_, count); count > 0 && in.ok();
       --count) {
    Bytes key;
    in(key);
    in(rows_[std::move(key)]);
  }
}

void HeldLocks::clear() {
  ranges_.clear();
  rows_.clear();
  bytes_ = extent_locks_ = 0;
  lost_ = false;
  floor_ = last_promise_ = Timestamp();
}

}  // namespace quorate::txn
