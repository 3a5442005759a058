#include "range/store/witness.h"

#include "base/mark.h"
#include "range/store/store.h"

namespace quorate::range {
namespace {

constexpr runtime::Duration kSuccessorLook = std::chrono::milliseconds(2);
constexpr runtime::Duration kSuccessorLookMax = std::chrono::milliseconds(250);

// A voter with rows and the whole log; rather one whose node stays, and an outgoing one last.
ReplicaId successor_of(const Replica& witness, const Cluster& cluster) {
  const raft::Raft& core = witness.group().core();
  ReplicaId found;
  int best = 0;
  for (const auto& [id, progress] : core.progress()) {
    const NodeId node(core.conf().store_of(id).value);
    if (!core.conf().votes(id) || progress.match != core.log().last_index() ||
        !cluster.alive(node) || cluster.is_witness(node))
      continue;
    const int rank = !core.conf().voters.contains(id)       ? 1
                     : cluster.newest(node)->takes_leases() ? 3
                                                            : 2;
    if (rank < best) continue;
    found = id;
    best = rank;
  }
  return found;
}

}  // namespace

Bytes range_records_of(BytesView operations) {
  using Op = storage::WriteBatch::Op;
  storage::WriteBatch kept;
  storage::WriteBatchReader reader(operations);
  while (reader.next()) {
    if (reader.keyspace != storage::Keyspace::kRange) continue;
    if (reader.op == Op::kPut) kept.put(reader.keyspace, reader.key, reader.value);
    if (reader.op == Op::kDelete) kept.remove(reader.keyspace, reader.key);
  }
  CHECK_MSG(reader.status().ok(), "an applied command is damaged or needs a newer release");
  return kept.take_bytes();
}

runtime::Task<void> pass_leadership_on(Store* store, RangeId range, Term term) {
  if (store->options().planted.has<"witness_stays_leader">()) co_return;
  for (runtime::Duration pause = kSuccessorLook;; pause = std::min(2 * pause, kSuccessorLookMax)) {
    (void)co_await runtime::sleep_for(*store->env().executor, pause);
    Replica* witness = store->find(range);
    if (witness == nullptr || !witness->started()) co_return;
    const raft::Raft& core = witness->group().core();
    if (!core.leads() || core.term() != term) co_return;
    if (const ReplicaId to = successor_of(*witness, store->cluster())) {
      MARK("range: a witness hands over");
      (void)witness->group().transfer_leader(to);
    }
  }
}

LogIndex copied_until(const Replica& leader, const Cluster& cluster, NodeId without) {
  const auto& progress = leader.group().core().progress();
  LogIndex furthest;
  for (const ReplicaDescriptor& r : leader.descriptor().replicas) {
    if (r.may_hold_lease() && r.replica != leader.id() && r.node != without &&
        cluster.alive(r.node) && progress.contains(r.replica))
      furthest = std::max(furthest, progress.at(r.replica).match);
  }
  return furthest;
}

bool has_second_copy(const Replica& replica, const Cluster& cluster, NodeId without) {
  if (!replica.started()) return false;
  const raft::Raft& core = replica.group().core();
  if (!core.leads()) return replica.leader_node() && !cluster.is_witness(replica.leader_node());
  const LogIndex copied = copied_until(replica, cluster, without);
  return copied && copied.value + kCaughtUpEntries >= core.log().committed().value;
}

}  // namespace quorate::range
