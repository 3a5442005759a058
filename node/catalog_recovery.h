// A recovered catalog passes the numbers that the lost one gave out (safety: recover-skips-ahead).
#pragma once

#include "range/store/store.h"
#include "txn/transaction.h"

namespace quorate::node {

// Before the span serves: the rows of a table whose creation is lost may still be there.
Status skip_oids(range::Store& store, const KeySpan& span, storage::WriteBatch& writes);
// Afterwards: a node takes no catalog that is older than the one it has.
runtime::Task<Status> skip_catalog_ahead(txn::Client* client);

}  // namespace quorate::node
