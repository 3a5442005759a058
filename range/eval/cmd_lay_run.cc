// Takes in one sorted run of a transaction that is too large for intents.
//
// What an intent's staging checks of one write is checked here of all rows, once: nobody else has
// locked, staged or laid a row of theirs, each was made from what is there, and where a row must be
// absent it is. From then on the run stands for a lock on each of them, so that all of it holds
// until the transaction ends; the record keeps what the versions say of the lowest timestamp. Reads
// see nothing of a run before it is staged: those that come first push its timestamp.
#include "base/limits.h"
#include "base/mark.h"
#include "range/eval/commit_checks.h"
#include "range/eval/runs.h"
#include "storage/row_weight.h"

namespace quorate::range {

namespace {

using storage::RunReader;
using storage::RunRow;

// Where committed rows are large, or lie much closer than the run's, they are looked up one by one.
constexpr size_t kWalkFactor = 4;

// An earlier run of the transaction, searched for ascending keys.
struct EarlierRun {
  uint64_t sequence = 0;
  RunReader run;
  size_t at = 0;
  BytesView head = run.key(0);  // of row `at`

  std::optional<RunRow> find(BytesView key) {
    for (size_t steps = 0; at < run.rows() && head < key; ++steps) {
      at = steps < kWalkFactor ? at + 1 : run.lower_bound(key);
      if (at < run.rows()) head = run.key(at);
    }
    if (at == run.rows() || head != key) return std::nullopt;
    return run.row(at);
  }
};

struct Lay {
  Evaluation& e;
  const LayRunRequest& request;
  const RunReader& run;
  std::vector<EarlierRun> own;  // those that overlap; the latest first
  Timestamp floor;
  std::optional<Bytes> taken;
};

Verdict meet_others(Lay& l) {
  Evaluation& e = l.e;
  const KeySpan span{l.request.first, key_successor(l.request.last)};
  if (e.look_for_intents()) {
    auto it = e.view->plains(storage::Keyspace::kIntent, span);
    for (; it->valid(); it->next()) {
      if (!l.run.find(it->key())) continue;
      auto intent = parse_intent(it->value());
      if (!intent.ok()) return e.fail(intent.status());
      if (intent->txn == e.txn.id) continue;
      // Waits as for a lock, so that the lock timeout and the search for deadlocks apply.
      e.state.locks.add_staged(it->key(), intent->header());
      return e.block_on_lock(it->key(), LockMode::kExclusive);
    }
    if (!it->status().ok()) return e.fail(it->status());
  }
  auto has = [&l](BytesView key) { return l.run.find(key).has_value(); };
  if (auto key = e.state.locks.held_by_others(l.request.first, l.request.last, e.txn.id, has))
    return e.block_on_lock(*key, LockMode::kExclusive);
  for (const auto& [stored, other] : e.state.runs.from(l.request.first)) {
    if (other.first > l.request.last) break;
    if (other.last < l.request.first) continue;
    if (other.txn == e.txn.id && e.txn.own.undid(other.sequence)) continue;
    auto reader = open_run(e, stored);
    if (!reader.ok()) return e.fail(reader.status());
    if (other.txn == e.txn.id) {
      l.own.push_back({other.sequence, *reader});
      continue;
    }
    for (size_t i = l.run.lower_bound(other.first); i < l.run.rows(); ++i) {
      const BytesView key = l.run.key(i);
      if (key > other.last) break;
      if (!reader->find(key)) continue;
      e.state.locks.add_staged(key, other.header());
      return e.block_on_lock(key, LockMode::kExclusive);
    }
  }
  std::sort(l.own.begin(), l.own.end(),
            [](const auto& a, const auto& b) { return a.sequence > b.sequence; });
  return Verdict::kDone;
}

std::optional<RunRow> own_row(Lay& l, BytesView key) {
  for (EarlierRun& run : l.own) {
    if (auto row = run.find(key)) return row;
  }
  return std::nullopt;
}

Verdict check_row(Lay& l, const RunRow& row, const std::optional<storage::Version>& newest) {
  if (newest) l.floor.forward(newest->ts);
  if (!row.absent && (!row.base || base_holds(l.e, *row.base, newest))) return Verdict::kDone;
  // What the transaction has written itself is what counts, and was checked then.
  const std::optional<RunRow> mine = own_row(l, row.key);
  if (row.absent) {
    if (mine ? !mine->deleted : newest && !newest->deleted) l.taken = Bytes(row.key);
    return Verdict::kDone;
  }
  if (mine) return Verdict::kDone;
  return l.e.fail_at(row.key, concurrent_update(row.key, newest && newest->deleted));
}

Verdict check_locks(Lay& l) {
  for (const HeldLock& lock : l.request.locks) {
    // An earlier send, from before a split, has taken the lock's place.
    const auto has_it = [&](const EarlierRun& own) { return own.run.find(lock.key).has_value(); };
    if (lock_has_gap(l.e, lock.key, lock.locked_at) && std::ranges::none_of(l.own, has_it))
      return l.e.fail_at(lock.key, concurrent_update(lock.key));
  }
  return Verdict::kDone;
}

Verdict check_rows(Lay& l) {
  Evaluation& e = l.e;
  if (Verdict v = check_locks(l); v != Verdict::kDone) return v;
  storage::RowIteratorOptions options;
  options.span = {l.request.first, key_successor(l.request.last)};
  options.ts = Timestamp::max();
  options.with_deleted = true;
  auto there = e.view->rows(options);
  size_t walked = 0, i = 0;
  for (; i < l.run.rows() && !l.taken; ++i) {
    const RunRow row = l.run.row(i);
    const auto too_costly = [&] {
      return walked > kWalkFactor * l.run.rows() ||
             (there->valid() && storage::is_large_row(there->value()));
    };
    for (; there->valid() && there->key() < row.key && !too_costly(); there->next()) ++walked;
    if (too_costly()) break;
    std::optional<storage::Version> newest;
    const bool exists = there->valid() && there->key() == row.key;
    if (exists && !there->value().empty()) {
      newest = storage::Version{there->ts(), false, there->value()};
    } else if (exists) {
      // The iterator does not tell tombstones from empty rows.
      auto version = e.view->newest(row.key);
      if (!version.ok()) return e.fail(version.status());
      newest = *version;
    }
    if (Verdict v = check_row(l, row, newest); v != Verdict::kDone) return v;
  }
  if (!there->status().ok()) return e.fail(there->status());
  there.reset();
  for (; i < l.run.rows() && !l.taken; ++i) {
    const RunRow row = l.run.row(i);
    auto newest = e.view->newest_again(row.key, row.base.value_or(Timestamp()));
    if (!newest.ok()) return e.fail(newest.status());
    if (Verdict v = check_row(l, row, *newest); v != Verdict::kDone) return v;
  }
  return Verdict::kDone;
}

Status check_body(const LayRunRequest& request, const RunReader& run) {
  RETURN_IF_ERROR(run.check());
  if (run.key(0) != request.first || run.key(run.rows() - 1) != request.last)
    return internal_error("sorted run does not match its key bounds");
  return Status();
}

bool grows(const RunReader& run) {
  for (size_t i = 0; i < run.rows(); ++i)
    if (!run.row(i).deleted) return true;
  return false;
}

}  // namespace

Verdict eval_lay_run(Evaluation& e, const LayRunRequest& request, LayRunResponse& out) {
  if (!e.txn.id || e.txn.anchor.empty() || request.sequence > UINT32_MAX)
    return e.fail(internal_error("a run needs its transaction's anchor"));
  const Bytes key = run_key(request.first, e.txn.id, request.sequence);
  if (e.state.runs.find(key) != nullptr) {
    MARK("range: a run is sent again");
    return Verdict::kDone;
  }
  auto run = RunReader::open(request.body);
  if (!run.ok()) return e.fail(run.status());
  if (Status s = check_body(request, *run); !s.ok()) return e.fail(std::move(s));
  if (e.context.space() != storage::Space::kPlenty) {
    if (Status s = check_space(e, grows(*run)); !s.ok()) return e.fail(std::move(s));
  }
  if (Status s = e.context.check_write_room(request.body.size()); !s.ok())
    return e.fail(std::move(s));
  if (e.state.runs.size() >= e.context.limits().runs)
    return e.fail(resource_exhausted(
        "too many uncommitted bulk writes in range " + e.context.descriptor().id.to_string(),
        sqlstate::kOutOfMemory));
  Lay lay{e, request, *run, {}, Timestamp(), {}};
  if (Verdict v = meet_others(lay); v != Verdict::kDone) return v;
  if (Verdict v = check_rows(lay); v != Verdict::kDone) return v;
  if (lay.taken) {
    MARK("range: a row that is loaded is there already");
    out.taken = std::move(lay.taken);
    return Verdict::kDone;
  }
  RunRecord record;
  record.txn = e.txn.id;
  record.anchor = e.txn.anchor;
  record.sequence = request.sequence;
  record.first = request.first;
  record.last = request.last;
  record.rows = run->rows();
  record.bytes = request.body.size();
  record.floor = lay.floor;
  record.began = e.txn.began;
  record.coordinator = e.txn.coordinator;
  record.coordinator_incarnation = e.txn.coordinator_incarnation;
  e.writes.put(storage::Keyspace::kRun, key, encode(record));
  e.writes.put(storage::Keyspace::kRunBody, key, request.body);
  e.effects.runs.emplace_back(key, std::move(record));
  return Verdict::kDone;
}

}  // namespace quorate::range
