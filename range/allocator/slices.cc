#include "range/allocator/slices.h"

#include <algorithm>
#include <cmath>
#include <vector>

namespace quorate::range {
namespace {

using Visit = Slices::Visit;
using Visits = Slices::Visits;

constexpr size_t kVisitsLeast = 12;
// A node is the home of tenants if it sends the first share of their commits beyond the sample's
// doubt. It remains so down to the second.
constexpr double kHomeShare = 0.6, kHomeShareKept = 0.5;
// A slice is cut between clients if this share of its commits is of tenants that have a home.
constexpr double kHomedShareLeast = 0.6;
// Of neighbors in the order of tenants, half differ in age under a steady load, and none do where the
// values only rise.
constexpr double kMixedShareLeast = 0.2;

double size_of(Visits visits) { return static_cast<double>(visits.size()); }

size_t visits_below(Visits visits, BytesView tenant) {
  return std::ranges::lower_bound(visits, tenant, {}, &Visit::tenant) - visits.begin();
}

bool is_steady(Visits visits) {
  double mixed = 0;
  for (size_t i = 1; i < visits.size(); ++i)
    mixed += visits[i].is_recent != visits[i - 1].is_recent;
  return mixed >= kMixedShareLeast * size_of(visits);
}

double share_of(NodeId gateway, Visits visits) {
  return static_cast<double>(std::ranges::count(visits, gateway, &Visit::gateway)) /
         size_of(visits);
}

// The node that sends more than half, if there is one (Boyer and Moore).
NodeId likely_majority(Visits visits) {
  NodeId candidate;
  size_t lead = 0;
  for (const Visit& visit : visits) {
    if (lead == 0) candidate = visit.gateway;
    lead = visit.gateway == candidate ? lead + 1 : lead - 1;
  }
  return candidate;
}

NodeId home_of(Visits visits) {
  if (visits.size() < kVisitsLeast) return {};
  const NodeId node = likely_majority(visits);
  return share_of(node, visits) - 1 / std::sqrt(size_of(visits)) >= kHomeShare ? node : NodeId();
}

// The visits of the first tenant, and of those after it that the same node sends most.
Visits first_run(Visits visits) {
  size_t end = 0;
  for (NodeId node; end < visits.size();) {
    const Visits rest = visits.subspan(end);
    const Visits one(rest.begin(),
                     std::ranges::upper_bound(rest, rest.front().tenant, {}, &Visit::tenant));
    const NodeId sender = likely_majority(one);
    if (end > 0 && sender != node) break;
    node = sender;
    end += one.size();
  }
  return visits.first(end);
}

std::vector<BytesView> borders_between_clients(Visits visits) {
  std::vector<BytesView> borders;
  NodeId last;
  double homed = 0;
  for (Visits rest = visits; !rest.empty();) {
    const Visits run = first_run(rest);
    rest = rest.subspan(run.size());
    const NodeId home = home_of(run);
    if (!home) continue;
    homed += size_of(run);
    if (last && last != home) borders.push_back(run.front().tenant);
    last = home;
  }
  if (homed < kHomedShareLeast * size_of(visits)) borders.clear();
  return borders;
}

}  // namespace

Visits Slices::visits_of(Map::const_iterator slice, Visits visits) const {
  if (const auto next = std::next(slice); next != slices_.end())
    visits = visits.first(visits_below(visits, next->first));
  return visits.subspan(visits_below(visits, slice->first));
}

void Slices::age(Visits visits, runtime::Duration elapsed, runtime::Duration idle_most) {
  for (auto slice = slices_.begin(); slice != slices_.end(); ++slice) {
    runtime::Duration& idle = slice->second.idle;
    idle = visits_of(slice, visits).empty() ? idle + elapsed : runtime::Duration();
  }
  std::erase_if(slices_, [&](const auto& slice) {
    return !slice.first.empty() && slice.second.idle > idle_most;
  });
}

void Slices::cut(Visits visits, BytesView tenant, size_t most) {
  const auto slice = std::prev(slices_.upper_bound(tenant));
  const Visits whole = visits_of(slice, visits);
  const size_t below = visits_below(whole, tenant);
  if (slices_.size() >= most ||
      std::min(below, whole.size() - below) < std::max(kVisitsLeast, visits.size() / most))
    return;
  if (is_steady(whole.first(below)) && is_steady(whole.subspan(below)))
    slices_.emplace(tenant, slice->second);
}

void Slices::cut_between_clients(Visits visits, size_t most) {
  std::vector<BytesView> borders;
  for (auto slice = slices_.begin(); slice != slices_.end(); ++slice)
    std::ranges::copy(borders_between_clients(visits_of(slice, visits)),
                      std::back_inserter(borders));
  for (const BytesView tenant : borders) cut(visits, tenant, most);
}

void Slices::cut_evenly(Visits visits, size_t count, size_t most) {
  std::vector<BytesView> borders;
  for (auto slice = slices_.begin(); slice != slices_.end(); ++slice) {
    const Visits own = visits_of(slice, visits);
    const size_t pieces = slice->second.home ? 1 : own.size() * count / visits.size();
    for (size_t i = 1; i < pieces; ++i) borders.push_back(own[own.size() * i / pieces].tenant);
  }
  for (const BytesView tenant : borders) cut(visits, tenant, most);
}

void Slices::choose_homes(Visits visits) {
  for (auto slice = slices_.begin(); slice != slices_.end(); ++slice) {
    const Visits own = visits_of(slice, visits);
    NodeId& home = slice->second.home;
    if (own.size() >= kVisitsLeast && share_of(home, own) < kHomeShareKept) home = home_of(own);
  }
}

}  // namespace quorate::range
