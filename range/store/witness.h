// A witness is a store that keeps no rows. To Raft its replicas are ordinary voters with a whole log.
// They apply only the range's own records, and hold no lease (safety: witness-never-serves).
//
// One may win an election, and must if it alone has the newest entries. It then passes them on, and
// hands over.
#pragma once

#include "range/cluster/cluster.h"
#include "range/store/replica.h"

namespace quorate::range {

// A replica so close to the end of the log may vote, take the lease, and count as a second copy.
inline constexpr uint64_t kCaughtUpEntries = 100;

// The operations on Keyspace::kRange among these.
Bytes range_records_of(BytesView operations);

// Runs for as long as the witness leads the range in this term.
runtime::Task<void> pass_leadership_on(Store* store, RangeId range, Term term);

// The last entry that the leader knows to be on another live voter with rows, but for that on `without`.
LogIndex copied_until(const Replica& leader, const Cluster& cluster, NodeId without = {});
// False if, for all that this replica knows, only witnesses share its newest rows.
bool has_second_copy(const Replica& replica, const Cluster& cluster, NodeId without = {});

}  // namespace quorate::range
