// Rows of this node's replica, from which a write may guess (docs/decisions/0061-guessed-writes.md).
#include <algorithm>

#include "base/mark.h"
#include "range/route/range_router.h"
#include "range/serve/cold_rows.h"

namespace quorate::range {
namespace {

constexpr size_t kGuessedRowBytesMax = 16 * 1024;
constexpr size_t kUnappliedEntriesMax = 16, kUnappliedBytesMax = 32 * 1024;

// Whether the peer has granted support that was asked for in the last half of the time that it lasts.
bool has_just_answered(Store& store, StoreId peer) {
  const auto half =
      std::chrono::duration_cast<std::chrono::microseconds>(store.options().liveness.support / 2);
  return store.liveness().supported_until(peer) > store.clock().peek().add_micros(half.count());
}

// A follower learns of a commit up to a tick after its own client does. Until then the row stands
// only at the end of its log. The result points into `command`.
std::optional<storage::Version> unapplied_version(storage::LogStore& log, const Replica& replica,
                                                  BytesView key, Command& command) {
  const LogIndex applied = replica.group().core().log().applied();
  LogIndex at = log.last_index(replica.range());
  size_t bytes = 0;
  for (size_t n = 0; n < kUnappliedEntriesMax && at > applied; ++n, at = at.prev()) {
    const auto found = log.entries(replica.range(), at, at.next(), 1);
    if (!found.ok()) break;
    const LogEntry& entry = found->front();
    bytes += entry.bytes();
    if (bytes > kUnappliedBytesMax ||
        entry.kind != static_cast<uint8_t>(raft::EntryType::kNormal) ||
        !decode(*entry.payload, command).ok())
      break;
    for (storage::WriteBatchReader r(command.operations); r.next();) {
      const bool deleted = r.op == storage::WriteBatch::Op::kDeleteVersion;
      if ((deleted || r.op == storage::WriteBatch::Op::kPutVersion) && r.key == key)
        return storage::Version{r.ts, deleted, r.value};
    }
  }
  return std::nullopt;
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
  Command command;
  auto row = unapplied_version(store_.engine().log(), *replica, key, command);
  MARK_IF(row.has_value(), "range: a guess finds its row in the log");
  if (!row) {
    if (is_cold_row(store_.engine(), key)) return false;
    const auto stored = store_.engine().view_now().newest(key);
    if (!stored.ok()) return false;
    row = *stored;
  }
  if (row && row->value.size() > kGuessedRowBytesMax) return false;
  out->clear();
  if (row && !row->deleted)
    out->add(key, row->value, row->ts);
  else
    out->add_absent(key, row ? row->ts : Timestamp());
  return true;
}

}  // namespace quorate::range
