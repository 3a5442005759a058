// Where the replicas of some keys should be. SQL calls a policy a tablespace (docs/tablespaces.md).
#pragma once

#include "range/locality.h"

namespace quorate::range {

// What can be lost, any one of its kind, with a majority left.
enum class Survival : uint8_t { kNone, kNode, kHost, kZone, kRegion };
std::string_view survival_name(Survival survival);
// The same for nodes that are lost together, from kHost on. Nodes that lack the tier count as one
// within the next wider.
std::string failure_domain(const Tiers& node, Survival survival);

struct Policy {
  static constexpr size_t kUsualReplicas = 3;
  static constexpr size_t kLocalitiesMax = 16;  // in each list

  // Reads one option. 22023 for a bad name or value.
  Status set(std::string_view name, std::string_view value);
  // 22023 if the options contradict each other.
  Status check() const;

  bool allows(const Tiers& node) const;
  // Bit i: the node is allowed, and in leases[i].
  uint16_t preferences(const Tiers& node) const;
  // Bit i: the node is in read_replicas[i].
  uint16_t read_localities(const Tiers& node) const;
  friend auto operator<=>(const Policy&, const Policy&) = default;

  // The greater of two policies is the safer one.
  size_t replicas = kUsualReplicas;
  Survival survive = Survival::kNode;
  // Each entry is one tier, such as "region=eu".
  std::vector<std::string> nodes;          // sorted; empty: all
  std::vector<std::string> leases;         // the best first
  std::vector<std::string> read_replicas;  // sorted
};

// What these nodes lack for the policy: "needs a third zone in region=eu". Empty: nothing.
std::string shortfall(const Policy& policy, const std::vector<Tiers>& nodes,
                      const std::vector<Tiers>& witnesses = {});
// Of a range with so many voters, of which these are live.
Survival survival_of(size_t voters, const std::vector<Tiers>& live);

}  // namespace quorate::range
