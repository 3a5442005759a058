// A node that starts from an old copy of its data directory lacks votes and writes that it has
// acknowledged. Together with a node that lags it could elect a leader without them.
#include <gtest/gtest.h>

#include "range/cluster/store_history.h"
#include "range/recovery/coordinator.h"
#include "sim/checkers/watch.h"
#include "sim/testing/cluster_fixture.h"

namespace quorate::sim {
namespace {

class OldCopyTest : public ClusterFixture {
 protected:
  using Ms = std::chrono::milliseconds;
  static constexpr uint64_t kRows = 5;
  static constexpr size_t kA = 0, kB = 1, kC = 2;  // the copy is that of C

  void form_with_rows(SimCluster::Options options = {}) {
    options.restart_after = std::chrono::hours(1);
    form(31, std::move(options));
    write("old");
    pass(1'000);
  }
  void pass(int64_t ms) { world->run_for(Ms(ms)); }
  void write(const Bytes& value, size_t host = kA) {
    const Status done = write_rows(host, 0, kRows, value);
    ASSERT_TRUE(done.ok()) << done.to_string();
  }
  void expect_rows(const Bytes& value) {
    ASSERT_EQ(cluster->wait_healthy(Ms(90'000)), "");
    const Result<Rows> rows = read_rows(kA, 0, kRows);
    ASSERT_TRUE(rows.ok()) << rows.status().to_string();
    EXPECT_EQ(*rows, Rows(kRows, value));
    EXPECT_EQ(judge_agreement(*cluster), "");
  }
  void stop(size_t host) { cluster->kill(host, runtime::SimCrash::kPower); }
  void restart(size_t host) {
    stop(host);
    cluster->start(host);
    ASSERT_EQ(cluster->wait_healthy(Ms(30'000)), "");
    pass(1'000);
  }
  SimCluster::Copy stop_and_copy(size_t host) {
    stop(host);
    return cluster->copy(host);
  }
  void put_back(size_t host, const SimCluster::Copy& copy) {
    stop(host);
    cluster->put_back(host, copy);
  }
  // Starts it, and tells whether it was refused before it had begun to serve.
  bool is_refused_at_start(size_t host) {
    cluster->start(host);
    world->run_until([&] { return !cluster->up(host) || cluster->node(host) != nullptr; },
                     Ms(60'000));
    return !cluster->up(host) && cluster->refused_as_old_copy(host);
  }
  bool is_refused_soon(size_t host) {
    return world->run_until([&] { return cluster->refused_as_old_copy(host); }, Ms(10'000));
  }
  void rebuild(size_t host) {
    cluster->wipe(host);
    cluster->start_all();
  }
  void link(size_t x, size_t y, bool works) {
    for (const auto& [from, to] : {std::pair(x, y), std::pair(y, x)}) {
      if (works)
        world->network().heal(cluster->host(from), cluster->host(to));
      else
        world->network().cut(cluster->host(from), cluster->host(to));
    }
  }
  // B is down from before the copy on, so only A knows that C has gone further.
  void leave_only_a_informed() {
    stop(kB);
    pass(5'000);
    const SimCluster::Copy copy = cluster->copy(kC);
    write("new");
    put_back(kC, copy);
    cluster->start(kB);
  }
  Status recover(std::vector<NodeId> lost, size_t host) {
    node::KvNode& node = *cluster->node(host);
    range::recovery::Coordinator coordinator(node.router(), node.cluster_version());
    Status outcome = unavailable("not tried");
    for (int n = 0; n < 200 && outcome.code() == StatusCode::kUnavailable; ++n, pass(300))
      outcome = cluster->run(host, coordinator.apply(lost, false)).status();
    return outcome;
  }
  void signal_recovery(size_t host) {
    stop(host);
    cluster->machine(host).disk().replace_file(range::StoreHistory::kRecoverFile, "");
  }
};

// The copy's next incarnation has the number that its peers know, so that number tells them nothing.
TEST_F(OldCopyTest, a_peer_that_has_restarted_refuses_a_copy_from_before_the_last_start) {
  form_with_rows();
  const SimCluster::Copy copy = stop_and_copy(kC);
  restart(kC);
  stop(kB);
  pass(5'000);
  write("new");
  stop(kA);
  put_back(kC, copy);
  cluster->start(kB);
  cluster->start(kC);
  EXPECT_TRUE(is_refused_soon(kC));
  stop(kB);
  EXPECT_TRUE(is_refused_at_start(kC)) << "the verdict stays when nobody is there to repeat it";
  rebuild(kC);
  expect_rows("new");
}

TEST_F(OldCopyTest, a_snapshot_that_lacks_one_write_is_refused) {
  form_with_rows();
  link(kA, kB, false);
  link(kC, kB, false);
  pass(5'000);
  write("old");
  const SimCluster::Copy snapshot = cluster->copy(kC);
  ASSERT_TRUE(write_rows(kA, 0, 1, "new").ok());
  put_back(kC, snapshot);
  EXPECT_TRUE(is_refused_at_start(kC));
}

TEST_F(OldCopyTest, a_start_waits_for_a_slow_peer_that_knows_better) {
  form_with_rows();
  leave_only_a_informed();
  pass(2'000);
  world->network().clog(cluster->host(kA), cluster->host(kC), Ms(300));
  EXPECT_TRUE(is_refused_at_start(kC));
}

TEST_F(OldCopyTest, a_copy_that_has_written_more_than_it_lost_is_still_refused) {
  form_with_rows({.node = {.relays = false}});
  leave_only_a_informed();
  link(kA, kC, false);
  const uint64_t seen =
      cluster->node(kA)->store().engine().log().batches().durable;  // about as many as C had
  ASSERT_FALSE(is_refused_at_start(kC));
  pass(5'000);
  stop(kC);
  ASSERT_FALSE(is_refused_at_start(kC));
  const auto is_ahead = [&] {
    return cluster->node(kC)->store().engine().log().batches().durable > 2 * seen;
  };
  link(kB, kC, false);
  ASSERT_TRUE(world->run_until(is_ahead, Ms(600'000)));
  link(kA, kC, true);
  EXPECT_TRUE(is_refused_soon(kC));
}

TEST_F(OldCopyTest, the_true_directory_can_be_put_back_after_a_copy_was_refused) {
  form_with_rows();
  const SimCluster::Copy old = cluster->copy(kC);
  write("new");
  pass(1'000);
  const SimCluster::Copy newest = stop_and_copy(kC);
  put_back(kC, old);
  ASSERT_TRUE(is_refused_at_start(kC));
  put_back(kC, newest);
  cluster->start(kC);
  expect_rows("new");
}

TEST_F(OldCopyTest, a_peer_that_has_missed_several_restarts_accepts_the_true_directory) {
  form_with_rows();
  stop(kB);
  for (int n = 0; n < 3; ++n) {
    stop(kC);
    ASSERT_FALSE(is_refused_at_start(kC));
    pass(1'000);
  }
  // Only frames can settle it then.
  link(kB, kC, false);
  ASSERT_FALSE(is_refused_at_start(kB));
  link(kB, kC, true);
  stop(kA);
  pass(10'000);
  write("new", kB);
  cluster->start(kA);
  expect_rows("new");
}

TEST_F(OldCopyTest, a_cluster_goes_on_from_snapshots_of_one_moment) {
  form_with_rows();
  const SimCluster::Copy copies[] = {cluster->copy(kA), cluster->copy(kB), cluster->copy(kC)};
  write("new");
  for (size_t host = 0; host < 3; ++host) put_back(host, copies[host]);
  cluster->start_all();
  expect_rows("old");
}

TEST_F(OldCopyTest, a_cluster_is_recovered_from_snapshots_of_different_moments) {
  SimCluster::Options options;
  options.nodes = 5;
  form_with_rows(std::move(options));
  std::vector<SimCluster::Copy> copies;
  size_t last = 0;
  ASSERT_NE(leader(RangeId(3), &last), nullptr);
  // The rows' leaseholder is copied last, so the other two replicas could elect a leader without them.
  for (size_t n = 1; n <= 5; ++n) {
    if (n == 5) write("new");
    pass(1'500);
    copies.push_back(cluster->copy((last + n) % 5));
  }
  write("lost");
  for (size_t n = 1; n <= 5; ++n) put_back((last + n) % 5, copies[n - 1]);
  for (size_t host = 0; host < 5; ++host) signal_recovery(host);
  cluster->start_all();
  pass(15'000);
  ASSERT_EQ(leader(RangeId(3), &last), nullptr) << "the copies have elected a leader";
  const Status recovered = recover({}, kA);
  ASSERT_TRUE(recovered.ok()) << recovered.to_string();
  expect_rows("new");
  for (size_t host = 0; host < 5; ++host) stop(host);
  cluster->start_all();
  expect_rows("new");
  write("later");
  expect_rows("later");
}

TEST_F(OldCopyTest, a_refused_copy_can_be_the_last_survivor) {
  form_with_rows();
  const std::vector<NodeId> lost{cluster->node(kA)->id(), cluster->node(kB)->id()};
  const SimCluster::Copy copy = cluster->copy(kC);
  write("new");
  pass(1'000);
  put_back(kC, copy);
  ASSERT_TRUE(is_refused_at_start(kC));
  cluster->wipe(kA);
  cluster->wipe(kB);
  signal_recovery(kC);
  ASSERT_FALSE(is_refused_at_start(kC));
  const Status recovered = recover(lost, kC);
  ASSERT_TRUE(recovered.ok()) << recovered.to_string();
  cluster->start_all();
  expect_rows("old");
}

}  // namespace
}  // namespace quorate::sim
