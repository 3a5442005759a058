// Nodes that leave and join, the loss of a zone, and witnesses.
#include "range/allocator/calls.h"
#include "range/keys.h"
#include "sim/nemesis.h"

namespace quorate::sim {
namespace {

runtime::Task<void> run_allocator_request(node::KvNode* node, range::AllocatorRequest request) {
  const auto answer = co_await range::ask_allocator(&node->store(), std::move(request));
  node->env().log.info("operator: {}", answer.status().to_string());
}

}  // namespace

void Nemesis::tell_allocator(range::AllocatorRequest request) {
  const size_t i = random_.below(cluster_.size());
  if (cluster_.node(i) != nullptr)
    cluster_.spawn(i, run_allocator_request(cluster_.node(i), std::move(request)));
}

// A node that has left joins again with empty disks (sim_cluster.h).
void Nemesis::decommission() {
  if (cluster_.world().now() < moves_until_) return;
  range::AllocatorRequest request{range::AllocatorCommand::kDecommission};
  std::string hosts;
  size_t last = 0;
  for (size_t n = 1 + random_.below(2); n > 0; --n) {
    const size_t i = last = victim();
    if (cluster_.node(i) == nullptr) return;
    request.nodes.push_back(cluster_.node(i)->id());
    hosts += " " + cluster_.host(i);
  }
  note("decommission" + hosts);
  decommissioned_.insert(request.nodes.begin(), request.nodes.end());
  tell_allocator(request);
  perhaps_trouble(random_.chance(0.5) ? last : leaseholder_of(range::keys::system_key("")),
                  std::chrono::seconds(3));
  if (!random_.chance(0.3)) return;
  request.command = range::AllocatorCommand::kRecommission;
  later(draw(10, 4'000), [this, request, hosts] {
    note("decommission, canceled for" + hosts);
    tell_allocator(request);
  });
}

void Nemesis::lose_zone() {
  const size_t zones = cluster_.options().localities.size();
  if (zones == 0) return;
  const size_t zone = victim() % zones;
  const bool crashes = random_.chance(0.5);
  note("zone-outage of " + cluster_.options().localities[zone]);
  Directions apart;
  for (size_t i = zone; i < cluster_.size(); i += zones) {
    if (crashes && cluster_.up(i)) kill(i, runtime::SimCrash::kPower, 0);
    for (size_t k = 0; !crashes && k < cluster_.size(); ++k)
      if (k % zones != zone) std::ranges::copy(between(i, k), std::back_inserter(apart));
  }
  cut(apart);
  later(draw(500, 10'000), [this, apart] { mend(apart); });
}

void Nemesis::need_witness() {
  const Bytes key = workload_.split_key(random_);
  const size_t leader = leaseholder_of(key);
  std::vector<size_t> with_rows = followers_of(leader, key);
  if (std::erase_if(with_rows, [this](size_t i) { return cluster_.is_witness(i); }) == 0 ||
      !begin_sequence())
    return;
  note("witness alone follows " + cluster_.host(leader));
  Directions apart;
  for (const size_t i : with_rows) std::ranges::copy(between(leader, i), std::back_inserter(apart));
  cut(apart);
  later(draw(50, 8'000), [this, leader, apart] {
    if (cluster_.up(leader)) kill(leader, runtime::SimCrash::kPower, 0);
    mend(apart);
    end_sequence();
  });
}

}  // namespace quorate::sim
