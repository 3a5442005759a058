// Replicas that are gone for good are replaced under new ids, and never answer again.
#include <gtest/gtest.h>

#include <algorithm>

#include "node/admin.h"
#include "range/cluster/membership.h"
#include "range/wire/rpc_methods.h"
#include "sim/checkers/watch.h"
#include "sim/sql_node.h"
#include "sim/testing/cluster_fixture.h"

namespace quorate::sim {
namespace {

using node::KvNode;
using runtime::SimCrash;
using runtime::Task;

// What a second copy of the node's request to join does.
Task<Status> join_again(KvNode* node, std::string at) {
  range::NodeInfo self;
  self.versions = node->cluster().version().versions();
  self.address = node->cluster().find(node->id())->address;
  const runtime::Instant deadline = node->env().executor->now() + std::chrono::seconds(5);
  const runtime::PeerId peer = node->env().network->peer(at);
  auto answer = co_await node->store().rpc().call(peer, range::Method::kJoin,
                                                  range::Membership::join_request(self), deadline);
  co_return answer.status();
}

// Sends a range's descriptor to a node, as a leaseholder does after it has removed a replica.
Task<Status> tell(KvNode* from, NodeId to, range::RangeDescriptor descriptor) {
  const runtime::Instant deadline = from->env().executor->now() + std::chrono::seconds(5);
  auto answer = co_await from->store().rpc().call(
      from->cluster().peer(to), range::Method::kDescriptor, proto::encode(descriptor), deadline);
  co_return answer.status();
}

// Both begin within one step; `first` is the split if `split_first`.
Task<std::pair<Status, Status>> split_and_add(range::Replica* replica, Bytes at, NodeId to,
                                              bool split_first) {
  range::RangeDescriptor after = replica->descriptor();
  const ReplicaId added = after.next_replica;
  after.next_replica = added.next();
  after.replicas.push_back({to, StoreId(to.value), added, range::ReplicaRole::kLearner});
  ++after.generation;
  raft::ConfChange change;
  change.steps.push_back({raft::ConfChangeOp::kAddLearner, added, StoreId(to.value)});
  Task<Status> split = replica->admin_split({at, RangeId(500)});
  Task<Status> add = replica->change_replicas(std::move(change), std::move(after));
  runtime::OneShot<Status> done(*replica->env().executor);
  runtime::TaskScope scope(*replica->env().executor);
  const auto run = [](Task<Status> task, runtime::OneShot<Status>* out) -> Task<void> {
    out->set(co_await std::move(task));
  };
  scope.spawn_now(run(split_first ? std::move(split) : std::move(add), &done));
  Status second = co_await (split_first ? std::move(add) : std::move(split));
  (void)co_await done.wait({}, runtime::Instant::never());
  Status first = done.take();
  co_return std::pair(std::move(first), std::move(second));
}

Task<Status> split_at(range::Replica* replica, Bytes at, RangeId child) {
  Task<Status> split = replica->admin_split({at, child});
  co_return co_await std::move(split);
}

Task<Status> hand_over(range::Replica* replica, NodeId to) {
  Task<Status> moved = replica->transfer_lease(to);
  co_return co_await std::move(moved);
}

Task<Status> change(range::Replica* replica, raft::ConfChange steps, range::RangeDescriptor after) {
  ++after.generation;
  Task<Status> changed = replica->change_replicas(std::move(steps), std::move(after));
  co_return co_await std::move(changed);
}

class ReplacementTest : public ClusterFixture {
 protected:
  void form(uint64_t seed, size_t nodes, std::chrono::seconds replace_after) {
    SimCluster::Options options;
    options.nodes = nodes;
    options.node.upkeep.replace_after = replace_after;
    options.node.engine.segment_bytes = size_t{64} << 10;
    ClusterFixture::form(seed, std::move(options));
  }
  void put(size_t node, Bytes value) {
    Status done = write_rows(node, 0, kRows, std::move(value));
    ASSERT_TRUE(done.ok()) << done.to_string();
  }
  // How many rows hold the value.
  uint64_t count(size_t node, const Bytes& value) {
    Result<Rows> got = read_rows(node, 0, kRows);
    EXPECT_TRUE(got.ok()) << got.status().to_string();
    return got.ok() ? std::count(got->begin(), got->end(), value) : 0;
  }
  // Which nodes the range's leaseholder counts among its voters.
  std::set<NodeId> voters(RangeId range) {
    std::set<NodeId> out;
    for (size_t i = 0; i < cluster->size(); ++i) {
      KvNode* n = cluster->node(i);
      range::Replica* replica = n == nullptr ? nullptr : n->store().find(range);
      if (replica == nullptr || !replica->started()) continue;
      if (!replica->look_at_lease(Timestamp()).held) continue;
      if (replica->conf().joint()) continue;  // the old ones still have a say
      for (const auto& r : replica->descriptor().replicas) {
        if (r.role == range::ReplicaRole::kVoter) out.insert(r.node);
      }
    }
    return out;
  }
  // Until every range has three voters and `gone` is none of them.
  bool wait_without(NodeId gone, std::chrono::seconds limit) {
    return world->run_until(
        [&] {
          for (uint64_t r = 1; r <= 3; ++r) {
            std::set<NodeId> v = voters(RangeId(r));
            if (v.size() != 3 || v.contains(gone)) return false;
          }
          return true;
        },
        limit);
  }
  size_t host_of(NodeId node) {
    size_t i = 0;
    while (cluster->node(i) == nullptr || cluster->node(i)->id() != node) ++i;
    return i;
  }
  bool wait_up(size_t i) {
    return world->run_until([&] { return cluster->node(i) != nullptr; }, std::chrono::seconds(20));
  }
  void checkpoint_now(size_t i) {
    Status kept = cluster->run(i, cluster->node(i)->store().engine().checkpoint_now());
    EXPECT_TRUE(kept.ok()) << kept.to_string();
  }
  // Until nothing in the logs of `i` is damaged any more.
  void expect_logs_healed(size_t i) {
    const auto healed = [&] {
      return cluster->node(i) != nullptr && cluster->node(i)->store().damaged_replicas().empty() &&
             cluster->unhealthy().empty();
    };
    EXPECT_TRUE(world->run_until(healed, std::chrono::seconds(90))) << cluster->unhealthy();
  }
  // `i` has a later replica of range 3 than `before`, and nothing is amiss.
  bool replaced(size_t i, ReplicaId before) {
    return cluster->node(i) != nullptr && cluster->unhealthy().empty() &&
           cluster->node(i)->store().replica_id(RangeId(3)) > before;
  }
  // All of three nodes hold the rows as they were written last; `down`, which doesn't lead range 3
  // as `host` does, holds them in its checkpoint.
  void keep_rows(const std::vector<Bytes>& values, size_t* host, size_t* down) {
    for (const Bytes& value : values) put(0, value);
    ASSERT_EQ(cluster->wait_healthy(std::chrono::seconds(30)), "");
    ASSERT_NE(leader(RangeId(3), host), nullptr);
    *down = (*host + 1) % 3;
    checkpoint_now(*down);
  }
  // The rows are written at `writer`. The log of the next node loses what was written of the last
  // row, which is `range`'s; the range splits meanwhile, and the child comes to that node by a
  // snapshot before anybody hears of the damage.
  void lose_and_split(size_t writer, RangeId range, RangeId child) {
    put(writer, "before");
    ASSERT_EQ(cluster->wait_healthy(std::chrono::seconds(30)), "");
    world->run_for(std::chrono::seconds(1));  // the last batch is proved to be synced
    const size_t down = (writer + 1) % 3;
    cluster->kill(down, SimCrash::kProcess);
    runtime::SimDisk& disk = cluster->machine(down).disk();
    bool flipped = false;
    for (const std::string& path : disk.paths()) {
      const Bytes log = disk.peek(path).value();
      const size_t at =
          path.find("log") == std::string::npos ? Bytes::npos : log.rfind(row(kRows - 1));
      if (!flipped && at != Bytes::npos) flipped = disk.flip_bit(path, at, 0);
    }
    ASSERT_TRUE(flipped);
    size_t host = 0;
    range::Replica* parent = leader(range, &host);
    for (int n = 0; n < 200 && parent == nullptr; ++n) {
      world->run_for(std::chrono::milliseconds(100));
      parent = leader(range, &host);
    }
    ASSERT_NE(parent, nullptr);
    Status split = cluster->run(host, split_at(parent, row(kRows * 3 / 4), child));
    ASSERT_TRUE(split.ok()) << split.to_string();
    // The child is led by another node, and who leads the parent does not hear of the damage soon.
    const size_t other = 3 - host - down;
    size_t at = 3;
    ASSERT_TRUE(
        world->run_until([&] { return leader(child, &at) != nullptr; }, std::chrono::seconds(20)));
    ASSERT_EQ(at, host);
    Status moved = cluster->run(host, hand_over(leader(child, &at), cluster->node(other)->id()));
    ASSERT_TRUE(moved.ok()) << moved.to_string();
    put(host, "after");
    world->network().cut(cluster->host(host), cluster->host(down));
    world->network().cut(cluster->host(down), cluster->host(host));
    cluster->start(down);
    ASSERT_TRUE(wait_up(down));
    const auto damaged = cluster->node(down)->store().damaged_replicas();
    ASSERT_EQ(damaged.size(), 1u);
    EXPECT_EQ(damaged[0].first, range);
    world->run_for(std::chrono::seconds(8));
    world->network().heal_all();
    expect_logs_healed(down);
    EXPECT_EQ(judge_agreement(*cluster), "");
  }
  static constexpr uint64_t kRows = 30;
};

TEST_F(ReplacementTest, a_wiped_node_comes_back_as_a_new_one_and_takes_the_old_ones_place) {
  form(21, 3, std::chrono::minutes(5));
  put(0, "before");
  const NodeId wiped = cluster->node(1)->id();
  cluster->wipe(1);
  cluster->start(1);
  ASSERT_TRUE(wait_without(wiped, std::chrono::seconds(60)));
  ASSERT_EQ(cluster->wait_healthy(std::chrono::seconds(60)), "");
  EXPECT_EQ(cluster->node(1)->id(), NodeId(4));
  EXPECT_EQ(count(1, "before"), kRows);
  // The three are enough of a cluster to lose another.
  cluster->kill(0, SimCrash::kPower);
  put(1, "after");
  cluster->start(0);
  ASSERT_EQ(cluster->wait_healthy(std::chrono::seconds(60)), "");
  EXPECT_EQ(count(0, "after"), kRows);
  EXPECT_EQ(judge_agreement(*cluster), "");
}

// Each holds the whole descriptor: the later one would bring back the span, or the replicas, of
// before the earlier one (found by `bank` 881: two ranges owned the same keys).
TEST_F(ReplacementTest, a_split_and_a_change_of_replicas_come_one_after_the_other) {
  for (bool split_first : {true, false}) {
    form(27, 4, std::chrono::minutes(5));
    size_t at = 0;
    range::Replica* replica = leader(RangeId(3), &at);
    ASSERT_NE(replica, nullptr);
    std::set<NodeId> there = voters(RangeId(3));
    ASSERT_EQ(there.size(), 3u);
    NodeId other(1);
    while (there.contains(other)) other = NodeId(other.value + 1);
    const Bytes end = replica->descriptor().span.end;
    auto [first, second] = cluster->run(at, split_and_add(replica, row(9), other, split_first));
    EXPECT_TRUE(first.ok()) << first.to_string();
    EXPECT_EQ(second.code(), StatusCode::kUnavailable) << second.to_string();
    EXPECT_EQ(replica->descriptor().span.end, split_first ? row(9) : end);
    EXPECT_EQ(replica->descriptor().replicas.size(), split_first ? 3u : 4u);
    EXPECT_EQ(replica->conf().stores.size(), split_first ? 3u : 4u);
  }
}

// What it was born with came by its parent's log, for which it would wait after a restart (found by
// `append` 183 of a build that moved replicas).
TEST_F(ReplacementTest, a_child_outlives_its_parents_replica_and_a_restart) {
  form(29, 4, std::chrono::minutes(5));
  put(0, "value");
  size_t at = 0;
  range::Replica* parent = leader(RangeId(3), &at);
  ASSERT_NE(parent, nullptr);
  ASSERT_TRUE(cluster->run(at, split_at(parent, row(9), RangeId(500))).ok());
  range::RangeDescriptor after = parent->descriptor();
  const auto leaves =
      std::find_if(after.replicas.begin(), after.replicas.end(),
                   [&](const range::ReplicaDescriptor& r) { return r.replica != parent->id(); });
  const range::ReplicaDescriptor gone = *leaves;
  after.replicas.erase(leaves);
  raft::ConfChange steps;
  steps.steps = {{raft::ConfChangeOp::kRemove, gone.replica, gone.store}};
  ASSERT_TRUE(cluster->run(at, change(parent, std::move(steps), std::move(after))).ok());
  const size_t victim = host_of(gone.node);
  ASSERT_TRUE(
      world->run_until([&] { return cluster->node(victim)->store().find(RangeId(3)) == nullptr; },
                       std::chrono::seconds(60)));
  for (const SimCrash how : {SimCrash::kPower, SimCrash::kProcess}) {
    cluster->kill(victim, how);
    cluster->start(victim);
    EXPECT_TRUE(world->run_until(
        [&] {
          KvNode* n = cluster->node(victim);
          range::Replica* child = n == nullptr ? nullptr : n->store().find(RangeId(500));
          return child != nullptr && child->started();
        },
        std::chrono::seconds(20)));
  }
  ASSERT_EQ(cluster->wait_healthy(std::chrono::seconds(60)), "");
  EXPECT_EQ(count(victim, "value"), kRows);
  EXPECT_EQ(judge_agreement(*cluster), "");
}

TEST_F(ReplacementTest, a_child_that_is_removed_before_its_birth_goes_soon_after_it) {
  form(29, 4, std::chrono::minutes(5));
  put(0, "value");
  size_t at = 0;
  range::Replica* parent = leader(RangeId(3), &at);
  ASSERT_NE(parent, nullptr);
  std::set<NodeId> followers = voters(RangeId(3));
  followers.erase(cluster->node(at)->id());
  const NodeId leaving = *followers.begin();
  const size_t victim = host_of(leaving), third = host_of(*followers.rbegin());
  const RangeId child_id(500);
  world->network().cut(cluster->host(at), cluster->host(victim));
  ASSERT_TRUE(cluster->run(at, split_at(parent, row(9), child_id)).ok());
  ASSERT_TRUE(
      world->run_until([&] { return leader(child_id, &at) != nullptr; }, std::chrono::seconds(5)));
  range::Replica* child = leader(child_id, &at);
  range::RangeDescriptor after = child->descriptor();
  const range::ReplicaDescriptor gone = *after.find(StoreId(leaving.value));
  std::erase(after.replicas, gone);
  raft::ConfChange steps;
  steps.steps = {{raft::ConfChangeOp::kRemove, gone.replica, gone.store}};
  ASSERT_TRUE(cluster->run(at, change(child, std::move(steps), std::move(after))).ok());
  ASSERT_TRUE(cluster->run(third, tell(cluster->node(third), leaving, child->descriptor())).ok());

  const auto has_child = [&] { return cluster->node(victim)->store().find(child_id) != nullptr; };
  ASSERT_FALSE(has_child());
  world->network().heal_all();
  ASSERT_TRUE(world->run_until(has_child, std::chrono::seconds(10)));
  EXPECT_TRUE(world->run_until([&] { return !has_child(); }, std::chrono::seconds(3)));
}

// The removed replica left as soon as the leader had applied the removal. The leader then lost
// power before its log said that the change was committed, and needed the other's vote for ever.
TEST_F(ReplacementTest, the_last_voter_leads_after_a_power_failure_right_behind_a_removal) {
  for (uint64_t seed = 1; seed <= 4; ++seed) {
    ClusterFixture::form(seed, {.has_own_policies = true});
    put(0, "value");
    for (size_t i = 0; i < cluster->size(); ++i) {
      runtime::SimDiskFaults& disk = cluster->machine(i).disk().faults();
      disk.sync_min = disk.sync_max = std::chrono::milliseconds(100);
    }
    const std::vector<range::PolicyMap::Entry> entries{{{row(1), row(2)}, {.replicas = 1}}};
    cluster->set_policies(std::make_shared<range::PolicyMap>(entries, range::Policy()));
    std::vector<size_t> holders;
    const auto one_is_left = [&] {
      holders.clear();
      for (size_t i = 0; i < cluster->size(); ++i)
        if (cluster->node(i)->store().find_by_key(row(1)) != nullptr) holders.push_back(i);
      return holders.size() == 1;
    };
    ASSERT_TRUE(world->run_until(one_is_left, std::chrono::seconds(60)));
    cluster->kill(holders[0], SimCrash::kPower);
    cluster->start(holders[0]);
    ASSERT_EQ(cluster->wait_healthy(std::chrono::seconds(60)), "") << "seed " << seed;
    EXPECT_EQ(count(0, "value"), kRows);
  }
}

// Two members came past the split by snapshots of the parent, and the leader at birth restarted
// before it had sent them the child's (found by `append` 412 beside a planted bug).
TEST_F(ReplacementTest, a_child_with_one_replica_is_elected_by_members_without_rows) {
  form(31, 3, std::chrono::hours(1));
  put(0, "value");
  const RangeId child(500);
  size_t keeper = 0;
  range::Replica* parent = leader(RangeId(3), &keeper);
  ASSERT_NE(parent, nullptr);
  ASSERT_TRUE(cluster->run(keeper, split_at(parent, row(9), child)).ok());
  const auto started = [&](size_t i) {
    range::Replica* r = cluster->node(i)->store().find(child);
    return r != nullptr && r->started();
  };
  const auto everywhere = [&] { return started(0) && started(1) && started(2); };
  ASSERT_TRUE(world->run_until(everywhere, std::chrono::seconds(20)));
  // What a store knows where the child was never born: nothing.
  cluster->kill(keeper, SimCrash::kProcess);
  for (size_t i = 0; i < 3; ++i) {
    if (i == keeper) continue;
    range::Store& store = cluster->node(i)->store();
    Status removed = cluster->run(i, store.remove_replica(child, store.replica_id(child)));
    ASSERT_TRUE(removed.ok()) << removed.to_string();
  }
  world->run_for(std::chrono::seconds(10));
  cluster->start(keeper);
  ASSERT_EQ(cluster->wait_healthy(std::chrono::seconds(60)), "");
  EXPECT_TRUE(everywhere());
  EXPECT_EQ(count(0, "value"), kRows);
  EXPECT_EQ(judge_agreement(*cluster), "");
}

// The change can't be finished by a leader that it removes (found by `append` 75 of a build that
// moved replicas).
TEST_F(ReplacementTest, one_that_leaves_and_is_elected_meanwhile_hands_over) {
  form(30, 4, std::chrono::minutes(5));
  put(0, "value");
  size_t at = 0;
  range::Replica* old = leader(RangeId(3), &at);
  ASSERT_NE(old, nullptr);
  range::RangeDescriptor after = old->descriptor();
  std::vector<range::ReplicaDescriptor> others;
  std::set<NodeId> there;
  for (const range::ReplicaDescriptor& r : after.replicas) {
    there.insert(r.node);
    if (r.replica != old->id()) others.push_back(r);
  }
  ASSERT_EQ(others.size(), 2u);
  NodeId joins(1);
  while (there.contains(joins)) joins = NodeId(joins.value + 1);
  const ReplicaId added = after.next_replica;
  after.next_replica = added.next();
  after.replicas.push_back({joins, StoreId(joins.value), added, range::ReplicaRole::kLearner});
  raft::ConfChange learn;
  learn.steps = {{raft::ConfChangeOp::kAddLearner, added, StoreId(joins.value)}};
  ASSERT_TRUE(cluster->run(at, change(old, std::move(learn), after)).ok());
  const size_t newcomer = host_of(joins), stays = host_of(others[0].node);
  ASSERT_TRUE(world->run_until(
      [&] {
        range::Replica* r = cluster->node(newcomer)->store().find(RangeId(3));
        return r != nullptr && r->started() && r->applied() >= old->applied();
      },
      std::chrono::seconds(20)));
  // Of those that stay only the leader hears of it, so that only the one that leaves can win.
  cluster->kill(newcomer, SimCrash::kProcess);
  cluster->kill(stays, SimCrash::kProcess);
  ++after.generation;
  after.replicas.back().role = range::ReplicaRole::kVoter;
  std::erase_if(after.replicas, [&](const auto& r) { return r.replica == others[1].replica; });
  raft::ConfChange swap;
  swap.steps = {{raft::ConfChangeOp::kAddVoter, added, StoreId(joins.value)},
                {raft::ConfChangeOp::kRemove, others[1].replica, others[1].store}};
  ASSERT_TRUE(cluster->run(at, change(old, std::move(swap), after)).ok());
  ASSERT_TRUE(old->conf().joint());
  world->run_for(std::chrono::milliseconds(300));
  const std::set<NodeId> wanted{joins, others[0].node, old->node()};
  cluster->kill(at, SimCrash::kProcess);
  cluster->start(stays);
  cluster->start(newcomer);
  EXPECT_TRUE(
      world->run_until([&] { return voters(RangeId(3)) == wanted; }, std::chrono::seconds(60)));
}

// Those who stay have restarted since, and have never heard of it in these lives (found by `bank`
// 315 and `sql-bank` 3: it was replaced only when it had been silent for long).
TEST_F(ReplacementTest, a_wiped_node_takes_its_place_among_nodes_that_have_restarted) {
  form(32, 3, std::chrono::hours(1));
  put(0, "value");
  world->run_for(std::chrono::seconds(2));
  cluster->wipe(0);
  for (size_t i : {1, 2}) cluster->kill(i, SimCrash::kProcess);
  cluster->start_all();
  ASSERT_TRUE(wait_without(NodeId(1), std::chrono::seconds(60)));
  ASSERT_EQ(cluster->wait_healthy(std::chrono::seconds(60)), "");
  EXPECT_EQ(count(0, "value"), kRows);
}

// The allocator may run on any node, also on one that never heard from the node that is gone.
TEST_F(ReplacementTest, a_wiped_node_learns_whom_it_displaces_from_nodes_that_have_restarted) {
  form(32, 3, std::chrono::hours(1));
  world->run_for(std::chrono::seconds(2));
  cluster->wipe(0);
  for (size_t i : {1, 2}) cluster->kill(i, SimCrash::kProcess);
  cluster->start_all();
  ASSERT_TRUE(wait_up(0));
  world->run_for(std::chrono::seconds(3));
  for (size_t i = 0; i < 3; ++i) {
    EXPECT_TRUE(cluster->node(i)->cluster().displaced(NodeId(1))) << i;
    EXPECT_FALSE(cluster->node(i)->cluster().displaced(NodeId(2))) << i;
  }
}

TEST_F(ReplacementTest, a_request_to_join_that_comes_twice_displaces_nobody) {
  form(26, 3, std::chrono::minutes(5));
  cluster->wipe(1);
  cluster->start(1);
  ASSERT_TRUE(wait_up(1));
  ASSERT_EQ(cluster->node(1)->id(), NodeId(4));
  Status joined = cluster->run(1, join_again(cluster->node(1), "n1:26257"));
  ASSERT_TRUE(joined.ok()) << joined.to_string();
  ASSERT_TRUE(wait_without(NodeId(2), std::chrono::seconds(60)));
  ASSERT_EQ(cluster->wait_healthy(std::chrono::seconds(60)), "");
  for (size_t i = 0; i < 3; ++i) {
    EXPECT_FALSE(cluster->node(i)->cluster().displaced(NodeId(4)));
    EXPECT_TRUE(cluster->node(i)->cluster().displaced(NodeId(5))) << "nobody ever spoke as node 5";
    EXPECT_TRUE(cluster->node(i)->cluster().alive(NodeId(4)));
  }
}

TEST_F(ReplacementTest, a_silent_node_is_replaced_and_gives_up_its_replicas_when_it_returns) {
  form(22, 4, std::chrono::seconds(8));
  put(0, "before");
  size_t victim = 0;
  while (!voters(RangeId(3)).contains(cluster->node(victim)->id())) ++victim;
  const NodeId gone = cluster->node(victim)->id();
  const size_t other = (victim + 1) % 4;
  cluster->kill(victim, SimCrash::kPower);
  put(other, "without it");
  world->run_for(std::chrono::seconds(4));
  EXPECT_TRUE(voters(RangeId(3)).contains(gone)) << "it may still come back";
  ASSERT_TRUE(wait_without(gone, std::chrono::seconds(60)));
  cluster->start(victim);
  const bool empty = world->run_until(
      [&] {
        KvNode* n = cluster->node(victim);
        return n != nullptr && n->store().replicas().empty();
      },
      std::chrono::seconds(60));
  EXPECT_TRUE(empty) << "removed replicas stay";
  EXPECT_EQ(count(victim, "without it"), kRows);
  // It can be used again.
  const NodeId second = cluster->node(other)->id();
  cluster->kill(other, SimCrash::kPower);
  EXPECT_TRUE(wait_without(second, std::chrono::seconds(60)));
  EXPECT_EQ(count(victim, "without it"), kRows);
}

TEST_F(ReplacementTest, a_removal_that_met_a_full_disk_goes_on) {
  form(22, 4, std::chrono::seconds(8));
  put(0, "before");
  size_t victim = 0;
  while (!voters(RangeId(3)).contains(cluster->node(victim)->id())) ++victim;
  const NodeId gone = cluster->node(victim)->id();
  const size_t other = (victim + 1) % 4;
  cluster->kill(victim, SimCrash::kPower);
  ASSERT_TRUE(wait_without(gone, std::chrono::seconds(60)));
  cluster->start(victim);
  ASSERT_TRUE(wait_up(victim));
  ASSERT_NE(cluster->node(victim)->store().find(RangeId(3)), nullptr);
  Status& failure = cluster->checkpoint(victim).fail_next_write;
  const auto stay_full = [&] {
    failure = resource_exhausted("full", sqlstate::kDiskFull);
    return false;
  };
  world->run_until(stay_full, std::chrono::seconds(30));
  failure = Status();
  // The store takes new replicas of the same ranges.
  const NodeId second = cluster->node(other)->id();
  cluster->kill(other, SimCrash::kPower);
  EXPECT_TRUE(wait_without(second, std::chrono::seconds(60)));
}

// It was there when the cluster was made, and has no replica left: it makes no second one (found by
// `register` 346).
TEST_F(ReplacementTest, the_first_node_starts_again_when_all_its_replicas_are_elsewhere) {
  form(28, 4, std::chrono::seconds(3));
  put(1, "before");
  cluster->kill(0, SimCrash::kProcess);
  ASSERT_TRUE(wait_without(NodeId(1), std::chrono::seconds(60)));
  const auto empty = [&] {
    KvNode* first = cluster->node(0);
    return first != nullptr && first->store().engine().log().ranges().empty();
  };
  cluster->start(0);
  ASSERT_TRUE(world->run_until(empty, std::chrono::seconds(60)));
  for (int incarnation = 0; incarnation < 2; ++incarnation) {
    cluster->kill(0, SimCrash::kPower);
    cluster->start(0);
    ASSERT_TRUE(wait_up(0));
    EXPECT_EQ(count(0, "before"), kRows);
    // What was not durable yet of the last removal comes again.
    EXPECT_TRUE(world->run_until(empty, std::chrono::seconds(60)));
  }
}

TEST_F(ReplacementTest, who_knows_only_replicas_that_are_gone_finds_those_that_took_their_place) {
  form(24, 7, std::chrono::seconds(6));
  put(0, "value");
  for (size_t i = 0; i < 7; ++i) EXPECT_EQ(count(i, "value"), kRows);
  // All of the first three go, one after the other.
  const std::set<NodeId> first = voters(RangeId(3));
  ASSERT_EQ(first.size(), 3u);
  for (size_t i = 0; i < 7; ++i) {
    if (cluster->node(i) == nullptr || !first.contains(cluster->node(i)->id())) continue;
    const NodeId gone = cluster->node(i)->id();
    cluster->kill(i, SimCrash::kPower);
    ASSERT_TRUE(wait_without(gone, std::chrono::seconds(90)));
  }
  const std::set<NodeId> last = voters(RangeId(3));
  for (size_t i = 0; i < 7; ++i) {
    if (cluster->node(i) == nullptr || last.contains(cluster->node(i)->id())) continue;
    const range::RangeDescriptor* known = cluster->node(i)->router().cached(row(0));
    ASSERT_NE(known, nullptr);
    for (const auto& r : known->replicas) EXPECT_TRUE(first.contains(r.node)) << "it knows better";
    const runtime::Instant began = world->now();
    EXPECT_EQ(count(i, "value"), kRows);
    EXPECT_LT(world->now() - began, std::chrono::seconds(3));
    return;
  }
  FAIL() << "every node that lives holds the range";
}

TEST_F(ReplacementTest, a_damaged_log_is_noticed_and_its_replicas_are_replaced) {
  form(23, 3, std::chrono::minutes(5));
  put(0, "first");
  size_t damaged = 0;
  for (int attempt = 0; attempt < 20 && damaged == 0; ++attempt) {
    put(0, "round " + std::to_string(attempt));
    cluster->kill(1, SimCrash::kPower);
    for (const std::string& path : cluster->machine(1).disk().paths()) {
      if (path.find("log") != std::string::npos) cluster->machine(1).disk().flip_random_bit(path);
    }
    cluster->start(1);
    ASSERT_TRUE(wait_up(1));
    damaged = cluster->node(1)->store().damaged_replicas().size();
  }
  ASSERT_GT(damaged, 0u) << "no flipped bit was found";
  expect_logs_healed(1);
  put(1, "last");
  EXPECT_EQ(count(1, "last"), kRows);
  ASSERT_EQ(cluster->wait_healthy(std::chrono::seconds(60)), "");
  EXPECT_EQ(judge_agreement(*cluster), "");
}

// Seen by `bank` 28 with rot: what a damaged replica holds goes when it is replaced, and with it
// went the rows that a split's child, spoken to meanwhile, had got by a snapshot.
TEST_F(ReplacementTest, a_childs_rows_stay_when_its_damaged_parent_goes) {
  form(27, 3, std::chrono::minutes(5));
  size_t host = 0;
  ASSERT_NE(leader(RangeId(3), &host), nullptr);
  lose_and_split(host, RangeId(3), RangeId(500));
}

// Seen by `append` 12 with rot: the span of a damaged replica that is a child itself stood in its
// parent's log alone, which a start applies later.
TEST_F(ReplacementTest, a_childs_rows_stay_when_its_damaged_parent_is_a_child_not_born_again) {
  form(27, 3, std::chrono::minutes(5));
  size_t host = 0;
  range::Replica* first = leader(RangeId(3), &host);
  ASSERT_NE(first, nullptr);
  ASSERT_TRUE(cluster->run(host, split_at(first, row(kRows / 2), RangeId(500))).ok());
  lose_and_split(host, RangeId(500), RangeId(501));
}

// Seen by `sql-copy` 237: the new voter bound itself to the last leader, whose store lived on with
// a damaged replica and so never released it.
TEST_F(ReplacementTest, a_voter_without_rows_votes_when_the_last_leader_is_damaged) {
  const RangeId child(500);
  SimCluster::Options options;
  options.node.upkeep.log_entries_kept = 1;
  options.node.engine.log_held_bytes = 0;
  options.node.engine.segment_bytes = size_t{64} << 10;
  ClusterFixture::form(27, std::move(options));
  put(0, "before");
  size_t host = 0, at = 0;
  range::Replica* parent = leader(RangeId(3), &host);
  ASSERT_NE(parent, nullptr);
  const size_t empty = (host + 1) % 3, damaged = (host + 2) % 3;
  cluster->kill(empty, SimCrash::kProcess);
  ASSERT_TRUE(cluster->run(host, split_at(parent, row(kRows / 2), child)).ok());
  put(host, "after");
  ASSERT_TRUE(cluster->run(host, hand_over(leader(child, &at), cluster->node(damaged)->id())).ok());
  // The parent's log lets go of the split, so that a snapshot brings no child.
  for (int i = 0; i < 10; ++i) {
    put(host, "after");
    checkpoint_now(host);
    world->run_for(std::chrono::seconds(1));
  }
  storage::LogStore& log = cluster->node(damaged)->store().engine().log();
  log.set_damaged(child);
  ASSERT_TRUE(cluster->run(damaged, log.sync()).ok());
  cluster->kill(damaged, SimCrash::kProcess);
  cluster->start(damaged);
  cluster->start(empty);
  ASSERT_TRUE(wait_up(damaged));
  expect_logs_healed(damaged);
  EXPECT_EQ(count(host, "after"), kRows);
}

// Of rows that nobody reads.
TEST_F(ReplacementTest, a_follower_whose_rows_have_changed_on_disk_is_replaced) {
  for (const bool exchanged : {false, true}) {
    form(31, 3, std::chrono::minutes(5));
    size_t host = 0, down = 0;
    keep_rows({"value", "value that is newer"}, &host, &down);
    const ReplicaId before = cluster->node(down)->store().replica_id(RangeId(3));
    cluster->kill(down, SimCrash::kProcess);
    runtime::Random random(7);
    // Only tables have rows with a history.
    ASSERT_TRUE(exchanged ? cluster->checkpoint(down).exchange_random_rows(random, "h")
                          : cluster->checkpoint(down).flip_random_bit(random, "h"));
    cluster->start(down);
    const auto scrubbed = [&] {
      return replaced(down, before) && cluster->node(down)->store().scrubs() > 0;
    };
    EXPECT_TRUE(world->run_until(scrubbed, std::chrono::seconds(60))) << cluster->unhealthy();
    EXPECT_EQ(judge_agreement(*cluster), "");
  }
}

// Seen by `bank` 492: its store stopped at each checkpoint, and was never up long enough for
// another replica to take the place of the one that was missing.
TEST_F(ReplacementTest, a_needed_replica_writes_over_damaged_rows_until_others_do_without_it) {
  form(35, 3, std::chrono::minutes(5));
  size_t host = 0, down = 0;
  keep_rows({"value"}, &host, &down);
  const size_t missing = 3 - host - down;
  cluster->kill(missing, SimCrash::kPower);
  cluster->kill(down, SimCrash::kProcess);
  runtime::Random random(7);
  for (int i = 0; i < 100; ++i) ASSERT_TRUE(cluster->checkpoint(down).flip_random_bit(random, "d"));
  cluster->start(down);
  const uint64_t incarnation = cluster->incarnation(down);
  put(host, "newer");
  const auto caught_up = [&] {
    const range::Replica* there = cluster->node(down)->store().find(RangeId(3));
    const range::Replica* here = cluster->node(host)->store().find(RangeId(3));
    return there != nullptr && there->applied() == here->applied();
  };
  ASSERT_TRUE(world->run_until(caught_up, std::chrono::seconds(10)));
  const ReplicaId before = cluster->node(down)->store().replica_id(RangeId(3));
  checkpoint_now(down);
  world->run_for(std::chrono::seconds(20));
  EXPECT_EQ(cluster->incarnation(down), incarnation);
  cluster->start(missing);
  EXPECT_TRUE(world->run_until([&] { return replaced(down, before); }, std::chrono::seconds(60)))
      << cluster->unhealthy();
  EXPECT_EQ(count(host, "newer"), kRows);
}

TEST_F(ReplacementTest, a_needed_replica_is_known_as_damaged_after_a_restart) {
  form(35, 3, std::chrono::minutes(5));
  size_t host = 0, down = 0;
  keep_rows({"value", "value that is newer"}, &host, &down);
  cluster->kill(3 - host - down, SimCrash::kPower);
  // The second flip restores the bit, so that no round finds the damage anew.
  for (int start = 0; start < 2; ++start) {
    cluster->kill(down, SimCrash::kProcess);
    runtime::Random random(7);
    ASSERT_TRUE(cluster->checkpoint(down).flip_random_bit(random, "h"));
    cluster->start(down);
    world->run_for(std::chrono::seconds(5));
    range::Store& store = cluster->node(down)->store();
    EXPECT_EQ(store.scrubs() > 0, start == 1);
    EXPECT_TRUE(store.kept_damaged().contains(RangeId(3))) << start;
  }
}

// Seen by `append` 12 with rotten checkpoints: until its node had noticed, a store that had stopped
// applying answered reads, and an acknowledged append was written over.
TEST_F(ReplacementTest, a_store_that_has_stopped_serves_nothing) {
  form(33, 3, std::chrono::minutes(5));
  put(0, "value");
  size_t host = 0;
  range::Replica* replica = leader(RangeId(3), &host);
  ASSERT_NE(replica, nullptr);
  cluster->checkpoint(host).fail_next_write = internal_error("the disk is gone");
  Status kept = cluster->run(host, cluster->node(host)->store().engine().checkpoint_now());
  ASSERT_FALSE(kept.ok());
  ASSERT_EQ(cluster->node(host)->store().find(RangeId(3)), replica);
  EXPECT_FALSE(replica->look_at_lease(Timestamp()).held);
  ASSERT_EQ(cluster->wait_healthy(std::chrono::seconds(60)), "");
  EXPECT_EQ(count(host, "value"), kRows);
}

using DecommissionTest = ClusterFixture;

TEST_F(DecommissionTest, one_that_has_begun_waits_for_a_node_that_is_down) {
  form(1, {.nodes = 4, .make_node = make_sql_node});
  world->run_for(std::chrono::seconds(3));
  const auto ask = [&](size_t host) {
    const Bytes request = proto::encode(node::AdminRequest{node::AdminCommand::kDecommission});
    return cluster->run(host, cluster->node(host)->rpc().call_own(range::Method::kAdmin, request));
  };
  ASSERT_TRUE(ask(0).ok());
  cluster->kill(1, SimCrash::kProcess);
  world->run_for(std::chrono::seconds(5));
  const Result<Bytes> answer = ask(0);
  ASSERT_TRUE(answer.ok()) << answer.status().to_string();
  node::AdminReply reply;
  ASSERT_TRUE(proto::decode(*answer, reply).ok());
  EXPECT_TRUE(reply.pending);
  EXPECT_EQ(ask(2).status().code(), StatusCode::kFailedPrecondition);
}

}  // namespace
}  // namespace quorate::sim
