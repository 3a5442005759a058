// What could go wrong: the counts drift from the rows, memory and the checkpoint disagree, or a
// transaction's cost grows with the store.
#include "storage/span_statistics.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include "runtime/sim/sim_env.h"
#include "storage/engine_format.h"
#include "storage/sim/map_checkpoint_store.h"

namespace quorate::storage {
namespace {

class BucketTest : public ::testing::Test {
 protected:
  static Bytes key(uint64_t n) { return fmt::format("k{:07}", n); }

  // One transaction; gives the number of buckets that it changed.
  size_t edit(const std::function<void(CheckpointWriter&, BucketEditor&)>& work) {
    BucketEditor editor(buckets_, true);
    const Status written = env_.run(store_->write([&](CheckpointWriter& w) {
      work(w, editor);
      return editor.finish(w);
    }));
    EXPECT_TRUE(written.ok());
    const BucketChanges changes = editor.take();
    apply_changes(changes, buckets_);
    return changes.size();
  }
  // Without bytes it is removed.
  void set_row(CheckpointWriter& w, BucketEditor* editor, uint64_t n, size_t bytes) {
    const Bytes stored = "d" + key(n);
    if (const auto old = w.get(stored); old && editor != nullptr) editor->remove(stored, *old);
    ASSERT_TRUE(w.remove(stored).ok());
    sizes_.erase(key(n));
    if (bytes == 0) return;
    Bytes value;
    encode_version(key(n), {Timestamp(1), false, Bytes(bytes, 'v')}, value);
    ASSERT_TRUE(w.put(stored, value).ok());
    if (editor != nullptr) editor->add(stored, value);
    sizes_[key(n)] = key(n).size() + value.size();
  }
  void expect_true_counts() {
    Buckets stored, counted;
    ASSERT_TRUE(load_buckets(*store_->read(), stored).ok());
    for (const auto& [start, bucket] : buckets_) counted[start];
    for (const auto& [row, bytes] : sizes_) {
      Bucket& bucket = std::prev(counted.upper_bound(row))->second;
      bucket = {bucket.bytes + bytes, bucket.rows + 1};
    }
    ASSERT_EQ(stored.size(), buckets_.size());
    for (const auto& [start, bucket] : buckets_) {
      ASSERT_EQ(std::pair(bucket.bytes, bucket.rows),
                std::pair(counted[start].bytes, counted[start].rows));
      ASSERT_EQ(bucket.bytes, stored.at(start).bytes);
      ASSERT_LE(bucket.bytes, 3 * kBucketBytes);
      ASSERT_TRUE(start.empty() || bucket.bytes > kBucketBytes / 8);
    }
  }

  runtime::SimWorld world_{1};
  runtime::SimNodeEnv env_{world_, "n1"};
  std::unique_ptr<CheckpointStore> store_ =
      make_map_checkpoint_store(env_.env(), std::make_shared<MapCheckpointDisk>());
  Buckets buckets_{{Bytes(), Bucket()}};
  std::map<Bytes, uint64_t> sizes_;
};

TEST_F(BucketTest, counts_follow_rows_that_come_and_go_in_spans) {
  runtime::Random random(1);
  size_t most = 0;
  for (int round = 0; round < 150; ++round) {
    edit([&](CheckpointWriter& w, BucketEditor& editor) {
      for (uint64_t spans = 1 + random.below(3); spans > 0; --spans) {
        const uint64_t from = random.below(400), to = from + random.below(120);
        const bool recounts = random.chance(0.3), removes = random.chance(0.45);
        for (uint64_t n = from; n <= to; ++n)
          set_row(w, recounts ? nullptr : &editor, n, removes ? 0 : random.below(60'000));
        if (recounts) editor.recount({key(from), key(to + 1)});
      }
    });
    ASSERT_NO_FATAL_FAILURE(expect_true_counts()) << round;
    most = std::max(most, buckets_.size());
  }
  EXPECT_GT(most, 10u);
}

TEST_F(BucketTest, a_transaction_holds_only_the_buckets_that_it_changes) {
  for (uint64_t n = 0; n < 1'000'000; ++n)
    buckets_.emplace_hint(buckets_.end(), key(n), Bucket{4u << 20, 100});
  EXPECT_EQ(bucket_bytes(buckets_), 8u << 20);
  const size_t changed = edit([&](CheckpointWriter& w, BucketEditor& editor) {
    for (const uint64_t n : {7, 500'000, 999'999}) set_row(w, &editor, n, 100);
  });
  EXPECT_EQ(changed, 3u);
  EXPECT_EQ(buckets_.at(key(500'000)).rows, 101u);
}

}  // namespace
}  // namespace quorate::storage
