// The allocator in whole clusters (range/allocator/allocator.h).
#include <gtest/gtest.h>

#include "range/allocator/calls.h"
#include "range/keys.h"
#include "sim/checkers/policies.h"
#include "sim/checkers/watch.h"
#include "sim/testing/cluster_fixture.h"

namespace quorate::sim {
namespace {

using range::AllocatorCommand;
using std::chrono::seconds;

runtime::Task<void> read_without_pause(node::KvNode* node, uint64_t number) {
  const std::vector<Bytes> keys{row(number)};
  for (;;) {
    auto txn = node->txn().begin({});
    txn->begin_statement();
    (void)co_await txn->get(keys, {});
    (void)co_await runtime::sleep_for(*node->env().executor, std::chrono::milliseconds(20));
  }
}

runtime::Task<void> scan_without_pause(node::KvNode* node, txn::ScanOptions options) {
  for (;;) {
    auto txn = node->txn().begin({});
    txn->begin_statement();
    KeySpan rest;
    (void)co_await txn->scan(options, &rest);
    (void)co_await runtime::sleep_for(*node->env().executor, std::chrono::milliseconds(20));
  }
}

class AllocatorTest : public ClusterFixture {
 protected:
  static constexpr uint64_t kRows = 60;

  // With a range for each of the rows from 1 to `splits`.
  void form_split(SimCluster::Options options, uint64_t splits) {
    options.node.upkeep.placement.rest = seconds(3);
    options.node.upkeep.placement.restart_grace = seconds(3);
    const size_t nodes = std::exchange(options.nodes, 3);
    form(5, std::move(options));
    ASSERT_TRUE(write_rows(0, 0, kRows, "value").ok());
    for (uint64_t n = splits; n > 0; --n) {
      size_t host = 0;
      range::Replica* left = leader(RangeId(3), &host);
      ASSERT_NE(left, nullptr);
      ASSERT_TRUE(cluster->run(host, left->admin_split({row(n), RangeId(500 + n)})).ok());
    }
    world->run_for(seconds(2));
    join(nodes - 3);
  }
  // Empty, or what is left after `limit`.
  std::string await(std::string (*missing)(SimCluster&), runtime::Duration limit = seconds(120)) {
    const runtime::Instant end = world->now() + limit;
    for (;; world->run_for(std::chrono::milliseconds(500))) {
      if (std::string now = missing(*cluster); now.empty() || world->now() >= end) return now;
    }
  }
  void settle() {
    ASSERT_EQ(await(unbalanced), "");
    ASSERT_EQ(cluster->wait_healthy(seconds(60)), "");
  }
  Status command(AllocatorCommand command, std::vector<NodeId> nodes, RangeId range = {}) {
    for (int tries = 0;; ++tries, world->run_for(std::chrono::milliseconds(100))) {
      Status answer = ask_allocator(*cluster, {command, nodes, range}).status();
      if (answer.code() != StatusCode::kUnavailable || tries == 30) return answer;
    }
  }
  size_t replicas_on(size_t host) { return cluster->node(host)->store().replicas().size(); }
  size_t leases_on(size_t host) {
    return std::ranges::count_if(cluster->node(host)->store().replicas(),
                                 [](const auto& e) { return e.second->leaseholder() != nullptr; });
  }
  size_t moves() {
    size_t count = 0;
    for (size_t i = 0; i < cluster->size(); ++i)
      count += cluster->node(i)->upkeep().orders().moves().size();
    return count;
  }
  size_t allocator_host() {
    size_t host = 0;
    EXPECT_NE(leader(range::Allocator::kRange, &host), nullptr);
    return host;
  }
  void expect_rows(size_t host) {
    const Result<Rows> rows = read_rows(host, 0, kRows);
    ASSERT_TRUE(rows.ok()) << rows.status().to_string();
    EXPECT_EQ(*rows, Rows(kRows, "value"));
  }
};

TEST_F(AllocatorTest, new_nodes_take_their_share_and_the_moves_end) {
  form_split({.nodes = 6}, 51);
  settle();
  for (size_t i = 0; i < 6; ++i) {
    EXPECT_NEAR(replicas_on(i), 27, 2) << "host " << i;
    expect_rows(i);
  }
  const size_t made = moves();
  world->run_for(seconds(300));
  EXPECT_EQ(moves(), made);
  EXPECT_EQ(judge_agreement(*cluster), "");
}

TEST_F(AllocatorTest, a_node_that_was_replaced_drops_its_replicas_soon) {
  SimCluster::Options options;
  options.node.upkeep.replace_after = seconds(5);
  form_split(options, 59);
  ASSERT_TRUE(command(AllocatorCommand::kPause, {}).ok());
  cluster->kill(2, runtime::SimCrash::kPower);
  join(1);
  world->run_for(seconds(10));
  ASSERT_EQ(await(unbalanced), "");
  cluster->start(2);
  world->run_for(seconds(15));  // one in each step would take 35 s
  EXPECT_EQ(replicas_on(2), 0u);
}

TEST_F(AllocatorTest, a_rate_that_is_set_outlives_the_allocator_and_paces_a_repair) {
  SimCluster::Options options;
  options.node.engine.snapshot_chunk_bytes = 20'000;
  form_split(options, 0);
  ASSERT_TRUE(write_rows(0, 100, 200, Bytes(10'000, 'x')).ok());
  ASSERT_TRUE(
      ask_allocator(*cluster, {.command = AllocatorCommand::kSetRate, .snapshot_rate = 40'000})
          .ok());
  const size_t lost = allocator_host();
  cluster->wipe(lost);
  cluster->start(lost);
  EXPECT_NE(cluster->wait_healthy(seconds(20)), "");
  EXPECT_EQ(cluster->wait_healthy(seconds(60)), "");
}

TEST_F(AllocatorTest, voters_spread_over_zones_and_outlive_one) {
  form_split(
      {.nodes = 6, .localities = {"zone=a", "zone=a", "zone=b", "zone=b", "zone=c", "zone=c"}}, 17);
  settle();
  EXPECT_EQ(crowded_range(*cluster), "");
  for (size_t i : {0, 1}) cluster->kill(i, runtime::SimCrash::kPower);
  world->run_for(seconds(5));
  expect_rows(2);
}

TEST_F(AllocatorTest, a_leaseholder_without_an_allocator_undoes_no_policy) {
  form_split({.nodes = 5,
              .node = {.relays = false},
              .localities = {"zone=a", "zone=b", "zone=c", "zone=d", "zone=e"},
              .has_own_policies = true},
             0);
  ASSERT_TRUE(command(AllocatorCommand::kPause, {}).ok());
  const size_t allocator = allocator_host(), holder = (allocator + 1) % 5;
  const std::string zone = cluster->options().localities[holder];
  const std::vector<range::PolicyMap::Entry> entries{
      {{row(1), row(2)}, {.replicas = 5, .leases = {zone}}},
      {{row(2), row(3)}, {.replicas = 1, .nodes = {zone}}}};
  cluster->set_policies(std::make_shared<range::PolicyMap>(entries, range::Policy()));
  EXPECT_NE(unmet_policy(*cluster), "");
  settle();
  ASSERT_EQ(unmet_policy(*cluster), "");
  world->network().clog(cluster->host(allocator), cluster->host(holder), seconds(100));
  world->run_for(seconds(60));
  ASSERT_FALSE(cluster->node(holder)->upkeep().reporter().has_allocator());
  EXPECT_EQ(unmet_policy(*cluster), "");
}

TEST_F(AllocatorTest, joins_and_a_decommission_outlive_the_allocators_node) {
  form_split({}, 27);
  const NodeId leaver = cluster->node((allocator_host() + 1) % 3)->id();
  EXPECT_EQ(command(AllocatorCommand::kDecommission, {leaver}).code(),
            StatusCode::kFailedPrecondition);
  join(3);
  world->run_for(seconds(1));
  ASSERT_TRUE(command(AllocatorCommand::kDecommission, {leaver}).ok());
  const size_t killed = allocator_host();
  cluster->kill(killed, runtime::SimCrash::kPower);
  world->run_for(seconds(10));
  cluster->start(killed);
  ASSERT_EQ(await(still_leaving), "");
  settle();
  EXPECT_TRUE(cluster->node(killed)->cluster().version().removed(leaver));
  expect_rows(killed);
}

TEST_F(AllocatorTest, a_node_that_is_down_is_decommissioned) {
  form_split({.nodes = 4}, 7);
  settle();
  const NodeId leaver = cluster->node(3)->id();
  cluster->kill(3, runtime::SimCrash::kPower);
  world->run_for(seconds(10));
  ASSERT_TRUE(command(AllocatorCommand::kDecommission, {leaver}).ok());
  EXPECT_TRUE(world->run_until(
      [&] { return cluster->node(0)->cluster().version().removed(leaver); }, seconds(60)));
  for (size_t i = 0; i < 3; ++i) EXPECT_EQ(replicas_on(i), 10u);
}

TEST_F(AllocatorTest, a_recommissioned_node_stays_and_takes_its_share_again) {
  form_split({.nodes = 4}, 57);
  settle();
  // The allocator's own, so that its successor must learn of the second command.
  const size_t host = allocator_host();
  const NodeId node = cluster->node(host)->id();
  ASSERT_TRUE(command(AllocatorCommand::kDecommission, {node}).ok());
  ASSERT_TRUE(command(AllocatorCommand::kRecommission, {node}).ok());
  settle();
  EXPECT_FALSE(cluster->node(host)->cluster().version().removed(node));
  EXPECT_NEAR(replicas_on(host), 45, 4);
}

TEST_F(AllocatorTest, a_pause_outlives_a_restart_and_lets_repairs_pass) {
  form_split({}, 7);
  ASSERT_TRUE(command(AllocatorCommand::kPause, {}).ok());
  const auto row =
      cluster->run(0, cluster->node(0)->system().get(range::keys::system_key("placement")));
  ASSERT_TRUE(row.ok());
  EXPECT_EQ(row->value, Bytes("\1\1\0\0", 4)) << "a stored format";
  for (size_t i = 0; i < 3; ++i) cluster->kill(i, runtime::SimCrash::kPower);
  cluster->start_all();
  join(1);
  world->run_for(seconds(60));
  EXPECT_EQ(replicas_on(3), 0u);
  cluster->wipe(1);
  cluster->start(1);
  world->run_for(seconds(20));
  EXPECT_EQ(replicas_on(1) + replicas_on(3), 10u);
  ASSERT_TRUE(command(AllocatorCommand::kResume, {}).ok());
  settle();
  EXPECT_LE(replicas_on(0), 8u);
}

TEST_F(AllocatorTest, a_leaseholder_replaces_its_own_replica_in_one_change) {
  form_split({}, 0);
  ASSERT_TRUE(command(AllocatorCommand::kPause, {}).ok());
  join(1);
  settle();
  size_t from = 0, at = 0;
  ASSERT_NE(leader(RangeId(3), &from), nullptr);
  const NodeId source = cluster->node(from)->id(), target = cluster->node(3)->id();
  EXPECT_FALSE(command(AllocatorCommand::kMove, {target, source}, RangeId(3)).ok());
  ASSERT_TRUE(command(AllocatorCommand::kMove, {source, target}, RangeId(3)).ok());
  size_t most_voters = 0;
  const auto moved = [&] {
    if (const range::Replica* replica = leader(RangeId(3), &at))
      most_voters = std::max(most_voters, replica->conf().voters.size());
    return cluster->node(from)->store().find(RangeId(3)) == nullptr;
  };
  ASSERT_TRUE(world->run_until(moved, seconds(5)));
  EXPECT_EQ(at, 3u);
  EXPECT_EQ(most_voters, 3u);
  expect_rows(from);
}

TEST_F(AllocatorTest, a_lease_follows_its_clients_unless_an_operator_holds_it) {
  SimCluster::Options options;
  options.node.upkeep.placement.request_cost = std::chrono::milliseconds(1);
  form_split(std::move(options), 2);
  size_t first = 0, at = 0;
  ASSERT_NE(leader(RangeId(501), &first), nullptr);
  const size_t gateway = (first + 1) % 3;
  ASSERT_TRUE(command(AllocatorCommand::kHold, {}, RangeId(502)).ok());
  for (uint64_t n : {1, 2}) cluster->spawn(gateway, read_without_pause(cluster->node(gateway), n));
  world->run_for(seconds(15));
  ASSERT_NE(leader(RangeId(501), &at), nullptr);
  EXPECT_EQ(at, gateway);
  ASSERT_NE(leader(RangeId(502), &at), nullptr);
  EXPECT_EQ(at, first);
}

TEST_F(AllocatorTest, a_busy_node_gives_leases_away) {
  SimCluster::Options options;
  options.node.upkeep.placement.request_cost = std::chrono::milliseconds(1);
  form_split(std::move(options), 12);
  for (uint64_t n = 1; n <= 12; ++n)
    for (size_t i = 0; i < 3; ++i) cluster->spawn(i, read_without_pause(cluster->node(i), n));
  world->run_for(seconds(90));
  for (size_t i = 0; i < 3; ++i) EXPECT_GE(leases_on(i), 3u) << "host " << i;
}

TEST_F(AllocatorTest, a_hot_range_splits_and_its_parts_spread) {
  SimCluster::Options options;
  options.node.upkeep.placement.request_cost = std::chrono::microseconds(500);
  form_split(std::move(options), 0);
  for (uint64_t n = 0; n < kRows; ++n)
    cluster->spawn(n % 3, read_without_pause(cluster->node(n % 3), n));
  world->run_for(seconds(60));
  const size_t ranges = replicas_on(0);
  EXPECT_GE(ranges, 5u);
  EXPECT_LE(ranges, 11u);
  for (size_t i = 0; i < 3; ++i) EXPECT_GE(leases_on(i), 1u) << "host " << i;
  world->run_for(seconds(30));
  EXPECT_EQ(replicas_on(0), ranges);
}

// The range was split at the bound of a scan, between a row and the records of the transactions that
// it anchors (found by `append --favor-fault split` 609).
TEST_F(AllocatorTest, a_hot_range_splits_at_rows_and_not_at_the_bounds_of_scans) {
  SimCluster::Options options;
  options.node.upkeep.placement.request_cost = std::chrono::microseconds(500);
  form_split(std::move(options), 0);
  std::set<Bytes> rows;
  for (uint64_t n = 0; n < kRows; ++n) {
    rows.insert(row(n));
    txn::ScanOptions next_row;
    next_row.span = {key_successor(row(n)), row(kRows)};
    next_row.rows_max = 1;
    cluster->spawn(n % 3, scan_without_pause(cluster->node(n % 3), std::move(next_row)));
  }
  world->run_for(seconds(30));
  EXPECT_GT(replicas_on(0), 3u);
  for (const auto& [range, replica] : cluster->node(0)->store().replicas()) {
    const Bytes& start = replica->descriptor().span.start;
    EXPECT_TRUE(range.value <= 3 || rows.contains(start)) << escape_bytes(start);
  }
}

// Release 0.3 made such boundaries. This one is pinned, and its ranges are busy and too large for an
// ordinary merge.
TEST_F(AllocatorTest, an_upgrade_removes_a_boundary_between_a_row_and_its_history) {
  SimCluster::Options options{.nodes = 5};
  options.binary = kPreviousBinary;
  options.node.upkeep.split_bytes = 400'000;
  options.node.upkeep.placement.request_cost = std::chrono::microseconds(500);
  form_split(std::move(options), 9);
  ASSERT_TRUE(write_rows(0, 100, 130, Bytes(10'000, 'x')).ok());
  const Bytes inside = key_successor(row(115));
  size_t host = 0;
  range::Replica* parent = leader(RangeId(509), &host);
  ASSERT_NE(parent, nullptr);
  ASSERT_TRUE(cluster->run(host, parent->admin_split({inside, RangeId(600)})).ok());
  const auto has_boundary = [this](const Bytes& key) {
    for (size_t i = 0; i < cluster->size(); ++i)
      for (const auto& [range, replica] : cluster->node(i)->store().replicas())
        if (replica->descriptor().span.start == key) return true;
    return false;
  };
  settle();
  EXPECT_TRUE(has_boundary(inside)) << "the previous release cannot read the report";

  for (size_t i = 0; i < cluster->size(); ++i) {
    cluster->kill(i, runtime::SimCrash::kProcess);
    cluster->binary(i) = {};
    cluster->start(i);
  }
  ASSERT_EQ(cluster->wait_healthy(seconds(60)), "");
  ASSERT_TRUE(cluster->run(0, cluster->node(0)->cluster_version().finalize()).ok());
  cluster->spawn(0, read_without_pause(cluster->node(0), 115));
  EXPECT_TRUE(world->run_until([&] { return !has_boundary(inside); }, seconds(60)));
  settle();
  EXPECT_TRUE(has_boundary(row(9))) << "other pins stay";
  expect_rows(1);
  EXPECT_EQ(*read_rows(2, 100, 130), Rows(30, Bytes(10'000, 'x')));
  EXPECT_EQ(judge_agreement(*cluster), "");
}

TEST_F(AllocatorTest, a_hot_row_causes_no_split_and_is_named) {
  SimCluster::Options options;
  options.node.upkeep.placement.request_cost = std::chrono::milliseconds(2);
  form_split(std::move(options), 0);
  for (size_t n = 0; n < 12; ++n)
    cluster->spawn(n % 3, read_without_pause(cluster->node(n % 3), 7));
  world->run_for(seconds(40));
  EXPECT_EQ(replicas_on(0), 3u);
  std::string details;
  for (size_t i = 0; i < 3; ++i)
    for (const range::MoveRecord& move : cluster->node(i)->upkeep().orders().moves())
      details += move.order.reason + ": " + move.detail + "\n";
  EXPECT_NE(details.find("one row"), std::string::npos) << details;
}

// The system range has lost its quorum, so no node runs the allocator.
TEST_F(AllocatorTest, leaseholders_repair_without_an_allocator) {
  SimCluster::Options options{.nodes = 5};
  options.node.upkeep.replace_after = seconds(10);
  form_split(std::move(options), 17);
  settle();
  size_t host = 0;
  std::vector<NodeId> lost;
  for (const auto& r : leader(range::Allocator::kRange, &host)->descriptor().replicas)
    if (lost.size() < 2) lost.push_back(r.node);
  const auto voters_lost = [&](const range::Replica& replica) {
    return std::ranges::count_if(
        lost, [&](NodeId n) { return range::replica_on(replica.descriptor(), n) != nullptr; });
  };
  std::vector<RangeId> repairable;
  for (uint64_t n = 1; n <= 17; ++n)
    if (voters_lost(*leader(RangeId(500 + n), &host)) == 1) repairable.emplace_back(500 + n);
  ASSERT_FALSE(repairable.empty());
  for (size_t i = 0; i < 5; ++i)
    if (std::ranges::count(lost, cluster->node(i)->id()) > 0)
      cluster->kill(i, runtime::SimCrash::kPower);
  world->run_for(seconds(60));
  for (const RangeId range : repairable) {
    ASSERT_NE(leader(range, &host), nullptr);
    EXPECT_EQ(voters_lost(*leader(range, &host)), 0) << "r" << range.value;
  }
}

}  // namespace
}  // namespace quorate::sim
