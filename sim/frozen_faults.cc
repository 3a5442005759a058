#include "sim/frozen_faults.h"

#include <fmt/format.h>

namespace quorate::sim {
namespace {

// A stalling host runs for a tenth of each second.
constexpr runtime::Duration kStallCycle = std::chrono::seconds(1);
constexpr runtime::Duration kStallLength = std::chrono::milliseconds(900);

}  // namespace

FaultSet FaultSet::draw(size_t hosts, runtime::Random& random) {
  FaultSet out;
  const double host_chance = 0.15 * static_cast<double>(random.below(3));
  const double link_chance = 0.2 * static_cast<double>(random.below(4));
  for (size_t a = 0; a < hosts; ++a) {
    constexpr Fate kFates[] = {Fate::kKilled, Fate::kPoweredOff, Fate::kPaused, Fate::kStalls,
                               Fate::kStalls};
    const bool fails = random.chance(host_chance);
    out.fates.push_back(fails ? kFates[random.below(std::size(kFates))] : Fate::kRuns);
    const bool deaf = random.chance(host_chance / 2), mute = random.chance(host_chance / 4);
    for (size_t b = 0; b < hosts; ++b) {
      if (b != a && deaf) out.cuts.emplace(b, a);
      if (b != a && mute) out.cuts.emplace(a, b);
      if (b <= a || !random.chance(link_chance)) continue;
      const uint64_t directions = 1 + random.below(3);
      if ((directions & 1) != 0) out.cuts.emplace(a, b);
      if ((directions & 2) != 0) out.cuts.emplace(b, a);
    }
  }
  if (!random.chance(0.25)) return out;
  for (const auto& link : std::exchange(out.cuts, {}))
    out.delays[link] = std::chrono::milliseconds(random.between(600, 3'000));
  return out;
}

bool FaultSet::talk(size_t a, size_t b) const {
  return fates[a] == Fate::kRuns && fates[b] == Fate::kRuns && !cuts.contains({a, b}) &&
         !cuts.contains({b, a}) && !delays.contains({a, b}) && !delays.contains({b, a});
}

void FrozenFaults::freeze(const FaultSet& faults) {
  thaw();
  frozen_ = std::make_shared<bool>(true);
  for (const auto& [from, to] : faults.cuts)
    cluster_.world().network().cut(cluster_.host(from), cluster_.host(to));
  for (const auto& [link, delay] : faults.delays) {
    cluster_.world().line(fmt::format("delay {} -> {} by {} ms", cluster_.host(link.first),
                                      cluster_.host(link.second),
                                      delay / std::chrono::milliseconds(1)));
    cluster_.world().network().set_link(cluster_.host(link.first), cluster_.host(link.second),
                                        {.delay_min = delay, .delay_max = delay});
  }
  for (size_t host = 0; host < cluster_.size(); ++host) {
    switch (faults.fates[host]) {
      case FaultSet::Fate::kRuns:
        break;
      case FaultSet::Fate::kKilled:
        cluster_.kill(host, runtime::SimCrash::kProcess);
        break;
      case FaultSet::Fate::kPoweredOff:
        cluster_.kill(host, runtime::SimCrash::kPower);
        break;
      case FaultSet::Fate::kPaused:
        cluster_.env(host).executor().pause();
        break;
      case FaultSet::Fate::kStalls:
        cluster_.world().line(fmt::format("{} stalls", cluster_.host(host)));
        stall(host);
        break;
    }
  }
}

void FrozenFaults::stall(size_t host) {
  if (cluster_.up(host)) cluster_.env(host).executor().pause_for(kStallLength);
  cluster_.world().after(kStallCycle, [this, host, frozen = std::weak_ptr(frozen_)] {
    if (!frozen.expired()) stall(host);
  });
}

void FrozenFaults::thaw() {
  frozen_.reset();
  cluster_.world().network().heal_all();
  cluster_.world().network().reset_links();
  for (size_t host = 0; host < cluster_.size(); ++host) {
    if (cluster_.up(host) && cluster_.env(host).executor().paused())
      cluster_.env(host).executor().resume();
    cluster_.start(host);
  }
}

}  // namespace quorate::sim
