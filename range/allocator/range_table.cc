#include "range/allocator/range_table.h"

#include <algorithm>

#include "base/mark.h"
#include "range/descriptor.h"
#include "range/keys.h"

namespace quorate::range {
namespace {

using Kind = placement::Order::Kind;

constexpr double kSettleSeconds = 4, kRecentSeconds = 10, kSteadySeconds = 60;
// Of the cost of a request. The leaseholder pays as much again.
constexpr double kEntryCost = 0.6;
// Of a node's capacity. A range that takes less is quiet.
constexpr double kQuietShare = 0.01;
constexpr int kEmptySooner = 20;
// A range that gets this share of its requests from one node gains nothing by a split.
constexpr double kSoleGatewayShare = 0.9;
// In rounds.
constexpr int kPassedOverFor = 5, kResultAwaitedFor = 5, kLeftWholeFor = 30;

double seconds_of(runtime::Duration d) { return std::chrono::duration<double>(d).count(); }

const ReplicaReport* learner_of(const RangeReport& report) {
  const auto found = std::ranges::find(report.replicas, true, &ReplicaReport::learner);
  return found != report.replicas.end() ? &*found : nullptr;
}

placement::ReplicaState state_of(const ReplicaReport& replica) {
  using Role = placement::ReplicaState::Role;
  Role role = replica.witness ? Role::kWitness : Role::kVoter;
  if (replica.learner) role = replica.caught_up ? Role::kLearnerCaughtUp : Role::kLearner;
  if (replica.non_voter) role = replica.caught_up ? Role::kNonVoterCaughtUp : Role::kNonVoter;
  return {replica.node, role, replica.failed};
}

}  // namespace

void LoadAverage::add(double sample, runtime::Duration elapsed) {
  const double seconds = seconds_of(elapsed), seen = seconds_ - kSettleSeconds;
  seconds_ += seconds;
  const auto follow = [&](double& value, double memory) {
    value += (sample - value) * (seen <= 0 ? 1 : seconds / (std::min(seen, memory) + seconds));
  };
  follow(load_.recent, kRecentSeconds);
  follow(load_.steady, kSteadySeconds);
}

bool LoadAverage::has_settled() const { return seconds_ > kSettleSeconds; }

bool RangeTable::take(NodeReport report, Instant now) {
  Sender& sender = senders_[report.node];
  if (std::pair(report.incarnation, report.sequence) <=
      std::pair(sender.incarnation, sender.sequence)) {
    MARK("range: a report comes late");
    return false;
  }
  bool changed = false;
  if (sender.incarnation != report.incarnation) {
    for (const auto& [range, entry] : ranges_)
      if (entry.leaseholder == report.node) report.released.push_back(range);
    sender.complete_at.reset();
  }
  sender.incarnation = report.incarnation;
  sender.sequence = report.sequence;
  affinity_.add(std::move(report.commits), report.node);
  if (report.complete) changed = !std::exchange(sender.complete_at, now);
  for (RangeId range : report.released) {
    const auto found = ranges_.find(range);
    if (found != ranges_.end() && found->second.leaseholder == report.node)
      found->second.leaseholder = NodeId();
  }
  for (RangeReport& range : report.ranges) changed |= take(std::move(range), report.node, now);
  return changed;
}

// Forgets the ranges that the report shows to be absorbed. False if its own range is.
bool RangeTable::make_room(const RangeReport& report) {
  const auto outdates = [](const RangeReport& a, const RangeReport& b) {
    return RangeDescriptor{a.range, a.span, a.generation}.outdates({b.range, b.span, b.generation});
  };
  if (const auto next = starts_.upper_bound(report.span.start);
      next != starts_.begin() && outdates(ranges_.at(std::prev(next)->second).report, report))
    return false;
  for (auto it = starts_.lower_bound(report.span.start);
       it != starts_.end() && report.span.contains(it->first);) {
    if (outdates(report, ranges_.at(it->second).report)) {
      ranges_.erase(it->second);
      it = starts_.erase(it);
    } else {
      ++it;
    }
  }
  starts_[report.span.start] = report.range;
  return true;
}

RangeId RangeTable::may_absorb(const Entry& left, Instant now) const {
  const KeySpan& span = left.report.span;
  const auto next = span.end.empty() ? starts_.end() : starts_.find(span.end);
  if (next == starts_.end() || now < left.apart_until) return RangeId();
  if (left.report.ends_inside_row) return next->second;
  const Entry& right = ranges_.at(next->second);
  const Instant quiet_since = std::max(left.quiet_since, right.quiet_since);
  if (right.report.pinned || quiet_since > now) return RangeId();
  const bool has_empty = left.report.bytes == 0 || right.report.bytes == 0;
  const bool due = now - quiet_since >= options_.merge_after / (has_empty ? kEmptySooner : 1);
  return due && left.report.bytes + right.report.bytes < merge_bytes_ ? next->second : RangeId();
}

bool RangeTable::take(RangeReport report, NodeId from, Instant now) {
  if (const auto known = ranges_.find(report.range);
      (known == ranges_.end() || known->second.report.generation != report.generation) &&
      !make_room(report))
    return false;
  Entry& entry = ranges_[report.range];
  const RangeReport& known = entry.report;
  if (std::pair(report.term, report.generation) < std::pair(known.term, known.generation))
    return false;
  const bool changed = entry.leaseholder != from || known.generation != report.generation ||
                       known.replicas != report.replicas || known.outgoing != report.outgoing;
  // The averages are those of both halves.
  if (known.span != report.span) entry.lease_load = entry.replica_load = LoadAverage();
  if (const ReplicaReport* learner = learner_of(report); learner != nullptr && changed) {
    if (learner->failed) pass_over(entry, learner->node, now);
    // Whoever added it may be about to finish the move.
    if (entry.running == nullptr && learner_of(known) == nullptr)
      entry.waits_until = now + options_.round;
  }
  const bool quiet = !report.loading && lease_cost(report) < kQuietShare * options_.cores;
  entry.quiet_since = quiet ? std::min(entry.quiet_since, now) : Instant::never();
  // A new leaseholder has counted nothing yet. Without its clients, the range would follow its
  // group back at once.
  if (report.requests == 0 && affinity_.is_tied(report.range)) {
    report.requests = known.requests;
    report.gateway = known.gateway;
    report.gateway_requests = known.gateway_requests;
  }
  entry.leaseholder = from;
  entry.report = std::move(report);
  return changed;
}

bool RangeTable::has_reported(NodeId node, Instant since) const {
  const auto found = senders_.find(node);
  return found != senders_.end() && found->second.complete_at >= since;
}

double RangeTable::replica_cost(const RangeReport& report) const {
  return kEntryCost * static_cast<double>(report.entries) * seconds_of(options_.request_cost);
}

double RangeTable::lease_cost(const RangeReport& report) const {
  return static_cast<double>(report.work) * seconds_of(options_.request_cost) +
         replica_cost(report);
}

std::map<NodeId, double> RangeTable::counted_loads() const {
  std::map<NodeId, double> loads;
  for (const auto& [range, entry] : ranges_) {
    if (!entry.leaseholder || entry.report.work + entry.report.entries == 0) continue;
    loads[entry.leaseholder] += lease_cost(entry.report);
    for (const ReplicaReport& r : entry.report.replicas)
      if (!r.learner) loads[r.node] += replica_cost(entry.report);
  }
  return loads;
}

void RangeTable::average_loads(double scale, runtime::Duration elapsed) {
  affinity_.age(elapsed);
  for (auto& [range, entry] : ranges_) {
    if (!entry.leaseholder) continue;
    entry.lease_load.add(scale * lease_cost(entry.report), elapsed);
    entry.replica_load.add(scale * replica_cost(entry.report), elapsed);
  }
}

NodeId RangeTable::begin_order(const Order& order, Instant now) {
  if (!ranges_.contains(order.range)) return NodeId();
  Entry& entry = ranges_.at(order.range);
  const bool has_order =
      entry.running != nullptr && entry.running->order.generation == order.generation;
  if (has_order || !entry.leaseholder || entry.report.generation != order.generation)
    return NodeId();
  entry.running = std::make_unique<Running>(Running{order, entry.report.term});
  // A range that only got a missing voter has not moved.
  if (order.from) entry.rests_until = now + options_.rest;
  return entry.leaseholder;
}

void RangeTable::end_order(const Order& order, const Status& outcome, Instant now) {
  if (!ranges_.contains(order.range)) return;
  Entry& entry = ranges_.at(order.range);
  // Even if a report has ended the order: giving a merge up changes the generation too.
  if (order.kind == Kind::kMerge && !outcome.ok()) {
    const bool passes = outcome.code() == StatusCode::kUnavailable;
    entry.apart_until = now + kPassedOverFor * options_.round +
                        (passes ? runtime::Duration() : options_.merge_after);
  }
  if (entry.running == nullptr || entry.running->order != order) return;
  if (outcome.ok()) {
    entry.running->expires = now + kResultAwaitedFor * options_.round;
    return;
  }
  MARK("range: an order fails");
  entry.waits_until = now + retry_pause(options_);
  if (order.kind == Kind::kPromote) {
    // The learner stays, and so does what it is meant for.
    entry.running->order.kind = Kind::kAddLearner;
    --entry.running->order.generation;
    return;
  }
  entry.running.reset();
  if (order.kind == Kind::kSplit && order.key.empty())
    entry.whole_until = now + kLeftWholeFor * options_.round;
  if (order.kind == Kind::kTransferLease) pass_over(entry, order.to, now);
}

void RangeTable::pass_over(Entry& entry, NodeId target, Instant now) {
  entry.failed_targets.emplace_back(target, now + kPassedOverFor * options_.round);
}

void RangeTable::hold(RangeId range, Instant now) {
  if (const auto found = ranges_.find(range); found != ranges_.end())
    found->second.held_until = now + options_.hold;
}

// The order that added a learner lasts as long as that, since it tells which voter is to leave.
bool RangeTable::is_over(const Entry& entry, Instant now) {
  const Order& order = entry.running->order;
  const ReplicaReport* learner = learner_of(entry.report);
  if (order.kind == Kind::kAddLearner && learner != nullptr && learner->node == order.to)
    return false;
  return now >= entry.running->expires || entry.report.generation > order.generation ||
         entry.report.term > entry.running->term;
}

void RangeTable::fill(placement::ClusterState& state, Instant now) {
  state.ranges.reserve(ranges_.size());
  for (auto& [id, entry] : ranges_) {
    if (entry.running != nullptr && is_over(entry, now)) entry.running.reset();
    if (entry.running != nullptr) state.running.push_back(entry.running->order);
    std::erase_if(entry.failed_targets, [now](const auto& t) { return t.second <= now; });
    const RangeReport& report = entry.report;
    placement::RangeState& range = state.ranges.emplace_back();
    range.id = id;
    range.generation = report.generation;
    range.system = report.span.start < keys::table_prefix(keys::kFirstUserTable);
    for (const ReplicaReport& replica : report.replicas)
      range.replicas.push_back(state_of(replica));
    range.leaseholder = entry.leaseholder;
    range.changing = !report.outgoing.empty() || report.merging || now < entry.waits_until;
    range.may_absorb = may_absorb(entry, now);
    range.must_absorb = report.ends_inside_row;
    range.held = now < entry.held_until;
    range.bytes = report.bytes;
    range.may_split = entry.lease_load.has_settled() && now >= entry.whole_until;
    range.lease_load = entry.lease_load.load();
    range.replica_load = entry.replica_load.load();
    if (report.requests > 0) {
      range.gateway = report.gateway;
      range.gateway_share =
          static_cast<double>(report.gateway_requests) / static_cast<double>(report.requests);
      // Two quiet halves would merge again.
      if (range.gateway_share < kSoleGatewayShare && !report.loading &&
          lease_cost(report) >= 2 * kQuietShare * options_.cores)
        range.index_border = index_border(report.span);
    }
    if (now < entry.rests_until || !entry.lease_load.has_settled()) range.since_move = {};
    for (const auto& [node, until] : entry.failed_targets) range.failed_targets.push_back(node);
  }
}

void RangeTable::fill_affinity(placement::ClusterState& state) {
  std::vector<Affinity::RangeFacts> facts;
  facts.reserve(ranges_.size());
  for (const auto& [id, entry] : ranges_)
    facts.push_back({&entry.report.span, lease_cost(entry.report)});
  affinity_.fill(state, facts);
}

size_t RangeTable::ranges_on(NodeId node) const {
  return std::ranges::count_if(ranges_, [node](const auto& item) {
    const Entry& entry = item.second;
    return std::ranges::count(entry.report.replicas, node, &ReplicaReport::node) > 0 ||
           std::ranges::count(entry.report.outgoing, node) > 0 ||
           (entry.running != nullptr && entry.running->order.to == node);
  });
}

std::optional<std::set<NodeId>> RangeTable::leaseholders() const {
  std::set<NodeId> nodes;
  std::vector<const KeySpan*> spans;
  for (const auto& [range, entry] : ranges_) {
    if (!entry.leaseholder) return std::nullopt;
    nodes.insert(entry.leaseholder);
    spans.push_back(&entry.report.span);
  }
  std::ranges::sort(spans, {}, [](const KeySpan* span) { return BytesView(span->start); });
  BytesView next;
  for (const KeySpan* span : spans) {
    if (span->start != next) return std::nullopt;
    next = span->end;
  }
  if (spans.empty() || !next.empty()) return std::nullopt;
  return nodes;
}

}  // namespace quorate::range
