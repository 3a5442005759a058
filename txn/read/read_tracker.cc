#include "txn/read/read_tracker.h"

#include "base/ordered_encoding.h"
#include "range/keys.h"
#include "txn/bulk/run_writer.h"
#include "txn/read/read_kinds.h"

namespace quorate::txn {

using range::RowSet;

namespace {

bool is_peeked(const ReadOptions& options, const RowSet& rows, size_t row) {
  return options.wait == WaitPolicy::kPeek ||
         (options.scope == LockScope::kAbsent && rows.present(row));
}

range::ReadSpan read_of(KeySpan span, const ReadOptions& options, Timestamp at) {
  range::ReadSpan read{std::move(span), at, options.columns, options.stored};
  if (options.tests != nullptr) read.tests = *options.tests;
  return read;
}

// Of a plain get. Unlike the set's own joining of points, this keeps the reader's tests.
bool note_hull(const RowSet& rows, const ReadOptions& options, Timestamp at, ReadSet* reads) {
  BytesView first = rows.key(0), last = first;
  for (size_t i = 1; i < rows.size(); ++i) {
    if (rows.key(i) > last)
      last = rows.key(i);
    else
      first = std::min(first, rows.key(i));
  }
  if (RunWriter::index_of(first) != RunWriter::index_of(last)) return false;
  reads->add(read_of({Bytes(first), key_successor(last)}, options, at));
  return true;
}

}  // namespace

// A block keeps its lock on the catalog, and on its transaction number, to its end.
bool is_undoable(const WriteBuffer& buffer, BytesView key) {
  if (!buffer.has_savepoints()) return false;
  return !range::keys::is_vital(key) ||
         key.starts_with(range::keys::table_prefix(range::keys::kObjectLocksTable));
}

ReadTracker::ReadTracker(const TxnState& state, const TxnChannel& channel,
                         const WriteBuffer& buffer)
    : state_(state),
      channel_(channel),
      buffer_(buffer),
      reads_(limits::kTxnReadSpansMax, limits::kTxnReadBytesMax),
      checks_(limits::kTxnReadSpansMax, limits::kTxnReadBytesMax),
      looked_(limits::kTxnReadSpansMax, limits::kTxnReadBytesMax) {}

bool ReadTracker::remembers() const {
  if (state_.options.as_of) return false;
  // A read-only snapshot too may have to move at any time: past a table's new storage.
  if (!state_.is_read_committed()) return true;
  // Otherwise only so that the read timestamp can move: by a lock, or out of uncertainty.
  return !state_.options.read_only || channel_.header.read_ts < channel_.header.uncertainty;
}

bool ReadTracker::is_unnoted(const ReadOptions& options) const {
  if (options.postpone == Postpone::kIfRemote &&
      channel_.node().options.bugs.has<"fetched_unnoted">())
    return true;
  return (only_looks(options) && options.look == nullptr) || is_rehearsed(options) ||
         !options.remembered;
}

// Below SERIALIZABLE, the reads that check a constraint are still refreshed at commit.
bool ReadTracker::refreshes_check(const ReadOptions& options) const {
  if (channel_.node().options.bugs.has<"checks_unproved">()) return false;
  return options.check && !state_.is_serializable() && !state_.options.read_only;
}

void ReadTracker::note_point(const RowSet& rows, size_t row, const ReadOptions& options,
                             Timestamp at) {
  if (is_unnoted(options) || options.scope == LockScope::kExtent) return;
  const BytesView key = rows.key(row);
  if (only_looks(options))
    return options.look->reads.add(read_of(KeySpan::point(key), options, at));
  if (is_peeked(options, rows, row)) {
    if (options.check && rows.present(row) && !state_.is_read_committed())
      reads_.add_point(key, options.columns, options.stored, at);
    return;
  }
  // At READ COMMITTED a lock shows the newest version: what was seen holds from there on.
  if (takes_lock(options)) at.forward(rows.ts(row));
  // Tests cost far more than a point. A transaction that is not interactive is run again unnoticed.
  if (remembers() && options.tests != nullptr && state_.options.interactive)
    reads_.add({KeySpan::point(key), at, options.columns, options.stored, false, *options.tests});
  else if (remembers())
    reads_.add_point(key, options.columns, options.stored, at);
  // The commit verifies an exclusive lock by itself, and among very many checks none is joined with it.
  if (refreshes_check(options) && !(is_exclusive(options.lock) && is_locked(options, rows, row)))
    note_check({KeySpan::point(key), at, options.columns, options.stored});
}

// So many reads would be joined with their neighbours anyway (read_set.h), at a higher price.
bool ReadTracker::note_as_span(const RowSet& rows, const ReadOptions& options, Timestamp at) {
  constexpr size_t kRowsLeast = 64;
  if (rows.size() < kRowsLeast || is_unnoted(options) || refreshes_check(options) || !remembers())
    return false;
  if (only_looks(options)) return note_hull(rows, options, at, &options.look->reads);
  if (options.lock == LockMode::kNone) {
    return reads_.size() + rows.size() > limits::kTxnReadSpansMax / 2 &&
           note_hull(rows, options, at, &reads_);
  }
  if (!locks_rows(options) || options.wait == WaitPolicy::kSkipLocked) return false;
  const BytesView first = rows.key(0), last = rows.key(rows.size() - 1);
  // Other tables lie between partitions.
  if (RunWriter::index_of(first) != RunWriter::index_of(last)) return false;
  if ((batched_reads_ += rows.size()) <= 4 * limits::kTxnReadSpansMax) return false;
  for (size_t i = 0; i < rows.size(); ++i)
    if (rows.ts(i) > at || (i > 0 && rows.key(i) <= rows.key(i - 1))) return false;
  reads_.add_span({Bytes(first), key_successor(last)}, options.columns, options.stored, at);
  return true;
}

void ReadTracker::note_span(KeySpan span, const ScanOptions& options, Timestamp at) {
  if (is_unnoted(options)) return;
  range::ReadSpan read = read_of(std::move(span), options, at);
  if (only_looks(options)) return options.look->reads.add(std::move(read));
  if (refreshes_check(options)) note_check(read);
  if (remembers()) reads_.add(std::move(read));
}

void ReadTracker::note_check(range::ReadSpan read) {
  if (is_undoable(buffer_, read.span.start))
    savepoint_log_.add_check(buffer_.sequence(), std::move(read));
  else
    checks_.add(std::move(read));
}

std::shared_ptr<Look> ReadTracker::begin_look() {
  if (state_.is_read_committed() || state_.options.as_of) return nullptr;
  collect_closed_looks();
  if (!first_look_) first_look_ = channel_.header.read_ts;
  const VersionGate* gate = channel_.node().options.gate;
  auto look = std::make_shared<Look>(gate == nullptr || gate->active(range::kArrivalProofs));
  if (!channel_.node().options.bugs.has<"look_forgotten">()) looks_.push_back(look);
  return look;
}

void ReadTracker::collect_closed_looks() {
  std::erase_if(looks_, [this](const std::shared_ptr<Look>& look) {
    if (look->is_closed()) look->add_to(&looked_);
    return look->is_closed();
  });
}

void ReadTracker::adopt_looks() {
  if (!first_look_) return;
  collect_closed_looks();
  for (range::ReadSpan& read : looked_.reads()) reads_.add(std::move(read));
  looked_.clear();
}

void ReadTracker::keep_reads_as_checks() {
  for (range::ReadSpan& read : reads_.reads()) note_check(std::move(read));
  checked_at_.forward(channel_.header.read_ts);
}

void ReadTracker::forget_checks_from(Timestamp from) {
  checks_.forget_from(from);
  savepoint_log_.forget_checks_from(from);
}

void ReadTracker::clear() {
  reads_.clear();
  checks_.clear();
  batched_reads_ = 0;
  looks_.clear();
  looked_.clear();
  first_look_ = Timestamp();
}

void ReadTracker::close_looks() {
  for (const std::shared_ptr<Look>& look : looks_) look->close();
  adopt_looks();
}

void ReadTracker::prepare_commit() {
  savepoint_log_.flush();
  close_looks();
  if (checked_at_ && state_.is_serializable())
    for (range::ReadSpan& read : checks_.reads()) reads_.add(std::move(read));
}

}  // namespace quorate::txn
