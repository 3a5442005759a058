#include "runtime/real/reader_lock.h"

#include <gtest/gtest.h>

#include <thread>

namespace quorate::runtime {
namespace {

TEST(ReaderLock, readers_hold_it_together_and_the_writer_waits_for_them) {
  ReaderLock lock;
  EXPECT_FALSE(lock.try_hold());
  lock.set_open(true);
  EXPECT_FALSE(lock.try_hold());
  lock.unlock();
  int guarded = 0;
  std::thread writer;
  {
    const StoreLock::Hold hold = lock.try_hold();
    ASSERT_TRUE(hold);
    std::thread([&] { EXPECT_TRUE(lock.try_hold()); }).join();
    writer = std::thread([&] {
      lock.lock();
      guarded = 1;
      lock.unlock();
    });
    // A waiting writer keeps new readers out.
    std::thread([&] {
      while (lock.try_hold()) std::this_thread::yield();
    }).join();
    std::this_thread::sleep_for(std::chrono::milliseconds(5));  // so that it falls asleep
    EXPECT_EQ(guarded, 0);
  }
  writer.join();
  EXPECT_EQ(guarded, 1);
}

}  // namespace
}  // namespace quorate::runtime
