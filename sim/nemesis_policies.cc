// What tablespaces do to ranges, for workloads with and without a catalog.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "range/keys.h"
#include "sim/nemesis.h"

namespace quorate::sim {

// Some can't be met.
range::Policy Nemesis::draw_policy() {
  const auto zone = [this] { return fmt::format("zone={}", "abcd"[random_.below(4)]); };
  range::Policy policy;
  policy.replicas = 1 + 2 * random_.below(4);
  // A decommission that has begun would wait for more nodes. The last replica may be a damaged one.
  if (policy.replicas == 1 ? wiped_ : !decommissioned_.empty()) policy.replicas = 3;
  if (policy.replicas == 1) wiped_ = true;  // so no disk is lost from now on
  if (policy.replicas > 1 && random_.chance(0.4)) policy.survive = range::Survival::kZone;
  if (random_.chance(0.4)) policy.nodes = {zone(), zone()};
  if (random_.chance(0.5)) policy.leases = {zone(), zone()};
  if (runtime::Random own = own_draw("read replicas"); own.chance(0.5)) {
    policy.read_replicas = {"zone=a", "zone=b", "zone=c"};
    if (own.chance(0.5)) policy.nodes = {"zone=a", "zone=b"};
  }
  return policy;
}

// A leaseholder keeps its quorum, but must decide by itself.
void Nemesis::hide_allocator() {
  const size_t allocator = leaseholder_of(range::keys::system_key(""));
  const size_t holder = leaseholder_of(workload_.split_key(random_));
  if (allocator == holder || in_sequence_) return;
  note(fmt::format("policy, cut {} <-> {}", cluster_.host(allocator), cluster_.host(holder)));
  const Directions apart = between(allocator, holder);
  cut(apart);
  later(cluster_.options().node.upkeep.placement.patience + draw(500, 4'000),
        [this, apart] { mend(apart); });
}

void Nemesis::change_policies() {
  node::KvNode* const node = cluster_.any();
  if (!cluster_.options().has_own_policies || cluster_.policies() == nullptr || node == nullptr)
    return;
  const Bytes first = range::keys::table_prefix(range::keys::kFirstUserTable);
  std::set<Bytes> borders{first, Bytes(1, range::keys::kIndexFormPrefix)};
  for (size_t n = random_.below(3); n > 0; --n)
    borders.insert(std::max(first, workload_.split_key(random_).substr(0, 64)));
  std::vector<range::PolicyMap::Entry> entries;
  std::string told = "policy";
  for (auto start = borders.begin(); std::next(start) != borders.end(); ++start) {
    const range::Policy p = draw_policy();
    entries.push_back({{*start, *std::next(start)}, p});
    told += fmt::format(" [{} on {}; survive {}; leases {}; reads {}]", p.replicas,
                        fmt::join(p.nodes, ","), range::survival_name(p.survive),
                        fmt::join(p.leases, ","), fmt::join(p.read_replicas, ","));
  }
  note(told);
  if (random_.chance(0.3)) later(draw(2'000, 6'000), [this] { hide_allocator(); });
  const auto policies = std::make_shared<const range::PolicyMap>(entries, range::Policy());
  if (random_.chance(0.8)) return cluster_.set_policies(policies);
  // As while the catalog can't be read. That also ends after heal().
  cluster_.set_policies(nullptr);
  cluster_.world().after(draw(100, 4'000), [this, alive = alive_, policies] {
    if (*alive) cluster_.set_policies(policies);
  });
}

}  // namespace quorate::sim
