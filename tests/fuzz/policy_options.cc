// Options of a tablespace, one a line as NAME=VALUE, and nodes as @LOCALITY. What could go wrong: a
// value is taken that pg_dumpall can't print between quotes, or that names no locality or too many.
#include "range/policy.h"
#include "tests/fuzz/fuzz_target.h"

namespace quorate::range {

FUZZ_TARGET(policy_options) {
  Policy policy;
  std::vector<Tiers> nodes;
  for (std::string_view rest = input; !rest.empty();) {
    const std::string_view line = rest.substr(0, rest.find('\n'));
    rest.remove_prefix(std::min(rest.size(), line.size() + 1));
    if (line.starts_with('@')) {
      if (!check_locality(line.substr(1)).ok() || nodes.size() == 20) return;
      CHECK(nodes.emplace_back(tiers_of(line.substr(1))).size() <= kTiersMax);
      continue;
    }
    const std::string_view value = line.substr(line.find('=') + 1);
    if (!policy.set(line.substr(0, line.find('=')), value).ok()) return;
    CHECK(value.find_first_of("'\\") == std::string_view::npos);
  }
  CHECK(policy.replicas % 2 == 1 && policy.replicas <= 7);
  CHECK(policy.leases.size() <= Policy::kLocalitiesMax);
  for (const std::string& tier : policy.nodes)
    CHECK(check_locality(tier).ok() && policy.allows(tiers_of(tier)));
  CHECK(!shortfall(policy, {}).empty());
  CHECK(nodes.size() >= policy.replicas || !shortfall(policy, nodes).empty());
  (void)shortfall(policy, nodes, nodes);
  CHECK((survival_of(nodes.size(), nodes) == Survival::kNone) == (nodes.size() < 3));
}

FUZZ_SEEDS(policy_options) {
  return {
      "replicas=5\nsurvive=zone",
      "nodes=region=eu, region=us\nleases= zone=eu-1 ,host=a.b",
      "nodes=a=b,",
      "leases=a='",
      "read_replicas=region=us",
      "survive=zone\nleases=zone=a\n@region=eu,zone=a,host=h\n@region=eu,zone=b\n@region=us\n@"};
}

}  // namespace quorate::range
