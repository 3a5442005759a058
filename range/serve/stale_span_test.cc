// Requests over a span whose range has split or merged since the sender looked it up.
#include <gtest/gtest.h>

#include "range/testing/local_ranges.h"
#include "storage/run_body.h"

namespace quorate::range {
namespace {

class StaleSpanTest : public ::testing::Test {
 protected:
  runtime::Task<void> serve(BatchRequest batch, BatchResponse* out) {
    *out = co_await ranges_.serve(Bytes(1, 'a'), std::move(batch));
  }
  BatchResponse send_to_left_half(Request request) {
    BatchRequest batch;
    batch.txn.id = {1, 1};
    batch.txn.anchor = "a";
    batch.requests.push_back(std::move(request));
    BatchResponse response;
    runtime::TaskScope tasks(ranges_.executor());
    tasks.spawn_now(serve(std::move(batch), &response));
    ranges_.world().run_for(std::chrono::milliseconds(10));
    return response;
  }

  LocalRanges ranges_{1, {"", "m"}};
};

// Seen by `sql-copy` 673: the coordinator took all runs for published, its record was collected,
// and the right half dropped its runs as aborted.
TEST_F(StaleSpanTest, runs_are_not_resolved_for_a_span_beyond_the_range) {
  ResolveRunsRequest request{{1, 1}, {"a", "z"}, TxnStatus::kCommitted, Timestamp(5)};
  EXPECT_EQ(send_to_left_half(request).outcome, Outcome::kRangeMismatch);
  request.span.end = "m";
  EXPECT_EQ(send_to_left_half(request).responses.size(), 1u);
}

TEST_F(StaleSpanTest, runs_are_not_resolved_up_to_a_border_that_they_cross) {
  storage::RunBuilder run;
  for (const char* key : {"b", "f"}) {
    Bytes row;
    storage::append_run_row({key, "value"}, row);
    run.add(row);
  }
  ASSERT_EQ(send_to_left_half(LayRunRequest{1, "b", "f", run.finish()}).outcome, Outcome::kOk);
  const auto resolve = [&](const KeySpan& span) {
    return send_to_left_half(ResolveRunsRequest{{1, 1}, span}).outcome;
  };
  EXPECT_EQ(resolve({"a", "d"}), Outcome::kError);
  EXPECT_EQ(resolve({"d", "m"}), Outcome::kError);
  EXPECT_EQ(resolve({"a", "m"}), Outcome::kOk);
}

TEST_F(StaleSpanTest, a_clear_tells_that_the_rest_begins_at_the_ranges_end) {
  ranges_.replica(0).threshold = Timestamp(9);
  const auto rest_of = [&](const KeySpan& span) {
    const BatchResponse response = send_to_left_half(ClearRequest{span, Timestamp(5)});
    return std::get<ClearResponse>(response.responses.at(0)).rest;
  };
  EXPECT_EQ(rest_of({"a", "z"}), "m");
  EXPECT_EQ(rest_of({"a", "c"}), "");
}

}  // namespace
}  // namespace quorate::range
