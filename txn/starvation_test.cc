// Large commits beside steady readers and beside each other, in real ranges (range/testing). Nobody
// touches another's rows, but the timestamp cache can't tell that of so many.
#include <fmt/format.h>
#include <gtest/gtest.h>

#include "range/testing/local_ranges.h"
#include "txn/node_client.h"
#include "txn/testing/hooked_router.h"

namespace quorate::txn {
namespace {

using runtime::Task;
using std::chrono::milliseconds;

// Requests and responses take 10 ms each.
class DistantRouter : public HookedRouter {
 public:
  explicit DistantRouter(range::LocalRanges& to) : HookedRouter(to), executor_(to.executor()) {}

  Task<range::BatchResponse> send(range::BatchRequest request,
                                  runtime::CancelToken token) override {
    (void)co_await runtime::sleep_for(executor_, milliseconds(10));
    range::BatchResponse response = co_await HookedRouter::send(std::move(request), token);
    refusals += response.outcome == range::Outcome::kNeedTimestamp;
    (void)co_await runtime::sleep_for(executor_, milliseconds(10));
    co_return response;
  }
  int refusals = 0;

 private:
  runtime::Executor& executor_;
};

// The parameter: whether the rows are committed as runs.
class StarvationTest : public testing::TestWithParam<bool> {
 protected:
  static constexpr int kRows = 1000;  // of one commit in each range

  StarvationTest() : ranges_(1, {"", "m"}), distant_(ranges_), scope_(ranges_.executor()) {
    NodeOptions options;
    options.node = NodeId(1);
    near_ =
        std::make_unique<NodeClient>(ranges_, ranges_.clock(), ranges_.replica(0).env(), options);
    options.colocated_commits = false;
    if (GetParam()) options.commit_rows_max = kRows;
    far_ =
        std::make_unique<NodeClient>(distant_, ranges_.clock(), ranges_.replica(0).env(), options);
  }

  // Each millisecond, rows that nobody writes.
  Task<void> read_steadily(char range, milliseconds delay) {
    (void)co_await runtime::sleep_for(ranges_.executor(), delay);
    for (int n = 0; writing_ > 0; ++n) {
      auto t = near_->begin({});
      t->begin_statement();
      std::vector<Bytes> keys;
      for (int i = 0; i < 5; ++i) keys.push_back(fmt::format("{}/read/{}/{}", range, n, i));
      const Result<range::RowSet> rows = co_await t->get(std::move(keys), ReadOptions());
      EXPECT_TRUE(rows.ok()) << rows.status().to_string();
      co_await t->rollback();
      (void)co_await runtime::sleep_for(ranges_.executor(), milliseconds(1));
    }
  }

  // Writes rows of its own in both ranges, after it has read so many others.
  Task<void> write(int who, int reads, milliseconds delay) {
    (void)co_await runtime::sleep_for(ranges_.executor(), delay);
    auto t = far_->begin({});
    t->begin_statement();
    std::vector<Bytes> keys;
    for (const char range : {'a', 'z'}) {
      for (int i = 0; i < reads; ++i) keys.push_back(fmt::format("{}/parent/{}/{}", range, who, i));
      for (int i = 0; i < kRows; ++i) {
        const Bytes key = fmt::format("{}/row/{}/{}", range, who, i);
        EXPECT_TRUE(t->put(key, "v", range::kAllColumns, Timestamp()).ok());
      }
    }
    const Result<range::RowSet> rows = co_await t->get(std::move(keys), ReadOptions());
    EXPECT_TRUE(rows.ok()) << rows.status().to_string();
    const Status committed = co_await t->commit();
    EXPECT_TRUE(committed.ok()) << committed.to_string();
    --writing_;
  }

  void start_writer(int reads, milliseconds delay) {
    scope_.spawn(write(writing_++, reads, delay));
  }

  void run_all() {
    ASSERT_TRUE(ranges_.world().run_until(
        [&] { return scope_.size() + far_->background() + near_->background() == 0; },
        std::chrono::minutes(10)));
  }

  range::LocalRanges ranges_;
  DistantRouter distant_;
  std::unique_ptr<NodeClient> near_, far_;
  int writing_ = 0;
  runtime::TaskScope scope_;
};

TEST_P(StarvationTest, a_commit_gets_past_readers_of_other_rows) {
  start_writer(1, milliseconds(0));
  for (const char range : {'a', 'z'}) scope_.spawn(read_steadily(range, milliseconds(0)));
  run_all();
  EXPECT_GT(distant_.refusals, 0);
  EXPECT_LE(distant_.refusals, 8);
}

// If a range let readers in when it has accepted its part, the two would refuse the commit in turn.
TEST_P(StarvationTest, ranges_that_become_busy_at_different_times_agree) {
  start_writer(1, milliseconds(0));
  scope_.spawn(read_steadily('a', milliseconds(0)));
  bool busy = false;
  distant_.hook = [&](const range::BatchRequest&, range::BatchResponse*) -> Task<void> {
    if (distant_.refusals == 1 && !std::exchange(busy, true))
      scope_.spawn(read_steadily('z', milliseconds(0)));
    co_return;
  };
  run_all();
  EXPECT_TRUE(busy);
  EXPECT_LE(distant_.refusals, 8);
}

TEST_P(StarvationTest, commits_get_past_the_refreshes_of_each_other) {
  constexpr int kWriters = 6;
  for (int i = 0; i < kWriters; ++i) start_writer(200, milliseconds(7 * i));
  run_all();
  EXPECT_GT(distant_.refusals, 0);
  EXPECT_LE(distant_.refusals, 16 * kWriters);
}

INSTANTIATE_TEST_SUITE_P(, StarvationTest, testing::Bool(),
                         [](const auto& test) { return test.param ? "runs" : "intents"; });

}  // namespace
}  // namespace quorate::txn
