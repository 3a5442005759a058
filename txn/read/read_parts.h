// The parts of a transaction that every read works with. TransactionImpl owns them.
#pragma once

#include "txn/read/locked_rows.h"
#include "txn/read/read_ahead.h"

namespace quorate::txn {

struct ReadParts {
  TxnState& state;
  TxnChannel& channel;
  const WriteBuffer& buffer;
  ReadTracker& tracker;
  Snapshot& snapshot;
  HeldLocks& locks;
  LockedRows& locked_rows;
  BulkWriter& bulk;
  ReadPacer& pacer;
  ReadAhead& ahead;

  Timestamp read_ts() const { return channel.header.read_ts; }
  RangeSender& sender() const { return channel.node().sender; }
  // Whether rows that are locked so go into `locked_rows`. Not where a rollback to a savepoint may
  // release the lock.
  bool may_keep_locked(LockMode lock) const {
    return is_exclusive(lock) && state.is_serializable() && !buffer.has_savepoints();
  }
};

}  // namespace quorate::txn
