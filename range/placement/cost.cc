#include "range/placement/cost.h"

#include <fmt/format.h>

#include <algorithm>

namespace quorate::range::placement {
namespace {

// What a node that is kBusyLeast busy gains for a unit of load that goes to an idle one. So a quiet
// cluster keeps its leases together, where commits are cheapest.
constexpr double kLoadPriceLeast = 4 * kBusyLeast * kBusyLeast * kBusyLeast;
// In nodes. A transfer stalls its range briefly, so a smaller load has the price of this one.
constexpr double kPricedLoad = 0.0005;
// The credit for a lease's load, times the share of its requests above one half that are local.
// With all of them it outweighs a node that is fully busy.
constexpr double kGatewayCredit = 12;
// In cores. A lease with less does not move for its gateway's sake.
constexpr double kGatewayLoadLeast = 0.01;
// Among equal moves, one that leaves the lease alone wins.
constexpr double kStall = 1e-12;

double fourth_power(double x) { return x * x * x * x; }

double busy(const Node& node, double Load::* average) { return node.load.*average / node.cores; }

double busy_gain(const Node& node, double added, double Load::* average) {
  const double before = busy(node, average);
  return node.cores * (fourth_power(before) - fourth_power(before + added / node.cores));
}

// The load that a move adds to a node.
double added_load(const Move& move, const Node* node, double Load::* average) {
  const RangeState& state = *move.range->state;
  const int voters = (node == move.to) - (node == move.from);
  const int leases = move.lease != nullptr ? (node == move.lease) - (node == move.range->lease) : 0;
  return voters * state.replica_load.*average + leases * state.lease_load.*average;
}

// The node that a move relieves, and the one that takes the load.
std::pair<const Node*, const Node*> ends(const Move& move) {
  if (move.lease != nullptr) return {move.range->lease, move.lease};
  return {move.from, move.to};
}

}  // namespace

struct Cost::Gains {
  double total() const { return busy + disk + gateway - stall; }
  double busy = 0, disk = 0, gateway = 0, stall = 0;
};

Cost::Cost(Layout& layout) {
  std::vector<Node*> staying = layout.cluster().nodes;
  std::erase_if(staying, [](const Node* n) { return n->witness; });
  double cores = 0, disk_bytes = 0, weight = 0;
  for (const Node* n : staying) {
    cores += n->cores;
    disk_bytes += n->disk_bytes;
  }
  for (const Node& n : layout.nodes())
    if (!n.witness) weight += n.weight;
  if (staying.empty() || weight == 0) return;
  mean_cores_ = cores / static_cast<double>(staying.size());
  mean_disk_bytes_ = disk_bytes / static_cast<double>(staying.size());
  mean_share_ = weight / disk_bytes;
}

double Cost::disk_gain(const Node& node, double added) const {
  const double step = added / node.disk_bytes / mean_share_;
  return -node.disk_bytes / mean_disk_bytes_ * step * (2 * (disk_level(node) - 1) + step);
}

Cost::Gains Cost::gains(const Move& move, double Load::* average) const {
  const Range& range = *move.range;
  Gains out;
  const auto count_load = [&](const Node* node) {
    out.busy += busy_gain(*node, added_load(move, node, average), average) / mean_cores_;
  };
  if (move.from != nullptr && move.from->stays()) {
    count_load(move.from);
    out.disk += disk_gain(*move.from, -range.weight);
  }
  if (move.to != nullptr) {
    count_load(move.to);
    out.disk += disk_gain(*move.to, range.weight);
  }
  if (move.lease == nullptr) return out;
  out.stall = kStall;
  if (range.lease != move.from) count_load(range.lease);
  if (move.lease != move.to) count_load(move.lease);
  const int local = (move.lease == range.gateway) - (range.lease == range.gateway);
  out.gateway = local * kGatewayCredit * std::max(0.0, range.state->gateway_share - 0.5) *
                range.state->lease_load.*average / mean_cores_;
  return out;
}

// Each term's price is what it would gain at its least gap. Load that moves along with a replica or
// to its gateway is free, or a busy cluster would never balance its disks.
double Cost::price(const Move& move, const Gains& gains, double Load::* average) const {
  const Range& range = *move.range;
  double price = 0;
  if (move.to != nullptr) price += 2 * kDiskGap * range.weight / (mean_share_ * mean_disk_bytes_);
  if (gains.gateway > 0) {
    const double load = range.state->lease_load.*average;
    const double least = kGatewayCredit * (kGatewayMajority - 0.5) * load / mean_cores_;
    price += range.state->lease_load.recent < kGatewayLoadLeast ? gains.gateway
                                                                : std::min(gains.gateway, least);
  }
  if (gains.disk + gains.gateway > price) return price;
  const auto [from, to] = ends(move);
  const double level = (busy(*from, average) + busy(*to, average)) / 2;
  const double load = std::max(kPricedLoad, added_load(move, to, average) / mean_cores_);
  return price + load * std::max(kLoadPriceLeast, 12 * busy_gap(*from) * level * level * level);
}

double Cost::gain(const Move& move) const {
  return std::min(gains(move, &Load::recent).total(), gains(move, &Load::steady).total());
}

double Cost::profit(const Move& move) const {
  const auto under = [&](double Load::* average) {
    const Gains g = gains(move, average);
    return g.total() - price(move, g, average);
  };
  const double steady = under(&Load::steady);
  return steady <= 0 ? steady : std::min(steady, under(&Load::recent));
}

std::string Cost::reason(const Move& move) const {
  const Gains g = gains(move, &Load::recent);
  if (g.gateway > std::max(g.busy, g.disk)) {
    return fmt::format("n{} sends {:.0f} % of the requests", move.lease->id.value,
                       100 * move.range->state->gateway_share);
  }
  if (g.disk > g.busy) {
    return fmt::format("n{} holds {:.0f} % of its share of the data, n{} {:.0f} %",
                       move.from->id.value, 100 * disk_level(*move.from), move.to->id.value,
                       100 * disk_level(*move.to));
  }
  const auto [from, to] = ends(move);
  return fmt::format("n{} is {:.0f} % busy, n{} {:.0f} %", from->id.value,
                     100 * busy(*from, &Load::recent), to->id.value,
                     100 * busy(*to, &Load::recent));
}

}  // namespace quorate::range::placement
