// Accounts must follow blocks to whoever frees them, and the budget must react in its order: spill,
// wait, refuse the largest user. These tests allocate through allocate_memory(), as operator new
// does in the program.
#include "base/memory_budget.h"

#include <gtest/gtest.h>

#include <thread>

#include "base/charged_blocks.h"
#include "base/memory.h"

namespace quorate {
namespace {

using std::chrono::milliseconds;
constexpr size_t kMiB = 1u << 20;

class MemoryBudgetTest : public ::testing::Test {
 protected:
  struct Session {
    explicit Session(MemoryBudget& budget) : account(MemoryAccount::open(budget)) {
      account->listen([this](MemoryNotice notice) { notices.push_back(notice); });
      request.account = account.get();
      request.admitted = [this] { is_admitted = true; };
    }
    ~Session() { account->budget().withdraw(&request); }
    void use(size_t bytes) { hold = MemoryHold(account.get(), bytes); }
    void ask(size_t bytes) {
      request.bytes = bytes;
      is_admitted = false;
      if (account->budget().enqueue(&request)) is_admitted = true;
    }
    std::shared_ptr<MemoryAccount> account;
    MemoryHold hold;
    MemoryBudget::Request request;
    bool is_admitted = false;
    std::vector<MemoryNotice> notices;
  };

  // Sessions spill above 128 MiB, wait above 160 and are refused above 256.
  MemoryBudgetTest() { budget_.configure(128 * kMiB, 1024 * kMiB); }
  void review(milliseconds later, size_t resident = 0) { budget_.review(now_ += later, resident); }
  static void* allocate_for(const Session& session, size_t bytes) {
    const Charging charging(session.account.get());
    return allocate_memory(bytes);
  }

  MemoryBudget budget_;
  milliseconds now_{10'000};
};

TEST_F(MemoryBudgetTest, a_charge_ends_on_whichever_thread_frees_the_block) {
  const Session owner(budget_), other(budget_);
  void* const block = allocate_for(owner, 3 * kMiB);
  EXPECT_EQ(owner.account->bytes(), 3 * kMiB);
  EXPECT_EQ(budget_.used(), 3 * kMiB);
  std::thread([&] {
    const Charging charging(other.account.get());
    free_memory(block);
  }).join();
  EXPECT_EQ(owner.account->bytes(), 0u);
  EXPECT_EQ(other.account->bytes(), 0u);
  EXPECT_EQ(budget_.used(), 0u);
}

// With samples at fixed distances, the blocks that are kept could always fall between two.
TEST_F(MemoryBudgetTest, small_blocks_count_whatever_their_pattern) {
  const Session session(budget_);
  std::vector<void*> kept(200'000);
  for (void*& block : kept) {
    free_memory(allocate_for(session, 128));
    block = allocate_for(session, 128);
  }
  EXPECT_NEAR(static_cast<double>(session.account->bytes()), 200'000 * 128, 200'000 * 128 * 0.15);
  for (void* block : kept) free_memory(block);
  EXPECT_EQ(session.account->bytes(), 0u);
}

TEST_F(MemoryBudgetTest, a_block_may_change_hands_and_outlive_its_session) {
  const Session giver(budget_);
  void* const block = allocate_for(giver, kMiB);
  {
    const Session taker(budget_);
    ChargedBlocks::adopt(block, taker.account.get());
    EXPECT_EQ(giver.account->bytes(), 0u);
    EXPECT_EQ(taker.account->bytes(), kMiB);
  }
  EXPECT_EQ(budget_.used(), 0u);
  free_memory(block);
  EXPECT_EQ(budget_.used(), 0u);
}

TEST_F(MemoryBudgetTest, a_statement_is_held_to_its_own_limit) {
  const Session session(budget_);
  session.account->begin_statement(kMiB);
  const auto allocate = [&](size_t bytes) {
    return within_limits(AllocationLimit::kAnySize, [&] {
      free_memory(allocate_for(session, bytes));
      return Status();
    });
  };
  EXPECT_TRUE(allocate(5 * kMiB).ok());
  EXPECT_EQ(allocate(20 * kMiB).sqlstate(), sqlstate::kOutOfMemory);
  // Where no exception is expected, the allocation is made.
  free_memory(allocate_for(session, 20 * kMiB));
}

TEST_F(MemoryBudgetTest, pressure_first_spills_then_waits_then_refuses_the_largest) {
  Session large(budget_), middle(budget_), small(budget_);
  middle.use(20 * kMiB);
  small.use(100 << 10);
  large.use(100 * kMiB);
  EXPECT_FALSE(middle.account->is_tight());

  large.use(120 * kMiB);
  large.account->end_statement(false);
  review(milliseconds(10));
  EXPECT_TRUE(middle.account->is_tight());
  EXPECT_FALSE(middle.account->must_wait(0));
  EXPECT_EQ(large.notices, std::vector{MemoryNotice::kShed});

  large.use(150 * kMiB);
  EXPECT_TRUE(middle.account->must_wait(0));
  EXPECT_TRUE(middle.account->check(0).ok());

  large.use(280 * kMiB);
  review(milliseconds(10));
  EXPECT_EQ(large.notices.back(), MemoryNotice::kRefuse);
  EXPECT_EQ(large.account->check(0).sqlstate(), sqlstate::kOutOfMemory);
  EXPECT_TRUE(middle.notices.empty());
  EXPECT_TRUE(middle.account->check(0).ok());
  EXPECT_FALSE(small.account->must_wait(0));
  EXPECT_TRUE(small.account->check(0).ok());

  review(milliseconds(300));
  EXPECT_EQ(large.notices.back(), MemoryNotice::kEnd);
}

TEST_F(MemoryBudgetTest, the_oldest_statement_goes_on_and_the_others_follow_in_order) {
  Session idle(budget_), first(budget_), second(budget_), third(budget_);
  idle.use(200 * kMiB);
  review(milliseconds(10));
  for (Session* session : {&first, &second, &third}) session->ask(kMiB);
  EXPECT_TRUE(first.is_admitted);
  EXPECT_FALSE(second.is_admitted);
  first.ask(kMiB);
  EXPECT_TRUE(first.is_admitted);
  first.account->end_statement(true);
  EXPECT_TRUE(second.is_admitted);
  review(milliseconds(500));
  EXPECT_FALSE(third.is_admitted);
  // The second may be waiting for a lock of the third.
  review(milliseconds(500));
  EXPECT_TRUE(third.is_admitted);
}

// On a slow disk, the copies of one more write each second would add up to a refusal.
TEST_F(MemoryBudgetTest, a_write_that_is_on_its_way_keeps_all_others_waiting) {
  Session idle(budget_), older(budget_), writer(budget_), younger(budget_);
  idle.use(200 * kMiB);
  review(milliseconds(10));
  older.ask(kMiB);
  writer.ask(30 * kMiB);
  review(milliseconds(1000));
  ASSERT_TRUE(writer.is_admitted);
  writer.use(30 * kMiB);
  older.ask(30 * kMiB);
  younger.ask(30 * kMiB);
  review(milliseconds(5000));
  EXPECT_FALSE(older.is_admitted);
  writer.use(0);
  review(milliseconds(10));
  ASSERT_TRUE(older.is_admitted);
  // A write may be waiting for a lock too.
  older.use(30 * kMiB);
  review(milliseconds(9000));
  EXPECT_FALSE(younger.is_admitted);
  review(milliseconds(1000));
  EXPECT_TRUE(younger.is_admitted);
}

TEST_F(MemoryBudgetTest, sessions_get_less_when_the_rest_of_the_process_grows) {
  Session session(budget_);
  review(milliseconds(10), 100 * kMiB);
  EXPECT_EQ(budget_.limit(), 256 * kMiB);
  review(milliseconds(10), 700 * kMiB);
  EXPECT_LT(budget_.limit(), 70 * kMiB);
  EXPECT_TRUE(budget_.has_room(100 * kMiB));
  EXPECT_FALSE(budget_.has_room(300 * kMiB));
}

}  // namespace
}  // namespace quorate
