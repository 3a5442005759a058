#include "sql/monitor/story.h"

#include <fmt/format.h>

#include <algorithm>

namespace quorate::sql {
namespace {

using range::TraceEvent;
using range::TraceKind;
using txn::TraceStep;
using StepKind = TraceStep::Kind;

StoryLine story_line(std::string_view kind, std::string text) {
  return {kind, std::move(text), {}, {}, {}, {}};
}

class StoryWriter {
 public:
  StoryWriter(const range::ReplicationReport& report, const RowNames& names, Story& story)
      : report_(report), names_(names), story_(story), trace_(*story.trace) {}

  void write() {
    for (const range::LinkTime& l : report_.links) {
      const std::pair<NodeId, NodeId> ends = std::minmax(l.from, l.to);
      int64_t& best = story_.links.emplace(ends, l.round_trip_ns).first->second;
      best = std::min(best, l.round_trip_ns);
    }
    for (const TraceStep& step : trace_.steps) story_.steps.push_back(step_line(step));
    std::stable_sort(story_.steps.begin(), story_.steps.end(),
                     [](const auto& a, const auto& b) { return a.start_ns < b.start_ns; });
    predict();
  }

 private:
  std::string rows(const TraceStep& s) const {
    if (s.count == 0) return "earlier writes and locks";
    return names_.row(s.key) + (s.count > 1 ? fmt::format(" and {} more", s.count - 1) : "");
  }

  StoryLine action(const TraceStep& s) const {
    if (s.requests > 1 && (s.kind == StepKind::kRead || s.kind == StepKind::kScan))
      return story_line(
          "Batch", fmt::format("Fetch {} for {} reads, the first of {}",
                               counted_text(s.count, "row"), s.requests, names_.relation(s.key)));
    switch (s.kind) {
      case StepKind::kStatement:
        return story_line("Statement", "Statement: " + s.text);
      case StepKind::kAdmission:
        return story_line("Admission", "Wait for admission: many transactions are in conflict");
      case StepKind::kRetry:
        return story_line("Retry", "Retry from the start: " + s.text);
      case StepKind::kGuess:
        return story_line("Guess",
                          "Guess " + rows(s) + " from this node's replica: the commit verifies it");
      case StepKind::kClocks:
        return story_line("Clocks", "Read the clocks of " + counted_text(s.count, "other node") +
                                        " (1 round trip)");
      case StepKind::kDelegation:
        return story_line("Delegate", "Send the statement to node " + s.leaseholder.to_string() +
                                          ", which holds its rows (1 round trip)");
      case StepKind::kSequence:
        return story_line("Sequence", "Draw sequence values from node " +
                                          s.leaseholder.to_string() + " (1 round trip)");
      case StepKind::kReadRecord:
        return story_line("Read Record", "Read the transaction's record");
      case StepKind::kRead:
        return story_line("Read", (s.locks ? "Lock and read " : "Read ") + rows(s));
      case StepKind::kScan:
        return story_line("Scan",
                          fmt::format("{} {} of {}", s.locks ? "Lock and scan" : "Scan",
                                      counted_text(s.count, "row"), names_.relation(s.key)));
      case StepKind::kRefresh:
        if (s.count == 0) return story_line("Clock", "Read the leaseholder's clock");
        return story_line("Refresh", "Recheck " + counted_text(s.count, "earlier read") +
                                         " at the transaction's later timestamp");
      case StepKind::kCommit:
        return story_line("Commit", "Commit " + rows(s));
      case StepKind::kStage:
        return story_line("Stage",
                          "Stage " + rows(s) + (s.has_record ? " with the commit record" : ""));
      case StepKind::kBulk:
        return story_line("Bulk Write", "Write rows of " + names_.relation(s.key) + " in bulk");
      case StepKind::kRecord:
        return story_line("Write Record", "Write the outcome to the transaction's record");
    }
    UNREACHABLE("trace step");
  }

  StoryLine step_line(const TraceStep& s) const {
    StoryLine line = action(s);
    const int64_t start = (s.start - trace_.began).count();
    line.start_ns = start;
    if (s.end > s.start) line.duration_ns = (s.end - s.start).count();
    if (!s.is_request()) return line;
    const std::string holder = s.leaseholder.to_string();
    const std::string role = s.by_follower ? "follower on node " : "leaseholder node ";
    line.text += fmt::format(": range {}, {} ({})", s.range.value,
                             s.leaseholder ? role + holder : "no leaseholder",
                             counted_text(s.round_trips.total(), "round trip"));
    line.fields = {{"Range", s.range.to_string()},
                   {"Leaseholder", s.leaseholder && !s.by_follower ? holder : "null"},
                   {"Round Trips", std::to_string(s.round_trips.total())}};
    if (s.by_follower) line.fields.emplace_back("Follower", holder);
    for (const TraceEvent& e : s.events) {
      if (e.kind == TraceKind::kServed) continue;
      StoryLine& event = line.events.emplace_back(event_line(e));
      if (e.node) event.fields.emplace_back("Node", e.node.to_string());
      if (e.txn) event.fields.emplace_back("Transaction", fmt::format("\"{}\"", e.txn.to_string()));
      if (e.kind == TraceKind::kConflict) continue;
      event.start_ns = start + e.start_ns;
      event.duration_ns = e.duration_ns;
      if (const range::ProposalReport* p = proposal(e)) add_replicas(*p, e.node, s.range, event);
    }
    if (s.outcome != range::Outcome::kOk) line.events.push_back(refusal(s));
    return line;
  }

  static StoryLine refusal(const TraceStep& s) {
    if (s.outcome == range::Outcome::kRangeMismatch)
      return story_line("Range Changed", "The range has split or moved: ask again");
    if (s.outcome != range::Outcome::kNeedTimestamp)
      return story_line("Error", "Failed: " + s.text);
    const std::string then = ": move to a later timestamp and ask again";
    if (s.kind != StepKind::kRead && s.kind != StepKind::kScan)
      return story_line("Timestamp Moved", "A row may have been read or written since" + then);
    if (s.locks) return story_line("Timestamp Moved", "A row has a newer version" + then);
    return story_line("Uncertain Read", "A row was written within the clock uncertainty" + then);
  }

  StoryLine event_line(const TraceEvent& e) const {
    const std::string node = "Node " + e.node.to_string(), who = transaction_text(e.txn, e.node);
    const std::string tries = e.count > 1 ? fmt::format(" ({} tries)", e.count) : "";
    const std::string row = e.key.empty() ? "the range" : names_.row(e.key);
    switch (e.kind) {
      case TraceKind::kRedirected:
        return story_line("Redirect", node + " does not hold the lease" + tries);
      case TraceKind::kNoAnswer:
        return story_line("No Answer", node + " does not answer" + tries);
      case TraceKind::kLatchWait:
        return story_line("Latch Wait", "Wait for the latch on " + row + ", held by " +
                                            (e.txn ? who : "background work"));
      case TraceKind::kLockWait:
        return story_line("Lock Wait", "Wait for the lock on " + row + ", held by " + who);
      case TraceKind::kIntentWait:
        return story_line("Commit Wait", "Wait for the outcome of " + who + ", which wrote " + row);
      case TraceKind::kStall:
        return story_line("Stall", "Wait for a checkpoint to free memory");
      case TraceKind::kProposal:
        return story_line("Proposal", "Propose a Raft log entry");
      case TraceKind::kConflict:
        return story_line("Conflict", "Conflict over " + row + " with " + who);
      case TraceKind::kServed:
        break;
    }
    UNREACHABLE("trace event");
  }

  const range::ProposalReport* proposal(const TraceEvent& e) const {
    for (const range::ProposalReport& p : report_.proposals)
      if (e.kind == TraceKind::kProposal && p.id == e.proposal) return &p;
    return nullptr;
  }

  static void add_replicas(const range::ProposalReport& p, NodeId leader, RangeId asked,
                           StoryLine& line) {
    std::vector<NodeId> quorum;
    size_t voters = 0;
    for (const range::ReplicaAck& ack : p.replicas) {
      voters += ack.votes;
      if (ack.in_quorum && p.committed) quorum.push_back(ack.node);
    }
    const std::string other = p.range == asked ? "" : " of range " + p.range.to_string();
    line.text =
        fmt::format("Propose Raft log entry {}{} in term {}: {} of {} must store it", p.index.value,
                    other, p.term.value, voters / 2 + 1, counted_text(voters, "replica"));
    line.fields.emplace_back("Range", p.range.to_string());
    line.fields.emplace_back("Term", p.term.to_string());
    line.fields.emplace_back("Index", p.index.to_string());
    for (const range::ReplicaAck& ack : p.replicas) {
      std::string text = fmt::format("Node {}{} {}", ack.node.value,
                                     ack.node == leader ? " (leader)"
                                     : ack.votes        ? ""
                                                        : " (learner)",
                                     ack.durable ? "has it on disk" : "has not confirmed it");
      if (!quorum.empty() && ack.node == quorum.back()) text += ": quorum of " + nodes_text(quorum);
      if (p.committed && !ack.in_quorum) text += "; not waited for";
      StoryLine& replica = line.events.emplace_back(story_line("Replica", std::move(text)));
      if (ack.durable) replica.start_ns = *line.start_ns + ack.after_ns;
      replica.fields = {{"Node", ack.node.to_string()},
                        {"On Disk", ack.durable ? "true" : "false"},
                        {"In Quorum", ack.in_quorum && p.committed ? "true" : "false"}};
    }
  }

  std::optional<int64_t> link(NodeId a, NodeId b) const {
    if (a == b) return 0;
    const auto found = story_.links.find(std::minmax(a, b));
    if (found == story_.links.end()) return std::nullopt;
    return found->second;
  }

  // The round trip to the farthest replica of the nearest majority.
  std::optional<int64_t> quorum_link(const TraceEvent& e) const {
    const range::ProposalReport* p = proposal(e);
    if (p == nullptr) return std::nullopt;
    std::vector<int64_t> times;
    for (const range::ReplicaAck& ack : p->replicas)
      if (const auto time = link(e.node, ack.node); time && ack.votes) times.push_back(*time);
    if (times.size() <= e.count / 2) return std::nullopt;
    std::sort(times.begin(), times.end());
    return times[e.count / 2];
  }

  // What the links alone cost, along the slowest chain of requests that followed each other.
  void predict() {
    bool known = trace_.omitted == 0;
    const auto need = [&known](std::optional<int64_t> time) {
      known = known && time;
      return time.value_or(0);
    };
    std::vector<int64_t> chains;
    int64_t longest = 0;
    for (const TraceStep& s : trace_.steps) {
      int64_t time = 0;
      for (size_t i = 0; i < chains.size(); ++i)
        if (trace_.steps[i].end <= s.start) time = std::max(time, chains[i]);
      if (s.is_request() || s.leaseholder) time += need(link(trace_.node, s.leaseholder));
      if (s.kind == StepKind::kClocks) time += (s.end - s.start).count();
      int64_t slowest_quorum = 0;
      for (const TraceEvent& e : s.events) {
        if (e.kind == TraceKind::kProposal)
          slowest_quorum = std::max(slowest_quorum, need(quorum_link(e)));
        if (e.kind == TraceKind::kRedirected) time += e.count * need(link(trace_.node, e.node));
      }
      longest = std::max(longest, chains.emplace_back(time + slowest_quorum));
    }
    if (known) story_.predicted_ns = longest;
  }

  const range::ReplicationReport& report_;
  const RowNames& names_;
  Story& story_;
  const txn::Trace& trace_;
};

}  // namespace

ProposalsByNode proposals_of(const txn::Trace& trace) {
  ProposalsByNode out;
  for (const TraceStep& step : trace.steps) {
    if (step.leaseholder) out.try_emplace(step.leaseholder);
    for (const TraceEvent& e : step.events) {
      if (e.kind == TraceKind::kRedirected) out.try_emplace(e.node);
      if (e.kind != TraceKind::kProposal) continue;
      range::ProposalReport& asked = out[e.node].emplace_back();
      asked.range = step.range;
      asked.id = e.proposal;
    }
  }
  return out;
}

void write_story(const range::ReplicationReport& report, const RowNames& names, Story* story) {
  StoryWriter(report, names, *story).write();
}

}  // namespace quorate::sql
