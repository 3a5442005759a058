// Whatever happens to an object, readers and checks name it (safety: object-checked).
#include <gtest/gtest.h>

#include "backup/format/names.h"
#include "backup/format/testing/test_backup.h"

namespace quorate::backup {
namespace {

testing::AssertionResult names(const Status& status, const std::string& object) {
  if (status.sqlstate() == sqlstate::kDataCorrupted &&
      status.message().find('"' + object + '"') != std::string::npos)
    return testing::AssertionSuccess();
  return testing::AssertionFailure() << object << ": " << status.to_string();
}

class BackupDamage : public testing::TestWithParam<bool> {
 protected:
  BackupDamage() {
    fill(backup);
    fill(other);
  }
  static void fill(TestBackup& b) {
    b.options = {GetParam() ? 50u : 30u, 8, 1};
    const TestBackup::Rows rows{
        {"a", "apple"}, {"b", "berry"}, {"c", "cherry"}, {"d", "date"}, {"e", "elder"}};
    b.write(rows);
    b.write({{"a", "apple"}, {"c", "citron"}}, &rows);
  }
  // A bundle of two logs, and one more.
  static void add_logs(TestBackup& b) {
    b.options.object_bytes = 100;
    b.write_log({{"a", {{3, std::nullopt}, {4, "apricot"}}}}, 2, 4);
    b.write_log({{"b", {{5, "banana"}}}}, 4, 5);
    b.merge({b.manifest.logs, kBundleLevel});
    b.write_log({{"c", {{6, std::nullopt}}}}, 5, 6);
  }
  // All but the older manifests, which must not stand in for the newest.
  std::map<std::string, Bytes> needed() {
    auto all = backup.store.objects;
    for (uint64_t n = 1; n < backup.manifest.number; ++n)
      all.erase(backup.folder.path_of(format::manifest_name(n)));
    return all;
  }
  void expect_named(const std::string& name) {
    Status status = backup.open();
    if (status.ok()) {
      std::vector<CheckedObject> bad = backup.check();
      std::erase_if(bad, [](const CheckedObject& object) { return object.problem.ok(); });
      ASSERT_EQ(bad.size(), 1u) << name;
      EXPECT_EQ(bad[0].name, name);
      EXPECT_TRUE(names(bad[0].problem, name));
      for (size_t i = 0; i < 2 && status.ok(); ++i) status = backup.read(i).status();
      BlockCache cache(backup.fetched);
      CachedImage image(backup.folder, backup.image(6), cache);
      if (status.ok()) status = backup.scan(image, {}, true, 10).status();
    }
    ASSERT_TRUE(names(status, name));
  }
  void expect_named_with(const std::string& name, const Bytes& content) {
    const Bytes good = std::exchange(backup.store.objects.at(name), content);
    if (content != good && !HasFailure()) expect_named(name);
    backup.store.objects[name] = good;
  }

  TestBackup backup{GetParam() ? Passphrase("p") : std::nullopt}, other{backup.passphrase, 2};
};
INSTANTIATE_TEST_SUITE_P(Encrypted, BackupDamage, testing::Bool());

TEST_P(BackupDamage, each_flipped_byte) {
  add_logs(backup);
  for (const auto& [name, content] : needed()) {
    for (size_t i = 0; i < content.size(); ++i) {
      Bytes flipped = content;
      flipped[i] ^= 1 << i % 8;
      expect_named_with(name, flipped);
    }
  }
}

TEST_P(BackupDamage, each_wrong_size) {
  add_logs(backup);
  for (const auto& [name, content] : needed()) {
    for (size_t size = 0; size <= content.size() + 1; ++size)
      expect_named_with(name, (content + 'x').substr(0, size));
  }
}

TEST_P(BackupDamage, each_swap_within_and_between_folders) {
  add_logs(backup);
  auto all = backup.store.objects;
  all.merge(other.store.objects);
  for (const auto& object : needed()) {
    for (const auto& stranger : all) expect_named_with(object.first, stranger.second);
  }
}

TEST_P(BackupDamage, each_missing_object) {
  add_logs(backup);
  for (const auto& [name, content] : needed()) {
    if (name.find("/manifest/") != std::string::npos) continue;
    backup.store.objects.erase(name);
    expect_named(name);
    backup.store.objects[name] = content;
  }
}

TEST_P(BackupDamage, a_check_goes_on_behind_bad_objects) {
  const std::vector<CheckedObject> all = backup.check();
  ASSERT_EQ(all.size(), 8u);
  // A list, a data object under the next list, and the next layer's root.
  const std::vector<std::string> lost{all[1].name, all[5].name, all[6].name};
  for (const std::string& name : lost) backup.store.objects.erase(name);
  for (bool resuming : {false, true}) {
    std::vector<std::string> bad;
    for (const CheckedObject& object : backup.check(resuming)) {
      if (!object.problem.ok()) bad.push_back(object.name);
    }
    EXPECT_EQ(bad, lost);
  }
}

TEST_P(BackupDamage, a_job_notices_a_changed_or_missing_key) {
  const std::string name = backup.folder.path_of("key");
  EXPECT_TRUE(backup.node.run(backup.folder.check_key({})).ok());
  backup.store.objects[name] += 'x';
  EXPECT_TRUE(names(backup.node.run(backup.folder.write_key({})), name));
  backup.store.objects.erase(name);
  EXPECT_TRUE(names(backup.node.run(backup.folder.check_key({})), name));
}

TEST_P(BackupDamage, a_row_as_before_needs_one_in_the_layer_before) {
  for (const char* key : {"b", "z"}) {  // "b" was deleted, and must not come back
    const TestBackup::Rows rows{{key, "berry"}};
    backup.manifest.layers.resize(2);
    backup.write(rows, &rows);
    EXPECT_TRUE(names(backup.read(2).status(), backup.check().back().name));
    backup.manifest.layers[2].kind = LayerKind::kFull;
    EXPECT_TRUE(names(backup.read(2).status(), backup.check().back().name));
  }
}

#ifdef QUORATE_PLANTED_BUGS
TEST(BackupPlant, block_unchecked_gives_a_wrong_row) {
  TestBackup backup;
  backup.write({{"a", "apple"}});
  Bytes& object = backup.store.objects.at(backup.check().back().name);
  object.replace(object.find("apple"), 5, "ample");
  EXPECT_FALSE(backup.read(0).ok());
  backup.folder = Folder(backup.node.env(), backup.store, backup.folder.key(),
                         PlantedBugs::only("block_unchecked"));
  EXPECT_EQ(backup.read(0)->at("a"), "ample");
}
#endif

}  // namespace
}  // namespace quorate::backup
