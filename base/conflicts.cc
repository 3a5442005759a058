#include "base/conflicts.h"

namespace quorate {
namespace {

struct ConflictText {
  ConflictKind conflict;
  SqlState state;
  std::string_view start;  // of its message
};

constexpr ConflictText kConflictTexts[] = {
    {ConflictKind::kUpdate, sqlstate::kSerializationFailure,
     "could not serialize access due to concurrent update"},
    {ConflictKind::kDelete, sqlstate::kSerializationFailure,
     "could not serialize access due to concurrent delete"},
    {ConflictKind::kChangedRead, sqlstate::kSerializationFailure,
     "could not serialize access due to read/write dependencies among transactions"},
    {ConflictKind::kDeadlock, sqlstate::kDeadlockDetected, "deadlock detected"},
    {ConflictKind::kNoWait, sqlstate::kLockNotAvailable, "could not obtain lock on "},
    {ConflictKind::kLockTimeout, sqlstate::kLockNotAvailable,
     "canceling statement due to lock timeout"}};

std::string conflict_message(ConflictKind conflict) {
  return std::string(std::ranges::find(kConflictTexts, conflict, &ConflictText::conflict)->start);
}

}  // namespace

Status serialization_failure(ConflictKind conflict) { return aborted(conflict_message(conflict)); }

Status lock_not_available(std::string_view object) {
  return failed_precondition(conflict_message(ConflictKind::kNoWait).append(object),
                             sqlstate::kLockNotAvailable);
}

ConflictKind conflict_of(const Status& error) {
  for (const ConflictText& text : kConflictTexts)
    if (error.sqlstate() == text.state && error.message().starts_with(text.start))
      return text.conflict;
  return ConflictKind::kNone;
}

}  // namespace quorate
