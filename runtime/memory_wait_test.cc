#include "runtime/memory_wait.h"

#include <gtest/gtest.h>

#include <optional>

#include "base/memory_budget.h"
#include "runtime/sim/sim_executor.h"
#include "runtime/sim/sim_world.h"
#include "runtime/sync.h"

namespace quorate::runtime {
namespace {

Task<void> hold_for_write(Executor* executor, MemoryAccount* account, size_t bytes,
                          std::optional<MemoryHold>* out) {
  Task<Result<MemoryHold>> holding = wait_and_hold(*executor, account, bytes, {});
  Result<MemoryHold> hold = co_await holding;
  if (hold.ok()) *out = std::move(*hold);
}

TEST(MemoryWait, a_write_that_did_not_have_to_wait_keeps_the_next_one_waiting) {
  constexpr size_t kMegabyte = 1u << 20;
  MemoryBudget budget;
  budget.configure(16 * kMegabyte, 1024 * kMegabyte);  // statements wait above 90 MiB
  SimWorld world{1};
  SimExecutor executor{world, "e"};
  const auto idle = MemoryAccount::open(budget), first = MemoryAccount::open(budget),
             second = MemoryAccount::open(budget);
  const MemoryHold rows(idle.get(), 20 * kMegabyte);
  std::optional<MemoryHold> of_first, of_second;
  TaskScope scope(executor);
  scope.spawn_now(hold_for_write(&executor, first.get(), 60 * kMegabyte, &of_first));
  scope.spawn_now(hold_for_write(&executor, second.get(), 60 * kMegabyte, &of_second));
  world.run_for(std::chrono::milliseconds(1));
  EXPECT_TRUE(of_first.has_value());
  EXPECT_FALSE(of_second.has_value());
  of_first.reset();
  first->end_turn();
  world.run_for(std::chrono::milliseconds(1));
  EXPECT_TRUE(of_second.has_value());
}

}  // namespace
}  // namespace quorate::runtime
