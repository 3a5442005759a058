#include "range/serve/commit_queue.h"

#include <gtest/gtest.h>

#include "range/testing/local_ranges.h"

namespace quorate::range {
namespace {

// Two ranges, divided at "k". Commits and reads run as if on a session reactor.
class CommitQueueTest : public ::testing::Test {
 protected:
  using Commit = std::shared_ptr<OnePhaseCommit>;
  using Answer = std::shared_ptr<std::string>;

  struct FreeLock final : runtime::StoreLock {
    bool enter(Patience) override { return true; }
    void leave() override {}
  };
  template <class Work>
  auto on_session(Work work) {
    const runtime::RunningOn session(1);
    const runtime::StoreLock::Hold hold = lock_.try_hold();
    return work();
  }

  TxnHeader begin() {
    TxnHeader txn;
    txn.id = {++transactions_, transactions_};
    txn.read_ts = txn.uncertainty = ranges_.clock().now();
    return txn;
  }
  // Null if it is declined. The first key lies in the first range.
  Commit evaluate(TxnHeader txn, const std::vector<Bytes>& keys) {
    BatchRequest batch;
    batch.txn = std::move(txn);
    batch.txn.anchor = keys[0];
    CommitRequest request;
    request.attempt = batch.txn.read_ts;
    request.commit_ts = Timestamp::max();
    for (const Bytes& key : keys) {
      if (key >= "k" && request.others.empty()) request.others.emplace_back().range = RangeId(2);
      (key < "k" ? request.writes : request.others[0].writes).push_back({key, false, "new"});
    }
    batch.requests.emplace_back(std::move(request));
    auto commit =
        std::make_shared<OnePhaseCommit>(std::make_shared<BatchRequest>(batch), ranges_.executor());
    EXPECT_TRUE(commit->find_parts(ranges_.replica(0)));
    return commit->try_evaluate() == Evaluated::kWrites ? commit : nullptr;
  }
  Commit evaluate(const std::vector<Bytes>& keys) {
    return on_session([&] { return evaluate(begin(), keys); });
  }
  static Timestamp timestamp_of(const Commit& commit) {
    return std::get<CommitResponse>(commit->response().responses.at(0)).commit_ts;
  }

  static runtime::Task<void> await(runtime::Task<BatchResponse> task, Answer out) {
    const BatchResponse response = co_await task;
    *out = response.outcome == Outcome::kOk                  ? "committed"
           : response.error.code() == StatusCode::kAmbiguous ? "unknown"
                                                             : "nothing";
  }
  // A command that is no commit, in the first range.
  runtime::Task<void> write(Bytes key, size_t bytes = 1) {
    storage::WriteBatch batch;
    batch.put_version(key, Timestamp(5), Bytes(bytes, 'v'));
    Command command;
    command.lease_term = ranges_.replica(0).term;
    command.operations = batch.bytes();
    auto proposing =
        ranges_.commits().propose(ranges_.holder(0)->parts().lease(), std::move(command));
    const Status outcome = co_await proposing;
    outcomes_.push_back(outcome.code());
  }
  void write_two(size_t bytes = 1) {
    tasks_.spawn_now(write("d", bytes));
    tasks_.spawn_now(write("e", bytes));
  }
  Answer propose(Commit commit) {
    Answer answer = std::make_shared<std::string>("waits");
    tasks_.spawn_now(
        await(ranges_.commits().propose(std::move(commit), ranges_.executor()), answer));
    return answer;
  }
  std::string read(const TxnHeader& txn, const Bytes& key) {
    GetResponse out;
    const auto get = [&] {
      return ranges_.holder(ranges_.index_of(key))->try_get({txn, {}}, {.keys = {&key, 1}}, &out);
    };
    if (!on_session(get)) return "declined";
    return out.rows.present(0) ? std::string(out.rows.value(0)) : "absent";
  }
  std::string read(const Bytes& key) { return read(begin(), key); }
  Answer serve(TxnHeader txn, Request request) {
    BatchRequest batch;
    batch.range = RangeId(1);
    batch.txn = std::move(txn);
    batch.requests.push_back(std::move(request));
    Answer answer = std::make_shared<std::string>("waits");
    tasks_.spawn_now(await(ranges_.holder(0)->serve(std::move(batch), {}), answer));
    return answer;
  }
  // As a coordinator does whose record is in the second range.
  void stage_and_resolve(const Bytes& key) {
    TxnHeader txn = begin();
    txn.anchor = "z";
    CommitRequest stage;
    stage.kind = CommitKind::kStage;
    stage.attempt = stage.commit_ts = txn.read_ts;
    stage.writes.push_back({key, false, "staged"});
    const Answer staged = serve(txn, std::move(stage));
    moment();
    EXPECT_EQ(*staged, "committed");
    ResolveRequest resolve;
    resolve.txn = txn.id;
    resolve.keys = {key};
    resolve.status = TxnStatus::kCommitted;
    resolve.commit_ts = txn.read_ts;
    resolve.unlock = true;
    serve({}, std::move(resolve));
    moment();
  }
  void moment() { ranges_.world().run_for(CommitQueue::kLingerMax / 10); }
  void pass() { ranges_.world().run_for(std::chrono::milliseconds(100)); }

  FreeLock lock_;
  uint64_t transactions_ = 0;
  std::vector<StatusCode> outcomes_;  // of commands
  LocalRanges ranges_{1, {"", "k"}};
  runtime::TaskScope tasks_{ranges_.executor()};
};

TEST_F(CommitQueueTest, commits_of_one_turn_share_an_entry_in_each_range) {
  const Answer answers[] = {propose(evaluate({"a", "m"})), propose(evaluate({"b"})),
                            propose(evaluate({"c", "n"}))};
  EXPECT_EQ(read("a") + read("n"), "declineddeclined");
  pass();
  for (const Answer& answer : answers) EXPECT_EQ(*answer, "committed");
  EXPECT_EQ(ranges_.replica(0).applied.size(), 1u);
  EXPECT_EQ(ranges_.replica(1).applied.size(), 1u);
  for (const char* key : {"a", "b", "c", "m", "n"}) EXPECT_EQ(read(key), "new") << key;
}

TEST_F(CommitQueueTest, a_commit_that_meets_a_latch_is_declined_and_keeps_none) {
  const Commit first = evaluate({"a", "m"});
  ASSERT_NE(first, nullptr);
  EXPECT_EQ(evaluate({"b", "m"}), nullptr);
  EXPECT_EQ(read("b"), "absent");
}

TEST_F(CommitQueueTest, no_part_is_proposed_if_one_lease_ends_in_the_queue) {
  const Answer both = propose(evaluate({"a", "m"})), one = propose(evaluate({"b"}));
  ranges_.change_lease(1);
  pass();
  EXPECT_EQ(*both + *one, "nothingcommitted");
  EXPECT_EQ(read("a") + read("m") + read("b"), "absentabsentnew");
}

TEST_F(CommitQueueTest, a_stalled_range_holds_up_only_its_own_commits) {
  ranges_.replica(1).paused = true;
  const Answer both = propose(evaluate({"a", "m"})), one = propose(evaluate({"b"}));
  pass();
  EXPECT_EQ(*both + *one, "waitscommitted");
  EXPECT_EQ(read("a") + read("b"), "declinednew");
  ranges_.replica(1).resume();
  pass();
  EXPECT_EQ(*both + read("a"), "committednew");
}

TEST_F(CommitQueueTest, a_commit_ends_without_its_caller) {
  propose(evaluate({"a"}));
  tasks_.cancel_all();
  pass();
  EXPECT_EQ(read("a"), "new");
}

TEST_F(CommitQueueTest, a_commit_lands_above_a_read_that_was_noted_before_it) {
  const TxnHeader writer = begin(), reader = begin();
  EXPECT_EQ(read(reader, "a"), "absent");
  const Commit commit = on_session([&] { return evaluate(writer, {"a"}); });
  EXPECT_GT(timestamp_of(commit), reader.read_ts);
}

TEST_F(CommitQueueTest, commands_join_the_entry_of_a_commit) {
  const Answer answer = propose(evaluate({"a"}));
  write_two();
  pass();
  EXPECT_EQ(ranges_.replica(0).applied.size(), 1u);
  EXPECT_EQ(outcomes_, std::vector(2, StatusCode::kOk));
  EXPECT_EQ(*answer + read("a") + read("d") + read("e"), "committednewvv");
}

TEST_F(CommitQueueTest, a_resolution_joins_the_next_entry_of_its_range) {
  stage_and_resolve("b");
  EXPECT_EQ(ranges_.replica(0).applied.size(), 1u);
  const Answer here = propose(evaluate({"a"}));
  moment();
  EXPECT_EQ(ranges_.replica(0).applied.size(), 2u);
  EXPECT_EQ(*here + read("a") + read("b"), "committednewstaged");
}

TEST_F(CommitQueueTest, a_resolution_without_company_gets_an_entry_of_its_own) {
  stage_and_resolve("b");
  EXPECT_EQ(read("b"), "declined");
  ranges_.world().run_for(CommitQueue::kLingerMax);
  EXPECT_EQ(read("b"), "staged");
}

TEST_F(CommitQueueTest, a_resolution_is_proposed_as_soon_as_a_reader_waits) {
  stage_and_resolve("b");
  GetRequest get;
  get.keys = {"b"};
  const Answer reader = serve(begin(), std::move(get));
  moment();
  EXPECT_EQ(*reader + read("b"), "committedstaged");
}

TEST_F(CommitQueueTest, large_commands_go_alone) {
  write_two(CommitQueue::kSharedBytesMax / 2);
  pass();
  EXPECT_EQ(ranges_.replica(0).applied.size(), 2u);
}

TEST_F(CommitQueueTest, all_sharers_hear_of_an_unknown_outcome) {
  ranges_.replica(0).paused = true;
  const Answer answer = propose(evaluate({"a"}));
  write_two();
  pass();
  ranges_.replica(0).fail_pending(ambiguous("lost"));
  pass();
  EXPECT_EQ(*answer, "unknown");
  EXPECT_EQ(outcomes_, std::vector(2, StatusCode::kAmbiguous));
}

TEST_F(CommitQueueTest, no_command_is_proposed_after_its_lease) {
  write_two();
  ranges_.change_lease(0);
  pass();
  EXPECT_TRUE(ranges_.replica(0).applied.empty());
  EXPECT_EQ(outcomes_, std::vector(2, StatusCode::kUnavailable));
}

TEST(PartRecord, is_encoded_in_two_pieces_as_it_is_whole) {
  const PartRecord record{1, {2, 3}, Timestamp(4), Timestamp(5), "a", {"b", "c"}, {{"d", Term(6)}}};
  const RowWrite writes[] = {{"b"}, {"c"}};
  const OtherPart others[] = {{"d", Term(6)}};
  EXPECT_EQ(
      encode_part_head({2, 3}, Timestamp(4), Timestamp(5)) + encode_part_body("a", writes, others),
      encode(record));
}

// The simulator runs whole steps, so it never tries this order.
TEST_F(CommitQueueTest, a_read_is_given_up_if_a_commit_lands_below_it_meanwhile) {
  const TxnHeader writer = begin(), reader = begin();
  Commit commit;
  ranges_.engine().before_next_get = [&] { commit = evaluate(writer, {"a"}); };
  EXPECT_EQ(read(reader, "a"), "declined");
  ASSERT_NE(commit, nullptr);
  EXPECT_LT(timestamp_of(commit), reader.read_ts);
}

}  // namespace
}  // namespace quorate::range
