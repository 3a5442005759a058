#include "sim/checkers/old_copies.h"

#include <fmt/format.h>

namespace quorate::sim {

std::string OldCopies::look() {
  for (size_t i = 0; i < cluster_.size(); ++i) {
    if (cluster_.refused_as_old_copy(i))
      return cluster_.host(i) + " is refused as an old copy, although its disks are its own";
    if (cluster_.informed_of_old_copy(i).empty() || !cluster_.up(i)) continue;
    node::KvNode& node = cluster_.whole_node(i)->kv();
    if (!node.started()) continue;
    if (const std::string wrong = judge(i, node.store()); !wrong.empty())
      return fmt::format("{} runs from an old copy and {}", cluster_.host(i), wrong);
  }
  return {};
}

std::string OldCopies::judge(size_t host, range::Store& store) {
  const std::set<StoreId>& informed = cluster_.informed_of_old_copy(host);
  for (const StoreId peer : informed) {
    if (store.liveness().supported_until(peer))
      return fmt::format("has the support of s{}, which has seen it further", peer.value);
  }
  for (const auto& [range, replica] : store.replicas()) {
    if (!replica->started()) continue;
    const raft::Raft& core = replica->group().core();
    if (core.leads()) return fmt::format("leads r{}", range.value);
    const std::pair now(core.term(), core.log().last_index());
    if (began_with_.try_emplace({host, cluster_.incarnation(host), range}, now).first->second ==
        now)
      continue;
    const raft::HardState& hard = core.hard_state();
    if (informed.contains(core.conf().store_of(hard.vote)))
      return fmt::format("votes in r{}", range.value);
    if (hard.binding.term == core.term() && informed.contains(hard.binding.store))
      return fmt::format("follows s{} in r{}", hard.binding.store.value, range.value);
  }
  return {};
}

}  // namespace quorate::sim
