#include "sql/context/participant.h"

namespace quorate::sql {

using runtime::Task;

constexpr auto kTurns = static_cast<size_t>(Turn::kCount);
static_assert(kTurns <= std::tuple_size_v<Participants::Marks>);

Task<void> Participant::rollback_to(uint64_t mark) {
  undo_statement(mark);
  co_return;
}
Task<Status> Participant::before_commit() { co_return Status(); }
Task<Status> Participant::prepare(Timestamp*) { co_return Status(); }
Task<void> Participant::end(TransactionEnd) { co_return; }

Participant* Participants::in_turn(size_t turn) const {
  const auto at = std::ranges::find(joined_, static_cast<Turn>(turn), &Joined::turn);
  return at == joined_.end() ? nullptr : at->participant.get();
}

bool Participants::have_work() const {
  return std::ranges::any_of(joined_, [](const Joined& j) { return j.participant->has_work(); });
}

bool Participants::need_txn() const {
  return std::ranges::any_of(joined_, [](const Joined& j) { return j.participant->needs_txn(); });
}

Participants::Marks Participants::mark() const {
  Marks marks{};
  for (const Joined& j : joined_) marks[static_cast<size_t>(j.turn)] = j.participant->mark();
  return marks;
}

void Participants::undo_statement(const Marks& marks) {
  for (const Joined& j : joined_) j.participant->undo_statement(marks[static_cast<size_t>(j.turn)]);
}

Task<void> Participants::rollback_to(Marks marks) {
  for (size_t turn = 0; turn < kTurns; ++turn)
    if (Participant* const p = in_turn(turn)) co_await p->rollback_to(marks[turn]);
}

Task<Status> Participants::before_commit() {
  for (size_t turn = 0; turn < kTurns; ++turn) {
    Participant* const p = in_turn(turn);
    if (p != nullptr && p->has_work()) CO_RETURN_IF_ERROR(co_await p->before_commit());
  }
  co_return Status();
}

Task<Status> Participants::prepare(Timestamp* deadline) {
  for (size_t turn = 0; turn < kTurns; ++turn)
    if (Participant* const p = in_turn(turn)) CO_RETURN_IF_ERROR(co_await p->prepare(deadline));
  co_return Status();
}

void Participants::note_outcome(const Status& outcome) {
  for (const Joined& j : joined_) j.participant->note_outcome(outcome);
}

Task<void> Participants::end(TransactionEnd how) {
  for (size_t turn = 0; turn < kTurns; ++turn) {
    Participant* const p = in_turn(turn);
    if (p != nullptr && p->has_work()) co_await p->end(how);
  }
}

void Participants::dismiss() {
  std::erase_if(joined_, [](const Joined& j) { return !j.participant->stays(); });
}

}  // namespace quorate::sql
