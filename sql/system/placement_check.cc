#include "sql/system/placement_check.h"

#include <fmt/format.h>

#include <bit>

#include "base/work_meter.h"

namespace quorate::sql {

std::string shortfall_of(const range::Policy& policy, const std::vector<NodeRow>& nodes) {
  std::vector<range::Tiers> staying, witnesses;
  for (const NodeRow& node : nodes)
    if (node.alive && !node.leaving)
      (node.witness ? witnesses : staying).push_back(range::tiers_of(node.locality));
  return range::shortfall(policy, staying, witnesses);
}

PlacementCheck::PlacementCheck(const std::vector<NodeRow>& nodes, std::vector<RangeRow> ranges) {
  for (const NodeRow& node : nodes)
    if (node.alive) live_[node.id] = range::tiers_of(node.locality);
  for (RangeRow& row : ranges) ranges_.emplace(Bytes(row.span.start), std::move(row));
}

PlacementCheck::Verdict PlacementCheck::judge(const range::Policy& policy,
                                              const std::vector<KeySpan>& spans) const {
  Verdict all;
  for (const KeySpan& span : spans) {
    Bytes key = span.start;
    do {
      count_work(kItemWork * policy.replicas);
      const auto after = ranges_.upper_bound(key);
      if (after == ranges_.begin() || !std::prev(after)->second.span.contains(key))
        return {range::Survival::kNone, "a range has no live replica"};
      const RangeRow& row = std::prev(after)->second;
      const Verdict one = judge(policy, row);
      all.survives = std::min(all.survives, one.survives);
      if (all.missing.empty() && !one.missing.empty())
        all.missing = fmt::format("range {} {}", row.id, one.missing);
      key = row.span.end;
    } while (!key.empty() && span.contains(key));
  }
  return all;
}

PlacementCheck::Verdict PlacementCheck::judge(const range::Policy& policy,
                                              const RangeRow& row) const {
  // The row may then be from a replica that was removed.
  if (!live_.contains(row.leaseholder)) return {range::Survival::kNone, "has no leaseholder"};
  std::vector<range::Tiers> voters;
  uint64_t down = 0, forbidden = 0;
  unsigned of_voters = 0, of_lease = 0;  // preferences
  unsigned with_rows = 0;                // read localities
  for (const uint64_t node : row.read_replicas)
    if (live_.contains(node)) with_rows |= policy.read_localities(live_.at(node));
  for (const uint64_t node : row.replicas) {
    if (!live_.contains(node)) {
      down = node;
      continue;
    }
    if (std::ranges::count(row.stranded, node) > 0) continue;
    const range::Tiers& tiers = voters.emplace_back(live_.at(node));
    if (!policy.allows(tiers)) forbidden = node;
    if (std::ranges::count(row.witnesses, node) > 0) continue;
    with_rows |= policy.read_localities(tiers);
    of_voters |= policy.preferences(tiers);
    if (node == row.leaseholder) of_lease = policy.preferences(tiers);
  }
  Verdict out{range::survival_of(row.replicas.size(), voters)};
  if (down != 0)
    out.missing = fmt::format("has a replica on node {}, which is down", down);
  else if (!row.stranded.empty())
    out.missing =
        fmt::format("has a replica on node {}, which is behind the witness's log", row.stranded[0]);
  else if (voters.size() != policy.replicas)
    out.missing = fmt::format("has {} of {} replicas", voters.size(), policy.replicas);
  else if (forbidden != 0)
    out.missing = fmt::format("has a replica on node {}, which is not allowed", forbidden);
  else if (policy.replicas > 1 && out.survives < policy.survive)
    out.missing =
        fmt::format("would not survive the loss of a {}", range::survival_name(policy.survive));
  else if (!policy.leases.empty() &&
           (of_lease == 0 || std::countr_zero(of_lease) != std::countr_zero(of_voters)))
    out.missing = "does not have its lease in the preferred locality";
  else if (const size_t lacking = std::countr_one(with_rows); lacking < policy.read_replicas.size())
    out.missing = "has no read replica in " + policy.read_replicas[lacking];
  return out;
}

}  // namespace quorate::sql
