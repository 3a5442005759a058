// Local reads never wait, so a scan over many prefixes could keep its reactor to itself.
#include "txn/read/interleaved_reads.h"

#include <gtest/gtest.h>

#include "base/ordered_encoding.h"
#include "runtime/sync.h"
#include "txn/testing/map_client.h"

namespace quorate::txn {
namespace {

runtime::Task<void> count_turns(runtime::Executor* executor, int* turns) {
  for (;; ++*turns) co_await runtime::yield(*executor);
}

TEST(InterleavedReads, a_scan_past_the_prefixes_of_another_table_lets_others_run) {
  const uint32_t group = range::keys::group_number("g", range::keys::PrefixType::kInteger);
  const auto index_of = [group](uint32_t table) {
    return range::keys::interleaved_index_prefix(TableId(table), IndexId(1), group);
  };
  MapClient client;
  const auto txn = client.begin({});
  txn->begin_statement();
  for (int64_t prefix = 0; prefix < 2000; ++prefix) {
    Bytes key = index_of(16384) + '\x01';
    put_ordered_i64(prefix, key);
    ASSERT_TRUE(txn->put(range::keys::stored_key(key), "v", range::kAllColumns, {}).ok());
  }
  txn->begin_statement();

  int turns = 0;
  runtime::TaskScope others(client.executor());
  others.spawn(count_turns(&client.executor(), &turns));
  ScanOptions options;
  options.span = KeySpan::prefix(index_of(16385));
  KeySpan rest;
  uint32_t sections = 0;
  const Result<range::RowSet> rows = run_task(
      client.executor(),
      scan_interleaved(txn.get(), std::move(options), &rest, &client.executor(), &sections, {}));
  ASSERT_TRUE(rows.ok());
  EXPECT_EQ(rows->size(), 0u);
  EXPECT_GE(sections, 2000u);
  // Unlike a store, this client yields once in each read, and a section takes two.
  EXPECT_GE(turns, 2 * static_cast<int>(sections) + 20);
}

}  // namespace
}  // namespace quorate::txn
