#include "range/upkeep/lease_balance.h"

#include <algorithm>

namespace quorate::range {
namespace {

constexpr double kRateMemorySeconds = 2;
constexpr double kIdleRate = 0.1;
// A node gives leases away above this multiple of the mean load.
constexpr double kOverloaded = 1.25;
// A lease carries at most this share of the gap between the two nodes. At 1 they would swap roles.
constexpr double kGapShareMax = 0.7;
// A transfer stalls its range briefly. That is not worth it below this share of the node's load.
constexpr double kLoadShareMin = 0.002;
constexpr size_t kLeaseMovesMax = 16;

}  // namespace

void Rate::add(double count, double seconds) {
  value_ = (value_ * kRateMemorySeconds + count) / (kRateMemorySeconds + seconds);
  if (value_ < kIdleRate) value_ = 0;
}

void RequestRates::add(const std::vector<std::pair<NodeId, uint64_t>>& requests, double seconds) {
  const double window = kRateMemorySeconds + seconds;
  for (auto& [node, rate] : rates_) rate *= kRateMemorySeconds / window;
  for (const auto& [node, count] : requests) rates_[node] += static_cast<double>(count) / window;
  std::erase_if(rates_, [](const auto& entry) { return entry.second < kIdleRate; });
}

double RequestRates::total() const {
  double sum = 0;
  for (const auto& [node, rate] : rates_) sum += rate;
  return sum;
}

double RequestRates::top_share() const {
  double top = 0;
  for (const auto& [node, rate] : rates_) top = std::max(top, rate);
  return rates_.empty() ? 0 : top / total();
}

NodeId RequestRates::top_gateway() const {
  const auto top = std::ranges::max_element(rates_, {}, [](const auto& e) { return e.second; });
  return top == rates_.end() ? NodeId() : top->first;
}

bool RequestRates::is_idle() const {
  return rates_.empty() && yields.value() == 0 && entries.value() == 0;
}

std::vector<LeaseMove> plan_lease_moves(double own, std::map<NodeId, double> others,
                                        std::vector<MovableLease> leases, double least) {
  double sum = own;
  for (const auto& [node, load] : others) sum += load;
  const double mean = sum / static_cast<double>(others.size() + 1);
  std::vector<LeaseMove> moves;
  if (own < least || own <= kOverloaded * mean) return moves;
  std::sort(leases.begin(), leases.end(), [](const MovableLease& a, const MovableLease& b) {
    return a.load != b.load ? a.load > b.load : a.range < b.range;
  });
  for (const MovableLease& lease : leases) {
    if (own <= mean || lease.load < kLoadShareMin * own || moves.size() == kLeaseMovesMax) break;
    auto idlest = others.end();
    for (NodeId node : lease.targets) {
      const auto it = others.find(node);
      if (it != others.end() && (idlest == others.end() || it->second < idlest->second))
        idlest = it;
    }
    if (idlest == others.end() || idlest->second >= mean ||
        lease.load > kGapShareMax * (own - idlest->second))
      continue;
    own -= lease.load;
    idlest->second += lease.load;
    moves.push_back({lease.range, idlest->first});
  }
  return moves;
}

}  // namespace quorate::range
