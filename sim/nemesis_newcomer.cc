// A sequence that makes a store vote in a range whose rows it never had (docs/decisions/0014).
//
//   1. The newcomer misses a split, and gets the parent by a snapshot from past it. Nothing that a
//      leader of the child sends reaches it, but it goes on supporting the leader's store.
//   2. The leader loses the candidate, which asks the newcomer for its vote.
//   3. The leader loses the newcomer too, and the candidate is elected.
//   4. The newcomer restarts and meets only the old leader, which asks for a vote in the same term.
#include <fmt/format.h>

#include <set>

#include "raft/driver/raft_frame.h"
#include "sim/nemesis.h"

namespace quorate::sim {

namespace {

constexpr auto kNewcomerPatience = std::chrono::seconds(8);  // of each step
constexpr auto kNewcomerSettles = std::chrono::milliseconds(100);

// `host` gets appends and heartbeats of these ranges only.
runtime::SimNetwork::Filter only_leaders_of(std::set<RangeId> ranges, std::string host) {
  return [=](const std::string&, const std::string& to, runtime::Channel channel, Bytes& payload) {
    raft::RaftFrame frame;
    if (to != host || channel != runtime::Channel::kRaft || !proto::decode(payload, frame).ok())
      return true;
    std::erase_if(frame.messages, [&](const raft::Message& m) {
      return !ranges.contains(m.range) &&
             (m.type == raft::MessageType::kAppend || m.type == raft::MessageType::kHeartbeat);
    });
    payload = proto::encode(frame);
    return !frame.messages.empty();
  };
}

// As upkeep does for a follower that is far behind.
runtime::Task<void> truncate_log(node::KvNode* node, RangeId range) {
  storage::Engine& engine = node->store().engine();
  const Status written = co_await engine.checkpoint_now();
  if (!written.ok() || node->store().find(range) == nullptr) co_return;
  const LogIndex upto = engine.checkpointed_index(range);
  if (upto < engine.log().first_index(range)) co_return;
  if (const Term term = engine.log().term(range, upto))
    engine.log().truncate_prefix(range, upto, term);
}

}  // namespace

struct Nemesis::Newcomer {
  size_t host, leader, candidate;
  Bytes key;  // where the child begins
  RangeId parent;
  std::set<RangeId> known;  // to the newcomer before the split
};

void Nemesis::make_newcomer() {
  Newcomer n;
  n.key = workload_.split_key(random_);
  n.leader = leaseholder_of(n.key);
  const std::vector<size_t> followers = followers_of(n.leader, n.key);
  if (followers.size() != 2) return;
  const range::RangeDescriptor& parent = replica_on(n.leader, n.key)->descriptor();
  if (parent.span.start == n.key || !begin_sequence()) return;
  const size_t first = random_.below(2);
  n.host = followers[first];
  n.candidate = followers[1 - first];
  n.parent = parent.id;
  note("newcomer " + cluster_.host(n.host));
  for (const auto& [range, replica] : cluster_.node(n.host)->store().replicas())
    if (range != n.parent) n.known.insert(range);
  cluster_.world().network().set_filter(only_leaders_of(n.known, cluster_.host(n.host)));
  cluster_.spawn(n.leader, run_split(this, cluster_.node(n.leader), n.key));
  const auto is_split = [this, n] {
    const range::Replica* child = replica_on(n.candidate, n.key);
    return child != nullptr && child->range() != n.parent;
  };
  await(is_split, std::chrono::seconds(2),
        [this, n](bool done) { done ? hide_split(n) : end_newcomer(n); });
}

void Nemesis::hide_split(Newcomer n) {
  if (cluster_.node(n.leader) == nullptr) return end_newcomer(n);
  cluster_.spawn(n.leader, truncate_log(cluster_.node(n.leader), n.parent));
  n.known.insert(n.parent);
  later(3 * kNewcomerSettles, [this, n] {
    cluster_.world().network().set_filter(only_leaders_of(n.known, cluster_.host(n.host)));
    const auto has_parent = [this, n] {
      const range::Replica* replica = replica_on(n.host, n.key);
      return replica == nullptr || replica->range() != n.parent;
    };
    await(has_parent, kNewcomerPatience, [this, n](bool) {
      replica_on(n.host, n.key) == nullptr ? ask_newcomer(n) : end_newcomer(n);
    });
  });
}

void Nemesis::ask_newcomer(Newcomer n) {
  note(fmt::format("newcomer, cut {} <-> {}", cluster_.host(n.leader), cluster_.host(n.candidate)));
  cut(between(n.leader, n.candidate));
  const auto is_voter = [this, n] { return replica_on(n.host, n.key) != nullptr; };
  await(is_voter, kNewcomerPatience, [this, n](bool voter) {
    if (!voter) return end_newcomer(n);
    later(kNewcomerSettles, [this, n] { restart_newcomer(n); });
  });
}

void Nemesis::restart_newcomer(Newcomer n) {
  note(fmt::format("newcomer, cut {} <-> {}", cluster_.host(n.leader), cluster_.host(n.host)));
  cut(between(n.leader, n.host));
  const auto is_elected = [this, n] {
    range::Replica* replica = replica_on(n.candidate, n.key);
    return replica != nullptr && replica->group().core().leads();
  };
  await(is_elected, kNewcomerPatience, [this, n](bool elected) {
    if (!elected) return end_newcomer(n);
    note("newcomer, crash " + cluster_.host(n.host));
    kill(n.host, runtime::SimCrash::kProcess, 0, true);
    cut(between(n.candidate, n.host));
    mend(between(n.leader, n.host));
    later(kNewcomerPatience, [this, n] { end_newcomer(n); });
  });
}

void Nemesis::end_newcomer(const Newcomer& n) {
  cluster_.world().network().set_filter(nullptr);
  mend(between(n.leader, n.candidate));
  mend(between(n.leader, n.host));
  mend(between(n.candidate, n.host));
  end_sequence();
}

}  // namespace quorate::sim
