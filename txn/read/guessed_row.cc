#include "txn/read/guessed_row.h"

#include "base/mark.h"
#include "range/guess.h"
#include "txn/read/read_kinds.h"

namespace quorate::txn {
namespace {

template <class Writes>
auto* write_of_guessed(Writes& writes, const Bytes& key) {
  const auto at = std::ranges::lower_bound(writes, key, {}, &range::RowWrite::key);
  return at != writes.end() && at->key == key ? &*at : nullptr;
}

}  // namespace

// Permission ends at the first read that cannot be guessed, and after a row. Free keys may be asked
// for twice, as ON CONFLICT DO NOTHING does.
bool GuessedRow::try_guess(std::span<const Bytes> keys, const ReadOptions& options,
                           range::RowSet* out) {
  using enum Transaction::Guessable;
  const Transaction::Guessable allowed = std::exchange(allowed_, kNothing);
  if (allowed == kNothing || options.lock == LockMode::kNone) return false;
  if (allowed == kRowOrFreeKeys && guess_free(keys, out)) {
    allowed_ = allowed;
    return true;
  }
  if (keys.size() != 1 || !is_exclusive(options.lock) || !locks_rows(options) || is_guessed() ||
      !channel_.node().sender.guess_row(keys[0], out) || !out->present(0) ||
      out->ts(0) > channel_.header.read_ts)
    return false;
  MARK("txn: a row is guessed from this node's replica");
  channel_.node().counters.guesses.add();
  if (channel_.trace) channel_.trace->guessed(keys[0]);
  note(keys[0], range::guess_of(out->value(0)));
  return true;
}

// A tombstone from before the transaction counts as no version (safety: base-stays).
bool GuessedRow::replica_lacks(std::span<const Bytes> keys, range::RowSet* scratch) const {
  return std::ranges::all_of(keys, [&](const Bytes& key) {
    return channel_.node().sender.guess_row(key, scratch) && !scratch->present(0) &&
           scratch->ts(0) <= channel_.header.began;
  });
}

// A short transaction saves little, and the replica may still lack what its client has just committed.
bool GuessedRow::are_drawn_keys_free(std::span<const Bytes> keys) const {
  constexpr uint64_t kRequestsBefore = 4;
  range::RowSet scratch;
  return channel_.stats.remote_requests >= kRequestsBefore && replica_lacks(keys, &scratch);
}

bool GuessedRow::guess_free(std::span<const Bytes> keys, range::RowSet* out) {
  if (!replica_lacks(keys, out)) return false;
  MARK("txn: keys are guessed to be free");
  if (!is_guessed()) {
    channel_.node().counters.guesses.add();
    if (channel_.trace) channel_.trace->guessed(keys[0]);
  }
  out->clear();
  for (const Bytes& key : keys) {
    out->add_absent(key, Timestamp());
    note(key, range::kGuessOfFreeKey);
  }
  return true;
}

void GuessedRow::note(BytesView key, uint64_t value) { guesses_.push_back({Bytes(key), value}); }

// A trace is to show the wait for the commit before.
bool GuessedRow::asks_to_follow(const ReadOptions& options) {
  if (follows_ && channel_.node().options.bugs.has<"proposed_row_told">()) return true;
  if (!options.follows || channel_.trace) return false;
  return follows_ = true;
}

void GuessedRow::note_proposed(const range::RowSet& rows) {
  channel_.node().counters.follows.add();
  guesses_.clear();
  if (!channel_.node().options.bugs.has<"proposed_row_told">())
    note(rows.key(0), range::guess_of(rows.value(0)));
}

// Writes without a base, such as index entries, carry a guess only so that they wait for no lock.
void GuessedRow::add_to(CommitWork* work) const {
  work->releases_early = follows_;
  if (!is_guessed()) return;
  const bool of_row = guesses_[0].value != range::kGuessOfFreeKey;
  work->releases_early |= of_row;
  for (range::RowWrite& write : work->writes)
    if (!write.base) write.guess = guesses_[0].value;
  const PlantedBugs& bugs = channel_.node().options.bugs;
  for (const Guess& guess : guesses_) {
    range::RowWrite* const write = write_of_guessed(work->writes, guess.key);
    if (write == nullptr) continue;
    write->guess = guess.value;
    if (of_row ? bugs.has<"guess_unverified">() : bugs.has<"free_key_unverified">())
      write->base.reset();
  }
}

bool GuessedRow::is_verified_by(const CommitWork& work) const {
  return std::ranges::all_of(guesses_, [&work](const Guess& guess) {
    return write_of_guessed(work.writes, guess.key) != nullptr;
  });
}

}  // namespace quorate::txn
