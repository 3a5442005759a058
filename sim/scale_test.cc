// Three times the nodes do at least 2.4 times the work. Each step of a node takes a fixed time, so
// its capacity is the same in every run. The rows begin as one range, and nothing is placed by hand.
#include <gtest/gtest.h>

#include "sim/testing/cluster_fixture.h"

namespace quorate::sim {
namespace {

using std::chrono::seconds;

class ScaleTest : public ClusterFixture {
 protected:
  static constexpr uint64_t kRows = 5'000;
  static constexpr std::chrono::microseconds kStep{250};
  // Enough to keep nine nodes busy, although a commit waits a step in its store's queue.
  static constexpr int kClientsANode = 32;
  // They stand for the gateway's own work on a statement: receiving, running and answering it.
  static constexpr int kGatewaySteps = 3;
  // Without any write, three nodes would each read their own replica, and no lease would matter.
  static constexpr double kWritesAmongReads = 0.002;

  double gain(bool updates) {
    SimCluster::Options options{.measures_steps = true};
    options.node.upkeep.placement.request_cost = 4 * kStep;
    form(1, std::move(options), {.step_cost_min = kStep, .step_cost_max = kStep});
    const double of_three = settled_rate(0, updates);
    join(6);
    const double of_nine = settled_rate(3, updates);
    fmt::print("{:.0f} a second, then {:.0f}: {:.2f} times\n", of_three, of_nine,
               of_nine / of_three);
    return of_nine / of_three;
  }

 private:
  double settled_rate(size_t first_new, bool updates) {
    for (size_t i = first_new; i < cluster->size(); ++i) {
      for (int n = 0; n < kClientsANode; ++n) cluster->spawn(i, client(cluster->node(i), updates));
    }
    world->run_for(seconds(first_new == 0 ? 40 : 60));
    done_ = 0;
    world->run_for(seconds(5));
    return static_cast<double>(done_) / 5;
  }
  static runtime::Task<Status> statement(node::KvNode* node, bool updates) {
    const uint64_t n = node->env().random->below(kRows);
    const std::vector<Bytes> keys(1, row(n / 256) + static_cast<char>(n));
    const auto txn = node->txn().begin({});
    txn->begin_statement();
    txn::ReadOptions options;
    if (updates) options.lock = txn::LockMode::kExclusive;
    CO_ASSIGN_OR_RETURN(const auto read, co_await txn->get(keys, options));
    if (updates) CO_RETURN_IF_ERROR(txn->put(keys[0], "value", range::kAllColumns, read.ts(0)));
    co_return co_await txn->commit();
  }
  runtime::Task<void> client(node::KvNode* node, bool updates) {
    for (;;) {
      for (int i = 0; i < kGatewaySteps; ++i) co_await runtime::yield(*node->env().executor);
      const bool writes = updates || node->env().random->chance(kWritesAmongReads);
      const Status ended = co_await statement(node, writes);
      // SQL repeats an aborted statement itself.
      EXPECT_TRUE(ended.ok() || ended.code() == StatusCode::kAborted) << ended.to_string();
      done_ += ended.ok();
    }
  }

  uint64_t done_ = 0;
};

TEST_F(ScaleTest, point_reads) { EXPECT_GE(gain(false), 2.4); }
TEST_F(ScaleTest, updates) { EXPECT_GE(gain(true), 2.4); }

}  // namespace
}  // namespace quorate::sim
