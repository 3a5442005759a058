// What checkpoints leave in the store: how many entries, and how full the pages are.
#include <fmt/format.h>
#include <gtest/gtest.h>

#include "storage/engine_format.h"
#include "storage/recent_use.h"
#include "storage/sim/lmdb_checkpoint_disk.h"
#include "storage/testing/store_world.h"

namespace quorate::storage {
namespace {

class CheckpointSpaceTest : public ::testing::Test {
 protected:
  static constexpr RangeId kOwner{7};

  void open_on_lmdb() {
    s_.env = std::make_unique<runtime::SimNodeEnv>(s_.world, "n1");
    auto store = s_.env->run(LmdbCheckpointDisk::open(&s_.env->env(), lmdb_));
    ASSERT_TRUE(store.ok());
    store_ = store->get();
    auto engine = s_.env->run(Engine::open(s_.env->env(), s_.options, std::move(*store)));
    ASSERT_TRUE(engine.ok());
    s_.engine = std::move(*engine);
  }
  static Bytes key(int n) { return fmt::format("k{:07}", n); }
  // An empty value deletes the rows.
  void write(int first, int end, int step, uint64_t ts, const Bytes& value) {
    WriteBatch batch;
    for (int n = first; n < end; n += step) {
      if (value.empty())
        batch.delete_version(key(n), Timestamp(ts));
      else
        batch.put_version(key(n), Timestamp(ts), value);
    }
    s_.commit(kOwner, batch);
    ASSERT_TRUE(s_.checkpoint().ok());
  }
  size_t entries(char keyspace) {
    const auto reader = store_->read();
    const auto cursor = reader->cursor();
    size_t count = 0;
    for (bool more = cursor->seek(Bytes(1, keyspace)); more && cursor->key()[0] == keyspace;
         more = cursor->next())
      ++count;
    return count;
  }

  std::shared_ptr<LmdbCheckpointDisk> lmdb_ = std::make_shared<LmdbCheckpointDisk>();
  testing::StoreWorld s_{1};
  CheckpointStore* store_ = nullptr;
};

TEST_F(CheckpointSpaceTest, ascending_rows_fill_their_pages) {
  open_on_lmdb();
  constexpr int kRows = 4000, kRowBytes = 132;  // with the headers of LMDB and of the version
  write(9 * kRows, 9 * kRows + 1, 1, 5, "a later table");
  const uint64_t before = store_->used_bytes();
  for (int first = 0; first < kRows; first += 1000)
    write(first, first + 1000, 1, 5, Bytes(100, 'v'));
  EXPECT_EQ(entries(static_cast<char>(Keyspace::kRow)), kRows + 1);
  EXPECT_LT(store_->used_bytes() - before, kRows * kRowBytes * 13 / 10);
}

TEST_F(CheckpointSpaceTest, index_entries_take_little_more_than_their_headers_once_allowed) {
  constexpr int kRows = 20'000;
  bool allowed = false;
  s_.options.may_store_blocks = [&allowed] { return allowed; };
  open_on_lmdb();
  const auto bytes_a_row = [&](int first) {
    const uint64_t before = store_->used_bytes();
    write(first, first + kRows, 1, 5, "v");
    return (store_->used_bytes() - before) / kRows;
  };
  EXPECT_GT(bytes_a_row(0), 34);
  allowed = true;
  EXPECT_LT(bytes_a_row(kRows), 23);
}

// The keys of a block are put together in buffers, which must last as long as take() says.
TEST_F(CheckpointSpaceTest, a_scan_of_blocks_gives_each_live_row_once) {
  s_.options.may_store_blocks = [] { return true; };
  open_on_lmdb();
  write(0, 3000, 1, 5, "v");
  write(500, 1500, 1, 6, "");
  write(0, 3000, 70, 7, "");
  std::vector<Bytes> expected, seen;
  for (int n = 0; n < 3000; ++n)
    if (n % 70 != 0 && (n < 500 || n >= 1500)) expected.push_back(key(n));
  const auto view = s_.engine->view();
  const auto rows = view->rows({.span = KeySpan::all(), .ts = Timestamp(9)});
  for (RowRef some[256]; rows->valid();)
    for (const RowRef& row : std::span(some, rows->take(some))) seen.emplace_back(row.key);
  EXPECT_TRUE(rows->status().ok());
  EXPECT_TRUE(seen == expected);
}

// A count would find the rows' own bytes. The estimate that replaces it includes their headers.
TEST_F(CheckpointSpaceTest, the_size_of_a_span_is_counted_only_among_few_tombstones) {
  open_on_lmdb();
  write(0, 10, 1, 5, "v");
  const uint64_t counted = 10 * (key(0).size() + 1);
  write(10, 4000, 1, 5, "");
  EXPECT_EQ(s_.engine->span_stats(KeySpan::all()).bytes, counted);
  write(4000, 4200, 1, 5, "");
  const SpanStats estimated = s_.engine->span_stats(KeySpan::all());
  EXPECT_EQ(estimated.rows, 10);
  EXPECT_GT(estimated.bytes, counted);
}

TEST_F(CheckpointSpaceTest, an_idle_store_removes_its_spare_log_segments) {
  ASSERT_TRUE(s_.open().ok());
  const auto segments = [this] {
    return s_.env->run(s_.env->env().disk->list("store/log"))->size();
  };
  for (int round = 0; round < 30; ++round) write(0, 100, 1, 5 + round, Bytes(200, 'v'));
  const LogIndex last = s_.log().last_index(kOwner);
  s_.log().truncate_prefix(kOwner, last, Term(1));
  for (int round = 0; round < 3; ++round) write(0, 1, 1, 50 + round, "v");
  s_.world.run_for(std::chrono::seconds(1));
  EXPECT_GT(segments(), 4);
  s_.world.run_for(2 * RecentUse::kPeriod);
  write(0, 1, 1, 60, "v");
  s_.world.run_for(std::chrono::seconds(1));
  EXPECT_LE(segments(), 3);
}

TEST_F(CheckpointSpaceTest, a_deleted_row_has_one_entry_of_history_and_then_goes_whole) {
  open_on_lmdb();
  write(0, 3000, 2, 5, Bytes(60, 'v'));
  // Every second of these rows was never stored.
  write(0, 3000, 1, 8, "");
  EXPECT_EQ(entries(kHistory), 3000);
  const auto old = s_.engine->view()->get(key(2), Timestamp(7));
  EXPECT_TRUE(old.ok() && old->has_value() && !(*old)->deleted);
  s_.engine->set_gc_threshold(KeySpan::all(), Timestamp(9));
  for (int round = 0; round < 10; ++round) write(5000, 5001, 1, 10, "stays");
  EXPECT_EQ(entries(kHistory), 0);
  EXPECT_EQ(entries(static_cast<char>(Keyspace::kRow)), 1);
}

}  // namespace
}  // namespace quorate::storage
