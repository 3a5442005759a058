#include "range/policy.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>

namespace quorate::range {
namespace {

constexpr Survival kWidestFirst[] = {Survival::kRegion, Survival::kZone, Survival::kHost,
                                     Survival::kNode};

bool has_tier(const Tiers& node, const std::string& tier) {
  return std::ranges::find(node, tier) != node.end();
}

Status bad_option(std::string_view name, std::string_view value, std::string detail) {
  return invalid_argument(fmt::format("invalid value for option \"{}\": {}", name, value))
      .with_detail(std::move(detail));
}

Result<std::vector<std::string>> parse_localities(std::string_view name, std::string_view value) {
  const auto refuse = [&] {
    return bad_option(name, value,
                      fmt::format("Valid values are lists of 1 to {} localities, such as "
                                  "\"region=eu, zone=us-1\".",
                                  Policy::kLocalitiesMax));
  };
  const size_t commas = std::ranges::count(value, ',');
  if (value.empty() || commas >= Policy::kLocalitiesMax) return refuse();
  std::vector<std::string> list = tiers_of(value);
  for (std::string& tier : list) {
    tier.erase(0, tier.find_first_not_of(' '));
    tier.erase(tier.find_last_not_of(' ') + 1);
    if (tier.empty() || !check_locality(tier).ok()) return refuse();
  }
  return list;
}

// The number of nodes in each failure domain.
std::vector<size_t> domain_sizes(const std::vector<Tiers>& nodes, Survival survival) {
  if (survival == Survival::kNode) return std::vector<size_t>(nodes.size(), 1);
  std::map<std::string, size_t> counts;
  for (const Tiers& node : nodes) ++counts[failure_domain(node, survival)];
  std::vector<size_t> sizes;
  for (const auto& [domain, count] : counts) sizes.push_back(count);
  return sizes;
}

// Bit i: the node is in localities[i].
uint16_t tiers_held(const Tiers& node, const std::vector<std::string>& localities) {
  unsigned bits = 0;
  for (size_t i = 0; i < localities.size(); ++i)
    if (has_tier(node, localities[i])) bits |= 1u << i;
  return static_cast<uint16_t>(bits);
}

// As many as may vote, those in the emptiest failure domains first.
void add_witnesses(const Policy& policy, std::vector<Tiers> witnesses, std::vector<Tiers>& nodes) {
  std::erase_if(witnesses, [&](const Tiers& node) { return !policy.allows(node); });
  const auto domain = [&](const Tiers& node) { return failure_domain(node, policy.survive); };
  for (size_t n = 0; n < policy.replicas / 2 && !witnesses.empty(); ++n) {
    const auto best = std::ranges::min_element(witnesses, {}, [&](const Tiers& witness) {
      return std::ranges::count(nodes, domain(witness), domain);
    });
    nodes.push_back(*best);
    witnesses.erase(best);
  }
}

}  // namespace

std::string_view survival_name(Survival survival) {
  static constexpr std::string_view kNames[] = {"none", "node", "host", "zone", "region"};
  return kNames[static_cast<size_t>(survival)];
}

std::string failure_domain(const Tiers& node, Survival survival) {
  std::string path, domain;
  for (const std::string& tier : node) {
    path.append(tier).push_back(',');
    const std::string_view name = std::string_view(tier).substr(0, tier.find('='));
    if (name == survival_name(survival)) return path;
    for (const Survival wider : kWidestFirst)
      if (wider > survival && name == survival_name(wider)) domain = path;
  }
  return domain;
}

Status Policy::set(std::string_view name, std::string_view value) {
  if (name == "replicas") {
    if (value != "1" && value != "3" && value != "5" && value != "7")
      return bad_option(name, value, "Valid values are 1, 3, 5, and 7.");
    replicas = static_cast<size_t>(value[0] - '0');
  } else if (name == "survive") {
    const Survival* found = std::ranges::find(kWidestFirst, value, survival_name);
    if (found == std::end(kWidestFirst))
      return bad_option(name, value, R"(Valid values are "node", "host", "zone", and "region".)");
    survive = *found;
  } else if (name == "nodes") {
    ASSIGN_OR_RETURN(nodes, parse_localities(name, value));
    std::ranges::sort(nodes);
  } else if (name == "leases") {
    ASSIGN_OR_RETURN(leases, parse_localities(name, value));
  } else if (name == "read_replicas") {
    ASSIGN_OR_RETURN(read_replicas, parse_localities(name, value));
    std::ranges::sort(read_replicas);
  } else {
    return invalid_argument(fmt::format("unrecognized parameter \"{}\"", name));
  }
  return Status();
}

Status Policy::check() const {
  if (replicas > 1 || survive == Survival::kNode) return Status();
  return invalid_argument(
      fmt::format("one replica cannot survive the loss of a {}", survival_name(survive)));
}

bool Policy::allows(const Tiers& node) const {
  return nodes.empty() ||
         std::ranges::any_of(nodes, [&](const std::string& tier) { return has_tier(node, tier); });
}

uint16_t Policy::preferences(const Tiers& node) const {
  return allows(node) ? tiers_held(node, leases) : 0;
}

uint16_t Policy::read_localities(const Tiers& node) const {
  return tiers_held(node, read_replicas);
}

std::string shortfall(const Policy& policy, const std::vector<Tiers>& nodes,
                      const std::vector<Tiers>& witnesses) {
  std::vector<Tiers> allowed = nodes;
  std::erase_if(allowed, [&](const Tiers& node) { return !policy.allows(node); });
  add_witnesses(policy, witnesses, allowed);
  const std::string where =
      policy.nodes.empty() ? "" : fmt::format(" in {}", fmt::join(policy.nodes, " or "));
  if (allowed.size() < policy.replicas)
    return fmt::format("needs {} live node{}{}, and has {}", policy.replicas,
                       policy.replicas == 1 ? "" : "s", where, allowed.size());
  if (policy.survive > Survival::kNode) {
    const std::string_view kind = survival_name(policy.survive);
    const std::vector<size_t> sizes = domain_sizes(allowed, policy.survive);
    if (sizes.size() == 1) return fmt::format("needs three {}s{}", kind, where);
    if (sizes.size() == 2) return fmt::format("needs a third {}{}", kind, where);
    size_t places = 0;
    for (const size_t size : sizes) places += std::min(size, policy.replicas / 2);
    if (places < policy.replicas)
      return fmt::format("needs {} nodes{} with at most {} in one {}", policy.replicas, where,
                         policy.replicas / 2, kind);
  }
  if (!policy.leases.empty() &&
      std::ranges::none_of(nodes, [&](const Tiers& n) { return policy.preferences(n) != 0; }))
    return fmt::format("needs a node in {}{} for leases", fmt::join(policy.leases, " or "), where);
  for (const std::string& tier : policy.read_replicas) {
    if (std::ranges::none_of(nodes, [&](const Tiers& node) { return has_tier(node, tier); }))
      return fmt::format("needs a node in {} for a read replica", tier);
  }
  return {};
}

Survival survival_of(size_t voters, const std::vector<Tiers>& live) {
  if (live.empty()) return Survival::kNone;
  for (const Survival survival : kWidestFirst)
    if ((live.size() - std::ranges::max(domain_sizes(live, survival))) * 2 > voters)
      return survival;
  return Survival::kNone;
}

}  // namespace quorate::range
