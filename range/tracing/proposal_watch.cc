#include "range/tracing/proposal_watch.h"

namespace quorate::range {
namespace {

constexpr size_t kWatchedMax = 64;
constexpr runtime::Duration kWatchedFor = std::chrono::seconds(30);

LogIndex matched_at(NodeId node, const raft::Raft& core, const RangeDescriptor& range) {
  for (const ReplicaDescriptor& r : range.replicas) {
    const auto progress = core.progress().find(r.replica);
    if (r.node == node && progress != core.progress().end()) return progress->second.match;
  }
  return LogIndex();
}

}  // namespace

void ProposalWatch::expect(uint64_t id) {
  if (watched_.size() >= kWatchedMax) watched_.pop_front();
  watched_.emplace_back().report.id = id;
}

bool ProposalWatch::proposed(uint64_t id, const raft::Proposed& entry,
                             const RangeDescriptor& range) {
  for (Watched& w : watched_) {
    if (w.report.id != id || !entry.ok()) continue;
    w.began = executor_.now();
    w.open = true;
    w.report.range = range.id;
    w.report.term = entry.term;
    w.report.index = entry.index;
    for (const ReplicaDescriptor& r : range.replicas)
      w.report.replicas.push_back({.node = r.node, .votes = r.votes()});
    return true;
  }
  return false;
}

bool ProposalWatch::update(const raft::Raft& core, const RangeDescriptor& range) {
  const runtime::Instant now = executor_.now();
  bool awaited = false;
  for (Watched& w : watched_) {
    ProposalReport& report = w.report;
    w.open = w.open && core.leads() && core.term() == report.term && now - w.began < kWatchedFor;
    if (!w.open) continue;
    for (size_t i = w.answers; i < report.replicas.size(); ++i) {
      ReplicaAck& ack = report.replicas[i];
      if (matched_at(ack.node, core, range) < report.index) continue;
      ack.durable = true;
      ack.in_quorum = ack.votes && !report.committed;
      ack.after_ns = (now - w.began).count();
      std::swap(ack, report.replicas[w.answers++]);
    }
    report.committed = core.log().committed() >= report.index;
    w.open = w.answers < report.replicas.size() || !report.committed;
    awaited |= w.open;
  }
  return awaited;
}

const ProposalReport* ProposalWatch::find(uint64_t id) const {
  for (const Watched& w : watched_)
    if (w.report.id == id && w.report.index) return &w.report;
  return nullptr;
}

}  // namespace quorate::range
