// Shortens a transaction's uncertainty before a large scan.
//
// A leaseholder's clock at the first request bounds the uncertainty of its rows. A scan that meets
// a node late would take all rows written there meanwhile as uncertain, and could move past them
// only if nothing that it has read had changed. So it asks those nodes first.
#pragma once

#include "txn/txn_channel.h"

namespace quorate::txn {

// Asks the leaseholders of `span`, unless it ends within its first range. Asks all nodes if the ranges
// are many, or are not as this node knew them. Waits no longer than the uncertainty lasts. A node
// that does not answer stays unobserved, which is no error.
runtime::Task<void> observe_clocks(TxnChannel* channel, KeySpan span);
// The same for all nodes, whatever ranges they lead.
runtime::Task<void> observe_all_clocks(TxnChannel* channel);

}  // namespace quorate::txn
