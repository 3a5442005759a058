#include "range/eval/runs.h"

#include <algorithm>

namespace quorate::range {

using storage::RunReader;
using storage::RunRow;

Result<RunReader> open_run(Evaluation& e, BytesView stored_key) {
  ASSIGN_OR_RETURN(auto body, e.view->plain(storage::Keyspace::kRunBody, stored_key));
  if (!body) return corruption("sorted run data is missing");
  return RunReader::open(*body);
}

Result<std::optional<RunRow>> own_run_row(Evaluation& e, BytesView key, bool all) {
  std::optional<RunRow> best;
  uint64_t sequence = 0;
  if (!e.txn.id) return best;
  for (const auto& [stored, run] : e.state.runs.from(key)) {
    if (run.first > key) break;
    if (run.txn != e.txn.id || run.last < key || (best && run.sequence < sequence)) continue;
    if (all ? e.txn.own.undid(run.sequence) : !e.txn.own.sees(run.sequence)) continue;
    ASSIGN_OR_RETURN(RunReader reader, open_run(e, stored));
    auto found = reader.find(key);
    if (!found) continue;
    best = found;
    sequence = run.sequence;
  }
  return best;
}

Result<const RunRecord*> foreign_run_row(Evaluation& e, BytesView key) {
  for (const auto& [stored, run] : e.state.runs.from(key)) {
    if (run.first > key) break;
    if (run.txn == e.txn.id || run.last < key) continue;
    ASSIGN_OR_RETURN(RunReader reader, open_run(e, stored));
    if (reader.find(key)) return &run;
  }
  return static_cast<const RunRecord*>(nullptr);
}

const RunRecord* staged_run(const Evaluation& e, const KeySpan& span, Timestamp ts) {
  for (const auto& [stored, run] : e.state.runs.from(span.start)) {
    if (!span.end.empty() && run.first >= span.end) break;
    if (run.txn != e.txn.id && run.staged && run.staged <= ts && run.overlaps(span)) return &run;
  }
  return nullptr;
}

const RunRecord* staged_run(const Evaluation& e, BytesView key, Timestamp ts) {
  for (const auto& [stored, run] : e.state.runs.from(key)) {
    if (run.first > key) break;
    if (run.txn != e.txn.id && run.staged && run.staged <= ts && run.covers(key)) return &run;
  }
  return nullptr;
}

Verdict block_on_run(Evaluation& e, BytesView key, const RunRecord& run) {
  e.blocked = {true, Bytes(key), LockMode::kNone, run.txn, run.anchor};
  return Verdict::kBlocked;
}

bool has_own_runs(const Evaluation& e, const KeySpan& span) {
  if (e.state.runs.empty()) return false;
  for (const auto& [stored, run] : e.state.runs.from(span.start)) {
    if (!span.end.empty() && run.first >= span.end) break;
    if (run.txn == e.txn.id && run.overlaps(span)) return true;
  }
  return false;
}

OwnRunsIterator::OwnRunsIterator(Evaluation& e, std::unique_ptr<storage::RowIterator> rows,
                                 const KeySpan& span, bool reverse)
    : e_(e), rows_(std::move(rows)), span_(span), reverse_(reverse) {
  for (const auto& [stored, run] : e.state.runs.from(span.start)) {
    if (!span.end.empty() && run.first >= span.end) break;
    if (run.txn == e.txn.id && run.overlaps(span) && e.txn.own.sees(run.sequence))
      ahead_.push_back({stored, reverse ? run.last : run.first, run.sequence});
  }
  std::ranges::sort(ahead_,
                    [this](const Ahead& a, const Ahead& b) { return before(b.edge, a.edge); });
  find();
}

Status OwnRunsIterator::open_next_run() {
  const Ahead next = ahead_.back();
  ahead_.pop_back();
  Source s;
  ASSIGN_OR_RETURN(s.run, open_run(e_, next.stored_key));
  s.sequence = next.sequence;
  s.begin = s.run.lower_bound(span_.start);
  s.end = span_.end.empty() ? s.run.rows() : s.run.lower_bound(span_.end);
  if (s.done()) return {};
  s.head = head(s).key;
  sources_.insert(
      std::ranges::upper_bound(sources_, s.sequence, std::greater<>(), &Source::sequence), s);
  return {};
}

// Drops the key it stands on from every source.
void OwnRunsIterator::pass() {
  if (!own_) return rows_->next();
  // The key lies in a run's body, so it outlives these moves.
  if (rows_->valid() && rows_->key() == key_) rows_->next();
  for (Source& s : sources_) {
    if (s.head != key_) continue;
    reverse_ ? --s.end : ++s.begin;
    if (!s.done()) s.head = head(s).key;
  }
  std::erase_if(sources_, [](const Source& s) { return s.done(); });
}

void OwnRunsIterator::find() {
  for (;;) {
    valid_ = false;
    own_ = false;
    if (!status().ok()) return;
    const Source* from = nullptr;
    if (rows_->valid()) {
      valid_ = true;
      key_ = rows_->key();
    }
    for (const Source& s : sources_) {
      // Of equal keys the first source's counts: it is the latest.
      if (valid_ && (from != nullptr ? !before(s.head, key_) : before(key_, s.head))) continue;
      valid_ = true;
      key_ = s.head;
      from = &s;
    }
    if (!ahead_.empty() && !(valid_ && before(key_, ahead_.back().edge))) {
      failed_ = open_next_run();
      continue;
    }
    if (from == nullptr) return;
    own_ = true;
    own_row_ = head(*from);
    if (!own_row_.deleted) return;
    pass();
  }
}

}  // namespace quorate::range
