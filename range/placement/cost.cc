#include "range/placement/cost.h"

#include <fmt/format.h>

#include <algorithm>

namespace quorate::range::placement {
namespace {

// In nodes. A transfer stalls its range briefly, so a smaller load has the price of this one.
constexpr double kPricedLoad = 0.0005;
// The credit for a lease's load, times the share of its requests above one half that are local.
// With all of them it outweighs a node that is fully busy.
constexpr double kGatewayCredit = 12;
// In nodes. A lease with less does not move for its gateway's sake.
constexpr double kGatewayLoadLeast = 0.01;
// What is left of a loss in disk where a lease follows its clients: it only chooses who leaves.
constexpr double kDiskBesideClients = 1e-6;
// Among equal moves, one that leaves the lease alone wins.
constexpr double kStall = 1e-12;

double cube(double x) { return x * x * x; }
double fourth_power(double x) { return x * x * x * x; }

double busy(const Node& node, double Load::* average) { return node.load.*average / node.cores; }

double busy_gain(const Node& node, double added, double Load::* average) {
  const double before = busy(node, average);
  return node.cores * (fourth_power(before) - fourth_power(before + added / node.cores));
}

// The load that the moves add to a node.
double added_load(Moves moves, const Node* node, double Load::* average) {
  double load = 0;
  for (const Move& move : moves) {
    const RangeState& state = *move.range->state;
    const int voters = (node == move.to) - (node == move.from);
    const int leases =
        move.lease != nullptr ? (node == move.lease) - (node == move.range->lease) : 0;
    load += voters * state.replica_load.*average + leases * state.lease_load.*average;
  }
  return load;
}

double added_weight(Moves moves, const Node* node) {
  double weight = 0;
  for (const Move& move : moves)
    weight += ((node == move.to) - (node == move.from)) * move.range->weight;
  return weight;
}

// Of the leases that get most of their requests from the node.
double drawn_load(Moves moves, const Node* node, double Load::* average) {
  double load = 0;
  for (const Move& move : moves) {
    const RangeState& state = *move.range->state;
    if (node == move.range->gateway && state.gateway_share > 0.5) load += state.lease_load.*average;
  }
  return load;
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
  double gateway_price = 0;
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

Cost::Gains Cost::gains(Moves moves, double Load::* average) const {
  Gains out;
  absl::InlinedVector<const Node*, 4> counted;
  const auto count = [&](const Node* node) {
    if (std::ranges::find(counted, node) != counted.end()) return;
    counted.push_back(node);
    out.busy += busy_gain(*node, added_load(moves, node, average), average) / mean_cores_;
    if (const double weight = added_weight(moves, node); weight != 0)
      out.disk += disk_gain(*node, weight);
  };
  for (const Move& move : moves) {
    const Range& range = *move.range;
    if (move.from != nullptr && move.from->stays()) count(move.from);
    if (move.to != nullptr) count(move.to);
    if (move.lease == nullptr) continue;
    out.stall = kStall;
    if (range.lease != move.from) count(range.lease);
    count(move.lease);
    const int local = (move.lease == range.gateway) - (range.lease == range.gateway);
    out.gateway += local * kGatewayCredit * std::max(0.0, range.state->gateway_share - 0.5) *
                   range.state->lease_load.*average / mean_cores_;
  }
  if (out.gateway != 0) put_clients_first(moves, out, average);
  return out;
}

// Where nodes have few ranges, one replica more would outweigh any clients. Other replicas can even
// out the disks afterwards.
void Cost::put_clients_first(Moves moves, Gains& gains, double Load::* average) const {
  const auto [from, to] = ends(moves.front());
  const double least = kGatewayLoadLeast * mean_cores_;
  if (gains.gateway < 0) {
    if (drawn_load(moves, from, average) >= least / 2) gains.disk = std::min(gains.disk, 0.0);
    return;
  }
  const double price =
      kGatewayCredit * (kGatewayMajority - 0.5) * drawn_load(moves, to, average) / mean_cores_;
  const bool draws = gains.gateway > price && drawn_load(moves, to, &Load::recent) >= least;
  gains.gateway_price = draws ? price : gains.gateway;
  if (draws && gains.disk < 0) gains.disk *= kDiskBesideClients;
}

// Each term's price is what it would gain at its least gap. Load that moves along with a replica or
// to its gateway is free, or a busy cluster would never balance its disks.
double Cost::price(Moves moves, const Gains& gains, double Load::* average) const {
  const auto [from, to] = ends(moves.front());
  double price = gains.gateway_price;
  if (gains.gateway <= price)
    price += 2 * kDiskGap * added_weight(moves, to) / (mean_share_ * mean_disk_bytes_);
  if (gains.disk + gains.gateway > price) return price;
  const double level = (busy(*from, average) + busy(*to, average)) / 2;
  const double load = std::max(kPricedLoad, added_load(moves, to, average) / mean_cores_);
  const bool indivisible = moves.front().range->state->indivisible;
  // What the least busy node that counts would gain for a unit of load that goes to an idle one. So a
  // quiet cluster keeps its leases together, where commits are cheapest.
  const double least = 4 * cube(busy_least(indivisible));
  return price + load * std::max(least, 12 * busy_gap(*from, indivisible) * cube(level));
}

double Cost::gain(const Move& move) const {
  const Moves alone(&move, 1);
  return std::min(gains(alone, &Load::recent).total(), gains(alone, &Load::steady).total());
}

double Cost::profit(Moves moves) const {
  const auto under = [&](double Load::* average) {
    const Gains g = gains(moves, average);
    return g.total() - price(moves, g, average);
  };
  const double steady = under(&Load::steady);
  return steady <= 0 ? steady : std::min(steady, under(&Load::recent));
}

std::string Cost::reason(Moves moves) const {
  const Move& move = moves.front();
  const Gains g = gains(moves, &Load::recent);
  if (g.gateway > g.gateway_price && move.lease == move.range->gateway) {
    return fmt::format("n{} sends {:.0f} % of the requests", move.lease->id.value,
                       100 * move.range->state->gateway_share);
  }
  const auto copy = std::ranges::find_if(moves, [](const Move& m) { return m.to != nullptr; });
  if (g.disk > g.busy && copy != moves.end()) {
    return fmt::format("n{} holds {:.0f} % of its share of the data, n{} {:.0f} %",
                       copy->from->id.value, 100 * disk_level(*copy->from), copy->to->id.value,
                       100 * disk_level(*copy->to));
  }
  const auto [from, to] = ends(move);
  return fmt::format("n{} is {:.0f} % busy, n{} {:.0f} %", from->id.value,
                     100 * busy(*from, &Load::recent), to->id.value,
                     100 * busy(*to, &Load::recent));
}

}  // namespace quorate::range::placement
