// A scan takes steps of a bounded size, also where it gives back little of what it reads.
#include <gtest/gtest.h>

#include "range/testing/local_ranges.h"

namespace quorate::range {
namespace {

runtime::Task<void> write_large_row(LocalRanges* ranges, uint64_t number) {
  BatchRequest batch;
  batch.txn.id = {7, number + 1};
  batch.txn.anchor = "k" + std::to_string(number);
  batch.txn.read_ts = ranges->clock().now();
  CommitRequest commit;
  commit.attempt = batch.txn.read_ts;
  commit.commit_ts = Timestamp::max();
  RowWrite& write = commit.writes.emplace_back();
  write.key = batch.txn.anchor;
  write.value = Bytes(4u << 20, 'v');
  batch.requests.emplace_back(std::move(commit));
  const BatchResponse response = co_await ranges->serve("k", std::move(batch));
  EXPECT_EQ(response.outcome, Outcome::kOk) << response.error.to_string();
}

runtime::Task<void> scan_keys(LocalRanges* ranges, size_t* rows) {
  BatchRequest batch;
  batch.txn.id = {8, 1};
  batch.txn.read_ts = ranges->clock().now();
  ScanRequest scan;
  scan.span = KeySpan::prefix("k");
  scan.keys_only = true;
  batch.requests.emplace_back(std::move(scan));
  const BatchResponse response = co_await ranges->serve("k", std::move(batch));
  *rows = std::get<ScanResponse>(response.responses.at(0)).rows.size();
}

runtime::Task<void> count_turns(LocalRanges* ranges, const size_t* rows, size_t* turns) {
  for (; *rows == 0; ++*turns) co_await runtime::yield(ranges->executor());
}

TEST(Scan, others_run_between_large_rows) {
  constexpr size_t kLargeRows = 12;
  LocalRanges ranges(1, {""});
  runtime::TaskScope scope(ranges.executor());
  const auto finish = [&] {
    while (scope.size() > 0) ranges.world().run_for(std::chrono::milliseconds(10));
  };
  for (size_t i = 0; i < kLargeRows; ++i) scope.spawn(write_large_row(&ranges, i));
  finish();
  size_t rows = 0, turns = 0;
  scope.spawn(scan_keys(&ranges, &rows));
  scope.spawn(count_turns(&ranges, &rows, &turns));
  finish();
  EXPECT_EQ(rows, kLargeRows);
  EXPECT_GE(turns, kLargeRows / 2);
}

}  // namespace
}  // namespace quorate::range
