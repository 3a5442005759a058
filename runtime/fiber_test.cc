#include "runtime/fiber.h"

#include <gtest/gtest.h>

#include "runtime/sim/sim_executor.h"
#include "runtime/sim/sim_world.h"
#include "runtime/sync.h"

namespace quorate::runtime {
namespace {

Task<void> drive_fiber(std::function<void()> body) {
  Fiber fiber(std::move(body));
  while (!fiber.run()) co_await fiber.ready();
}

Task<void> count_after_yield(Executor* executor, std::shared_ptr<int> count) {
  co_await yield(*executor);
  ++*count;
}

TEST(Fiber, waits_for_its_tasks_and_not_for_spawned_ones) {
  SimWorld world(1);
  SimExecutor executor(world, "e");
  TaskScope scope(executor);
  const auto own = std::make_shared<int>(), spawned = std::make_shared<int>();
  run_task(world, executor, drive_fiber([&] {
             scope.spawn_now(count_after_yield(&executor, spawned));
             EXPECT_EQ(*spawned, 0);
             for (int i = 0; i < 1000; ++i) Fiber::wait(count_after_yield(&executor, own));
           }));
  EXPECT_EQ(*own, 1000);
  EXPECT_EQ(*spawned, 1);
  EXPECT_FALSE(Fiber::inside());
}

TEST(Fiber, one_that_is_destroyed_while_it_waits_frees_its_stack_and_tasks) {
  SimWorld world(1);
  SimExecutor executor(world, "e");
  const auto count = std::make_shared<int>();
  {
    Fiber fiber([&] {
      const std::shared_ptr<int> on_stack = count;
      Fiber::wait(count_after_yield(&executor, on_stack));
      ADD_FAILURE();
    });
    EXPECT_FALSE(fiber.run());
  }
  run_task(world, executor, yield(executor));
  EXPECT_EQ(count.use_count(), 1);
  EXPECT_EQ(*count, 0);
}

}  // namespace
}  // namespace quorate::runtime
