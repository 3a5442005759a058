#include "range/allocator/crossings.h"

#include <algorithm>

#include "base/mark.h"

namespace quorate::range {
namespace {

// What a commit across nodes costs them more than one on a single node: so many requests for each
// range that it writes.
constexpr double kCrossingRequests = 24;
// A unit is bound from this price on, as a share of its lease's cost, and from so many samples.
constexpr double kBindingShare = 0.5, kBindingSamples = 3;
// Spreading must leave the busiest node at most the first share of the load. It then lasts up to the
// second.
constexpr double kSpreadShare = 0.8, kSpreadShareKept = 0.95;
// One node needs a replica of all that it leads. More than this is not copied there for that reason.
constexpr uint64_t kGatheredBytesMax = uint64_t{32} << 30;

RangeId unit_id(const placement::RangeState& range) { return range.group ? range.group : range.id; }

}  // namespace

// Or several that are joined.
struct Crossings::Unit {
  double cost = 0;
  double inner_price = 0;  // of the commits between its parts
  double outer_price = 0, outer_samples = 0;
  uint64_t lacked_bytes = 0;  // of its ranges that some node has no replica of
  bool is_bound = false, is_indivisible = false;
};

std::vector<Crossings::Crossing> Crossings::find_crossings(const CommitWindow& window,
                                                           std::span<const Member> members) const {
  absl::flat_hash_map<RangeId, RangeId> unit_of;
  for (const Member& member : members) unit_of[member.range->id] = unit_id(*member.range);
  const double request = std::chrono::duration<double>(options_.request_cost).count();
  std::vector<Crossing> crossings;
  for (const CommitWindow::Entry& entry : window.entries()) {
    if (entry.commit.ranges.size() < 2) continue;
    std::vector<RangeId> units;
    for (const RangeId range : entry.commit.ranges) {
      if (const auto found = unit_of.find(range); found != unit_of.end())
        units.push_back(found->second);
    }
    if (units.size() < 2) continue;
    const double price =
        window.rate(entry.weight) * kCrossingRequests * request * static_cast<double>(units.size());
    std::ranges::sort(units);
    units.erase(std::unique(units.begin(), units.end()), units.end());
    crossings.push_back({std::move(units), entry.weight, price});
  }
  return crossings;
}

UnionFind<RangeId> Crossings::join_bound_units(std::span<const Crossing> crossings, Units& units) {
  const std::set<RangeId> before = std::exchange(bound_, {});
  for (auto& [id, unit] : units) {
    const double leniency = before.contains(id) ? 1.0 / 3 : 1;
    unit.is_bound = unit.outer_samples >= leniency * kBindingSamples &&
                    unit.outer_price >= leniency * kBindingShare * unit.cost;
    if (unit.is_bound) bound_.insert(id);
  }
  UnionFind<RangeId> joined;
  for (const Crossing& crossing : crossings) {
    RangeId first;
    for (const RangeId id : crossing.units) {
      if (!units.at(id).is_bound) continue;
      if (first) joined.join(first, id);
      if (!first) first = id;
    }
  }
  return joined;
}

// Its parts are taken to fall on the nodes by chance.
bool Crossings::pays_to_spread(RangeId id, const Unit& unit, size_t nodes) {
  const double n = static_cast<double>(nodes);
  const double busiest = (unit.cost + unit.inner_price * (1 - 1 / n)) / n;
  const bool pays =
      busiest <= (spread_before_.contains(id) ? kSpreadShareKept : kSpreadShare) * unit.cost;
  if (pays) spread_.insert(id);
  return pays || unit.lacked_bytes > kGatheredBytesMax;
}

bool Crossings::regroup(const CommitWindow& window, std::span<const Member> members, size_t nodes) {
  const std::vector<Crossing> crossings = find_crossings(window, members);
  spread_before_ = std::exchange(spread_, {});
  Units units;
  for (const auto& [range, cost] : crossings.empty() ? std::span<const Member>() : members) {
    Unit& unit = units[unit_id(*range)];
    unit.cost += cost;
    unit.is_indivisible |= range->indivisible;
    if (range->replicas.size() < nodes) unit.lacked_bytes += range->bytes;
  }
  double weight = 0;
  for (const Crossing& crossing : crossings) {
    if (crossing.units.size() == 1) {
      units.at(crossing.units.front()).inner_price += crossing.price;
      continue;
    }
    weight += crossing.weight;
    for (const RangeId id : crossing.units) {
      units.at(id).outer_price += crossing.price;
      ++units.at(id).outer_samples;
    }
  }
  frequent_ = window.is_frequent(frequent_ ? 2 * weight : weight);
  const UnionFind<RangeId> joined =
      join_bound_units(frequent_ ? crossings : std::span<const Crossing>(), units);

  std::map<RangeId, Unit> wholes;
  for (const RangeId id : bound_) {
    const RangeId* const least = joined.least_with(id);
    if (least == nullptr) continue;
    wholes[*least].cost += units.at(id).cost;
    wholes[*least].lacked_bytes += units.at(id).lacked_bytes;
  }
  for (const Crossing& crossing : crossings) {
    const auto is_joined = [&](RangeId id) { return joined.least_with(id) != nullptr; };
    if (std::ranges::count_if(crossing.units, is_joined) < 2) continue;
    const RangeId unit = *std::ranges::find_if(crossing.units, is_joined);
    wholes.at(*joined.least_with(unit)).inner_price += crossing.price;
  }
  for (auto& [id, whole] : wholes) whole.is_indivisible = !pays_to_spread(id, whole, nodes);
  for (auto& [id, unit] : units)
    unit.is_indivisible |= unit.inner_price > 0 && !pays_to_spread(id, unit, nodes);

  for (const auto& [range, cost] : units.empty() ? std::span<const Member>() : members) {
    const RangeId* const least = joined.least_with(unit_id(*range));
    const bool is_in_whole = least != nullptr && wholes.at(*least).is_indivisible;
    MARK_IF(is_in_whole, "range: leases stay together because their commits would cross nodes");
    range->indivisible = is_in_whole || units.at(unit_id(*range)).is_indivisible;
    if (is_in_whole) range->group = *least;
  }
  return frequent_;
}

}  // namespace quorate::range
