// The commit of a transaction that has written nothing: it asks the leaseholders whether the locks
// that were promised to its client have held (safety: promised-locks). That takes one round trip, and
// no write.
#pragma once

#include "txn/txn_channel.h"

namespace quorate::txn {

// `locks` are sorted by key. kAborted: one was lost. Other errors: it is not known.
runtime::Task<Status> prove_locks(TxnChannel* channel, std::vector<range::HeldLock> locks);

}  // namespace quorate::txn
