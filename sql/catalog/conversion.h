// Converts a catalog that was last used without table locks (safety: converted-first).
//
// Releases 0.1 and 0.2, and release 0.3 until shortly after cluster version 4 is active, change schemas
// in another way. Each node leases the catalog versions that its transactions use (NodeLease), and a
// schema change marks its tables as offline until the older leases are gone.
//
// The conversion is one transaction, so a crash leaves all of it or nothing. It is a last schema
// change of that kind: it takes the same lock, and writes the same head as release 0.3 does. A change
// that is still at work on a node of that release either commits before it or fails. The rows of a
// table change only in the commit that removes its mark, so a mark that is left can simply be removed.
//
// An index that was being built stays as it is, and its job is taken over like any other. Release 0.1
// kept no record of such a job. Its index stays invalid until it is dropped or rebuilt.
#pragma once

#include "base/ids.h"
#include "txn/transaction.h"

namespace quorate::sql {

struct ConversionOptions {
  // A node whose leases do not count, because none of its commits can still arrive.
  NodeId ignored_node;
  int64_t max_clock_offset_micros = 0;
  runtime::Duration poll{0};
};

// Converts the catalog unless that has been done. Then waits until no node holds a lease on a catalog
// version, since a transaction under such a lease takes no table locks. Any number of nodes may call
// it at once, and may call it again after a failure.
runtime::Task<Status> convert_catalog(txn::Client* client, ConversionOptions options,
                                      runtime::CancelToken cancel);

}  // namespace quorate::sql
