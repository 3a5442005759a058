// What queries fetch. log_test.cc compares what they get.
#include <gtest/gtest.h>

#include "backup/format/testing/test_backup.h"

namespace quorate::backup {
namespace {

TEST(BackupCache, a_lookup_fetches_a_block_of_each_layer_once) {
  TestBackup backup("p");
  const TestBackup::Rows rows = numbered_rows(backup, 3000, 1000);
  backup.write(rows);
  TestBackup::Versions busy;
  for (const auto& [key, value] : rows) busy["101500"][std::stoi(key)] = value;
  backup.write_log(busy, 1, 200'000);
  BlockCache cache(backup.fetched);
  for (uint64_t most : {150'000, 0}) {
    CachedImage image(backup.folder, backup.image(102'000), cache);
    const uint64_t before = backup.store.bytes_read;
    EXPECT_EQ(*backup.node.run(image.get("101500", {})), rows.at("102000"));
    EXPECT_LE(backup.store.bytes_read - before, most);
  }
  EXPECT_EQ(backup.fetched.value(), backup.store.bytes_read);
}

TEST(BackupCache, pages_of_a_scan_fetch_ever_further_ahead) {
  TestBackup backup;
  const TestBackup::Rows rows = numbered_rows(backup, 12'000, 1000);
  backup.write(rows);
  for (bool reverse : {false, true}) {
    BlockCache cache(backup.fetched, 8u << 20);
    CachedImage image(backup.folder, backup.image(1), cache);
    backup.store.gets = backup.store.bytes_read = 0;
    EXPECT_EQ(backup.node.run(image.scan({}, reverse, 100, 2500, {}))->size(), 3u);
    EXPECT_LT(backup.store.bytes_read, 80'000u);
    EXPECT_TRUE(*backup.scan(image, {}, reverse, 50) == rows);
    EXPECT_LT(backup.store.gets, 15u) << "of 180 blocks";
    EXPECT_LT(backup.store.bytes_read, 12'500'000u);
  }
}

runtime::Task<void> count_scanned(CachedImage* image, runtime::CancelToken cancel, size_t* count) {
  const KeySpan all;
  const Result<RowChunk> rows = co_await image->scan(all, true, 100, 10'000, cancel);
  EXPECT_TRUE(rows.ok() || rows.status().code() == StatusCode::kCancelled);
  if (rows.ok()) *count = rows->size();
}

TEST(BackupCache, a_task_that_is_cancelled_or_destroyed_harms_no_other) {
  TestBackup backup;
  backup.options = {200, 100, 1};
  backup.write(numbered_rows(backup, 20, 30));
  backup.write_log({{"100003", {{2, std::nullopt}}}}, 1, 2);
  backup.write_log({{"100004", {{3, std::nullopt}}}}, 2, 3);
  const Image merged_away = backup.image(2);
  backup.merge({backup.manifest.logs, 1});
  backup.sweep();
  size_t destroyed = 0, stopped = 0;
  for (int steps = 0; destroyed == 0; ++steps) {
    BlockCache cache(backup.fetched, 4000);
    CachedImage image(backup.folder, merged_away, cache);
    runtime::CancelSource cancel;
    size_t got = 0;
    runtime::TaskScope doomed(backup.node.executor()), scope(backup.node.executor());
    doomed.spawn(count_scanned(&image, {}, &destroyed));
    scope.spawn(count_scanned(&image, cancel.token(), &stopped));
    scope.spawn(count_scanned(&image, {}, &got));
    for (int i = 0; i < steps; ++i) backup.world.step();
    doomed.cancel_all();
    cancel.cancel(cancelled());
    backup.world.run_for(std::chrono::seconds(10));
    ASSERT_EQ(got, 19u);
  }
}

}  // namespace
}  // namespace quorate::backup
