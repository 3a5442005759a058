#include "sim/checkers/signals.h"

#include <fmt/format.h>

#include "node/peer_probes.h"

namespace quorate::sim {
namespace {

using namespace std::chrono_literals;

constexpr const char* kLostProbes = "quorate_peer_probes_lost_total";
constexpr const char* kSlowSyncs = "quorate_log_slow_syncs_total";
constexpr const char* kPausedTime = "quorate_pause_milliseconds_total";

uint64_t signal_of(Metrics& metrics, const char* name) { return metrics.counter(name).value(); }

bool shows_absent_peer(Metrics& m) {
  return signal_of(m, "quorate_nodes_live") < signal_of(m, "quorate_nodes") ||
         signal_of(m, "quorate_peers_silent") > 0;
}

bool shows_slow_link(Metrics& m) {
  return signal_of(m, "quorate_peer_round_trip_microseconds") >= 5'000 || shows_absent_peer(m);
}

// A bad link makes the measurement vague, and shows instead.
bool shows_wrong_clock(Metrics& m) {
  return signal_of(m, "quorate_clock_offset_microseconds") >= 25'000 ||
         signal_of(m, "quorate_clock_trusted") == 0 || shows_slow_link(m);
}

bool shows_lost_quorum(Metrics& m) { return signal_of(m, "quorate_ranges_without_quorum") > 0; }
bool shows_low_disk(Metrics& m) { return signal_of(m, "quorate_store_space") > 0; }

}  // namespace

// It shows while `gauge` holds, and whenever `counter` rises. Either may be null.
struct SignalWatch::Symptom {
  std::string_view fault;
  runtime::Duration within;
  bool (*gauge)(Metrics&);
  const char* counter;
};

std::string SignalWatch::look() {
  ++looks_;
  for (size_t host = 0; host < cluster_.size(); ++host) {
    if (cluster_.node(host) == nullptr) continue;
    look_at_pause(host);
    if (!runs(host)) continue;
    look_at_disk(host);
    // Slow syncs hold up the node's own timers.
    if (cluster_.machine(host).disk().faults().slow_sync_chance > 0) continue;
    look_at_quorums(host);
    look_at_links(host);
    look_at_clock(host);
  }
  std::erase_if(episodes_, [this](const auto& e) { return e.second.look != looks_; });
  return violation_;
}

void SignalWatch::expect(const Symptom& symptom, size_t host, NodeId other) {
  Metrics& metrics = cluster_.env(host).metrics();
  const runtime::Instant now = cluster_.world().now();
  const uint64_t count = symptom.counter != nullptr ? signal_of(metrics, symptom.counter) : 0;
  const Key key{&symptom, host, cluster_.incarnation(host), other};
  Episode& episode = episodes_.try_emplace(key, Episode{now, count}).first->second;
  episode.look = looks_;
  if (count > episode.count || (symptom.gauge != nullptr && symptom.gauge(metrics))) {
    episode = {now, count, looks_};
    ++shown_[symptom.fault];
  } else if (now - episode.unseen_since > symptom.within && violation_.empty()) {
    violation_ = fmt::format("no metric of {} has shown this for {} s: {}", cluster_.host(host),
                             symptom.within / 1s, symptom.fault);
  }
}

bool SignalWatch::runs(size_t host) {
  return cluster_.up(host) && !cluster_.env(host).executor().paused();
}

std::optional<size_t> SignalWatch::host_of(size_t observer, NodeId node) {
  const range::NodeInfo* info = cluster_.node(observer)->cluster().find(node);
  if (info == nullptr) return std::nullopt;
  const std::string name = runtime::sim_host_of(info->address);
  for (size_t host = 0; host < cluster_.size(); ++host)
    if (cluster_.host(host) == name) return host;
  return std::nullopt;
}

// A node can tell of its pause only afterwards.
void SignalWatch::look_at_pause(size_t host) {
  static constexpr Symptom kPause{"it was paused", 1s, nullptr, nullptr};
  Pause& pause = pauses_[host];
  if (pause.incarnation != cluster_.incarnation(host)) pause = {cluster_.incarnation(host)};
  const bool paused = !runs(host);
  if (!paused && !pause.owed) {
    pause.lasts = false;
    return;
  }
  const runtime::Instant now = cluster_.world().now();
  const uint64_t count = signal_of(cluster_.env(host).metrics(), kPausedTime);
  if (pause.owed && count > pause.count) {
    pause = {pause.incarnation};
    ++shown_[kPause.fault];
  } else if (!paused) {
    // A slow sync holds up the timer that notices the pause, even after the disk has recovered.
    if (cluster_.env(host).executor().busy_until() - now < 50ms) expect(kPause, host);
  } else if (!std::exchange(pause.lasts, true)) {
    pause.began = now;
    pause.count = count;
  } else if (count > pause.count) {
    pause.lasts = false;  // it ran between two looks
  } else {
    // Its report has begun, or it would have no timer to be late.
    pause.owed |=
        now - pause.began >= 1s && signal_of(cluster_.env(host).metrics(), "quorate_nodes") > 0;
  }
}

void SignalWatch::look_at_links(size_t host) {
  static constexpr Symptom kAbsent{"a peer is down, paused or cut off", 5s, shows_absent_peer,
                                   nullptr};
  static constexpr Symptom kSlow{"a link is slow", 5s, shows_slow_link, kLostProbes};
  static constexpr Symptom kLossy{"a link loses messages", 60s, shows_absent_peer, kLostProbes};
  const runtime::SimNetwork& network = cluster_.world().network();
  const range::Cluster& known = cluster_.node(host)->cluster();
  const std::string& own = cluster_.host(host);
  for (const auto& [id, info] : known.nodes()) {
    const std::optional<size_t> peer = host_of(host, id);
    if (!peer || *peer == host || known.displaced(id)) continue;
    const std::string& other = cluster_.host(*peer);
    const auto delivers = [&](const std::string& from, const std::string& to) {
      return network.connected(from, to) && !network.clogged(from, to);
    };
    if (!runs(*peer) || !delivers(own, other) || !delivers(other, own)) expect(kAbsent, host, id);
    const runtime::SimLinkFaults &out = network.link_faults(own, other),
                                 &back = network.link_faults(other, own);
    if (out.delay_min + back.delay_min >= 6ms) expect(kSlow, host, id);
    if (std::min(out.loss, back.loss) >= 0.12) expect(kLossy, host, id);
  }
}

// Gossip that is delayed keeps a node alive for some seconds after its end.
void SignalWatch::look_at_quorums(size_t host) {
  static constexpr Symptom kNoQuorum{"most replicas of a range are down", 20s, shows_lost_quorum,
                                     nullptr};
  size_t hosts_down = 0;
  for (size_t i = 0; i < cluster_.size(); ++i) hosts_down += !cluster_.up(i);
  if (hosts_down < 2) return;
  for (const auto& [id, replica] : cluster_.node(host)->store().replicas()) {
    if (!replica->started()) continue;
    size_t down = 0;
    for (const range::ReplicaDescriptor& r : replica->descriptor().replicas) {
      const std::optional<size_t> home = host_of(host, r.node);
      down += r.votes() && home && !cluster_.up(*home);
    }
    if (2 * down > replica->descriptor().voters()) return expect(kNoQuorum, host);
  }
}

void SignalWatch::look_at_disk(size_t host) {
  static constexpr Symptom kFull{"its disk is nearly full", 15s, shows_low_disk, nullptr};
  static constexpr Symptom kSlow{"its disk is slow", 60s, nullptr, kSlowSyncs};
  runtime::SimDisk& disk = cluster_.machine(host).disk();
  const storage::EngineOptions& engine = cluster_.options().node.engine;
  const storage::MapCheckpointDisk& checkpoint = cluster_.checkpoint(host);
  const bool no_room_for_rows =
      !cluster_.options().lmdb &&
      checkpoint.capacity <= checkpoint.synced->bytes + engine.disk_reserve_bytes * 3 / 4;
  if (no_room_for_rows || disk.capacity() <= disk.used_bytes() + engine.segment_bytes)
    expect(kFull, host);
  if (disk.faults().slow_sync_chance >= 0.3 && disk.faults().slow_sync_max >= 500ms)
    expect(kSlow, host);
}

void SignalWatch::look_at_clock(size_t host) {
  static constexpr Symptom kOff{"its clock is 50 ms off", 5s, shows_wrong_clock, kLostProbes};
  const range::Cluster& known = cluster_.node(host)->cluster();
  std::vector<int64_t> offsets;
  for (const auto& [id, info] : known.nodes()) {
    const std::optional<size_t> home = host_of(host, id);
    if (home && !known.displaced(id))
      offsets.push_back(cluster_.machine(*home).clock().offset_micros());
  }
  if (offsets.size() != cluster_.size()) return;
  std::ranges::sort(offsets);
  const int64_t own = cluster_.machine(host).clock().offset_micros();
  const int64_t median = offsets[offsets.size() / 2];
  if (std::abs(own - median) >= 50'000) expect(kOff, host);
}

std::string raised_signal(SimCluster& cluster) {
  std::vector<const char*> gauges = {"quorate_peers_silent", "quorate_ranges_without_quorum",
                                     "quorate_store_space", "quorate_replicas_damaged",
                                     "quorate_draining"};
  // A policy may ask for more replicas than there are nodes.
  if (!cluster.options().has_own_policies) gauges.push_back("quorate_ranges_under_replicated");
  for (size_t host = 0; host < cluster.size(); ++host) {
    if (cluster.node(host) == nullptr) return cluster.host(host) + " is down";
    Metrics& metrics = cluster.env(host).metrics();
    const auto raised = [&](const char* name) {
      return fmt::format("{} of {} is {}", name, cluster.host(host), signal_of(metrics, name));
    };
    for (const char* name : gauges)
      if (signal_of(metrics, name) != 0) return raised(name);
    if (signal_of(metrics, "quorate_nodes") != cluster.size()) return raised("quorate_nodes");
    if (shows_absent_peer(metrics)) return raised("quorate_nodes_live");
    if (shows_slow_link(metrics)) return raised("quorate_peer_round_trip_microseconds");
    if (signal_of(metrics, "quorate_clock_trusted") != 1) return raised("quorate_clock_trusted");
    int64_t farthest = 0;
    for (size_t other = 0; other < cluster.size(); ++other) {
      farthest = std::max(farthest, std::abs(cluster.machine(host).clock().offset_micros() -
                                             cluster.machine(other).clock().offset_micros()));
    }
    if (signal_of(metrics, "quorate_clock_offset_microseconds") >
        static_cast<uint64_t>(farthest) + 1'000)
      return raised("quorate_clock_offset_microseconds");
  }
  return {};
}

uint64_t counted_faults(SimCluster& cluster) {
  uint64_t sum = 0;
  for (size_t host = 0; host < cluster.size(); ++host) {
    if (!cluster.up(host)) continue;
    for (const char* name :
         {kLostProbes, kSlowSyncs, kPausedTime, "quorate_checkpoint_failures_total"})
      sum += signal_of(cluster.env(host).metrics(), name);
  }
  return sum;
}

}  // namespace quorate::sim
