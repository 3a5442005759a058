#include "range/serve/shared_proposals.h"

#include <gtest/gtest.h>

#include "range/testing/local_ranges.h"

namespace quorate::range {
namespace {

class SharedProposalsTest : public ::testing::Test {
 protected:
  runtime::Task<void> write(Bytes key, size_t bytes = 1) {
    storage::WriteBatch batch;
    batch.put_version(key, Timestamp(5), Bytes(bytes, 'v'));
    Command command;
    command.lease_term = replica_.term;
    command.operations = batch.bytes();
    const Status outcome = co_await proposals_.propose(std::move(command));
    outcomes_.push_back(outcome.code());
  }
  void write_two(size_t bytes = 1) {
    first_.spawn_now(write("a", bytes));
    rest_.spawn_now(write("b", bytes));
  }
  void settle() { ranges_.world().run_for(std::chrono::milliseconds(10)); }
  bool stored(BytesView key) {
    return ranges_.engine().view()->get(key, Timestamp(5))->has_value();
  }

  LocalRanges ranges_{1, {Bytes()}};
  LocalReplica& replica_ = ranges_.replica(0);
  SharedProposals proposals_{replica_};
  std::vector<StatusCode> outcomes_;
  runtime::TaskScope first_{ranges_.executor()}, rest_{ranges_.executor()};
};

TEST_F(SharedProposalsTest, commands_join_an_entry_until_it_is_proposed) {
  replica_.paused = true;
  write_two();
  settle();
  rest_.spawn_now(write("c"));
  EXPECT_TRUE(outcomes_.empty());
  replica_.resume();
  settle();
  EXPECT_EQ(replica_.applied.size(), 2u);
  EXPECT_EQ(outcomes_, std::vector(3, StatusCode::kOk));
  EXPECT_TRUE(stored("a") && stored("b") && stored("c"));
}

TEST_F(SharedProposalsTest, large_commands_go_alone) {
  write_two(SharedProposals::kSharedBytesMax / 2);
  settle();
  EXPECT_EQ(replica_.applied.size(), 2u);
}

TEST_F(SharedProposalsTest, all_hear_of_an_unknown_outcome) {
  replica_.paused = true;
  write_two();
  settle();
  replica_.fail_pending(ambiguous("lost"));
  settle();
  EXPECT_EQ(outcomes_, std::vector(2, StatusCode::kAmbiguous));
}

TEST_F(SharedProposalsTest, nothing_is_proposed_after_the_lease) {
  write_two();
  proposals_.close();
  settle();
  EXPECT_TRUE(replica_.applied.empty());
  EXPECT_EQ(outcomes_, std::vector(2, StatusCode::kUnavailable));
}

TEST_F(SharedProposalsTest, the_others_are_answered_when_the_first_is_destroyed) {
  write_two();
  first_.cancel_all();
  settle();
  EXPECT_EQ(outcomes_, std::vector(1, StatusCode::kAmbiguous));
}

}  // namespace
}  // namespace quorate::range
