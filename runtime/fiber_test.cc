#include "runtime/fiber.h"

#include <gtest/gtest.h>

#include "base/defect.h"
#include "runtime/large_stack.h"
#include "runtime/sim/sim_executor.h"
#include "runtime/sim/sim_world.h"
#include "runtime/sync.h"

namespace quorate::runtime {
namespace {

Task<void> drive_fiber(Fiber* fiber, Task<void> task) {
  const Fiber::Run run(fiber, &task);
  while (!fiber->step()) co_await fiber->ready();
  task.await_resume();
}

Task<void> call_as_task(std::function<void()> body) {
  body();
  co_return;
}

Task<void> count_after_yield(Executor* executor, std::shared_ptr<int> count) {
  co_await yield(*executor);
  ++*count;
}

Task<Status> short_sleep(Executor* executor) {
  return sleep_for(*executor, std::chrono::milliseconds(1));
}

// Awaits a task, and then a bare waiter.
Task<void> wait_in_two_ways(Executor* executor) {
  co_await yield(*executor);
  WaitList nobody(*executor);
  const CancelToken never;
  (void)co_await nobody.wait(never, executor->now() + std::chrono::milliseconds(1));
}

Task<void> pause_at_each_depth(Fiber* fiber, Executor* executor, int depth, int* pauses) {
  if (depth > 0) co_await pause_at_each_depth(fiber, executor, depth - 1, pauses);
  co_await wait_in_two_ways(executor);
  const auto pause = [&] {
    if (fiber->can_pause()) *pauses += fiber->pause(short_sleep(executor)).ok();
  };
  pause();
  Fiber::wait(call_as_task([&] {
    Fiber::wait(wait_in_two_ways(executor));
    pause();
    run_with_stack(2 * Fiber::kStackBytes, pause);
    const Fiber::Outside outside;
    EXPECT_FALSE(fiber->can_pause());
  }));
}

TEST(Fiber, waits_for_its_tasks_and_not_for_spawned_ones) {
  SimWorld world(1);
  SimExecutor executor(world, "e");
  TaskScope scope(executor);
  Fiber fiber;
  const auto own = std::make_shared<int>(), spawned = std::make_shared<int>();
  run_task(world, executor, drive_fiber(&fiber, call_as_task([&] {
             scope.spawn_now(count_after_yield(&executor, spawned));
             EXPECT_EQ(*spawned, 0);
             for (int i = 0; i < 1000; ++i) Fiber::wait(count_after_yield(&executor, own));
           })));
  EXPECT_EQ(*own, 1000);
  EXPECT_EQ(*spawned, 1);
  EXPECT_FALSE(Fiber::inside());
}

TEST(Fiber, a_task_that_is_destroyed_while_it_waits_frees_its_stack_and_tasks) {
  SimWorld world(1);
  SimExecutor executor(world, "e");
  const auto count = std::make_shared<int>();
  {
    Fiber fiber;
    Task<void> task = call_as_task([&] {
      const std::shared_ptr<int> on_stack = count;
      // Only the coroutines of statements pass it on.
      EXPECT_THROW(Fiber::wait(count_after_yield(&executor, on_stack)), Defect);
    });
    const Fiber::Run run(&fiber, &task);
    EXPECT_FALSE(fiber.step());
  }
  run_task(world, executor, yield(executor));
  EXPECT_EQ(count.use_count(), 1);
  EXPECT_EQ(*count, 0);
}

TEST(Fiber, can_pause_after_any_wait_within_a_wait_and_on_a_larger_stack) {
  SimWorld world(1);
  SimExecutor executor(world, "e");
  Fiber first, second;
  TaskScope scope(executor);
  int pauses = 0, others = 0;
  scope.spawn(drive_fiber(&second, pause_at_each_depth(&second, &executor, 5, &others)));
  run_task(world, executor,
           drive_fiber(&first, pause_at_each_depth(&first, &executor, 49, &pauses)));
  EXPECT_EQ(pauses, 150);
  EXPECT_EQ(others, 18);
  EXPECT_FALSE(first.can_pause());
}

}  // namespace
}  // namespace quorate::runtime
