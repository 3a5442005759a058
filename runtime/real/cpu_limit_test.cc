#include "runtime/real/cpu_limit.h"

#include <gtest/gtest.h>

#include <thread>

#include "runtime/real/helper_pool.h"
#include "runtime/real/reactor.h"
#include "runtime/sync.h"

namespace quorate::runtime {
namespace {

using namespace std::chrono_literals;

constexpr Instant kLimitStart{1h};

TEST(CpuLimit, time_is_paid_for_once_the_savings_are_spent) {
  CpuLimit limit(0.25);
  EXPECT_EQ(limit.charge(25ms, kLimitStart), 0ms);
  EXPECT_EQ(limit.charge(2ms, kLimitStart), 8ms);
  EXPECT_EQ(limit.charge(0ms, kLimitStart + 3ms), 5ms);
  EXPECT_EQ(limit.charge(100us, kLimitStart + 8ms), 0ms);
  EXPECT_EQ(limit.charge(200us, kLimitStart + 8ms), 1200us);
  EXPECT_EQ(limit.charge(30ms, kLimitStart + 1min), 20ms);
}

TEST(CpuLimit, a_large_debt_is_paid_in_short_pauses_and_not_for_ever) {
  CpuLimit limit(0.25);
  EXPECT_EQ(limit.charge(1min, kLimitStart), CpuLimit::kPauseMax);
  EXPECT_EQ(limit.charge(1ms, kLimitStart), CpuLimit::kPauseUsual);
  EXPECT_EQ(limit.charge(20ms, kLimitStart), 160ms);
  EXPECT_EQ(limit.charge(0ms, kLimitStart + (CpuLimit::kOwedMax - 7ms)), 7ms);
}

enum class Worker { kReactor, kHelper, kCompute };

Task<void> use_processor(Reactor* reactor, HelperPool* helpers, Worker worker, int milliseconds) {
  const auto work = [] {
    for (const Duration end = cpu_time_of_thread() + 1ms; cpu_time_of_thread() < end;) continue;
  };
  for (int i = 0; i < milliseconds; ++i) {
    if (worker == Worker::kReactor) {
      work();
      co_await yield(*reactor);
    } else if (worker == Worker::kHelper) {
      co_await helpers->run(reactor, work);
    } else {
      bool done = false;
      EXPECT_TRUE(reactor->compute(work, [&done] { done = true; }).ok());
      while (!done) (void)co_await sleep_for(*reactor, 1ms);
    }
  }
  reactor->stop();
}

// Only a least time is asserted, which no slow machine can miss.
TEST(CpuLimit, every_thread_of_a_node_is_charged) {
  for (const Worker worker : {Worker::kReactor, Worker::kHelper, Worker::kCompute}) {
    std::thread([worker] {
      Metrics metrics;
      CpuLimit limit(0.1);
      Reactor reactor(metrics, Logger(), {.cpu_limit = &limit});
      HelperPool helpers(1, metrics);
      TaskScope scope(reactor);
      const Instant start = reactor.now();
      scope.spawn(use_processor(&reactor, &helpers, worker, 50));
      reactor.run();
      // 50 ms at a tenth, less the savings and the last pause.
      EXPECT_GE(reactor.now() - start, 350ms) << static_cast<int>(worker);
    }).join();
  }
}

}  // namespace
}  // namespace quorate::runtime
