#include <gtest/gtest.h>

#include "range/keys.h"
#include "range/testing/local_ranges.h"

namespace quorate::range {
namespace {

using std::chrono::milliseconds;
using Answer = std::shared_ptr<std::optional<BatchResponse>>;

// Three ranges, with the rows "a", "m" and "x". A commit writes the first two.
class ColocatedCommitTest : public ::testing::Test {
 protected:
  void SetUp() override {
    storage::WriteBatch rows;
    for (const char* key : {"a", "x"}) rows.put_version(key, kBefore, "old");
    ranges_.engine().apply(RangeId(1), LogIndex(1), nullptr, rows.bytes());
    batch_.txn.id = {1, 1};
    batch_.txn.anchor = "a";
    batch_.txn.read_ts = commit_.attempt = ranges_.clock().now();
    commit_.commit_ts = Timestamp::max();
    commit_.writes = {{"a", false, "new", kAllColumns, kBefore}};
    add_part(1).writes = {{"m", false, "new", kAllColumns, Timestamp()}};
  }
  CommitPart& add_part(size_t range) {
    CommitPart& part = commit_.others.emplace_back();
    part.range = ranges_.replica(range).descriptor().id;
    return part;
  }
  runtime::Task<void> serve(Bytes key, BatchRequest batch, Answer answer) {
    *answer = co_await ranges_.serve(std::move(key), std::move(batch));
  }
  Answer send(Bytes key, BatchRequest batch, Request request) {
    batch.requests.push_back(std::move(request));
    Answer answer = std::make_shared<std::optional<BatchResponse>>();
    tasks_.spawn_now(serve(std::move(key), std::move(batch), answer));
    pass(milliseconds(300));
    return answer;
  }
  Answer commit() { return send("a", batch_, commit_); }
  std::string read(const Bytes& key) {
    const Answer answer = send(key, BatchRequest(), GetRequest{{key}});
    if (!*answer) return "waits";
    const RowSet& rows = std::get<GetResponse>((*answer)->responses.at(0)).rows;
    return rows.present(0) ? std::string(rows.value(0)) : "absent";
  }
  std::vector<Bytes> part_record_keys() {
    std::vector<Bytes> found;
    for (const auto& [key, value] : ranges_.engine().plains(storage::Keyspace::kRange))
      if (key[sizeof(uint64_t)] == static_cast<char>(keys::RangeRecord::kPart))
        found.push_back(key);
    return found;
  }
  size_t part_records() { return part_record_keys().size(); }
  void pass(runtime::Duration time) { ranges_.world().run_for(time); }
  // The range's entry is not committed in its term.
  void lose_part(size_t range) {
    ranges_.change_lease(range);
    ranges_.replica(range).resume();
    pass(milliseconds(500));
  }

  static constexpr Timestamp kBefore{5};
  LocalRanges ranges_{1, {"", "k", "t"}};
  BatchRequest batch_;
  CommitRequest commit_;
  runtime::TaskScope tasks_{ranges_.executor()};
};

TEST_F(ColocatedCommitTest, is_declined_if_it_names_a_range_twice) {
  add_part(0).writes = {{"b", false, "new", kAllColumns, Timestamp()}};
  const Answer answer = commit();
  ASSERT_TRUE(answer->has_value());
  EXPECT_EQ((*answer)->outcome, Outcome::kRangeMismatch);
}

TEST_F(ColocatedCommitTest, takes_one_entry_for_each_written_range) {
  add_part(2).refresh = {{KeySpan::point("x"), batch_.txn.read_ts}};
  const Answer answer = commit();
  ASSERT_EQ(answer->value().outcome, Outcome::kOk);
  EXPECT_EQ(ranges_.replica(0).applied.size(), 1u);
  EXPECT_EQ(ranges_.replica(1).applied.size(), 1u);
  EXPECT_EQ(ranges_.replica(2).applied.size(), 0u);
  EXPECT_TRUE(ranges_.engine().plains(storage::Keyspace::kIntent).empty());
  EXPECT_EQ(part_records(), 2u);
  EXPECT_EQ(read("a") + read("m"), "newnew");
  pass(milliseconds(1'000));
  EXPECT_EQ(part_records(), 0u);
}

TEST_F(ColocatedCommitTest, spent_records_take_no_entry_while_commits_keep_coming) {
  constexpr uint64_t kCommits = 12;  // in over three seconds
  for (uint64_t i = 0; i < kCommits; ++i) {
    const Timestamp last = std::get<CommitResponse>(commit()->value().responses.at(0)).commit_ts;
    batch_.txn.id = {1, 2 + i};
    batch_.txn.read_ts = commit_.attempt = ranges_.clock().now();
    commit_.writes = {{"a", false, "newer", kAllColumns, last}};
    commit_.others[0].writes = {{"m", false, "newer", kAllColumns, last}};
  }
  EXPECT_EQ(ranges_.replica(1).applied.size(), kCommits);
  pass(milliseconds(2'000));
  EXPECT_EQ(part_records(), 0u);
}

TEST_F(ColocatedCommitTest, a_resend_gets_the_first_answer) {
  const Answer first = commit(), second = commit();
  EXPECT_EQ(std::get<CommitResponse>(second->value().responses.at(0)).commit_ts,
            std::get<CommitResponse>(first->value().responses.at(0)).commit_ts);
  EXPECT_EQ(ranges_.replica(1).applied.size(), 1u);
}

TEST_F(ColocatedCommitTest, a_changed_read_in_any_range_refuses_it) {
  add_part(2).refresh = {{KeySpan::point("x"), kBefore.prev()}};
  ranges_.change_lease(2);  // its recent commits no longer reach back
  EXPECT_EQ(commit()->value().error.sqlstate(), sqlstate::kSerializationFailure);
  EXPECT_EQ(read("a") + read("m"), "oldabsent");
}

TEST_F(ColocatedCommitTest, is_declined_without_every_lease) {
  ranges_.replica(1).held = false;
  EXPECT_EQ(commit()->value().outcome, Outcome::kRangeMismatch);
  EXPECT_TRUE(ranges_.replica(0).applied.empty());
}

TEST_F(ColocatedCommitTest, an_applied_part_is_hidden_and_undone_if_another_is_lost) {
  ranges_.replica(1).paused = true;
  const Answer answer = commit();
  ASSERT_EQ(ranges_.replica(0).applied.size(), 1u);
  EXPECT_EQ(read("a"), "waits");
  lose_part(1);
  EXPECT_EQ(answer->value().error.code(), StatusCode::kAmbiguous);
  EXPECT_EQ(read("a") + read("m"), "oldabsent");
  EXPECT_EQ(commit()->value().error.sqlstate(), sqlstate::kSerializationFailure);
  EXPECT_EQ(part_records(), 0u);
}

TEST_F(ColocatedCommitTest, a_record_under_the_key_of_a_spent_one_is_decided_like_any_other) {
  const Timestamp first = std::get<CommitResponse>(commit()->value().responses.at(0)).commit_ts;
  const std::vector<Bytes> keys = part_record_keys();
  batch_.txn.id = {1, 2};
  batch_.txn.read_ts = commit_.attempt = ranges_.clock().now();
  commit_.writes = {{"a", false, "newer", kAllColumns, first}};
  commit_.others[0].writes = {{"m", false, "newer", kAllColumns, first}};
  ranges_.replica(1).paused = true;
  commit();
  ASSERT_EQ(ranges_.replica(0).applied.size(), 2u);
  EXPECT_EQ(part_record_keys(), keys);
  ranges_.change_lease(0);
  lose_part(1);
  EXPECT_EQ(read("a") + read("m"), "newnew");
  pass(milliseconds(1'000));
  EXPECT_EQ(part_records(), 0u);
}

TEST_F(ColocatedCommitTest, an_insert_is_undone_if_the_anchor_is_lost) {
  ranges_.replica(0).paused = true;
  commit();
  ranges_.change_lease(1);
  EXPECT_EQ(read("m"), "waits");
  lose_part(0);
  EXPECT_EQ(read("a") + read("m"), "oldabsent");
}

TEST_F(ColocatedCommitTest, a_new_lease_waits_for_a_part_that_is_under_way) {
  ranges_.replica(1).paused = true;
  commit();
  ranges_.change_lease(0);
  EXPECT_EQ(read("a"), "waits");
  const Answer split = send("a", BatchRequest(), SplitRequest{"b", RangeId(9)});
  EXPECT_EQ(split->value().error.code(), StatusCode::kUnavailable);
  ranges_.replica(1).resume();
  EXPECT_EQ(read("a") + read("m"), "newnew");
}

TEST_F(ColocatedCommitTest, a_range_knows_of_its_part_after_the_record_is_gone) {
  commit();
  ranges_.replica(0).paused = true;  // its record stays
  pass(milliseconds(1'000));
  ASSERT_EQ(part_records(), 1u);
  ranges_.change_lease(1);
  lose_part(0);
  EXPECT_EQ(read("a") + read("m"), "newnew");
}

}  // namespace
}  // namespace quorate::range
