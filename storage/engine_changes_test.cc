// The search for changes against a model (safety: changes-complete). What could go wrong: a bucket is
// older than its rows, a version comes twice or from the wrong source, or nothing is ever skipped.
#include <fmt/format.h>
#include <gtest/gtest.h>

#include "runtime/sync.h"
#include "storage/changed_keys.h"
#include "storage/testing/store_world.h"

namespace quorate::storage {
namespace {

// A store, and all that was written to it.
class ModelledStore {
 public:
  static constexpr RangeId kRange{7};
  static constexpr uint64_t kKeys = 600;
  using Changes = std::vector<std::tuple<Bytes, uint64_t, size_t>>;  // key, time, size or 0

  explicit ModelledStore(uint64_t seed, PlantedBugs planted = {}) : random(seed) {
    EngineOptions options = testing::StoreWorld::small_options();
    options.checkpoint_rows = 16;
    options.planted = planted;
    options.may_store_times = [this] { return stores_times; };
    store = std::make_unique<testing::StoreWorld>(seed, options);
    EXPECT_TRUE(store->open().ok());
  }
  static Bytes key(uint64_t n) {
    return fmt::format("k{:04}", n) + Bytes(n % 37 == 5 ? 8'000 : 0, 'x');
  }

  // At `now`. Without bytes it is deleted.
  void write(uint64_t n, size_t bytes) {
    WriteBatch batch;
    if (bytes == 0)
      batch.delete_version(key(n), Timestamp(now));
    else
      batch.put_version(key(n), Timestamp(now), Bytes(bytes, 'v'));
    store->commit(kRange, batch);
    model_[key(n)][now] = bytes;
  }
  void fill() {
    for (uint64_t n = 0; n < kKeys; ++n) write(n, 6'000);
    EXPECT_TRUE(store->checkpoint().ok());
    ++now;
  }
  void restart() {
    ASSERT_TRUE(store->sync().ok());
    store->crash();
    ASSERT_TRUE(store->open().ok());
    ASSERT_TRUE(store->replay(kRange).ok());
  }
  void move_by_snapshot(bool in_place) {
    auto to = std::make_unique<testing::StoreWorld>(random.next(), store->options);
    ASSERT_TRUE(to->open().ok());
    to->commit(kRange, WriteBatch());
    const KeySpan span = KeySpan::prefix("k");
    auto reader = std::move(*store->env->run(store->engine->make_snapshot(kRange, span)));
    const auto writer = in_place ? to->engine->receive_in_place(kRange, span)
                                 : std::move(*to->env->run(to->engine->receive_snapshot()));
    for (Bytes chunk; !(chunk = *store->env->run(reader->next_chunk())).empty();)
      ASSERT_TRUE(to->env->run(writer->add_chunk(chunk)).ok());
    ASSERT_TRUE(to->env->run(writer->install(kRange, span, LogIndex(40), Term(1))).ok());
    reader.reset();
    store = std::move(to);
  }

  Result<Changes> read(KeySpan span, uint64_t after, uint64_t upto, size_t share) {
    Changes out;
    for (steps = 1;; ++steps) {
      ChangedKeys found(span, share);
      RETURN_IF_ERROR(store->engine->find_changed(Timestamp(after), found));
      for (const Bytes& row : found.take()) {
        const auto take = [&](const Version& v) {
          EXPECT_EQ(v.deleted, v.value.empty());
          out.emplace_back(row, v.ts.packed, v.value.size());
          return true;
        };
        const Result<size_t> read =
            store->engine->read_versions(row, Timestamp(after), Timestamp(upto), take);
        RETURN_IF_ERROR(read.status());
      }
      if (found.span().end == span.end) return out;
      span.start = found.span().end;
    }
  }
  bool agrees(const KeySpan& span, uint64_t after, uint64_t upto, size_t share) {
    Changes expected;
    for (const auto& [row, versions] : model_) {
      for (const auto& [ts, bytes] : versions)
        if (span.contains(row) && ts > after && ts <= upto) expected.emplace_back(row, ts, bytes);
    }
    const Result<Changes> got = read(span, after, upto, share);
    return got.ok() && *got == expected;
  }
  // Of ten rows each, to find what was written at `now`.
  size_t steps_for_newest() {
    EXPECT_TRUE(agrees(KeySpan::all(), now - 1, now, 10));
    return steps;
  }

  runtime::Random random;
  bool stores_times = true;
  std::unique_ptr<testing::StoreWorld> store;
  uint64_t now = 1;
  size_t steps = 0;

 private:
  std::map<Bytes, std::map<uint64_t, size_t, std::greater<>>> model_;
};

void write_at_random(ModelledStore& s) {
  runtime::Random& random = s.random;
  const uint64_t from = random.chance(0.3) ? 3 : random.below(ModelledStore::kKeys);
  const uint64_t count = 1 + random.below(random.chance(0.15) ? 200 : 4);
  const bool deletes = random.chance(0.4);
  for (uint64_t n = from; n < from + count; ++n) s.write(n, deletes ? 0 : 1 + random.below(18'000));
  if (random.chance(0.3)) {
    EXPECT_TRUE(s.store->checkpoint().ok());
  }
  if (random.chance(0.2)) s.write(from, random.below(2));  // as an undone part does
  s.store->world.run_for(std::chrono::microseconds(random.below(5'000)));
}

bool changes_agree_with_model(uint64_t seed, PlantedBugs planted) {
  ModelledStore s(seed, planted);
  runtime::Random& random = s.random;
  s.stores_times = false;
  s.fill();
  for (uint64_t threshold = 0; s.now < 80; ++s.now) {
    s.stores_times = s.now > 15;
    write_at_random(s);
    if (random.chance(0.15)) threshold += random.below(s.now - threshold);
    s.store->engine->set_gc_threshold(KeySpan::prefix("k"), Timestamp(threshold));
    if (random.chance(0.07)) s.restart();
    if (random.chance(0.05)) s.move_by_snapshot(random.chance(0.5));
    const uint64_t from = random.below(ModelledStore::kKeys);
    const KeySpan part{ModelledStore::key(from), ModelledStore::key(from + 1 + random.below(300))};
    const uint64_t after = threshold + random.below(s.now - threshold);
    if (!s.agrees(KeySpan::all(), s.now - 1, s.now, 1 + random.below(50)) ||
        !s.agrees(KeySpan::all(), after, s.now, 256) ||
        !s.agrees(part, after, after + random.below(20), 1 + random.below(8)))
      return false;
  }
  return true;
}

TEST(StoredChanges, agree_with_a_model_over_checkpoints_restarts_and_snapshots) {
  for (uint64_t seed = 1; seed <= 8; ++seed)
    EXPECT_TRUE(changes_agree_with_model(seed, {})) << seed;
}

#ifdef QUORATE_PLANTED_BUGS
TEST(StoredChanges, the_model_finds_a_bucket_that_misses_a_deletion) {
  const PlantedBugs planted = PlantedBugs::only("bucket_misses_deletion");
  EXPECT_FALSE(changes_agree_with_model(1, planted));
}
#endif

TEST(StoredChanges, old_buckets_are_skipped_after_a_restart_and_a_move) {
  ModelledStore s(1);
  s.fill();
  EXPECT_EQ(s.steps_for_newest(), 1u);
  s.write(300, 0);
  ASSERT_TRUE(s.store->checkpoint().ok());
  s.restart();
  EXPECT_LT(s.steps_for_newest(), 20u);
  for (const bool in_place : {false, true}) {
    s.move_by_snapshot(in_place);
    EXPECT_LT(s.steps_for_newest(), 20u);
  }
}

TEST(StoredChanges, buckets_of_an_older_release_are_read_until_they_have_times) {
  ModelledStore s(1);
  s.stores_times = false;
  s.fill();
  s.restart();
  EXPECT_GE(s.steps_for_newest(), ModelledStore::kKeys / 10);
  s.stores_times = true;
  ASSERT_TRUE(s.store->checkpoint().ok());
  EXPECT_LE(s.steps_for_newest(), 2u);
}

TEST(StoredChanges, the_bytes_of_a_bucket_are_frozen) {
  ModelledStore s(1);
  for (const bool with_time : {false, true}) {
    s.stores_times = with_time;
    s.write(1, 2);
    ASSERT_TRUE(s.store->checkpoint().ok());
    EXPECT_EQ(to_hex(*s.store->checkpoint_disk->synced->rows.at("ms")),
              with_time ? "140101000000000000009ff19f800f" : "1401");
  }
}

void set_stored_byte(ModelledStore& s, const Bytes& key, size_t offset, char to) {
  auto& stored = s.store->checkpoint_disk->synced->rows.at(key);
  Bytes damaged = *stored;
  damaged[offset] = to;
  stored = testing::shared_bytes(damaged);
}

TEST(StoredChanges, a_damaged_timestamp_does_not_hide_a_change) {
  for (const size_t bytes : {2, 20'000, 1'100'000}) {
    ModelledStore s(1);
    s.now = 9;
    s.write(1, bytes);
    ASSERT_TRUE(s.store->checkpoint().ok());
    set_stored_byte(s, "d" + ModelledStore::key(1), 5, 1);
    // With the largest row, this has the bucket counted anew.
    s.write(2, 100'000);
    ASSERT_TRUE(s.store->checkpoint().ok());
    EXPECT_EQ(s.read(KeySpan::all(), 5, 9, 10).status().code(), StatusCode::kCorruption) << bytes;
  }
}

TEST(StoredChanges, a_damaged_time_of_a_bucket_does_not_hide_a_change) {
  ModelledStore s(1);
  s.now = 9;
  s.write(1, 2);
  ASSERT_TRUE(s.store->checkpoint().ok());
  set_stored_byte(s, "ms", 2, 1);
  s.restart();
  EXPECT_EQ(s.read(KeySpan::all(), 5, 9, 10)->size(), 1u);
}

}  // namespace
}  // namespace quorate::storage
