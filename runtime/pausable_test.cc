#include "runtime/pausable.h"

#include <gtest/gtest.h>

#include "runtime/fiber.h"
#include "runtime/sim/sim_executor.h"
#include "runtime/sim/sim_world.h"
#include "runtime/sync.h"

namespace quorate::runtime {
namespace {

Task<void> drive_pausable(Pausable* pausable, Task<void> task) {
  const Pausable::Run run(pausable, &task);
  while (!pausable->step()) co_await pausable->ready();
  task.await_resume();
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

Task<void> pause_at_each_depth(Pausable* pausable, Executor* executor, int depth, int* pauses) {
  if (depth > 0) co_await pause_at_each_depth(pausable, executor, depth - 1, pauses);
  co_await wait_in_two_ways(executor);
  if (pausable->can_pause()) *pauses += pausable->pause(short_sleep(executor)).ok();
  Fiber fiber([&] {
    if (pausable->can_pause()) *pauses += pausable->pause(short_sleep(executor)).ok();
    const Fiber::Outside outside;
    EXPECT_FALSE(pausable->can_pause());
  });
  EXPECT_TRUE(fiber.run());
}

TEST(Pausable, can_pause_after_any_wait_and_inside_a_fiber) {
  SimWorld world(1);
  SimExecutor executor(world, "e");
  TaskScope scope(executor);
  Pausable first, second;
  int pauses = 0, others = 0;
  scope.spawn(drive_pausable(&second, pause_at_each_depth(&second, &executor, 5, &others)));
  run_task(world, executor,
           drive_pausable(&first, pause_at_each_depth(&first, &executor, 49, &pauses)));
  EXPECT_EQ(pauses, 100);
  EXPECT_EQ(others, 12);
  EXPECT_FALSE(first.can_pause());
}

}  // namespace
}  // namespace quorate::runtime
