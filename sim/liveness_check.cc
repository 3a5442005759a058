#include "sim/liveness_check.h"

#include <fmt/format.h>

#include <bit>

#include "base/mark.h"
#include "sim/sql_node.h"

namespace quorate::sim {
namespace {

constexpr runtime::Duration kCommitBound = std::chrono::seconds(10);
constexpr runtime::Duration kFrozenFor = std::chrono::seconds(22);
constexpr runtime::Duration kLivenessLook = std::chrono::milliseconds(100);
constexpr int kFrozenSets = 2, kFaultDrawsMax = 100;

}  // namespace

void LivenessCheck::use_defaults(SimCluster::Options& options) {
  const node::KvNodeOptions real;
  node::KvNodeOptions& n = options.node;
  n.relays = real.relays;
  n.max_clock_offset_micros = real.max_clock_offset_micros;
  n.raft_tick = real.raft_tick;
  n.append_bytes = real.append_bytes;
  n.deadlock_step = real.deadlock_step;
  n.liveness = real.liveness;
  n.limits = real.limits;
  options.make_node = adjusted_sql_nodes([](node::NodeOptions& node) { node.catalog = {}; });
}

LivenessCheck::LivenessCheck(SimCluster& cluster, SqlLiveness& workload, runtime::Random random,
                             RunFor run_for)
    : cluster_(cluster),
      workload_(workload),
      random_(std::move(random)),
      run_for_(std::move(run_for)),
      stores_(cluster.size()),
      voters_(cluster.size()) {}

void LivenessCheck::note_voters() {
  for (size_t host = 0; host < cluster_.size(); ++host) {
    node::KvNode* node = cluster_.node(host);
    if (node == nullptr) continue;
    stores_[host] = StoreId(node->id().value);
    voters_[host].clear();
    for (const auto& [range, replica] : node->store().replicas()) {
      if (!replica->started()) continue;
      const raft::ConfState& conf = replica->conf();
      for (const auto* replicas : {&conf.voters, &conf.outgoing}) {
        Voters voters;
        for (const ReplicaId id : *replicas) voters.insert(conf.store_of(id));
        if (!voters.empty()) voters_[host].insert(std::move(voters));
      }
    }
  }
}

// Tries every set of hosts.
bool LivenessCheck::reaches_majority(size_t host, const Voters& voters,
                                     const FaultSet& faults) const {
  for (uint32_t set = 0; set < 1u << cluster_.size(); ++set) {
    if (2 * static_cast<size_t>(std::popcount(set)) <= voters.size()) continue;
    bool all_talk = true, reached = false;
    for (size_t a = 0; a < cluster_.size(); ++a) {
      if ((set >> a & 1) == 0) continue;
      all_talk &= voters.contains(stores_[a]);
      for (size_t b = 0; b <= a; ++b) all_talk &= (set >> b & 1) == 0 || faults.talk(a, b);
      reached |= faults.talk(host, a);
    }
    if (all_talk && reached) return true;
  }
  return false;
}

bool LivenessCheck::must_serve(size_t host, const FaultSet& faults) const {
  if (cluster_.is_witness(host) || !cluster_.up(host)) return false;
  // An empty machine in place of a decommissioned node is none until it has joined.
  for (size_t other = 0; cluster_.node(host) == nullptr && other < cluster_.size(); ++other) {
    node::KvNode* const member = cluster_.node(other);
    if (member != nullptr && member->cluster().version().removed(NodeId(stores_[host].value)))
      return false;
  }
  std::set<Voters> all;
  for (const std::set<Voters>& known : voters_) all.insert(known.begin(), known.end());
  return std::ranges::all_of(all,
                             [&](const Voters& v) { return reaches_majority(host, v, faults); });
}

// A set that has a fault, and under which somebody must serve.
FaultSet LivenessCheck::draw_faults() {
  note_voters();
  FaultSet faults;
  for (int draw = 0; draw < kFaultDrawsMax; ++draw) {
    faults = FaultSet::draw(cluster_.size(), random_);
    bool has_fault = !faults.cuts.empty() || !faults.delays.empty(), is_judged = false;
    for (size_t host = 0; host < cluster_.size(); ++host) {
      has_fault |= faults.fates[host] != FaultSet::Fate::kRuns;
      is_judged |= must_serve(host, faults);
    }
    if (has_fault && is_judged) break;
  }
  return faults;
}

std::string LivenessCheck::watch(const FaultSet& faults) {
  const runtime::Instant began = cluster_.world().now();
  std::vector<runtime::Instant> excused(cluster_.size(), began);
  while (cluster_.world().now() - began < kFrozenFor && run_for_(kLivenessLook)) {
    const runtime::Instant now = cluster_.world().now();
    note_voters();
    for (size_t host = 0; host < cluster_.size(); ++host) {
      if (!must_serve(host, faults)) excused[host] = now;
      MARK_IF(now - excused[host] > kCommitBound, "sim: a node must serve under frozen faults");
      for (size_t kind = 0; kind < SqlLiveness::kKindNames.size(); ++kind) {
        const runtime::Instant last = workload_.last_commit(host, SqlLiveness::Kind(kind));
        if (now - std::max(last, excused[host]) <= kCommitBound) continue;
        return fmt::format("{} reaches a majority of each range, but has committed no {} for {} s",
                           cluster_.host(host), SqlLiveness::kKindNames[kind],
                           kCommitBound / std::chrono::seconds(1));
      }
    }
  }
  return {};
}

std::string LivenessCheck::run(runtime::TaskScope& clients) {
  for (size_t host = 0; host < cluster_.size(); ++host) {
    for (size_t kind = 0; kind < SqlLiveness::kKindNames.size(); ++kind) {
      if (!cluster_.is_witness(host))
        clients.spawn(workload_.probe(host, SqlLiveness::Kind(kind), random_.next()));
    }
  }
  FrozenFaults frozen(cluster_);
  // A voter that has missed entries may need rows, which a witness cannot give it.
  const int sets = cluster_.options().witnesses.empty() ? kFrozenSets : 1;
  if (!run_for_(std::chrono::milliseconds(random_.between(1'000, 3'000)))) return {};
  for (int n = 0; n < sets; ++n) {
    const FaultSet faults = draw_faults();
    frozen.freeze(faults);
    if (std::string violation = watch(faults); !violation.empty()) return violation;
  }
  frozen.thaw();
  // Probes between nodes that were lost to the faults are counted only when they time out.
  run_for_(std::chrono::seconds(5));
  return {};
}

}  // namespace quorate::sim
