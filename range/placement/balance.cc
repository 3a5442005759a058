// The search for moves that lower the cost. It is greedy and bounded: the nodes take turns, the most
// loaded first, and each gives away the best of a few ranges to the best of a few nodes.
#include <absl/container/flat_hash_set.h>
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <span>

#include "range/placement/fit.h"
#include "range/placement/groups.h"
#include "range/placement/steps.h"
#include "runtime/random.h"

namespace quorate::range::placement {
namespace {

// A node offers this many of its hottest ranges, and as many others at random.
constexpr size_t kRangesOffered = 24;
constexpr int kTurnsMax = 16;      // of a node in a round
constexpr size_t kMovesMax = 256;  // in a round
// Idle leases are not in the cost. A node sheds them only above both of these.
constexpr size_t kLeasesMany = 1'000;
constexpr double kLeasesOverMean = 1.5;
constexpr double kIdleLoad = 0.0001;

double steady_busy(const Node& node) { return node.load.steady / node.cores; }

// Only nodes that are less busy than this are worth a look.
double idler_than(const Node& node, bool indivisible = false) {
  const double gap = busy_gap(node, indivisible);
  return steady_busy(node) * (2 - gap) / (2 + gap);
}

bool is_less_preferred(const Range& range, const Node& lease) {
  return lease_rank(range, lease) > lease_rank(range, *range.lease);
}

bool has_rested(const Range& range) {
  return range.can_change() && !range.state->held && range.state->since_move >= kRangeRest;
}

bool movable(const Range& range) { return has_rested(range) && range.has_steady_nodes(); }

class Balance {
 public:
  Balance(Layout& layout, const Cost& cost, bool leases_only, uint64_t seed)
      : layout_(layout), cost_(cost), leases_only_(leases_only), random_(seed) {
    for (Range& range : layout.ranges()) {
      if (!movable(range)) continue;
      movable_.push_back(&range);
      for (const Voter& v : range.voters) v.node->movable.push_back(&range);
    }
  }

  // A lease follows its clients also while another node is away.
  void follow_gateways() {
    for (Range& range : layout_.ranges()) {
      Node* const gateway = range.gateway;
      if (gateway == nullptr || gateway == range.lease || !has_rested(range) ||
          range.state->gateway_share <= kGatewayMajority || moves_ == kMovesMax)
        continue;
      if (const Voter* voter = range.find(gateway)) {
        if (range.can_lead(*voter)) consider({.range = &range, .lease = gateway});
      } else if (movable(range)) {
        for (const Voter& v : range.voters) consider_replica(range, v.node, gateway, true);
      }
      start_best();
    }
  }

  void relieve_nodes() {
    std::vector<std::pair<double, Node*>> turns;
    for (Node* n : layout_.cluster().nodes) {
      if (!n->movable.empty() && !n->witness) turns.emplace_back(0, n);
    }
    for (int turn = 0; turn < kTurnsMax; ++turn) {
      for (auto& [pressure, n] : turns) pressure = steady_busy(*n) + cost_.disk_level(*n);
      std::ranges::stable_sort(turns, std::greater(), [](const auto& t) { return t.first; });
      std::erase_if(turns, [this](const auto& t) { return !relieve(*t.second); });
    }
  }

  void shed_idle_leases() {
    const std::vector<Node*>& nodes = layout_.cluster().nodes;
    const size_t mean = layout_.ranges().size() / std::max<size_t>(nodes.size(), 1);
    const size_t most =
        std::max(kLeasesMany, static_cast<size_t>(kLeasesOverMean * static_cast<double>(mean)));
    for (Range* range : movable_) {
      Node* const from = range->lease;
      const Load load = range->state->lease_load;
      if (from->leases <= most || range->changing || moves_ == kMovesMax ||
          std::max(load.recent, load.steady) > kIdleLoad || groups_.of(*range) != nullptr)
        continue;
      Node* to = nullptr;
      for (const Voter& v : range->voters) {
        // A busy node would give it back.
        if (!range->can_lead(v) || steady_busy(*v.node) >= kBusyLeast) continue;
        if (is_less_preferred(*range, *v.node)) continue;
        if (v.node->leases < (to != nullptr ? to->leases : most)) to = v.node;
      }
      if (to == nullptr) continue;
      ++moves_;
      layout_.start({.range = range, .lease = to},
                    fmt::format("n{} has {} leases, n{} {}", from->id.value, from->leases,
                                to->id.value, to->leases));
    }
  }

 private:
  using Targets = absl::InlinedVector<Node*, 8>;
  struct Means {
    double disk_level, busy;
  };

  bool relieve(Node& from) {
    if (moves_ == kMovesMax) return false;
    const bool busy = steady_busy(from) >= kBusyLeast;
    const Targets targets = find_targets(from, busy);
    if (steady_busy(from) < kBusyLeastOfGroup && targets.empty()) return false;
    for (Range* range : offer(from)) {
      if (range->changing) continue;
      const bool indivisible = range->state->indivisible;
      const bool sheds_lease =
          range->lease == &from && steady_busy(from) >= busy_least(indivisible);
      for (Node* to : targets) consider_replica(*range, &from, to, false);
      if (!sheds_lease) continue;
      for (const Voter& v : range->voters) {
        if (v.node == &from) continue;
        if (steady_busy(*v.node) < idler_than(from, indivisible) && range->can_lead(v))
          consider({.range = range, .lease = v.node});
        // Its own replica may have to stay in its zone.
        for (Node* to : targets) consider_replica(*range, v.node, to, true);
      }
    }
    return start_best();
  }

  // The two emptiest and the two idlest nodes in each of its localities, since a replica often can't
  // leave one. Only from above a locality's mean to below it: anything else would move again.
  Targets find_targets(const Node& from, bool busy) {
    Targets targets;
    if (leases_only_) return targets;
    const auto disk_level = [this](const Node& n) { return cost_.disk_level(n); };
    for (const Domain* domain : from.domains) {
      const Means mean = means(*domain);
      if (const double own = disk_level(from); own > mean.disk_level)
        add_two_least(*domain, disk_level, std::min(mean.disk_level, own - kDiskGap), targets);
      if (busy && steady_busy(from) > mean.busy)
        add_two_least(*domain, steady_busy, std::min(mean.busy, idler_than(from)), targets);
    }
    return targets;
  }

  Means means(const Domain& domain) {
    const auto [found, added] = means_.try_emplace(&domain);
    if (!added) return found->second;
    double level = 0, disk_bytes = 0, load = 0, cores = 0;
    for (const Node* n : domain.nodes) {
      if (n->status != NodeStatus::kLive || !n->open || n->witness) continue;
      level += cost_.disk_level(*n) * n->disk_bytes;
      disk_bytes += n->disk_bytes;
      load += n->load.steady;
      cores += n->cores;
    }
    return found->second = cores > 0 ? Means{level / disk_bytes, load / cores} : Means{};
  }

  template <class Measure>
  static void add_two_least(const Domain& domain, Measure measure, double below, Targets& targets) {
    std::array<std::pair<double, Node*>, 2> least{{{below, nullptr}, {below, nullptr}}};
    for (Node* n : domain.nodes) {
      const double value = measure(*n);
      if (value >= least[1].first || !receives(*n)) continue;
      least[1] = {value, n};
      if (value < least[0].first) std::swap(least[0], least[1]);
    }
    for (const auto& [value, n] : least) {
      if (n != nullptr && std::ranges::find(targets, n) == targets.end()) targets.push_back(n);
    }
  }

  static bool receives(const Node& node) {
    return node.open && !node.witness && node.status == NodeStatus::kLive &&
           node.receiving < kSnapshotsMax;
  }

  // Moves the ranges to look at to the front of the node's list.
  std::span<Range*> offer(Node& node) {
    std::vector<Range*>& all = node.movable;
    if (all.size() <= 2 * kRangesOffered) return all;
    if (sorted_.insert(&node).second) {
      const auto hotter = [&](const Range* range) {
        const RangeState& s = *range->state;
        const double load = s.replica_load.steady + (range->lease == &node) * s.lease_load.steady;
        return std::pair(-load, s.id);
      };
      std::ranges::partial_sort(all, all.begin() + kRangesOffered, {}, hotter);
    }
    for (size_t i = kRangesOffered; i < 2 * kRangesOffered; ++i)
      std::swap(all[i], all[i + random_.below(all.size() - i)]);
    return std::span(all).first(2 * kRangesOffered);
  }

  void consider_replica(Range& range, Node* from, Node* to, bool with_lease) {
    if (leases_only_ || range.lease->sending >= kSnapshotsMax || !receives(*to) ||
        !may_balance(range, *from, *to))
      return;
    consider(replace(range, from, to, with_lease));
  }

  void consider(const Move& move) {
    if (move.lease != nullptr && is_less_preferred(*move.range, *move.lease)) return;
    moves_tried_.assign(1, move);
    if (move.lease != nullptr && !add_followers(move)) return;
    const double profit = cost_.profit(moves_tried_);
    if (profit <= best_profit_) return;
    best_ = moves_tried_;
    best_profit_ = profit;
  }

  // False if the move would part a group.
  bool add_followers(const Move& move) {
    const Group* group = groups_.of(*move.range);
    if (group == nullptr) return true;
    if (group->head != move.range || group->heavy) return false;
    for (Range* follower : group->followers) {
      if (!has_rested(*follower)) return false;
      moves_tried_.push_back(bring_lease(*follower, *move.lease));
      if (moves_tried_.back().range == nullptr) return false;
    }
    return true;
  }

  // Followers get their orders when the head has arrived.
  bool start_best() {
    if (std::exchange(best_profit_, 0) == 0) return false;
    ++moves_;
    layout_.start(best_.front(), cost_.reason(best_));
    for (const Move& move : std::span(best_).subspan(1)) layout_.apply(move);
    return true;
  }

  Layout& layout_;
  const Cost& cost_;
  const bool leases_only_;
  const Groups groups_{layout_, leases_only_};
  runtime::Random random_;
  std::vector<Range*> movable_;
  absl::flat_hash_map<const Domain*, Means> means_;
  absl::flat_hash_set<const Node*> sorted_;
  std::vector<Move> moves_tried_, best_;  // one, and those that would follow it
  double best_profit_ = 0;
  size_t moves_ = 0;
};

}  // namespace

void balance(Layout& layout, const Cost& cost, bool leases_only, uint64_t seed) {
  Balance search(layout, cost, leases_only, seed);
  search.follow_gateways();
  search.relieve_nodes();
  search.shed_idle_leases();
}

}  // namespace quorate::range::placement
