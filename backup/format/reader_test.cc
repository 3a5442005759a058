// What is written is what is read, at a bounded cost.
#include <gtest/gtest.h>

#include "backup/format/names.h"
#include "backup/format/testing/test_backup.h"
#include "base/limits.h"

namespace quorate::backup {
namespace {

using Rows = TestBackup::Rows;

TEST(BackupReader, random_layers_equal_a_map) {
  for (uint64_t seed = 1; seed <= 60; ++seed) {
    SCOPED_TRACE(seed);
    runtime::Random random(seed);
    TestBackup backup(seed % 2 ? Passphrase("p") : std::nullopt, seed);
    std::vector<Rows> layers;
    for (Rows rows; layers.size() < 6; layers.push_back(rows)) {
      backup.options = {1u << random.below(12), 1u << random.below(9), 1u << random.below(12)};
      for (int n = random.below(1 << random.below(9)); n > 0; --n)
        rows[drawn_key(random)] = Bytes(random.below(1 << random.below(9)), 'a' + n % 26);
      const KeySpan deleted{drawn_key(random), drawn_key(random)};
      std::erase_if(rows, [&](auto& row) { return deleted.contains(row.first); });
      backup.write(rows, layers.empty() || random.chance(0.15) ? nullptr : &layers.back());
    }
    ASSERT_TRUE(backup.open().ok());
    uint64_t stored = 0;
    for (size_t i = 0; i < layers.size(); ++i) {
      ASSERT_EQ(*backup.read(i), layers[i]);
      EXPECT_EQ(backup.manifest.layers[i].root.totals.rows, layers[i].size());
      stored += backup.manifest.layers[i].stored_bytes();
      for (int n = 0; n < 5; ++n) {
        const KeySpan span{drawn_key(random), drawn_key(random)};
        Rows inside = layers[i];
        std::erase_if(inside, [&](auto& row) { return !span.contains(row.first); });
        ASSERT_EQ(*backup.read(i, span), inside);
        const auto cuts = backup.node.run(
            cut_points(backup.folder, backup.image(i + 1), span, random.below(500), {}));
        Bytes previous = span.start;
        for (const Bytes& cut : *cuts)
          EXPECT_TRUE(inside.contains(cut) && std::exchange(previous, cut) < cut);
      }
    }
    // A check meets each object once, however often it is resumed.
    auto unseen = backup.store.objects;
    for (const CheckedObject& object : backup.check(seed % 3 == 0)) {
      EXPECT_TRUE(object.problem.ok());
      EXPECT_EQ(object.bytes, unseen.at(object.name).size());
      unseen.erase(object.name);
      stored -= object.bytes;
    }
    EXPECT_EQ(stored, 0u);
    EXPECT_EQ(unseen.size(), 1 + layers.size()) << "the key and the manifests";
  }
}

TEST(BackupReader, fetches_little_more_than_it_gives) {
  TestBackup backup("p");
  const Rows rows = numbered_rows(backup, 20'000, 1000);
  backup.write(rows);
  backup.write(rows, &rows);
  EXPECT_EQ(backup.check().size(), 3u + 2u);
  EXPECT_LT(backup.manifest.layers[1].stored_bytes(), 20'000u);
  EXPECT_TRUE(*backup.read(1) == rows);
  const Image image = backup.image(2);

  backup.store.bytes_read = 0;
  EXPECT_EQ(backup.read(1, KeySpan::point("112345"))->size(), 1u);
  EXPECT_LT(std::exchange(backup.store.bytes_read, 0), 100'000u);

  const auto cuts = *backup.node.run(cut_points(backup.folder, image, {}, 4'000'000, {}));
  EXPECT_EQ(cuts, (std::vector<Bytes>{"104170", "108340", "112510", "116680"}));
  EXPECT_LT(std::exchange(backup.store.bytes_read, 0), 1000u);

  runtime::CancelSource cancel;
  Reader reader(backup.folder, image, {}, cancel.token());
  EXPECT_LT(backup.node.run(reader.next())->bytes(), 300'000u);
  backup.world.run_for(std::chrono::seconds(10));
  EXPECT_NEAR(backup.store.bytes_read, 4'000'000, 500'000);
  cancel.cancel(cancelled());
  EXPECT_EQ(backup.node.run(reader.next()).status().code(), StatusCode::kCancelled);
}

TEST(BackupReader, takes_the_largest_value_and_fetches_it_only_if_needed) {
  TestBackup backup("p");
  Rows rows{{"a", "1"}, {"c", "3"}};
  rows["b"] = format::random_bytes(backup.node.env(), limits::kValueBytesMax);
  backup.write(rows);
  EXPECT_TRUE(*backup.read(0) == rows);
  rows.erase("b");
  backup.write(rows, &rows);
  backup.store.bytes_read = 0;
  EXPECT_EQ(*backup.read(1), rows);
  EXPECT_LT(backup.store.bytes_read, 2000u);
}

TEST(BackupReader, takes_the_longest_keys) {
  for (size_t object_bytes : {1, 16 << 20}) {  // they fill lists, or indexes of blocks
    TestBackup backup;
    backup.options = {.object_bytes = object_bytes, .block_bytes = 1};
    Rows rows;
    for (int i = 100; i < 300; ++i) rows[Bytes(limits::kKeyBytesMax, 'k') + std::to_string(i)];
    backup.write(rows);
    EXPECT_TRUE(*backup.read(0) == rows);
    EXPECT_LT(backup.node.run(backup.folder.encode(backup.manifest))->size(), 17'000u);
  }
}

TEST(BackupReader, may_be_destroyed_at_any_wait) {
  TestBackup backup;
  backup.options = {100, 50, 1};
  const Rows rows = numbered_rows(backup, 20, 30);
  backup.write(rows);
  backup.write(rows, &rows);
  size_t got = 0;
  for (int steps = 0; got == 0; ++steps) {
    Reader reader(backup.folder, backup.image(2), {}, {});
    runtime::TaskScope scope(backup.node.executor());
    scope.spawn([](Reader* from, size_t* count) -> runtime::Task<void> {
      const Result<RowChunk> chunk = co_await from->next();
      *count = chunk->size();
    }(&reader, &got));
    for (int i = 0; i < steps; ++i) backup.world.step();
  }
  EXPECT_EQ(got, rows.size());
}

TEST(BackupWriter, refuses_what_could_not_be_read) {
  TestBackup backup;
  const std::string id = new_layer_id(backup.node.env());
  for (size_t bytes : {1, 1000}) {
    for (const Bytes& second : {Bytes("a"), Bytes("b"), Bytes(40'000, 'c')}) {
      DataWriter data(backup.folder, id, {.block_bytes = bytes});
      data.add("b", "1");
      data.add(second, "2");
      EXPECT_FALSE(backup.node.run(data.finish({})).ok());
    }
    ListWriter list(backup.folder, id, {.list_bytes = bytes});
    for (const char* key : {"a", "b", "b"}) {
      DataWriter data(backup.folder, id);
      data.add(key, "");
      ASSERT_TRUE(backup.node.run(list.add(backup.node.run(data.finish({}))->at(0), {})).ok());
    }
    EXPECT_FALSE(backup.node.run(list.finish({})).ok());
  }
  const Rows none;
  for (int i = 0; i < 3; ++i) backup.write(none, i > 0 ? &none : nullptr);
  for (int lost : {0, 1}) {
    Manifest manifest = backup.manifest;
    manifest.layers.erase(manifest.layers.begin() + lost);
    EXPECT_FALSE(backup.node.run(backup.folder.encode(manifest)).ok());
  }
}

}  // namespace
}  // namespace quorate::backup
