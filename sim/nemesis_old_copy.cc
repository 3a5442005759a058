// A host's disks are copied, while its node runs or while it is stopped. Other faults go on for a
// while, and then the node starts from the copy (safety: old-copy).
//
// A copy whose peers know nothing of what it lacks cannot be detected. So the copy is put back only
// when each of them has recorded a later position. The node is rebuilt afterwards, which needs the
// same care as a lost disk.
#include <fmt/format.h>

#include "range/cluster/store_history.h"
#include "sim/nemesis.h"

namespace quorate::sim {
namespace {

constexpr auto kOldCopyPatience = std::chrono::seconds(8);  // of each step
// The copy may hold a batch that was being written, and a start that is cut short adds an empty one.
constexpr uint64_t kBatchesBeyondCopy = 3;

void add_peers_of(range::Store& store, std::set<StoreId>& peers) {
  for (const auto& [range, replica] : store.replicas())
    for (const range::ReplicaDescriptor& r : replica->descriptor().replicas) peers.insert(r.store);
  peers.erase(store.options().id);
}

}  // namespace

struct Nemesis::OldCopy {
  size_t host = 0;
  NodeId node;
  SimCluster::Copy disks;
  uint64_t last_batch = 0;  // at most
  std::set<StoreId> peers;  // then and now
  bool others_crash = false;
};

void Nemesis::copy_disks() {
  if (std::exchange(wiped_, true)) return;
  const size_t i = victim();
  const bool stops = random_.chance(0.4) || cluster_.options().lmdb;
  const bool others_crash = random_.chance(0.5);
  const runtime::Duration age = draw_any_length(std::chrono::seconds(12));
  const auto spared = [this, i] {
    return cluster_.node(i) != nullptr && can_spare(i, cluster_.node(i)->id());
  };
  await(spared, kOldCopyPatience, [=, this](bool ready) {
    wiped_ = ready;
    if (!ready) return;
    range::Store& store = cluster_.node(i)->store();
    const auto old = std::make_shared<OldCopy>(OldCopy{.host = i, .node = store.options().node});
    old->last_batch = store.engine().log().batches().durable + kBatchesBeyondCopy;
    old->others_crash = others_crash;
    add_peers_of(store, old->peers);
    note(fmt::format("copy-disks of {}, which is {}", cluster_.host(i),
                     stops ? "stopped" : "running"));
    if (stops) kill(i, runtime::SimCrash::kProcess, 0, true);
    old->disks = cluster_.copy(i);
    later(age, [this, old] { await_informed_peers(old); });
  });
}

void Nemesis::await_informed_peers(std::shared_ptr<OldCopy> old) {
  const auto ready = [this, old] {
    const node::KvNode* node = cluster_.node(old->host);
    return !in_sequence_ && node != nullptr && node->id() == old->node &&
           peers_are_informed(*old) && can_spare(old->host, old->node);
  };
  await(ready, kOldCopyPatience, [this, old](bool informed) {
    wiped_ = informed;
    if (informed) start_from_copy(*old);
  });
}

bool Nemesis::peers_are_informed(OldCopy& old) {
  add_peers_of(cluster_.node(old.host)->store(), old.peers);
  size_t informed = 0;
  for (size_t i = 0; i < cluster_.size(); ++i) {
    node::KvNode* node = cluster_.node(i);
    if (node == nullptr || !old.peers.contains(StoreId(node->id().value))) continue;
    informed +=
        node->store().history().durably_seen(StoreId(old.node.value)).batch > old.last_batch;
  }
  return informed > 0 && informed == old.peers.size();
}

void Nemesis::start_from_copy(const OldCopy& old) {
  begin_sequence();
  const size_t i = old.host;
  note("old-copy on " + cluster_.host(i));
  cluster_.kill(i, runtime::SimCrash::kPower);
  cluster_.put_back(i, old.disks);
  cluster_.expect_refusal(i, old.peers);
  // They start at different times, and know only what their disks show.
  for (size_t other = 0; old.others_crash && other < cluster_.size(); ++other) {
    if (other == i) continue;
    cluster_.kill(other, runtime::SimCrash::kPower);
    later(draw_any_length(std::chrono::seconds(4)), [this, other] { cluster_.start(other); });
  }
  later(draw_any_length(std::chrono::seconds(3)), [this, i] { cluster_.start(i); });
  await([this, i] { return cluster_.informed_of_old_copy(i).empty(); }, kOldCopyPatience,
        [this](bool) { end_sequence(); });
}

}  // namespace quorate::sim
