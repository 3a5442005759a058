// The errors of conflicts between transactions, in PostgreSQL's words. Frozen: an error crosses
// the network as its SQLSTATE and message, from which conflict_of() recovers its kind.
#pragma once

#include "base/status.h"

namespace quorate {

enum class ConflictKind : uint8_t {
  kNone,
  kUpdate,       // another transaction has changed the row
  kDelete,       // or deleted it
  kChangedRead,  // or changed what this one has read
  kDeadlock,
  kNoWait,  // a lock is taken, and the statement does not wait
  kLockTimeout,
};

// For the first three.
Status serialization_failure(ConflictKind conflict);
// `object`: "row", "relation \"t\"" and the like.
Status lock_not_available(std::string_view object);
ConflictKind conflict_of(const Status& error);

}  // namespace quorate
