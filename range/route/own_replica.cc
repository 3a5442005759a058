// Rows of this node's replica, from which a write may guess (docs/decisions/0061-guessed-writes.md).
#include <algorithm>

#include "range/route/range_router.h"
#include "storage/prefetcher.h"

namespace quorate::range {
namespace {

constexpr size_t kGuessedRowBytesMax = 16 * 1024;

// Whether the peer has granted support that was asked for in the last half of the time that it lasts.
bool has_just_answered(Store& store, StoreId peer) {
  const auto half =
      std::chrono::duration_cast<std::chrono::microseconds>(store.options().liveness.support / 2);
  return store.liveness().supported_until(peer) > store.clock().peek().add_micros(half.count());
}

}  // namespace

// A commit to a range that does not answer has an unknown outcome, where a read would just fail. So
// nothing is guessed unless all voters seem well.
bool RangeRouter::guess_row(BytesView key, RowSet* out) {
  const RangeDescriptor* known = cached(key);
  const Replica* replica = known != nullptr ? store_.find_readable(known->id) : nullptr;
  if (replica == nullptr || !replica->descriptor().span.contains(key)) return false;
  const NodeId leader = replica->leader_node();
  const auto is_well = [this](const auto& r) {
    return r.node == cluster_.self() || r.role != ReplicaRole::kVoter ||
           (cluster_.reachable(r.node) && has_just_answered(store_, r.store));
  };
  if (!leader || leader == cluster_.self() || !clock_.trusted() ||
      !std::ranges::all_of(replica->descriptor().replicas, is_well))
    return false;
  const storage::Prefetcher* cold = store_.engine().prefetcher_if_cold();
  if (cold != nullptr && !cold->is_recent(key)) return false;
  const auto row = store_.engine().view_now().newest(key);
  if (!row.ok() || !*row || (*row)->deleted || (*row)->value.size() > kGuessedRowBytesMax)
    return false;
  out->clear();
  out->add(key, (*row)->value, (*row)->ts);
  return true;
}

}  // namespace quorate::range
