// Logs give each moment back, however they are merged, and at a bounded cost.
#include <gtest/gtest.h>

#include "backup/format/testing/test_backup.h"
#include "base/limits.h"

namespace quorate::backup {
namespace {

using Rows = TestBackup::Rows;
using Versions = TestBackup::Versions;

// Layers, logs, gaps and merges by chance.
struct DrawnHistory {
  explicit DrawnHistory(uint64_t seed, PlantedBugs planted = {})
      : random(seed), backup(seed % 4 == 0 ? Passphrase("p") : std::nullopt, seed) {
    backup.folder = Folder(backup.node.env(), backup.store, backup.folder.key(), planted);
    change_rows();
    add_layer(now());
    const MergeWidths widths{2 + random.below(3), 2 + random.below(2), 2 + random.below(2)};
    for (int round = 0; round < 25; ++round) {
      backup.options = {64u << random.below(8), 8u << random.below(12), 1u << random.below(12)};
      const std::optional<LogMerge> merge = choose_merge(backup.manifest, widths);
      const uint64_t after = now(), last_layer = backup.manifest.layers.back().as_of.packed;
      const Versions versions = change_rows();
      if (random.chance(0.95)) {
        backup.write_log(versions, after, now());
        for (uint64_t time = after + 1; time <= now(); ++time) logged.insert(time);
      }
      if (random.chance(0.15))
        add_layer(now() - random.below(std::min<uint64_t>(now() - last_layer, 6)));
      if (merge) backup.merge(*merge);
    }
    backup.sweep();
    CHECK(backup.open().ok());
  }

  uint64_t now() const { return moments.size() - 1; }

  Versions change_rows() {
    Versions versions;
    const uint64_t most = 1 << random.below(7);
    for (int ticks = 1 + random.below(3); ticks > 0; --ticks) {
      Rows& rows = moments.emplace_back(Rows(moments.back()));
      for (int n = random.below(most); n > 0; --n) {
        const Bytes key = drawn_key(random);
        rows.erase(key);
        std::optional<Bytes>& value = versions[key][now()] = std::nullopt;
        if (random.chance(0.6)) value = rows[key] = Bytes(random.below(90), 'a' + now() % 26);
      }
    }
    return versions;
  }

  void add_layer(uint64_t time) {
    const bool full = layers.empty() || random.chance(0.3);
    backup.write(moments[time], full ? nullptr : &moments[*layers.rbegin()], time);
    layers.insert(time);
  }

  bool restorable(uint64_t time) const {
    return layers.contains(time) || (logged.contains(time) && restorable(time - 1));
  }

  runtime::Random random;
  TestBackup backup;
  std::vector<Rows> moments = std::vector<Rows>(1);  // by time
  std::set<uint64_t> layers, logged;
};

void expect_moment(DrawnHistory& history, const Image& image, BlockCache& cache) {
  TestBackup& backup = history.backup;
  runtime::Random& random = history.random;
  Rows rows = history.moments[image.as_of.packed];
  CachedImage cached(backup.folder, image, cache);
  const Bytes key = drawn_key(random);
  ASSERT_EQ(*backup.node.run(cached.get(key, {})),
            rows.contains(key) ? std::optional(rows[key]) : std::nullopt);
  KeySpan span;
  if (random.chance(0.6)) span = {drawn_key(random), drawn_key(random)};
  std::erase_if(rows, [&](auto& row) { return !span.contains(row.first); });
  ASSERT_EQ(*backup.read(image, span), rows);
  for (bool reverse : {true, false})
    ASSERT_EQ(*backup.scan(cached, span, reverse, 1 + random.below(100)), rows) << reverse;
  const auto cuts = backup.node.run(cut_points(backup.folder, image, span, random.below(999), {}));
  Bytes previous = span.start;
  for (const Bytes& cut : *cuts)
    ASSERT_TRUE(span.contains(cut) && std::exchange(previous, cut) < cut);
}

TEST(BackupLogs, each_moment_of_a_random_history_equals_a_map) {
  int bundles = 0, gaps = 0;
  for (uint64_t seed = 1; seed <= 24; ++seed) {
    DrawnHistory history(seed);
    TestBackup& backup = history.backup;
    const size_t capacity = 1000u << history.random.below(12);
    BlockCache cache(backup.fetched, capacity);
    const std::vector<Interval> intervals = restorable_intervals(backup.manifest);
    for (uint64_t time = 1, newest = 0; time <= history.now() + 1; ++time) {
      SCOPED_TRACE(testing::Message() << "seed " << seed << ", time " << time);
      if (history.restorable(time)) newest = time;
      const auto has_time = [&](const Interval& i) {
        return i.from.packed <= time && time <= i.to.packed;
      };
      ASSERT_EQ(std::ranges::count_if(intervals, has_time), newest == time);
      const std::optional<Image> image = image_at(backup.manifest, Timestamp(time));
      ASSERT_EQ(image ? image->as_of.packed : 0, newest);
      if (newest == time) expect_moment(history, *image, cache);
      ASSERT_FALSE(HasFailure());
      ASSERT_LE(cache.bytes(), capacity);
    }
    auto unseen = backup.store.objects;
    uint64_t bytes = 0;
    for (const CheckedObject& object : backup.check(seed % 2 == 0)) {
      EXPECT_TRUE(object.problem.ok() && unseen.erase(object.name) == 1);
      bytes += object.bytes;
    }
    EXPECT_EQ(bytes, stored_bytes(backup.manifest));
    EXPECT_EQ(unseen.size(), 1 + backup.manifest.number) << "the key and the manifests";
    bundles += std::ranges::count(backup.manifest.logs, kBundleLevel, &Log::level);
    gaps += intervals.size() - 1;
  }
  EXPECT_GT(std::min(bundles, gaps), 5);
}

#ifdef QUORATE_PLANTED_BUGS
TEST(BackupPlant, merge_drops_versions_changes_the_past) {
  DrawnHistory history(1, PlantedBugs::only("merge_drops_versions"));
  int wrong = 0;
  for (uint64_t time : history.logged) {
    const Image image = history.backup.image(time);
    wrong += *history.backup.read(image) != history.moments[image.as_of.packed];
  }
  EXPECT_GT(wrong, 0);
}
#endif

Versions versions_at(const Rows& rows, uint64_t time) {
  Versions versions;
  for (const auto& [key, value] : rows) versions[key][time] = value;
  return versions;
}

TEST(BackupLogs, readers_go_on_after_a_merge_and_tell_of_an_expiry) {
  TestBackup backup;
  backup.write({});
  const Rows rows = numbered_rows(backup, 6000, 1000);
  backup.write_log(versions_at(rows, 2), 1, 2);
  backup.write_log({{"105999", {{3, std::nullopt}}}}, 2, 3);
  const Image image = backup.image(2);
  Reader reader(backup.folder, image, {}, {});
  const size_t first = backup.node.run(reader.next())->size();
  Checker checker(backup.folder, backup.manifest);
  backup.merge({backup.manifest.logs, 1});
  backup.sweep();

  EXPECT_TRUE(*backup.read(reader) == Rows(std::next(rows.begin(), first), rows.end()));
  EXPECT_EQ(backup.node.run(cut_points(backup.folder, image, {}, 1'100'000, {}))->size(), 5u);
  BlockCache cache(backup.fetched);
  CachedImage cached(backup.folder, image, cache);
  EXPECT_EQ(*backup.node.run(cached.get("105999", {})), rows.at("105999"));
  for (const CheckedObject& object : backup.check())
    EXPECT_EQ(backup.node.run(checker.next({}))->value().name, object.name);

  const LogMerge late{backup.manifest.logs, 2};
  backup.write({}, nullptr, 3);
  expire_layers(backup.manifest, 0, Timestamp(3));
  backup.sweep();
  EXPECT_FALSE(apply_merge(backup.manifest, late, {}, Timestamp(3)));
  const Status expired = backup.node.run(cached.get("100000", {})).status();
  EXPECT_EQ(expired.sqlstate(), sqlstate::kDataCorrupted);
  EXPECT_EQ(expired.fields().detail, "The moment that is being read has expired.");
}

TEST(BackupLogs, a_hundred_logs_share_what_is_fetched_ahead) {
  TestBackup backup;
  backup.write({});
  Rows rows = numbered_rows(backup, 100, 4000);
  rows["0"] = format::random_bytes(backup.node.env(), 300'000);  // only the newest is fetched
  for (uint64_t time = 2; time <= 101; ++time)
    backup.write_log(versions_at(rows, time), time - 1, time);
  Reader reader(backup.folder, backup.image(101), {}, {});
  EXPECT_TRUE(backup.node.run(reader.next())->value(0) == rows["0"]);
  backup.world.run_for(std::chrono::seconds(10));
  EXPECT_LT(backup.store.bytes_read, 17'000'000u);
  EXPECT_EQ(backup.read(reader)->size(), 100u);
}

TEST(BackupLogs, take_the_longest_keys_and_large_values) {
  TestBackup backup;
  backup.write({});
  Rows rows[4];
  for (uint64_t time : {2, 3}) {
    for (char c : {'\0', 'k'}) rows[time][Bytes(limits::kKeyBytesMax, c)] = Bytes(time << 20, c);
    backup.write_log(versions_at(rows[time], time), time - 1, time);
  }
  backup.merge({backup.manifest.logs, 1});
  EXPECT_LT(backup.node.run(backup.folder.encode(backup.manifest))->size(), 600u);
  BlockCache cache(backup.fetched);
  for (uint64_t time : {2, 3}) {
    EXPECT_TRUE(*backup.read(backup.image(time)) == rows[time]);
    CachedImage cached(backup.folder, backup.image(time), cache);
    EXPECT_TRUE(*backup.scan(cached, {}, true, 1) == rows[time]);
  }
}

TEST(BackupLogs, a_writer_refuses_wrong_times) {
  TestBackup backup;
  for (uint64_t second : {2, 3, 5, 6}) {
    for (uint64_t upto : {4, 9}) {
      LogWriter writer(backup.folder, new_layer_id(backup.node.env()));
      writer.add("a", Timestamp(5), "1");
      writer.add("a", Timestamp(second), "2");
      EXPECT_EQ(backup.node.run(writer.finish(Timestamp(2), Timestamp(upto), 4, {})).ok(),
                second == 3 && upto == 9);
    }
  }
}

// Only the manifest: each log has the same object. The last days are idle.
TEST(BackupLogs, weeks_of_logs_leave_the_manifest_small) {
  constexpr uint64_t kSecond = 1'000'000, kDay = 86'400 * kSecond;
  TestBackup backup;
  backup.write({{"a", "1"}});
  backup.write_log({{Bytes(40, 'k'), {{2, "2"}}}}, 1, 2);
  Manifest& manifest = backup.manifest;
  const ObjectRef root = manifest.logs[0].root;
  size_t largest = 0, most_read = 0;
  for (uint64_t micros = 5 * kSecond; micros <= 42 * kDay;) {
    const bool busy = micros < 21 * kDay;
    const Timestamp now = Timestamp::from_micros(micros);
    append_log(manifest, {new_layer_id(backup.node.env()), manifest.logs.back().upto, now, 4, 0,
                          busy ? root : ObjectRef()});
    micros += (busy ? 5 : 3600) * kSecond;
    if (now.micros() % (300 * kSecond) != 0) continue;
    if (now.micros() % kDay == 0) {
      largest = std::max(largest, backup.node.run(backup.folder.encode(manifest))->size());
      most_read = std::max(most_read, backup.image(now.packed).logs.size());
      Layer layer = manifest.layers.back();
      layer.kind = now.micros() % (7 * kDay) == 0 ? LayerKind::kFull : LayerKind::kIncremental;
      layer.after = std::exchange(layer.as_of, now.prev());
      manifest.layers.push_back(layer);
      expire_layers(manifest, 14 * kDay, now);
      const std::vector<Interval> intervals = restorable_intervals(manifest);
      ASSERT_TRUE(intervals.size() == 1 && intervals[0].to == now);
      ASSERT_GE(now.micros() - intervals[0].from.micros(), std::min(now.micros(), 14 * kDay));
    }
    while (const std::optional<LogMerge> merge = choose_merge(manifest)) {
      Log log{new_layer_id(backup.node.env()), merge->logs[0].after, {}, 4, merge->level};
      for (const Log& part : merge->logs) {
        if (log.level == kBundleLevel) log.parts.push_back(part.id);
        if (log.level == kBundleLevel || !part.empty()) log.root = root;
      }
      ASSERT_TRUE(apply_merge(manifest, *merge, log, now));
    }
    forget_dropped_layers(manifest, now);
  }
  EXPECT_LT(largest, 45'000u);
  EXPECT_LT(most_read, 100u);
  EXPECT_TRUE(std::ranges::all_of(manifest.logs, &Log::empty)) << "old versions have expired";
}

}  // namespace
}  // namespace quorate::backup
