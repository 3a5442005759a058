// A recovered catalog passes the numbers that the lost one gave out (safety: recover-skips-ahead).
#pragma once

#include "range/store/store.h"
#include "sql/catalog/catalog.h"
#include "txn/transaction.h"

namespace quorate::node {

// The descriptors that this store has, for a node that has started without a quorum.
sql::CatalogPtr catalog_in_store(range::Store& store);
// Before the span serves, OIDs and sequences skip ahead. The rows of a table whose creation is lost may
// still be there, and so may those that have got lost values of a sequence.
Status skip_counters(range::Store& store, const KeySpan& span, storage::WriteBatch& writes);
// Afterwards: a node takes no catalog that is older than the one it has.
runtime::Task<Status> skip_catalog_ahead(txn::Client* client);

}  // namespace quorate::node
