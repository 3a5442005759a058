#include "range/store/witness.h"

#include "base/mark.h"
#include "range/store/store.h"

namespace quorate::range {
namespace {

constexpr runtime::Duration kSuccessorLook = std::chrono::milliseconds(2);
constexpr runtime::Duration kSuccessorLookMax = std::chrono::milliseconds(250);
// Entries by which a copy may lag. A witness's log has many more.
constexpr uint64_t kCopyLagMax = 100;

// A voter with rows and the whole log; rather one whose node stays.
ReplicaId successor_of(const Replica& witness, const Cluster& cluster) {
  const raft::Raft& core = witness.group().core();
  ReplicaId found;
  for (const ReplicaDescriptor& r : witness.descriptor().replicas) {
    const auto progress = core.progress().find(r.replica);
    if (!r.may_hold_lease() || progress == core.progress().end() ||
        progress->second.match != core.log().last_index() || !cluster.alive(r.node))
      continue;
    if (!found || !cluster.newest(r.node)->draining) found = r.replica;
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
  if (store->options().planted.witness_stays_leader) co_return;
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

bool has_second_copy(const Replica& replica) {
  if (replica.descriptor().witnesses() == 0 || !replica.started()) return true;
  const raft::Raft& core = replica.group().core();
  return std::ranges::any_of(replica.descriptor().replicas, [&](const ReplicaDescriptor& r) {
    if (!r.may_hold_lease() || r.replica == replica.id()) return false;
    if (!core.leads()) return r.replica == core.leader();
    const auto progress = core.progress().find(r.replica);
    return progress != core.progress().end() && progress->second.match &&
           progress->second.match.value + kCopyLagMax >= core.log().committed().value;
  });
}

}  // namespace quorate::range
