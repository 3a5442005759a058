#include "txn/guessed_row.h"

#include "base/mark.h"
#include "range/guess.h"

namespace quorate::txn {

bool GuessedRow::try_guess(const Bytes& key, range::RowSet* out) {
  if (!channel_.node().sender.guess_row(key, out) || out->ts(0) > channel_.header.read_ts)
    return false;
  MARK("txn: a row is guessed from this node's replica");
  guess_ = range::guess_of(out->value(0));
  channel_.node().counters.guesses.add();
  if (channel_.trace) channel_.trace->guessed(key);
  return true;
}

// A trace is to show the wait for the commit before.
bool GuessedRow::asks_to_follow(const ReadOptions& options) {
  if (follows_ && channel_.node().options.bugs.has<"proposed_row_told">()) return true;
  if (!options.follows || channel_.trace) return false;
  return follows_ = true;
}

void GuessedRow::note_proposed(const range::RowSet& rows) {
  channel_.node().counters.follows.add();
  if (!channel_.node().options.bugs.has<"proposed_row_told">())
    guess_ = range::guess_of(rows.value(0));
}

void GuessedRow::add_to(CommitWork* work) const {
  for (size_t i = 0; is_guessed() && i < work->writes.size(); ++i) {
    work->writes[i].guess = guess_;
    if (channel_.node().options.bugs.has<"guess_unverified">()) work->writes[i].base.reset();
  }
  work->releases_early = follows_ || is_guessed();
}

}  // namespace quorate::txn
