#include "range/placement/spread.h"

#include <fmt/format.h>

#include <algorithm>
#include <bit>
#include <span>

namespace quorate::range::placement {
namespace {

constexpr Crowding kNoPlace = ~Crowding{0};

bool counts(const Voter& voter) { return voter.node->status != NodeStatus::kDead; }

// One voter at `depth` of Node::domains, which is 1 for the widest tier.
Crowding one_at(size_t depth) { return Crowding{1} << (8 * (kTiersMax - depth)); }

// The least that a new voter in `domain` shares, below that tier, with the voters inside it.
Crowding least_crowding(const Domain& domain, size_t depth, std::span<const Node*> inside) {
  size_t parts_taken = 0;
  Crowding least = kNoPlace;
  while (!inside.empty()) {
    const Node& first = *inside.front();
    if (first.domains.size() == depth + 1) {
      parts_taken += first.open;
      inside = inside.subspan(1);
      continue;
    }
    const Domain* part = first.domains[depth + 1];
    const auto rest = std::ranges::partition(inside, [&](const Node* n) {
      return n->domains.size() > depth + 1 && n->domains[depth + 1] == part;
    });
    const std::span<const Node*> in_part = inside.first(inside.size() - rest.size());
    inside = rest;
    if (part->open_parts == 0) continue;
    ++parts_taken;
    const Crowding below = least_crowding(*part, depth + 1, in_part);
    if (below != kNoPlace) least = std::min(least, in_part.size() * one_at(depth + 1) + below);
  }
  return parts_taken < domain.open_parts ? 0 : least;
}

}  // namespace

Crowding shared_tiers(const Node& a, const Node& b) {
  Crowding shared = 0;
  const size_t depths = std::min(a.domains.size(), b.domains.size());
  for (size_t depth = 1; depth < depths && a.domains[depth] == b.domains[depth]; ++depth)
    shared += one_at(depth);
  return shared;
}

Crowding crowding(const Range& range, const Node& node, const Node* without) {
  Crowding sum = 0;
  for (const Voter& v : range.voters) {
    if (v.node != &node && v.node != without && counts(v)) sum += shared_tiers(node, *v.node);
  }
  return sum;
}

bool has_better_place(const Range& range, const Node& node) {
  const Crowding now = crowding(range, node);
  if (now == 0) return false;
  absl::InlinedVector<const Node*, 7> others;
  for (const Voter& v : range.voters) {
    if (v.node != &node && counts(v)) others.push_back(v.node);
  }
  return least_crowding(*node.domains.front(), 0, {others.data(), others.size()}) < now;
}

std::string describe_crowding(const Range& range, const Node& node, const Node& to) {
  const Crowding now = crowding(range, node);
  const size_t depth = 1 + std::countl_zero(now ^ crowding(range, to, &node)) / 8;
  return fmt::format("{} voters are in {}", 1 + now / one_at(depth) % 256,
                     node.domains[depth]->name);
}

}  // namespace quorate::range::placement
