// The change read at a leaseholder (safety: closed-is-final, changes-complete, gc-limit).
#include <fmt/format.h>
#include <gtest/gtest.h>

#include "range/change_record_key.h"
#include "range/testing/local_ranges.h"
#include "storage/run_body.h"

namespace quorate::range {
namespace {

// Two ranges with a border at "m". The store lists written keys.
class ChangesTest : public ::testing::Test {
 protected:
  void SetUp() override { ranges_.replica(0).written_keys().note_reader({}); }
  void pass(int millis) { ranges_.world().run_for(std::chrono::milliseconds(millis)); }
  size_t scans() { return ranges_.engine().searches; }
  static Bytes key(int n) { return fmt::format("b{:05}", n); }

  // In the transaction that has the number and the timestamp `ts`.
  runtime::Task<void> serve(Bytes anchor, uint64_t ts, Request request) {
    BatchRequest batch;
    batch.txn.id = {1, ts};
    batch.txn.anchor = anchor;
    batch.txn.read_ts = Timestamp(ts);
    batch.requests.push_back(std::move(request));
    (void)co_await ranges_.serve(anchor, std::move(batch));
  }
  void send(Bytes anchor, uint64_t ts, Request request) {
    tasks_.spawn_now(serve(std::move(anchor), ts, std::move(request)));
    pass(1);
  }
  // An empty value deletes.
  static CommitRequest commit_of(const Bytes& row, const Bytes& value) {
    CommitRequest commit;
    commit.attempt = Timestamp(2);
    commit.commit_ts = Timestamp::max();
    commit.writes = {{row, value.empty(), value}};
    return commit;
  }
  void put(const Bytes& row, const Bytes& value, uint64_t ts) {
    send(row, ts, commit_of(row, value));
  }
  // Gives what a reader should see.
  std::string put_many(int count, uint64_t ts) {
    CommitRequest commit = commit_of(key(0), "v");
    for (int n = 1; n < count; ++n) commit.writes.push_back({key(n), false, "v"});
    send(key(0), ts, std::move(commit));
    std::string out;
    for (int n = 0; n < count; ++n) out += fmt::format("{}=v@{} ", key(n), ts);
    return out;
  }

  runtime::Task<void> read_pages(std::optional<ChangesRequest> next, uint64_t upto) {
    std::string text;
    for (pages_ = 0; next; ++pages_) {
      BatchRequest batch;
      batch.txn.read_ts = Timestamp(upto);
      batch.requests.emplace_back(*next);
      const BatchResponse answer = co_await ranges_.serve(next->span.start, std::move(batch));
      if (answer.outcome != Outcome::kOk) {
        text = answer.error.code() == StatusCode::kUnavailable ? "later"
                                                               : answer.error.sqlstate().view();
        break;
      }
      const ChangesResponse& page = std::get<ChangesResponse>(answer.responses.at(0));
      const RowSet& rows = page.versions;
      for (size_t i = 0; i < rows.size(); ++i) {
        text += fmt::format("{}={}@{} ", rows.key(i),
                            rows.present(i) ? rows.value(i).substr(0, 3) : "-", rows.ts(i).packed);
      }
      next = page.resume;
    }
    seen_ = std::move(text);
  }
  // Runs its first step.
  void start(uint64_t after, uint64_t upto, uint64_t bytes = 0) {
    seen_ = "waits";
    tasks_.spawn_now(read_pages(ChangesRequest{span_, Timestamp(after), bytes}, upto));
  }
  std::string finish() {
    pass(100);
    return seen_;
  }
  std::string read(uint64_t after, uint64_t upto, uint64_t bytes = 0) {
    start(after, upto, bytes);
    return finish();
  }

  LocalRanges ranges_{1, {"", "m"}};
  KeySpan span_;
  std::string seen_;
  size_t pages_ = 0;
  runtime::TaskScope tasks_{ranges_.executor()};
};

TEST_F(ChangesTest, the_list_and_the_scan_give_the_same_window) {
  put("a", "1", 10);
  put("x", "2", 11);
  put("a", "", 12);
  put("a", "3", 13);
  put("a", "4", 14);
  for (const bool moved : {false, true}) {
    if (moved) ranges_.change_lease(0);
    EXPECT_EQ(read(10, 13), "a=3@13 a=-@12 x=2@11 ");
    EXPECT_EQ(read(10, 13, 1), "a=3@13 a=-@12 x=2@11 ");
    EXPECT_EQ(pages_, 3u);
    EXPECT_EQ(scans() > 0, moved);
  }
  span_ = {"b", "x"};
  EXPECT_EQ(read(1, 20), "");
}

TEST_F(ChangesTest, an_idle_range_gets_no_entry_and_no_load) {
  EXPECT_EQ(read(5, 20), "");
  EXPECT_TRUE(ranges_.replica(0).applied.empty());
  EXPECT_EQ(ranges_.leaseholder(0).requests() + scans(), 0u);
}

TEST_F(ChangesTest, nothing_commits_behind_it) {
  EXPECT_EQ(read(20, 20), "");
  ranges_.split("t");
  put("x", "1", 10);
  EXPECT_EQ(read(1, 30), "x=1@21 ");
}

TEST_F(ChangesTest, waits_for_a_commit_in_flight) {
  ranges_.replica(0).paused = true;
  put("a", "1", 10);
  EXPECT_EQ(read(1, 9), "");
  EXPECT_EQ(read(9, 10), "waits");
  ranges_.replica(0).resume();
  EXPECT_EQ(finish(), "a=1@10 ");
}

TEST_F(ChangesTest, waits_for_an_intent) {
  CommitRequest stage = commit_of("a", "1");
  stage.kind = CommitKind::kStage;
  stage.commit_ts = Timestamp(10);
  send("a", 10, stage);
  EXPECT_EQ(read(1, 10), "waits");
  send("a", 10, ResolveRequest{{1, 10}, {"a"}, TxnStatus::kCommitted, Timestamp(10)});
  EXPECT_EQ(finish(), "a=1@10 ");
  EXPECT_EQ(scans(), 0u);
}

TEST_F(ChangesTest, waits_for_a_run_and_finds_it_also_after_a_split) {
  Bytes row;
  storage::append_run_row({"d", "1"}, row);
  storage::RunBuilder body;
  body.add(row);
  send("d", 10, LayRunRequest{1, "d", "d", body.finish()});
  CommitRequest stage;
  stage.kind = CommitKind::kStage;
  stage.attempt = stage.commit_ts = Timestamp(10);
  stage.runs = {{1, "d", "d"}};
  send("d", 10, stage);
  ranges_.split("b");
  EXPECT_EQ(read(1, 10), "waits");
  send("d", 10, ResolveRunsRequest{{1, 10}, {"d", "e"}, TxnStatus::kCommitted, Timestamp(10)});
  EXPECT_EQ(finish(), "d=1@10 ");
  ranges_.split("c");
  EXPECT_EQ(read(1, 10), "d=1@10 ");
}

// safety: record-expires
TEST_F(ChangesTest, a_change_record_is_deleted_right_after_its_commit) {
  const Bytes prefix = keys::change_records_prefix(keys::table_prefix(TableId(200)), 5);
  const Bytes in_commit = keys::change_record_key(prefix, NodeId(1), Timestamp(1), {}, 0);
  const Bytes in_run = keys::change_record_key(prefix, NodeId(1), Timestamp(2), {}, 0);
  put(in_commit, "1", 5);
  Bytes row;
  storage::append_run_row({in_run, "2"}, row);
  storage::RunBuilder body;
  body.add(row);
  send(in_run, 10, LayRunRequest{1, in_run, in_run, body.finish()});
  CommitRequest stage;
  stage.kind = CommitKind::kStage;
  stage.attempt = stage.commit_ts = Timestamp(10);
  stage.runs = {{1, in_run, in_run}};
  send(in_run, 10, stage);
  send(in_run, 10,
       ResolveRunsRequest{{1, 10}, KeySpan::point(in_run), TxnStatus::kCommitted, Timestamp(10)});
  EXPECT_EQ(read(1, 20), fmt::format("{0}=-@6 {0}=1@5 {1}=-@11 {1}=2@10 ", in_commit, in_run));
}

TEST_F(ChangesTest, an_undone_part_repeats_the_old_row) {
  put("a", "old", 5);
  CommitRequest commit = commit_of("a", "new");
  commit.others.emplace_back().range = RangeId(2);
  commit.others[0].writes = {{"x", false, "new"}};
  ranges_.replica(1).paused = true;
  send("a", 10, commit);
  ranges_.change_lease(0);
  EXPECT_EQ(read(5, 20), "later");
  ranges_.change_lease(1);
  ranges_.replica(1).resume();
  pass(500);
  EXPECT_EQ(read(5, 20), "a=old@10 ");
}

TEST_F(ChangesTest, the_versions_of_one_key_take_steps_and_pages) {
  std::string expected;
  for (uint64_t ts = 10; ts < 700; ++ts) {
    put("a", Bytes(ts == 100 ? 3u << 20 : 3, 'v'), ts);
    expected.insert(0, fmt::format("a=vvv@{} ", ts));
  }
  start(1, 1'000);
  EXPECT_EQ(pages_, 0u);
  EXPECT_EQ(finish(), expected);
  EXPECT_EQ(pages_, 3u);
}

TEST_F(ChangesTest, a_long_search_without_a_match_ends_its_page) {
  storage::WriteBatch rows;
  for (int n = 0; n < 70'000; ++n) rows.put_version(key(n), Timestamp(5), "v");
  ranges_.engine().apply(RangeId(1), LogIndex(1), nullptr, rows.bytes());
  put("c", "1", 10);
  ranges_.change_lease(0);
  EXPECT_EQ(read(5, 10), "c=1@10 ");
  EXPECT_EQ(pages_, 3u);
}

TEST_F(ChangesTest, a_split_or_a_new_lease_between_steps_loses_nothing) {
  const std::string expected = put_many(1'000, 10);
  for (const int at : {900, 200, 50}) {
    start(1, 10);
    ASSERT_EQ(pages_, 0u);
    ranges_.split(key(at));
    EXPECT_EQ(finish(), expected) << at;
  }
  start(1, 10);
  ranges_.change_lease(1);
  EXPECT_EQ(finish(), expected);
}

TEST_F(ChangesTest, the_threshold_is_checked_in_every_step) {
  const std::string expected = put_many(1'000, 10);
  start(5, 10);
  ranges_.replica(0).threshold = Timestamp(6);
  EXPECT_EQ(finish(), "72000");
  EXPECT_EQ(read(2, 3), "72000");
  EXPECT_EQ(read(6, 10), expected);
}

TEST_F(ChangesTest, the_list_ends_with_its_reader) {
  const WrittenKeys& written = ranges_.replica(0).written_keys();
  put("a", "1", 10);
  EXPECT_GT(written.bytes(), 0u);
  pass(20'000);
  EXPECT_FALSE(written.covers(Timestamp(9)));
  put("b", "2", 11);
  EXPECT_EQ(written.bytes(), 0u);
  EXPECT_EQ(read(10, 11), "b=2@11 ");
  const size_t before = scans();
  put("c", "3", 12);
  EXPECT_EQ(read(11, 12), "c=3@12 ");
  EXPECT_EQ(scans(), before);
}

TEST_F(ChangesTest, a_full_list_has_all_that_it_covers) {
  WrittenKeys written(ranges_.executor(), 10'000);
  written.note_reader({});
  for (int n = 1; n <= 1'000; ++n) written.add(key(n * 7 % 1'000), Timestamp(n));
  EXPECT_LE(written.bytes(), 10'000u);
  uint64_t after = 0;
  while (!written.covers(Timestamp(after))) ++after;
  EXPECT_LT(after, 900u);
  storage::ChangedKeys found(KeySpan::all(), 100);
  written.find_changed(Timestamp(after), found);
  EXPECT_EQ(found.take().size(), 1'000 - after);
}

}  // namespace
}  // namespace quorate::range
