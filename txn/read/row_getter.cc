#include "txn/read/row_getter.h"

#include <algorithm>

#include "base/mark.h"
#include "base/memory.h"
#include "range/keys.h"
#include "range/large_gets.h"
#include "txn/read/read_kinds.h"

namespace quorate::txn {

using range::BatchResponse;
using range::GetRequest;
using range::GetResponse;
using range::Outcome;
using range::RowSet;
using runtime::Task;

namespace {

GetRequest get_request(std::vector<Bytes> keys, const ReadOptions& options, ColumnSet columns) {
  GetRequest out{std::move(keys), columns,       options.lock,
                 options.wait,    options.scope, options.free_slots};
  if (options.program != nullptr)
    out.program = std::make_shared<range::ScanProgram>(*options.program);
  return out;
}

// Once for each answer whose rows are used.
void add_summary(GetResponse& got, const ReadOptions& options) {
  if (!got.summary || options.program == nullptr) return;
  range::ScanSummary& sum = *options.summary;
  sum.removed += got.summary->removed;
  sum.aggregated += got.summary->aggregated;
  sum.outranked += got.summary->outranked;
  std::ranges::move(got.summary->groups, std::back_inserter(sum.groups));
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

// What is passed over was not read. A key that never had a row looks the same.
bool passed_over(const ReadOptions& options, const RowSet& rows, size_t row) {
  return options.lock != LockMode::kNone && options.wait == WaitPolicy::kSkipLocked &&
         !rows.present(row) && !rows.ts(row);
}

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

}  // namespace

bool RowGetter::own_row(BytesView key, RowSet& out) const {
  if (is_too_long(key)) {
    out.add_absent(key, Timestamp());
    return true;
  }
  const WriteBuffer::Version* own = txn_.buffer.find(key, txn_.buffer.statement());
  if (own == nullptr) return false;
  if (own->deleted)
    out.add_absent(key, txn_.buffer.base(key));
  else
    out.add(key, own->value, txn_.buffer.base(key));
  return true;
}

// Only an update takes less than the strongest lock. Nor is its lock promised to the client.
bool RowGetter::needs_stronger_lock(BytesView key, const ReadOptions& options) const {
  if (options.promised && txn_.buffer.only_updated(key, txn_.buffer.statement()) &&
      !txn_.locks.has_promised(key))
    return true;
  if (options.lock != LockMode::kExclusive || !takes_lock(options) ||
      options.scope == LockScope::kAbsent)
    return false;
  if (!txn_.buffer.only_updated(key, txn_.buffer.statement())) return false;
  return !txn_.locks.holds_exclusive(key);
}

// Rows with a weaker lock were read to be written, and are found in the write buffer afterwards.
bool RowGetter::keeps_rows(const ReadOptions& options) const {
  return options.lock == LockMode::kExclusive && locks_rows(options) &&
         txn_.may_keep_locked(options.lock);
}

// The range must keep writers of any column above the read of a row that is kept.
ColumnSet RowGetter::columns_to_ask(const ReadOptions& options) const {
  return keeps_rows(options) ? range::kAllColumns : options.columns;
}

bool RowGetter::get_kept(std::span<const Bytes> keys, const ReadOptions& options, RowSet* out) {
  const Timestamp at = txn_.read_ts();
  if (!locks_rows(options) || txn_.bulk.has_runs() ||
      !txn_.locked_rows.get(keys, at, options.lock, out))
    return false;
  // Who locks a row of a system table again wants to know that the lock is still there.
  const auto must_ask = [this](const Bytes& key) {
    return range::keys::is_vital(key) || is_own(key);
  };
  if (std::ranges::any_of(keys, must_ask)) return false;
  MARK("txn: a locked row is read again without its range");
  for (size_t i = 0; i < keys.size(); ++i) {
    txn_.tracker.note_point(*out, i, options, at);
    if (options.promised && !note_locked(*out, i, options).ok()) return false;
  }
  return true;
}

Task<Result<RowSet>> RowGetter::get(std::vector<Bytes> keys, ReadOptions options) {
  if (txn_.pacer.must_yield()) CO_RETURN_IF_ERROR(co_await txn_.pacer.let_others_run());
  Status ready = txn_.state.usable(options.lock != LockMode::kNone);
  if (!ready.ok()) co_return ready;
  // A get that was postponed may have had some of its answers.
  if (options.program != nullptr) *options.summary = range::ScanSummary();
  if (txn_.snapshot.awaits_all_clocks(options))
    CO_RETURN_IF_ERROR(co_await txn_.snapshot.observe(Snapshot::all_tables()));
  if (RowSet kept; get_kept(keys, options, &kept)) co_return std::move(kept);
  if (!txn_.bulk.has_runs()) {
    if (keys.size() == 1 && !needs_stronger_lock(keys[0], options))
      co_return co_await get_one(std::move(keys[0]), options);
    co_return co_await get_many(std::move(keys), options);
  }
  Result<RowSet> rows = RowSet();
  if (keys.empty() || !try_get_unconfirmed(keys, options, &*rows))
    rows = co_await get_many(std::move(keys), options);
  if (!rows.ok()) co_return rows.status();
  Status confirmed = co_await txn_.bulk.confirm_runs();
  if (!confirmed.ok()) co_return confirmed;
  co_return std::move(rows);
}

bool RowGetter::try_get(std::span<const Bytes> keys, const ReadOptions& options, RowSet* out) {
  // What is read beside own runs is confirmed, which waits.
  if (txn_.bulk.has_runs() || !txn_.state.usable(options.lock != LockMode::kNone).ok())
    return false;
  return try_get_unconfirmed(keys, options, out);
}

bool RowGetter::try_get_unconfirmed(std::span<const Bytes> keys, const ReadOptions& options,
                                    RowSet* out) {
  for (const Bytes& key : keys) {
    if (is_too_long(key)) return false;
  }
  if (get_kept(keys, options, out)) return true;
  if (txn_.buffer.empty() ||
      std::ranges::none_of(keys, [this](const Bytes& k) { return is_own(k); }))
    return try_get_in_range(keys, options, out) || try_guess(keys, options, out);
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

bool RowGetter::try_guess(std::span<const Bytes> keys, const ReadOptions& options, RowSet* out) {
  if (txn_.locks.any() || !txn_.buffer.empty() || txn_.bulk.has_runs() || txn_.bulk.has_piles())
    return false;
  return guess_.try_guess(keys, options, out);
}

// A parent with a base other than zero had children until a moment ago, and a write with a base of
// zero would be refused for their tombstones (safety: inferred-key).
bool RowGetter::infer_free(std::span<const Bytes> keys, std::span<const Bytes> parents) {
  const auto is_created = [this](const Bytes& key) { return txn_.buffer.creates(key); };
  const auto is_unusual = [this](const Bytes& key) {
    return is_too_long(key) || (txn_.buffer.find(key, txn_.buffer.sequence()) != nullptr &&
                                !txn_.channel.node().options.bugs.has<"own_key_inferred">());
  };
  if (!infers_ || txn_.bulk.has_runs() || txn_.bulk.has_piles() || !txn_.ahead.is_remote(keys[0]) ||
      !std::ranges::all_of(parents, is_created) || std::ranges::any_of(keys, is_unusual))
    return false;
  if (parents.empty() && !guess_.are_drawn_keys_free(keys)) return false;
  MARK_IF(!parents.empty(), "txn: the keys of a new parent's children are taken to be free");
  return has_inferred_ = true;
}

// Of keys that the transaction has not written.
bool RowGetter::try_get_in_range(std::span<const Bytes> keys, const ReadOptions& options,
                                 RowSet* out) {
  if (txn_.snapshot.awaits_all_clocks(options)) return false;
  const range::Router::Local local = txn_.channel.local(keys[0]);
  if (local.leaseholder == nullptr || txn_.pacer.must_yield()) return false;
  if (takes_lock(options)) {
    txn_.locks.note_sent(local.descriptor->id, local.descriptor->span, keys[0], options.lock);
    for (const Bytes& key : keys) txn_.locks.log(key);
  }
  std::swap(got_.rows, *out);
  const bool answered = local.leaseholder->try_get(
      txn_.channel.reader(local),
      {keys, columns_to_ask(options), options.lock, options.wait, options.scope, options.free_slots,
       guess_.asks_to_follow(options), options.program},
      &got_);
  std::swap(got_.rows, *out);
  txn_.pacer.count(*out);
  if (!answered) return false;
  add_summary(got_, options);
  if (got_.proposed) guess_.note_proposed(*out);
  txn_.channel.note_in_place(local);
  if (txn_.channel.trace && !is_rehearsed(options))
    txn_.channel.trace->read_in_place(TraceStep::Kind::kRead, local.descriptor->id, keys[0],
                                      keys.size(), options.lock);
  if (is_exclusive(options.lock)) txn_.locks.note_floor(got_.floor);
  if (keeps_rows(options)) txn_.locked_rows.add(*out, txn_.read_ts(), options.lock);
  const bool noted = txn_.tracker.note_as_span(*out, options, txn_.read_ts());
  for (size_t i = 0; i < keys.size(); ++i) {
    if (passed_over(options, *out, i)) continue;
    if (!noted) txn_.tracker.note_point(*out, i, options, txn_.read_ts());
    // Too many: get() finds the same and tells.
    if (takes_lock(options) && !note_locked(*out, i, options).ok()) return false;
  }
  return true;
}

// The hot path: one row, one message, no grouping.
Task<Result<RowSet>> RowGetter::get_one(Bytes key, ReadOptions options) {
  RowSet own;
  if (own_row(key, own)) co_return std::move(own);
  RangeSender& sender = txn_.sender();
  const Timestamp first_at = txn_.read_ts();
  for (int n = 0;; ++n) {
    const range::RangeDescriptor* cached = sender.cached(key);
    if (cached == nullptr) {
      Result<Target> found = co_await sender.locate(key, txn_.channel.token);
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
      txn_.locks.note_sent(range, cached->span, key, options.lock);
      txn_.locks.log(key);
    }
    Timestamp at = txn_.read_ts();
    GetRequest request = get_request(std::vector<Bytes>(1, key),
                                     raised_since(first_at) ? once_raised(options) : options,
                                     columns_to_ask(options));
    request.follows = guess_.asks_to_follow(options);
    range::Request asked = std::move(request);
    if (txn_.ahead.postpones(options, range, generation, &asked)) co_return postponed();
    BatchResponse response = co_await txn_.ahead.send(options, range, generation, std::move(asked));
    if (response.outcome != Outcome::kOk || at != txn_.read_ts()) {
      Status s = co_await txn_.pacer.prepare_resend(std::move(response), n);
      if (!s.ok()) co_return s;
      continue;
    }
    auto& got = std::get<GetResponse>(response.responses[0]);
    txn_.pacer.count(got.rows);
    add_summary(got, options);
    if (got.proposed) guess_.note_proposed(got.rows);
    if (passed_over(options, got.rows, 0)) co_return std::move(got.rows);
    txn_.tracker.note_point(got.rows, 0, options, at);
    if (keeps_rows(options)) txn_.locked_rows.add(got.rows, at, options.lock);
    if (takes_lock(options)) {
      if (is_exclusive(options.lock)) txn_.locks.note_floor(got.floor);
      Status s = note_locked(got.rows, 0, options);
      if (!s.ok()) co_return s;
    }
    co_return std::move(got.rows);
  }
}

// A key of a get over several ranges: its place in the request and, once there, its row's place in
// the answer it came with.
struct RowGetter::Slot {
  size_t key = 0;
  bool done = false;
  std::shared_ptr<const RowSet> rows;  // shared by the keys of one range
  size_t row = 0;
  size_t bytes() const { return done ? rows->key(row).size() + rows->value(row).size() : 0; }
};

Task<Result<RowSet>> RowGetter::get_many(std::vector<Bytes> keys, ReadOptions options) {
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
    const Timestamp at = txn_.read_ts();
    Status s = co_await get_round(&slots, &keys, options, n, keys_max, raised);
    raised = raised_since(at);
    const bool too_large = range::is_get_too_large(s);
    if (too_large) CO_RETURN_IF_ERROR(co_await txn_.pacer.let_others_run());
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
    if (in_parts) CO_RETURN_IF_ERROR(co_await txn_.pacer.let_others_run());
  }
  std::sort(slots.begin(), slots.end(), [](const Slot& a, const Slot& b) { return a.key < b.key; });
  RowSet out;
  CO_RETURN_IF_ERROR(try_to_reserve(out, slots.size(), bytes));
  size_t copied = 0;
  for (Slot& slot : slots) {
    const Slot s = std::move(slot);  // frees each answer behind its last row
    if ((copied += s.bytes()) > 4 * limits::kScanBytesMax) {
      copied = 0;
      CO_RETURN_IF_ERROR(co_await txn_.pacer.let_others_run());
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
Task<Status> RowGetter::get_round(std::vector<Slot>* slots, const std::vector<Bytes>* keys,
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
  RangeSender& sender = txn_.sender();
  Result<std::vector<KeyGroup>> groups = co_await sender.group_keys(&views, txn_.channel.token);
  if (!groups.ok()) co_return groups.status();
  if (groups->size() > 1 && locks_in_order(options)) groups->resize(1);
  Timestamp at = txn_.read_ts();
  std::vector<Task<BatchResponse>> sends;
  bool is_late = false;
  for (const KeyGroup& g : *groups) {
    if (takes_lock(options)) {
      txn_.locks.note_sent(g.target.id, g.target.span, views[g.begin], options.lock);
      for (size_t k = g.begin; k < g.end; ++k) txn_.locks.log(views[k]);
    }
    std::vector<Bytes> asked(views.begin() + g.begin, views.begin() + g.end);
    const ReadOptions now = raised ? once_raised(options) : options;
    range::Request request = get_request(std::move(asked), now, columns_to_ask(now));
    is_late |= txn_.ahead.postpones(options, g.target.id, g.target.generation, &request);
    if (!is_late)
      sends.push_back(
          txn_.ahead.send(options, g.target.id, g.target.generation, std::move(request)));
  }
  if (is_late) co_return postponed();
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
    if (answers[i].outcome != Outcome::kOk || at != txn_.read_ts()) continue;
    auto& got = std::get<GetResponse>(answers[i].responses[0]);
    if (is_exclusive(options.lock)) txn_.locks.note_floor(got.floor);
    txn_.pacer.count(got.rows);
    if (keeps_rows(options)) txn_.locked_rows.add(got.rows, at, options.lock);
    add_summary(got, options);
    const bool noted =
        options.lock == LockMode::kNone && txn_.tracker.note_as_span(got.rows, options, at);
    auto rows = std::make_shared<const RowSet>(std::move(got.rows));
    for (size_t k = (*groups)[i].begin; k < (*groups)[i].end; ++k) {
      Slot& slot = *open[k];
      slot.rows = rows;
      slot.row = k - (*groups)[i].begin;
      slot.done = true;
      if (passed_over(options, *rows, slot.row)) continue;
      if (!noted) txn_.tracker.note_point(*rows, slot.row, options, at);
      Status s = takes_lock(options) ? note_locked(*rows, slot.row, options) : Status();
      if (!s.ok()) co_return s;
    }
  }
  for (BatchResponse& a : answers) {
    if (a.outcome == Outcome::kOk) continue;
    Status s = co_await txn_.pacer.prepare_resend(std::move(a), n);
    if (!s.ok()) co_return s;
  }
  co_return Status();
}

}  // namespace quorate::txn
