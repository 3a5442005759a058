// The parts of a transaction that every read works with. TransactionImpl owns them.
#pragma once

#include "txn/read_ahead.h"

namespace quorate::txn {

struct ReadParts {
  TxnState& state;
  TxnChannel& channel;
  const WriteBuffer& buffer;
  ReadTracker& tracker;
  Snapshot& snapshot;
  HeldLocks& locks;
  BulkWriter& bulk;
  ReadPacer& pacer;
  ReadAhead& ahead;

  Timestamp read_ts() const { return channel.header.read_ts; }
  RangeSender& sender() const { return channel.node().sender; }
};

}  // namespace quorate::txn
