// A row lock ends with its transaction even if nobody waits for it. Otherwise SKIP LOCKED would pass
// over a free row for ever.
#include <gtest/gtest.h>

#include "sim/testing/cluster_fixture.h"

namespace quorate::sim {
namespace {

class StrayLocksTest : public ClusterFixture {
 protected:
  // Locks row 0, keeps it for `pause`, and commits a new value.
  static runtime::Task<void> update(node::KvNode* node, runtime::Duration pause,
                                    std::optional<Status>* outcome) {
    auto txn = node->txn().begin({});
    txn->begin_statement();
    std::vector<Bytes> keys{row(0)};
    txn::ReadOptions options;
    options.lock = txn::LockMode::kExclusive;
    auto read = co_await txn->get(keys, options);
    CHECK(read.ok());
    (void)co_await runtime::sleep_for(*node->txn().env().executor, pause);
    CHECK(txn->put(keys[0], "new", range::kAllColumns, read->ts(0)).ok());
    Status committed = co_await txn->commit();
    *outcome = std::move(committed);
  }

  // Locks row 0, keeps it for `pause`, and commits another row. The commit needs the lock.
  static runtime::Task<void> rely_on_lock(node::KvNode* node, runtime::Duration pause,
                                          std::optional<Status>* outcome) {
    auto txn = node->txn().begin({.isolation = txn::Isolation::kReadCommitted});
    txn->begin_statement();
    std::vector<Bytes> keys{row(0)};
    txn::ReadOptions options;
    options.lock = txn::LockMode::kExclusive;
    auto read = co_await txn->get(keys, options);
    CHECK(read.ok());
    (void)co_await runtime::sleep_for(*node->txn().env().executor, pause);
    CHECK(txn->put(row(1), "new", range::kAllColumns, std::nullopt).ok());
    Status committed = co_await txn->commit();
    *outcome = std::move(committed);
  }

  static runtime::Task<void> transfer(range::Replica* replica, NodeId to) {
    (void)co_await replica->transfer_lease(to);
  }

  // Forms three nodes, and lets one that does not lead the row's range lock the row.
  void lock_row(runtime::Duration pause) {
    form(1);
    ASSERT_TRUE(write_rows(0, 0, 1, "old").ok());
    replica_ = leader(RangeId(3), &host_);
    ASSERT_NE(replica_, nullptr);
    other_ = (host_ + 1) % 3;
    cluster->spawn(other_, update(cluster->node(other_), pause, &outcome_));
    ASSERT_TRUE(world->run_until([&] { return is_locked(); }, std::chrono::seconds(1)));
  }

  // True too while the range has no leaseholder.
  bool is_locked() {
    size_t host = 0;
    const range::Replica* replica = leader(RangeId(3), &host);
    return replica == nullptr || !replica->leaseholder()->locks().empty();
  }

  // Returns as soon as the other node holds the lease.
  void move_lease() {
    cluster->spawn(host_, transfer(replica_, cluster->node(other_)->id()));
    size_t host = host_;
    ASSERT_TRUE(world->run_until([&] { return leader(RangeId(3), &host) && host == other_; },
                                 std::chrono::seconds(1)));
  }

  range::Replica* replica_ = nullptr;
  size_t host_ = 0, other_ = 0;
  std::optional<Status> outcome_;
};

TEST_F(StrayLocksTest, a_lease_transfer_leaves_out_the_locks_of_a_commit_in_flight) {
  ASSERT_NO_FATAL_FAILURE(lock_row(std::chrono::milliseconds(10)));
  // So the entry cannot be committed before the acknowledgement that also starts the hand-over.
  world->network().cut(cluster->host(host_), cluster->host((host_ + 2) % 3));
  const raft::Raft& raft = replica_->group().core();
  const LogIndex before = raft.log().last_index();
  ASSERT_TRUE(
      world->run_until([&] { return raft.log().last_index() > before; }, std::chrono::seconds(1)));
  ASSERT_NO_FATAL_FAILURE(move_lease());
  EXPECT_FALSE(is_locked());
  ASSERT_TRUE(world->run_until([&] { return outcome_.has_value(); }, std::chrono::seconds(5)));
  EXPECT_TRUE(outcome_->ok()) << outcome_->to_string();
}

TEST_F(StrayLocksTest, a_commit_that_a_transfer_turns_away_keeps_its_lock) {
  form(1);
  ASSERT_TRUE(write_rows(0, 0, 1, "old").ok());
  replica_ = leader(RangeId(3), &host_);
  ASSERT_NE(replica_, nullptr);
  other_ = (host_ + 1) % 3;
  // The transfer lasts until the other node has this write, and the commit comes meanwhile.
  world->network().clog(cluster->host(host_), cluster->host(other_),
                        std::chrono::milliseconds(200));
  ASSERT_TRUE(write_rows(host_, 2, 3, "old").ok());
  cluster->spawn(host_,
                 rely_on_lock(cluster->node(host_), std::chrono::milliseconds(50), &outcome_));
  ASSERT_TRUE(world->run_until([&] { return is_locked(); }, std::chrono::seconds(1)));
  ASSERT_NO_FATAL_FAILURE(move_lease());
  ASSERT_TRUE(world->run_until([&] { return outcome_.has_value(); }, std::chrono::seconds(5)));
  EXPECT_TRUE(outcome_->ok()) << outcome_->to_string();
}

TEST_F(StrayLocksTest, an_open_transaction_keeps_its_lock_through_a_transfer_and_the_sweeps) {
  ASSERT_NO_FATAL_FAILURE(lock_row(std::chrono::seconds(6)));
  ASSERT_NO_FATAL_FAILURE(move_lease());
  EXPECT_FALSE(world->run_until([&] { return !is_locked(); }, std::chrono::seconds(5)));
}

TEST_F(StrayLocksTest, the_lock_of_a_dead_coordinator_goes) {
  ASSERT_NO_FATAL_FAILURE(lock_row(std::chrono::hours(1)));
  cluster->kill(other_, runtime::SimCrash::kPower);
  EXPECT_TRUE(world->run_until([&] { return !is_locked(); }, std::chrono::seconds(10)));
}

TEST_F(StrayLocksTest, the_lock_of_a_restarted_coordinator_goes) {
  ASSERT_NO_FATAL_FAILURE(lock_row(std::chrono::hours(1)));
  cluster->kill(other_, runtime::SimCrash::kProcess);
  cluster->start(other_);
  EXPECT_TRUE(world->run_until([&] { return !is_locked(); }, std::chrono::seconds(4)));
}

}  // namespace
}  // namespace quorate::sim
