// One thread applies entries while three others read, as the store reactor and session reactors do.
// Worth most under ThreadSanitizer.
#include <fmt/format.h>
#include <gtest/gtest.h>

#include <atomic>
#include <shared_mutex>
#include <thread>

#include "runtime/beside_readers.h"
#include "runtime/store_lock.h"
#include "storage/testing/store_world.h"

namespace quorate::storage {
namespace {

// The writer does not take the lock back before some reader has come in, so that they do overlap.
class TestStoreLock final : public runtime::StoreLock, public runtime::ReaderGate {
 public:
  TestStoreLock() { mutex_.lock(); }
  void let_readers_in() override {
    const uint64_t before = entered_.load();
    mutex_.unlock();
    open_ = true;
    while (entered_.load() == before) std::this_thread::yield();
  }
  void keep_readers_out() override {
    open_ = false;
    mutex_.lock();
  }
  void end() { mutex_.unlock(); }

 private:
  bool enter(Patience) override {
    if (!open_ || !mutex_.try_lock_shared()) return false;
    ++entered_;
    return true;
  }
  void leave() override { mutex_.unlock_shared(); }

  std::shared_mutex mutex_;
  std::atomic<bool> open_{false};
  std::atomic<uint64_t> entered_{0};
};

// Entry n sets "head" to n, adds the rows of generation n, and deletes those of the one before. Rows
// of all generations lie among each other, so that new ones cut the spans of deleted ones.
constexpr uint64_t kGenerations = 40, kGenerationRows = 100;
Bytes generation_key(uint64_t generation, uint64_t row) {
  return fmt::format("row {:03} {:03}", row / 10, (generation * 17 % kGenerations) * 10 + row % 10);
}

WriteBatch generation_entry(uint64_t n) {
  WriteBatch batch;
  batch.remove(Keyspace::kTxnRecord, std::to_string(n - 1));
  batch.put_version("head", Timestamp(n), std::to_string(n));
  for (uint64_t row = 0; row < kGenerationRows; ++row) {
    batch.put_version(generation_key(n, row), Timestamp(n), std::to_string(n));
    if (n > 1) batch.delete_version(generation_key(n - 1, row), Timestamp(n));
  }
  batch.put(Keyspace::kTxnRecord, std::to_string(n), "record");
  return batch;
}

void expect_one_whole_generation(Engine& engine) {
  ReadView& view = engine.view_now();
  const Bytes head((*view.newest("head"))->value);
  const uint64_t n = std::stoull(head);
  for (uint64_t row = 0; row < kGenerationRows; ++row)
    EXPECT_EQ((*view.newest(generation_key(n, row))).value_or(Version()).value, head);
  EXPECT_TRUE(view.plain(Keyspace::kTxnRecord, head)->has_value());
  EXPECT_FALSE(view.plain(Keyspace::kTxnRecord, std::to_string(n + 1))->has_value());
  EXPECT_FALSE(view.plain(Keyspace::kTxnRecord, std::to_string(n - 1))->has_value());
  for (const bool reverse : {false, true}) {
    RowIteratorOptions options;
    options.span = KeySpan::prefix("row");
    options.ts = Timestamp::max();
    options.reverse = reverse;
    uint64_t count = 0;
    for (auto rows = view.rows(options); rows->valid(); rows->next(), ++count)
      EXPECT_EQ(rows->value(), head) << rows->key();
    EXPECT_EQ(count, kGenerationRows);
  }
  EXPECT_GT(engine.span_stats(KeySpan::prefix("row")).rows, 0u);
}

TEST(BesideReaders, see_whole_entries_while_the_memtable_grows) {
  constexpr runtime::CoreId kReaders = 3;
  EngineOptions options = testing::StoreWorld::small_options();
  options.session_reactors = kReaders;
  options.memtable_bytes = 64u << 20;
  options.dead_span_rows = 4;
  testing::StoreWorld store(1, options);
  ASSERT_TRUE(store.open().ok());
  store.commit(RangeId(1), generation_entry(1));

  TestStoreLock lock;
  std::atomic<bool> done{false};
  std::vector<std::thread> readers;
  for (runtime::CoreId core = 1; core <= kReaders; ++core) {
    readers.emplace_back([&, core] {
      const runtime::RunningOn running(core);
      for (; !done; std::this_thread::yield()) {
        if (const runtime::StoreLock::Hold hold = lock.try_hold())
          expect_one_whole_generation(*store.engine);
      }
    });
  }
  runtime::set_closed_gate(&lock);
  for (uint64_t n = 2; n <= kGenerations; ++n) {
    store.commit(RangeId(1), generation_entry(n));
    const runtime::BesideReaders between_steps;  // only now do scans note spans of deleted rows
  }
  runtime::set_closed_gate(nullptr);
  done = true;
  for (std::thread& reader : readers) reader.join();
  lock.end();
  expect_one_whole_generation(*store.engine);
}

TEST(BesideReaders, come_in_for_removed_records_and_may_not_walk_them) {
  struct CountingGate final : runtime::ReaderGate {
    void let_readers_in() override { ++openings; }
    void keep_readers_out() override {}
    int openings = 0;
  } gate;
  EngineOptions options = testing::StoreWorld::small_options();
  options.session_reactors = 1;
  testing::StoreWorld store(1, options);
  ASSERT_TRUE(store.open().ok());
  const auto openings_for = [&](Keyspace keyspace) {
    WriteBatch batch;
    batch.remove(keyspace, "key");
    runtime::set_closed_gate(&gate);
    store.commit(RangeId(1), batch);
    runtime::set_closed_gate(nullptr);
    return std::exchange(gate.openings, 0);
  };
  EXPECT_EQ(openings_for(Keyspace::kTxnRecord), 1);
  EXPECT_EQ(openings_for(Keyspace::kIntent), 0);

  ReadView& view = store.engine->view_now();
  const runtime::RunningOn running(1);
  EXPECT_FALSE(view.plains(Keyspace::kIntent, KeySpan::all())->valid());
  EXPECT_DEATH(view.plains(Keyspace::kTxnRecord, KeySpan::all()), "on_store_core");
}

}  // namespace
}  // namespace quorate::storage
