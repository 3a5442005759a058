// Small transactions pass the writers that fill a store's memtable
// (docs/decisions/0127-small-writes-pass.md).
#include <fmt/format.h>
#include <gtest/gtest.h>

#include "node/cluster_view.h"
#include "range/keys.h"
#include "sim/testing/cluster_fixture.h"

namespace quorate::sim {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr size_t kMemtableBytes = 512u << 10, kBulkRowBytes = 8'000;

// After all of row().
Bytes bulk_row(uint64_t n) { return row(255) + fmt::format("{:06}", n); }

// Writes transactions of so many rows until `*stops`. Large ones go as sorted runs.
runtime::Task<void> write_in_bulk(node::KvNode* node, uint64_t rows, const bool* stops,
                                  uint64_t* written) {
  while (!*stops) {
    const auto txn = node->txn().begin({});
    txn->begin_statement();
    Status s;
    for (uint64_t n = *written; n < *written + rows && s.ok(); ++n) {
      s = txn->load(bulk_row(n), Bytes(kBulkRowBytes, 'x'), true);
      if (s.ok()) s = co_await txn->relieve();
    }
    if (s.ok()) s = co_await txn->settle();
    if (s.ok()) s = co_await txn->commit();
    EXPECT_TRUE(s.ok()) << s.to_string();
    *written += rows;
  }
}

class SmallWritesTest : public ClusterFixture {
 protected:
  static constexpr size_t kFull = 0;  // the host whose checkpoints are slow

  // The small rows are led by the full store, and the bulk rows by `bulk_host`.
  void form_with_slow_checkpoints(size_t bulk_host, size_t large_memtable_bytes = 0) {
    SimCluster::Options options;
    options.node.engine.memtable_bytes = kMemtableBytes;
    options.node.engine.large_memtable_bytes = large_memtable_bytes;
    options.node.txn.run_bytes = options.node.txn.load_bytes_max = 32'000;
    options.node.limits.publish_bytes = 32'000;
    form(1, std::move(options));
    node::ClusterView view(*cluster->node(kFull));
    ASSERT_TRUE(cluster->run(kFull, view.split_at({bulk_row(0)})).ok());
    world->run_for(seconds(2));
    lead(row(0), kFull);
    lead(bulk_row(0), bulk_host);
    auto& faults = cluster->env(kFull).disk().faults();
    faults.blocking_min = faults.blocking_max = milliseconds(1'500);
    bulk_host_ = bulk_host;
  }

  void lead(const Bytes& key, size_t host) {
    for (const auto& [range, replica] : cluster->node(host)->store().replicas()) {
      size_t from = host;
      range::Replica* const holder = leader(range, &from);
      if (!replica->descriptor().span.contains(key) || from == host) continue;
      ASSERT_TRUE(cluster->run(from, holder->transfer_lease(cluster->node(host)->id())).ok());
      break;
    }
    world->run_for(seconds(1));
  }

  storage::Engine& engine() { return cluster->node(kFull)->store().engine(); }

  // Both memtables may be filled to twice their size, and then by the entry that has reached it.
  void expect_bound(size_t memtable_bytes) {
    EXPECT_LT(engine().memtable_use().bytes, 2 * (2 * memtable_bytes + 100'000));
  }

  void expect_prompt_small_writes(uint64_t bulk_rows, size_t memtable_bytes = kMemtableBytes) {
    cluster->spawn(bulk_host_,
                   write_in_bulk(cluster->node(bulk_host_), bulk_rows, &stops_, &written_));
    runtime::Duration longest{0};
    int stalled = 0;
    for (const runtime::Instant end = world->now() + seconds(8); world->now() < end;) {
      stalled += engine().write_stalled() ? 1 : 0;
      const runtime::Instant began = world->now();
      ASSERT_TRUE(write_rows(kFull, 0, 1, "v").ok());
      longest = std::max(longest, world->now() - began);
      expect_bound(memtable_bytes);
      stops_ = written_ * kBulkRowBytes > 10 * memtable_bytes;
      world->run_for(milliseconds(50));
    }
    EXPECT_LT(longest / milliseconds(1), 100);
    EXPECT_GT(stalled, 20) << "the memtable was hardly ever full";
    EXPECT_GT(written_ * kBulkRowBytes, memtable_bytes) << "the bulk writer starved";
  }

  void TearDown() override { cluster.reset(); }

  size_t bulk_host_ = 0;
  bool stops_ = false;
  uint64_t written_ = 0;
};

TEST_F(SmallWritesTest, pass_a_bulk_write_at_its_leaseholder) {
  form_with_slow_checkpoints(kFull);
  expect_prompt_small_writes(60);
}

TEST_F(SmallWritesTest, pass_a_stream_of_large_commits) {
  form_with_slow_checkpoints(kFull);
  expect_prompt_small_writes(3);
}

TEST_F(SmallWritesTest, pass_a_bulk_write_at_its_follower) {
  form_with_slow_checkpoints(kFull + 1);
  expect_prompt_small_writes(60);
}

TEST_F(SmallWritesTest, pass_at_a_follower_with_large_memtables) {
  form_with_slow_checkpoints(kFull + 1, 2 * kMemtableBytes);
  expect_prompt_small_writes(60, 2 * kMemtableBytes);
}

TEST_F(SmallWritesTest, wait_too_once_they_have_taken_their_room) {
  form_with_slow_checkpoints(kFull);
  auto& faults = cluster->env(kFull).disk().faults();
  faults.blocking_min = faults.blocking_max = seconds(8);
  cluster->spawn(kFull, write_in_bulk(cluster->node(kFull), 60, &stops_, &written_));
  world->run_for(seconds(2));
  ASSERT_TRUE(engine().write_stalled());
  const size_t full = engine().memtable_use().bytes;
  for (int i = 0; i < 1'000 && engine().lets_pass(4'200); ++i)
    ASSERT_TRUE(write_rows(kFull, 0, 1, Bytes(4'000, 'v')).ok());
  EXPECT_GT(engine().memtable_use().bytes, full + kMemtableBytes / 4);
  EXPECT_TRUE(engine().write_stalled());
  EXPECT_FALSE(engine().apply_stalled());
  EXPECT_TRUE(engine().lets_pass(100)) << "smaller ones still pass";
}

}  // namespace
}  // namespace quorate::sim
