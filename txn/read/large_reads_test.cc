// Reads of local ranges never wait, so a reader of many large rows could keep its reactor to itself.
#include <gtest/gtest.h>

#include "range/testing/local_ranges.h"
#include "runtime/sync.h"
#include "txn/node_client.h"

namespace quorate::txn {
namespace {

using runtime::Task;

class LargeReads : public testing::Test {
 protected:
  static constexpr int kRows = 12;

  LargeReads() : ranges_(1, {""}), scope_(ranges_.executor()) {
    NodeOptions options;
    options.node = NodeId(1);
    client_ =
        std::make_unique<NodeClient>(ranges_, ranges_.clock(), ranges_.replica(0).env(), options);
    for (int i = 0; i < kRows; ++i) scope_.spawn(write(i));
    finish();
  }

  static Bytes key(int i) { return {'k', static_cast<char>('a' + i)}; }

  Task<void> write(int i) {
    auto t = client_->begin({});
    t->begin_statement();
    EXPECT_TRUE(t->put(key(i), Bytes(2u << 20, 'v'), range::kAllColumns, Timestamp()).ok());
    EXPECT_TRUE((co_await t->commit()).ok());
  }

  // Row by row, and in place where that is granted, as statements do.
  Task<void> read(bool scans, bool in_place) {
    auto t = client_->begin({});
    t->begin_statement();
    for (int i = 0; i < kRows; ++i) {
      const std::vector<Bytes> keys(1, key(i));
      ScanOptions scan;
      scan.span = KeySpan::point(key(i));
      scan.rows_max = 1;
      KeySpan rest;
      range::RowSet rows;
      if (!in_place || !(scans ? t->try_scan(scan, &rest, &rows) : t->try_get(keys, {}, &rows))) {
        auto asking = scans ? t->scan(scan, &rest) : t->get(keys, {});
        auto answer = co_await asking;
        if (answer.ok()) rows = std::move(*answer);
      }
      EXPECT_GE(rows.bytes(), 2u << 20);
    }
    co_await t->rollback();
  }

  // Others can run between any two steps.
  uint64_t steps_of_reader(bool scans, bool in_place) {
    const auto& executor = static_cast<runtime::SimExecutor&>(ranges_.executor());
    const uint64_t before = executor.steps();
    scope_.spawn(read(scans, in_place));
    finish();
    return executor.steps() - before;
  }

  void finish() {
    ASSERT_TRUE(ranges_.world().run_until(
        [&] { return scope_.size() + client_->background() == 0; }, std::chrono::minutes(1)));
  }

  range::LocalRanges ranges_;
  std::unique_ptr<NodeClient> client_;
  runtime::TaskScope scope_;
};

TEST_F(LargeReads, others_run_between_them) {
  for (const bool scans : {false, true}) {
    for (const bool in_place : {false, true})
      EXPECT_GT(steps_of_reader(scans, in_place), uint64_t{kRows / 3}) << scans << in_place;
  }
}

}  // namespace
}  // namespace quorate::txn
