// How a transaction reads: own writes first, then the ranges, and what is remembered of it.
#include <algorithm>

#include "base/mark.h"
#include "base/memory.h"
#include "base/ordered_encoding.h"
#include "range/keys.h"
#include "range/large_gets.h"
#include "txn/interleaved_reads.h"
#include "txn/observe_clocks.h"
#include "txn/retry.h"
#include "txn/transaction_impl.h"

namespace quorate::txn {

using range::BatchResponse;
using range::GetRequest;
using range::GetResponse;
using range::Outcome;
using range::Request;
using range::RowSet;
using range::ScanRequest;
using range::ScanResponse;
using runtime::Task;

namespace {

// A range compares each lock of an extent with all of its group. Further ones only wait.
constexpr size_t kExtentLocksMax = 1024;

bool takes_lock(const ReadOptions& options) {
  return options.lock != LockMode::kNone && options.wait != WaitPolicy::kPass &&
         options.wait != WaitPolicy::kPeek;
}

bool is_locked(const ReadOptions& options, const RowSet& rows, size_t row) {
  return takes_lock(options) && options.scope != LockScope::kExtent &&
         options.scope != (rows.present(row) ? LockScope::kAbsent : LockScope::kPresent);
}

bool locks_rows(const ReadOptions& options) {
  return takes_lock(options) &&
         (options.scope == LockScope::kAll || options.scope == LockScope::kPresent);
}

bool is_peeked(const ReadOptions& options, const RowSet& rows, size_t row) {
  return options.wait == WaitPolicy::kPeek ||
         (options.scope == LockScope::kAbsent && rows.present(row));
}

GetRequest get_request(std::vector<Bytes> keys, const ReadOptions& options, ColumnSet columns) {
  return {std::move(keys), columns, options.lock, options.wait, options.scope, options.free_slots};
}

// For a get at SERIALIZABLE that has been moved up to its rows' newest versions. Where it takes no lock
// it reads them there: a busy row would have a still later version each time.
ReadOptions once_raised(ReadOptions options) {
  if (options.wait == WaitPolicy::kPeek) {
    MARK("txn: a peek is not repeated");
    options.lock = LockMode::kNone;
    options.wait = WaitPolicy::kBlock;
  } else if (options.scope == LockScope::kAbsent) {
    options.free_slots = range::kAllColumns;
  }
  return options;
}

// Order matters only to a read that can wait.
bool locks_in_order(const ReadOptions& options) {
  return options.in_order && options.lock != LockMode::kNone && options.wait == WaitPolicy::kBlock;
}

// What a SKIP LOCKED query looks at before it locks: only what it then locks is relied on.
bool only_looks(const ReadOptions& options) {
  return options.lock == LockMode::kNone && options.wait == WaitPolicy::kSkipLocked;
}

// What is passed over was not read.
bool passed_over(const ReadOptions& options, const RowSet& rows, size_t row) {
  return options.lock != LockMode::kNone && options.wait == WaitPolicy::kSkipLocked &&
         !rows.present(row);
}

// No row has such a key.
bool too_long(BytesView key) { return key.size() > limits::kKeyBytesMax; }

// One byte more than any stored key has tells as much as a longer bound.
void shorten_bounds(KeySpan* span) {
  for (Bytes* bound : {&span->start, &span->end})
    if (too_long(*bound)) bound->resize(limits::kKeyBytesMax + 1);
}

// Every lock and intent holds a copy of the anchor.
bool is_long_anchor(BytesView key) { return key.size() > limits::kShortKeyBytesMax + 1; }

// Of all rows of one get. A RowSet has offsets of 32 bits.
Status check_get_bytes(size_t bytes) {
  if (bytes <= size_t{1} << 30) return Status();
  return resource_exhausted("rows that are read together exceed 1 GiB", sqlstate::kOutOfMemory);
}

// The parts were admitted one by one: there may be no room for the whole.
Status try_to_reserve(RowSet& rows, size_t count, size_t bytes) {
  return within_limits(AllocationLimit::kAnySize, [&] {
    rows.reserve(count, bytes);
    return Status();
  });
}

std::vector<Request> one(Request request) {
  std::vector<Request> out;
  out.push_back(std::move(request));
  return out;
}

}  // namespace

Task<Status> TransactionImpl::let_others_run() {
  bytes_since_yield_ = 0;
  co_await runtime::yield(channel_.node().sender.executor());
  co_return channel_.token.status();
}

bool TransactionImpl::own_row(BytesView key, RowSet& out) const {
  if (too_long(key)) {
    out.add_absent(key, Timestamp());
    return true;
  }
  const WriteBuffer::Version* own = buffer_.find(key, buffer_.statement());
  if (own == nullptr) return false;
  if (own->deleted)
    out.add_absent(key, buffer_.base(key));
  else
    out.add(key, own->value, buffer_.base(key));
  return true;
}

// Only an update takes less than the strongest lock.
bool TransactionImpl::needs_stronger_lock(BytesView key, const ReadOptions& options) const {
  if (options.lock != LockMode::kExclusive || !takes_lock(options) ||
      options.scope == LockScope::kAbsent)
    return false;
  if (!buffer_.only_updated(key, buffer_.statement())) return false;
  const auto locked = locked_keys_.find(key);
  return locked == locked_keys_.end() || locked->second.mode() != LockMode::kExclusive;
}

// Not where a rollback to a savepoint may release the lock.
bool TransactionImpl::keeps_rows(const ReadOptions& options) const {
  return options.lock == LockMode::kExclusive && locks_rows(options) &&
         options_.isolation == Isolation::kSerializable && !buffer_.has_savepoints();
}

// The range must keep writers of any column above the read of a row that is kept.
ColumnSet TransactionImpl::columns_to_ask(const ReadOptions& options) const {
  return keeps_rows(options) ? range::kAllColumns : options.columns;
}

bool TransactionImpl::get_kept(std::span<const Bytes> keys, const ReadOptions& options,
                               RowSet* out) {
  const Timestamp at = channel_.header.read_ts;
  if (!locks_rows(options) || runs_.active() || !locked_rows_.get(keys, at, out)) return false;
  // Who locks a row of a system table again wants to know that the lock is still there.
  const auto must_ask = [this](const Bytes& key) {
    return range::keys::is_vital(key) || buffer_.find(key, buffer_.statement()) != nullptr;
  };
  if (std::ranges::any_of(keys, must_ask)) return false;
  MARK("txn: a locked row is read again without its range");
  for (size_t i = 0; i < keys.size(); ++i) note_point(*out, i, options, at);
  return true;
}

bool TransactionImpl::remembers() const {
  if (options_.as_of) return false;
  // A read-only snapshot too may have to move at any time: past a table's new storage.
  if (options_.isolation != Isolation::kReadCommitted) return true;
  // Otherwise only so that the read timestamp can move: by a lock, or out of uncertainty.
  return !options_.read_only || channel_.header.read_ts < channel_.header.uncertainty;
}

// Below SERIALIZABLE, the reads that check a constraint are still refreshed at commit.
bool TransactionImpl::refreshes_check(const ReadOptions& options) {
  if (channel_.node().options.bugs.has<"checks_unproved">()) return false;
  return options.check && options_.isolation != Isolation::kSerializable && !options_.read_only;
}

void TransactionImpl::note_point(const RowSet& rows, size_t row, const ReadOptions& options,
                                 Timestamp at) {
  if (only_looks(options) || options.scope == LockScope::kExtent) return;
  const BytesView key = rows.key(row);
  if (is_peeked(options, rows, row)) {
    if (options.check && rows.present(row) && options_.isolation != Isolation::kReadCommitted)
      reads_.add_point(key, options.columns, options.stored, at);
    return;
  }
  // At READ COMMITTED a lock shows the newest version: what was seen holds from there on.
  if (takes_lock(options)) at.forward(rows.ts(row));
  if (remembers()) reads_.add_point(key, options.columns, options.stored, at);
  // The commit verifies an exclusive lock by itself, and among very many checks none is joined with it.
  if (refreshes_check(options) && !(is_exclusive(options.lock) && is_locked(options, rows, row)))
    note_check({KeySpan::point(key), at, options.columns, options.stored});
}

// So many reads would be joined with their neighbours anyway (read_set.h), at a higher price.
bool TransactionImpl::note_as_span(const RowSet& rows, const ReadOptions& options, Timestamp at) {
  constexpr size_t kRowsLeast = 64;
  if (rows.size() < kRowsLeast || !locks_rows(options) || options.wait == WaitPolicy::kSkipLocked ||
      refreshes_check(options) || !remembers())
    return false;
  const BytesView first = rows.key(0), last = rows.key(rows.size() - 1);
  // Other tables lie between partitions.
  if (RunWriter::index_of(first) != RunWriter::index_of(last)) return false;
  if ((batched_reads_ += rows.size()) <= 4 * limits::kTxnReadSpansMax) return false;
  for (size_t i = 0; i < rows.size(); ++i)
    if (rows.ts(i) > at || (i > 0 && rows.key(i) <= rows.key(i - 1))) return false;
  reads_.add_span({Bytes(first), key_successor(last)}, options.columns, options.stored, at);
  return true;
}

void TransactionImpl::note_span(KeySpan span, const ScanOptions& options, Timestamp at) {
  if (only_looks(options)) return;
  range::ReadSpan read{std::move(span), at, options.columns, options.stored};
  if (options.tests != nullptr) read.tests = *options.tests;
  if (refreshes_check(options)) note_check(read);
  if (remembers()) reads_.add(std::move(read));
}

// A block keeps its lock on the catalog, and on its transaction number, to its end.
bool TransactionImpl::is_undoable(BytesView key) {
  if (!buffer_.has_savepoints()) return false;
  return !range::keys::is_vital(key) ||
         key.starts_with(range::keys::table_prefix(range::keys::kObjectLocksTable));
}

void TransactionImpl::note_check(range::ReadSpan read) {
  if (is_undoable(read.span.start))
    savepoint_log_.add_check(buffer_.sequence(), std::move(read));
  else
    checks_.add(std::move(read));
}

void TransactionImpl::log_lock(BytesView key) {
  if (is_undoable(key)) savepoint_log_.add_lock(buffer_.sequence(), KeySpan::point(key));
}

void TransactionImpl::log_lock(const KeySpan& span) {
  if (is_undoable(span.start)) savepoint_log_.add_lock(buffer_.sequence(), span);
}

void TransactionImpl::note_lock_sent(RangeId range, const KeySpan& range_span, BytesView first_key,
                                     LockMode lock) {
  if (is_exclusive(lock) && channel_.header.anchor.empty() && !is_long_anchor(first_key)) {
    channel_.header.anchor.assign(first_key);
  }
  for (const auto& [known, span] : locked_ranges_) {
    if (known == range && span.contains(range_span)) return;
  }
  locked_ranges_.emplace_back(range, range_span);
}

Status TransactionImpl::note_locked(const RowSet& rows, size_t row, const ReadOptions& options) {
  if (options_.isolation == Isolation::kSerializable || !is_locked(options, rows, row))
    return Status();
  const LockMode mode = options.lock;
  // A large load may refer to any number of its own rows. The commit proves the check itself.
  if (options.check && mode == LockMode::kKeyShared && runs_.active()) return Status();
  const BytesView key = rows.key(row);
  const Timestamp version = rows.ts(row);
  auto at = locked_keys_.lower_bound(key);
  if (at != locked_keys_.end() && at->first == key) {
    Locked& locked = at->second;
    // Others may change what is not the key of a row that is locked FOR KEY SHARE.
    if (locked.mode() == LockMode::kKeyShared && mode != LockMode::kKeyShared &&
        locked.present == rows.present(row)) {
      locked.version = version;
    }
    locked.modes.add(mode, buffer_.statement());
    if (locked.mode() == LockMode::kKeyShared) return Status();
    // A tombstone may have been collected meanwhile.
    if (locked.version == version || (!locked.present && version == Timestamp())) return Status();
    if (channel_.node().options.bugs.has<"write_past_lost_lock">()) {
      locked.version = version;
      locked.read_ts = channel_.header.read_ts;  // or the commit would notice the gap
      return Status();
    }
    MARK("txn: a lock was lost and its row has changed");
    lock_lost_ = true;
    if (channel_.obstacle != nullptr) channel_.obstacle->key = key;
    return fail(lock_lost(key));
  }
  const Bytes& anchor = channel_.header.anchor;
  const size_t anchors = is_long_anchor(anchor) ? locked_keys_.size() * anchor.size() / 8 : 0;
  if (locked_bytes_ + anchors + key.size() + 64 > limits::kTxnLockedBytesMax) {
    return resource_exhausted("transaction holds too many row locks", sqlstate::kOutOfMemory);
  }
  locked_bytes_ += key.size() + 64;
  locked_keys_.emplace_hint(at, key,
                            Locked{version,
                                   {mode, buffer_.statement()},
                                   buffer_.sequence(),
                                   rows.present(row),
                                   channel_.header.read_ts});
  return Status();
}

Task<Status> TransactionImpl::handle(BatchResponse response, int n) {
  switch (response.outcome) {
    case Outcome::kOk:  // the read timestamp moved while it was on its way
      co_return Status();
    case Outcome::kNeedTimestamp:
      co_return co_await raise_for_read(response.need);
    case Outcome::kRangeMismatch:
      MARK("txn: a read's range has changed");
      break;
    case Outcome::kError:
      if (response.error.code() == StatusCode::kDeadlineExceeded &&
          response.error.sqlstate() != sqlstate::kLockNotAvailable) {
        MARK("txn: a read waits longer");
        break;  // patience was over: a lock may be waited for longer
      }
      if (response.error.code() == StatusCode::kAmbiguous) {
        co_return unavailable(response.error.message());  // it only read
      }
      co_return fail(std::move(response.error));
    case Outcome::kNotLeaseholder:
      UNREACHABLE("unexpected not-leaseholder response from the router");
  }
  bool moved = response.outcome == Outcome::kRangeMismatch;
  if (moved && n >= kRegroupsMax)
    co_return unavailable("range lookup did not stabilize during a read");
  NodeParts& node = channel_.node();
  co_return co_await runtime::sleep_for(node.sender.executor(), backoff(n, node.random),
                                        channel_.token);
}

Task<Result<RowSet>> TransactionImpl::get(std::vector<Bytes> keys, ReadOptions options) {
  if (any_attached(keys))
    return read_attached({std::move(keys), options.caller_splits}, options.lock, nullptr);
  if (any_in_index_form(keys)) return get_interleaved(this, std::move(keys), options);
  if (options.scope == LockScope::kExtent) {
    if (extent_locks_ >= kExtentLocksMax) options.wait = WaitPolicy::kPass;
    if (takes_lock(options)) extent_locks_ += keys.size();
  }
  return get_stored(std::move(keys), options);
}

Task<Result<RowSet>> TransactionImpl::get_stored(std::vector<Bytes> keys, ReadOptions options) {
  if (must_yield()) CO_RETURN_IF_ERROR(co_await let_others_run());
  Status ready = usable(options.lock != LockMode::kNone);
  if (!ready.ok()) co_return ready;
  if (RowSet kept; get_kept(keys, options, &kept)) co_return std::move(kept);
  if (!runs_.active()) {
    if (keys.size() == 1 && !needs_stronger_lock(keys[0], options))
      co_return co_await get_one(std::move(keys[0]), options);
    co_return co_await get_many(std::move(keys), options);
  }
  Result<RowSet> rows = RowSet();
  if (keys.empty() || !try_get_stored(keys, options, &*rows))
    rows = co_await get_many(std::move(keys), options);
  if (!rows.ok()) co_return rows.status();
  Status confirmed = co_await confirm_runs();
  if (!confirmed.ok()) co_return confirmed;
  co_return std::move(rows);
}

// Without a wait: see txn/transaction.h.
bool TransactionImpl::try_get(std::span<const Bytes> keys, const ReadOptions& options,
                              RowSet* out) {
  if (any_attached(keys)) return false;
  if (any_in_index_form(keys)) {
    if (!try_get(stored_keys(keys), options, out)) return false;
    to_index_form(out);
    return true;
  }
  // What is read beside own runs is confirmed, which waits.
  if (runs_.active() || !usable(options.lock != LockMode::kNone).ok()) return false;
  return try_get_stored(keys, options, out);
}

bool TransactionImpl::try_get_stored(std::span<const Bytes> keys, const ReadOptions& options,
                                     RowSet* out) {
  for (const Bytes& key : keys) {
    if (too_long(key)) return false;
  }
  if (get_kept(keys, options, out)) return true;
  const auto is_own = [this](const Bytes& key) {
    return buffer_.find(key, buffer_.statement()) != nullptr;
  };
  const bool may_guess = std::exchange(may_guess_, false);
  if (buffer_.empty() || std::ranges::none_of(keys, is_own))
    return try_get_in_range(keys, options, out) || (may_guess && try_guess(keys, options, out));
  std::vector<Bytes> others;
  for (const Bytes& key : keys) {
    if (!is_own(key))
      others.push_back(key);
    else if (needs_stronger_lock(key, options))
      return false;
  }
  RowSet stored;
  if (!others.empty() && !try_get_in_range(others, options, &stored)) return false;
  out->clear();
  size_t next = 0;
  for (const Bytes& key : keys) {
    if (own_row(key, *out)) continue;
    if (stored.present(next))
      out->add(key, stored.value(next), stored.ts(next));
    else
      out->add_absent(key, stored.ts(next));
    ++next;
  }
  return true;
}

// Of keys that the transaction has not written.
bool TransactionImpl::try_get_in_range(std::span<const Bytes> keys, const ReadOptions& options,
                                       RowSet* out) {
  const range::Router::Local local = channel_.local(keys[0]);
  if (local.leaseholder == nullptr || must_yield()) return false;
  if (takes_lock(options)) {
    note_lock_sent(local.descriptor->id, local.descriptor->span, keys[0], options.lock);
    for (const Bytes& key : keys) log_lock(key);
  }
  std::swap(got_.rows, *out);
  const bool answered =
      local.leaseholder->try_get(channel_.reader(local),
                                 {keys, columns_to_ask(options), options.lock, options.wait,
                                  options.scope, options.free_slots, asks_to_follow(options)},
                                 &got_);
  std::swap(got_.rows, *out);
  bytes_since_yield_ += out->bytes();
  if (!answered) return false;
  if (got_.proposed) note_proposed(*out);
  channel_.note_in_place(local);
  if (channel_.trace)
    channel_.trace->read_in_place(TraceStep::Kind::kRead, local.descriptor->id, keys[0],
                                  keys.size(), options.lock);
  if (is_exclusive(options.lock)) floor_.forward(got_.floor);
  if (keeps_rows(options)) locked_rows_.add(*out, channel_.header.read_ts);
  const bool noted = note_as_span(*out, options, channel_.header.read_ts);
  for (size_t i = 0; i < keys.size(); ++i) {
    if (passed_over(options, *out, i)) continue;
    if (!noted) note_point(*out, i, options, channel_.header.read_ts);
    // Too many: get() finds the same and tells.
    if (takes_lock(options) && !note_locked(*out, i, options).ok()) return false;
  }
  return true;
}

// The hot path: one row, one message, no grouping.
Task<Result<RowSet>> TransactionImpl::get_one(Bytes key, ReadOptions options) {
  RowSet own;
  if (own_row(key, own)) co_return std::move(own);
  RangeSender& sender = channel_.node().sender;
  const Timestamp first_at = channel_.header.read_ts;
  for (int n = 0;; ++n) {
    const range::RangeDescriptor* cached = sender.cached(key);
    if (cached == nullptr) {
      Result<Target> found = co_await sender.locate(key, channel_.token);
      if (!found.ok()) co_return found.status();
      cached = sender.cached(key);
    }
    // A router whose cache is that small looks up again; it is asked for the same thing.
    if (cached == nullptr) {
      if (n >= kRegroupsMax) co_return unavailable("range lookup did not stabilize");
      continue;
    }
    RangeId range = cached->id;
    uint64_t generation = cached->generation;
    if (takes_lock(options)) {
      note_lock_sent(range, cached->span, key, options.lock);
      log_lock(key);
    }
    Timestamp at = channel_.header.read_ts;
    GetRequest request = get_request(std::vector<Bytes>(1, key),
                                     raised_since(first_at) ? once_raised(options) : options,
                                     columns_to_ask(options));
    request.follows = asks_to_follow(options);
    BatchResponse response =
        co_await channel_.send(range, generation, one(std::move(request)), channel_.token);
    if (response.outcome != Outcome::kOk || at != channel_.header.read_ts) {
      Status s = co_await handle(std::move(response), n);
      if (!s.ok()) co_return s;
      continue;
    }
    auto& got = std::get<GetResponse>(response.responses[0]);
    bytes_since_yield_ += got.rows.bytes();
    if (got.proposed) note_proposed(got.rows);
    if (passed_over(options, got.rows, 0)) co_return std::move(got.rows);
    note_point(got.rows, 0, options, at);
    if (keeps_rows(options)) locked_rows_.add(got.rows, at);
    if (takes_lock(options)) {
      if (is_exclusive(options.lock)) floor_.forward(got.floor);
      Status s = note_locked(got.rows, 0, options);
      if (!s.ok()) co_return s;
    }
    co_return std::move(got.rows);
  }
}

// A key of a get over several ranges: its place in the request and, once there, its row's place in
// the answer it came with.
struct TransactionImpl::Slot {
  size_t key = 0;
  bool done = false;
  std::shared_ptr<const RowSet> rows;  // shared by the keys of one range
  size_t row = 0;
  size_t bytes() const { return done ? rows->key(row).size() + rows->value(row).size() : 0; }
};

Task<Result<RowSet>> TransactionImpl::get_many(std::vector<Bytes> keys, ReadOptions options) {
  std::vector<Slot> slots(keys.size());
  size_t bytes = 0;
  for (size_t i = 0; i < keys.size(); ++i) {
    slots[i].key = i;
    RowSet own;
    if (needs_stronger_lock(keys[i], options) || !own_row(keys[i], own)) continue;
    slots[i].rows = std::make_shared<RowSet>(std::move(own));
    slots[i].done = true;
    CO_RETURN_IF_ERROR(check_get_bytes(bytes += slots[i].bytes()));
  }
  std::sort(slots.begin(), slots.end(), [&keys](const Slot& a, const Slot& b) {
    int order = keys[a.key].compare(keys[b.key]);
    return order != 0 ? order < 0 : a.key < b.key;
  });
  auto open = std::ranges::count(slots, false, &Slot::done);
  size_t keys_max = keys.size();
  bool raised = false;  // by the last round, for the keys that it has left open
  for (int n = 0; open > 0;) {
    const Timestamp at = channel_.header.read_ts;
    Status s = co_await get_round(&slots, &keys, options, n, keys_max, raised);
    raised = raised_since(at);
    const bool too_large = range::is_get_too_large(s);
    if (too_large) CO_RETURN_IF_ERROR(co_await let_others_run());
    if (too_large && keys_max > 1 && !options.caller_splits) {
      MARK("txn: large rows are read in parts");
      keys_max /= 2;
      continue;
    }
    if (!s.ok()) co_return s;
    bytes = 0;
    for (const Slot& slot : slots) bytes += slot.bytes();
    CO_RETURN_IF_ERROR(check_get_bytes(bytes));
    const auto before = std::exchange(open, std::ranges::count(slots, false, &Slot::done));
    const bool in_parts = keys_max < keys.size();
    if (open == before || !(in_parts || locks_in_order(options))) ++n;
    if (in_parts) CO_RETURN_IF_ERROR(co_await let_others_run());
  }
  std::sort(slots.begin(), slots.end(), [](const Slot& a, const Slot& b) { return a.key < b.key; });
  RowSet out;
  CO_RETURN_IF_ERROR(try_to_reserve(out, slots.size(), bytes));
  size_t copied = 0;
  for (Slot& slot : slots) {
    const Slot s = std::move(slot);  // frees each answer behind its last row
    if ((copied += s.bytes()) > 4 * limits::kScanBytesMax) {
      copied = 0;
      CO_RETURN_IF_ERROR(co_await let_others_run());
    }
    // An own row whose lock was raised.
    if (!passed_over(options, *s.rows, s.row) && own_row(keys[s.key], out)) continue;
    if (s.rows->present(s.row))
      out.add(s.rows->key(s.row), s.rows->value(s.row), s.rows->ts(s.row));
    else
      out.add_absent(s.rows->key(s.row), s.rows->ts(s.row));
  }
  co_return std::move(out);
}

// Asks for the slots that are not done, one request a range: all ranges at once, or the next one.
Task<Status> TransactionImpl::get_round(std::vector<Slot>* slots, const std::vector<Bytes>* keys,
                                        ReadOptions options, int n, size_t keys_max, bool raised) {
  std::vector<Slot*> open;
  std::vector<BytesView> views;
  open.reserve(keys_max);
  views.reserve(keys_max);
  for (Slot& s : *slots) {
    if (s.done) continue;
    if (open.size() == keys_max) break;
    open.push_back(&s);
    views.push_back((*keys)[s.key]);
  }
  RangeSender& sender = channel_.node().sender;
  Result<std::vector<KeyGroup>> groups = co_await sender.group_keys(&views, channel_.token);
  if (!groups.ok()) co_return groups.status();
  if (groups->size() > 1 && locks_in_order(options)) groups->resize(1);
  Timestamp at = channel_.header.read_ts;
  std::vector<Task<BatchResponse>> sends;
  for (const KeyGroup& g : *groups) {
    if (takes_lock(options)) {
      note_lock_sent(g.target.id, g.target.span, views[g.begin], options.lock);
      for (size_t k = g.begin; k < g.end; ++k) log_lock(views[k]);
    }
    std::vector<Bytes> asked(views.begin() + g.begin, views.begin() + g.end);
    sends.push_back(send_get(g.target, std::move(asked), raised ? once_raised(options) : options));
  }
  std::vector<BatchResponse> answers(1);
  if (sends.size() == 1) {
    Task<BatchResponse> only = std::move(sends[0]);
    BatchResponse answer = co_await only;
    answers[0] = std::move(answer);
  } else {
    answers = co_await runtime::when_all(sender.executor(), std::move(sends));
  }
  // First what was read is remembered, so that moving the timestamp for the others proves it.
  for (size_t i = 0; i < answers.size(); ++i) {
    if (answers[i].outcome != Outcome::kOk || at != channel_.header.read_ts) continue;
    auto& got = std::get<GetResponse>(answers[i].responses[0]);
    if (is_exclusive(options.lock)) floor_.forward(got.floor);
    bytes_since_yield_ += got.rows.bytes();
    if (keeps_rows(options)) locked_rows_.add(got.rows, at);
    auto rows = std::make_shared<const RowSet>(std::move(got.rows));
    for (size_t k = (*groups)[i].begin; k < (*groups)[i].end; ++k) {
      Slot& slot = *open[k];
      slot.rows = rows;
      slot.row = k - (*groups)[i].begin;
      slot.done = true;
      if (passed_over(options, *rows, slot.row)) continue;
      note_point(*rows, slot.row, options, at);
      Status s = takes_lock(options) ? note_locked(*rows, slot.row, options) : Status();
      if (!s.ok()) co_return s;
    }
  }
  for (BatchResponse& a : answers) {
    if (a.outcome == Outcome::kOk) continue;
    Status s = co_await handle(std::move(a), n);
    if (!s.ok()) co_return s;
  }
  co_return Status();
}

Task<BatchResponse> TransactionImpl::send_get(const Target& target, std::vector<Bytes> keys,
                                              ReadOptions options) {
  GetRequest request = get_request(std::move(keys), options, columns_to_ask(options));
  return channel_.send(target.id, target.generation, one(std::move(request)), channel_.token);
}

// One range after the other until there are rows to give.
Task<Result<RowSet>> TransactionImpl::scan(ScanOptions options, KeySpan* rest) {
  if (is_attached_key(options.span.start))
    return read_attached(
        {.span = std::move(options.span), .reverse = options.reverse, .rows_max = options.rows_max},
        options.lock, rest);
  if (range::keys::in_index_form(options.span.start))
    return scan_interleaved(this, std::move(options), rest, &channel_.node().sender.executor(),
                            &sections_read_, channel_.node().options.bugs);
  return scan_stored(std::move(options), rest);
}

static KeySpan all_tables() { return {Bytes(1, range::keys::kTablePrefix), Bytes()}; }

// Only while nothing has been read, when the read timestamp moves without a refresh.
bool TransactionImpl::may_observe() const {
  return reads_.empty() && channel_.header.read_ts < channel_.header.uncertainty;
}

Task<Status> TransactionImpl::observe(KeySpan span) {
  co_await observe_clocks(&channel_, std::move(span));
  // Another read of the statement may have been answered meanwhile.
  if (!reads_.empty()) co_return Status();
  const Timestamp now = channel_.node().sender.clock().now();
  co_return co_await raise_for_read(std::min(now, channel_.header.uncertainty));
}

Task<Status> TransactionImpl::observe_all_nodes() {
  CO_RETURN_IF_ERROR(usable(false));
  if (!may_observe()) co_return Status();
  co_return co_await observe(all_tables());
}

// A read-only block that has answered can't be run again, and may go on to any table.
std::optional<KeySpan> TransactionImpl::span_to_observe(const ScanOptions& options,
                                                        const range::RangeDescriptor* first) const {
  if (!may_observe() || (options.rows_max != 0 && options.rows_max < limits::kScanYieldRows) ||
      options.lock != LockMode::kNone || only_looks(options) || options.span.empty())
    return std::nullopt;
  if (options_.read_only && seen_ && options_.isolation != Isolation::kReadCommitted)
    return all_tables();
  if (first != nullptr && first->span.contains(options.span)) return std::nullopt;
  return options.span;
}

Task<Result<RowSet>> TransactionImpl::scan_stored(ScanOptions options, KeySpan* rest) {
  if (must_yield()) CO_RETURN_IF_ERROR(co_await let_others_run());
  Status ready = usable(options.lock != LockMode::kNone);
  if (!ready.ok()) co_return ready;
  shorten_bounds(&options.span);
  RangeSender& sender = channel_.node().sender;
  if (std::optional<KeySpan> span = span_to_observe(options, sender.cached(options.span.start)))
    CO_RETURN_IF_ERROR(co_await observe(std::move(*span)));
  while (true) {
    if (options.span.empty()) {
      *rest = KeySpan::nothing();
      co_return RowSet();
    }
    KeySpan left;
    Result<RowSet> rows = co_await scan_range(options, &left);
    const bool consumed = options.program != nullptr && options.summary->rows() > 0;
    if (!rows.ok() || rows->size() > 0 || consumed || left.empty()) {
      if (rows.ok() && runs_.active()) {
        Status confirmed = co_await confirm_runs();
        if (!confirmed.ok()) co_return confirmed;
      }
      *rest = std::move(left);
      co_return std::move(rows);
    }
    options.span = std::move(left);
  }
}

// One chunk, from the range at the scan's near end.
Task<Result<RowSet>> TransactionImpl::scan_range(ScanOptions options, KeySpan* rest) {
  RangeSender& sender = channel_.node().sender;
  for (int n = 0;; ++n) {
    Result<Target> target =
        co_await sender.locate_near(options.span, options.reverse, channel_.token);
    if (!target.ok()) co_return target.status();
    KeySpan here = clip(options.span, target->span);
    if (options.lock != LockMode::kNone) {
      note_lock_sent(target->id, target->span, here.start, options.lock);
      log_lock(here);
    }
    Timestamp at = channel_.header.read_ts;
    ScanRequest request;
    request.span = here;
    request.reverse = options.reverse;
    request.rows_max = options.rows_max;
    request.columns = options.columns;
    request.lock = options.lock;
    request.wait = options.wait;
    request.keys_only = options.keys_only;
    request.with_deleted = options.with_deleted;
    if (options.program != nullptr &&
        (!buffer_.overlaps(here) || channel_.node().options.bugs.has<"program_past_own_writes">()))
      request.program = *options.program;
    BatchResponse response = co_await channel_.send(target->id, target->generation,
                                                    one(std::move(request)), channel_.token);
    if (response.outcome != Outcome::kOk || at != channel_.header.read_ts) {
      Status s = co_await handle(std::move(response), n);
      if (!s.ok()) co_return s;
      continue;
    }
    auto& got = std::get<ScanResponse>(response.responses[0]);
    Status taken = take_scan(options, std::move(here), at, &got, rest);
    if (!taken.ok()) co_return taken;
    if (options.program != nullptr && got.summary) *options.summary = std::move(*got.summary);
    co_return std::move(got.rows);
  }
}

// What a range gave for its part of the scan: remembered, and own writes laid over it.
Status TransactionImpl::take_scan(const ScanOptions& options, KeySpan covered, Timestamp at,
                                  ScanResponse* got, KeySpan* rest) {
  if (got->resume && options.reverse) covered.start = std::move(got->resume->end);
  if (got->resume && !options.reverse) covered.end = std::move(got->resume->start);
  RowSet& rows = got->rows;
  bytes_since_yield_ += rows.bytes();
  const bool skips = options.wait == WaitPolicy::kSkipLocked && options.lock != LockMode::kNone;
  for (size_t i = 0; i < rows.size(); ++i) {
    // What was passed over under SKIP LOCKED was not read.
    if (skips) note_point(rows, i, options, at);
    if (options.lock != LockMode::kNone) RETURN_IF_ERROR(note_locked(rows, i, options));
  }
  std::optional<KeySpan> cut;
  if (buffer_.overlaps(covered)) {
    const bool few =
        options.tests != nullptr && options.rows_max != 0;  // it skips ahead afterwards
    const size_t wanted = few ? options.rows_max : limits::kScanRowsMax;
    rows = buffer_.merge(rows, covered, options.reverse, options.keys_only, buffer_.statement(),
                         std::max(rows.size(), wanted), &cut);
  }
  // What is left: from the cut, from where the range stopped, or from the next range on.
  if (rest != &options.span) *rest = options.span;
  if (options.reverse) {
    rest->end = cut ? cut->end : covered.start;
    if (rest->end.empty() || rest->empty()) *rest = KeySpan::nothing();
  } else {
    rest->start = cut ? cut->start : covered.end;
    if (rest->start.empty() || rest->empty()) *rest = KeySpan::nothing();
  }
  if (!skips) note_span(std::move(covered), options, at);
  return Status();
}

// Without a wait: see txn/transaction.h.
bool TransactionImpl::try_scan(const ScanOptions& options, KeySpan* rest, RowSet* out) {
  if (options.rows_max == 0 || options.rows_max > limits::kScanYieldRows || must_yield())
    return false;
  if (range::keys::in_index_form(options.span.start))
    return try_scan_interleaved(*this, options, rest, out);
  if (is_attached_key(options.span.start)) return false;
  if (runs_.active() || options.span.empty() || !usable(options.lock != LockMode::kNone).ok())
    return false;
  const range::Router::Local local = channel_.local(options.span.start);
  if (local.leaseholder == nullptr || span_to_observe(options, local.descriptor)) return false;
  scan_.span = options.span;
  if (!local.descriptor->span.contains(options.span)) {
    if (options.reverse) return false;  // it begins in a later range
    scan_.span.end = local.descriptor->span.end;
  }
  if (takes_lock(options)) {
    note_lock_sent(local.descriptor->id, local.descriptor->span, scan_.span.start, options.lock);
    log_lock(scan_.span);
  }
  scan_.reverse = options.reverse;
  scan_.rows_max = options.rows_max;
  scan_.columns = options.columns;
  scan_.lock = options.lock;
  scan_.wait = options.wait;
  scan_.keys_only = options.keys_only;
  scan_.with_deleted = options.with_deleted;
  std::swap(scanned_.rows, *out);
  bool answered = local.leaseholder->try_scan(channel_.reader(local), scan_, &scanned_);
  if (answered) {
    channel_.note_in_place(local);
    if (channel_.trace)
      channel_.trace->read_in_place(TraceStep::Kind::kScan, local.descriptor->id, scan_.span.start,
                                    scanned_.rows.size(), options.lock);
    // An error: scan() finds the same and tells.
    answered = take_scan(options, scan_.span, channel_.header.read_ts, &scanned_, rest).ok();
  }
  std::swap(scanned_.rows, *out);
  return answered;
}

}  // namespace quorate::txn
