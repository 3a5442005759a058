// Finding and unlocking folders, numbered manifests, and retention.
#include <gtest/gtest.h>

#include <set>

#include "backup/format/crypto.h"
#include "backup/format/envelope.h"
#include "backup/format/names.h"
#include "backup/format/retention.h"
#include "backup/format/testing/test_backup.h"

namespace quorate::backup {
namespace {

std::string said(const Status& status) {
  return std::string(status.sqlstate().view()) + " " + status.message();
}

TEST(BackupFolder, is_found_alone_or_by_its_own_url) {
  TestBackup one, two({}, 2);
  EXPECT_EQ(said(one.open()), "58P01 there is no backup in memory://test");
  one.write({{"a", "1"}});
  one.store.objects.insert(two.store.objects.begin(), two.store.objects.end());
  one.store.objects["photos/manifest/1"];
  EXPECT_TRUE(one.open().ok());

  two.write({{"a", "2"}});
  one.store.objects.insert(two.store.objects.begin(), two.store.objects.end());
  const auto [low, high] = std::minmax(one.folder.key().name, two.folder.key().name);
  EXPECT_EQ(said(one.open()), "22023 there are backups of several clusters: memory://test/" + low +
                                  ", memory://test/" + high);

  for (const auto& [name, content] : two.store.objects)
    one.store.objects[name.substr(name.find('/') + 1)] = content;
  ASSERT_TRUE(one.open().ok());
  EXPECT_EQ(one.read(0)->at("a"), "2");
}

TEST(BackupFolder, says_what_is_wrong_with_a_passphrase) {
  TestBackup plain, secret("right");
  plain.write({});
  secret.write({});
  plain.passphrase = secret.passphrase = "wrong";
  EXPECT_EQ(said(plain.open()), "22023 the backup is not encrypted, but a passphrase was given");
  EXPECT_EQ(said(secret.open()), "28P01 wrong passphrase for the backup");
  secret.passphrase = "";
  EXPECT_EQ(said(secret.open()), "28P01 wrong passphrase for the backup");
  secret.passphrase.reset();
  EXPECT_EQ(said(secret.open()), "28P01 the backup is encrypted, and needs its passphrase");
  EXPECT_FALSE(plain.node.run(make_folder_key(plain.node.env(), "")).ok());
}

TEST(BackupFolder, stores_and_bounds_the_cost_of_scrypt) {
  TestBackup backup;
  for (uint32_t cost : {1u, kScryptCost}) {
    const FolderKey key = *backup.node.run(make_folder_key(backup.node.env(), "p", cost));
    EXPECT_EQ(backup.node.run(unlock_folder_key(backup.node.env(), "", key.object, "p"))->secret,
              key.secret);
    format::KeyRecord record = *format::decode_key_record(key.object);
    EXPECT_EQ(std::exchange(record.scrypt_cost, 19), cost);
    EXPECT_FALSE(format::decode_key_record(format::encode_key_record(record)).ok());
  }
}

// Equal text under one key and nonce would give equal bytes.
TEST(BackupFolder, encrypted_objects_show_and_repeat_nothing) {
  TestBackup backup("p");
  backup.options = {100, 1, 1};
  TestBackup::Rows rows;
  for (char c = 'a'; c < 'k'; ++c) rows[Bytes("hidden") + c] = "hidden in every row";
  for (int i = 0; i < 2; ++i) backup.write(rows);
  std::set<Bytes> seen;
  for (const auto& [name, content] : backup.store.objects) {
    EXPECT_EQ(content.find("hidden"), Bytes::npos) << name;
    EXPECT_EQ(content.find(backup.folder.key().secret), Bytes::npos) << name;
    for (size_t i = 0; i + 10 <= content.size(); ++i)
      ASSERT_TRUE(seen.insert(content.substr(i, 10)).second) << name;
  }
}

TEST(BackupFolder, refuses_a_newer_format_or_cluster_version) {
  for (const std::string& name : {std::string("key"), format::manifest_name(1)}) {
    for (size_t at : {4, 5}) {
      TestBackup backup;
      backup.write({});
      Bytes& object = backup.store.objects.at(backup.folder.path_of(name));
      object = object.substr(0, 6) + "unknown fields";
      object[at] = 100;
      object += format::sha256(object);
      EXPECT_EQ(said(backup.open()), "0A000 the backup was written by a newer release of Quorate");
    }
  }
}

TEST(BackupFolder, lists_and_removes_manifests_and_layers) {
  TestBackup backup;
  const Folder& folder = backup.folder;
  EXPECT_FALSE(backup.node.run(folder.newest_manifest({}))->has_value());
  backup.options = {1, 1};
  TestBackup::Rows rows;
  for (int i = 0; i < 1100; ++i) rows[std::to_string(i)];
  backup.write(rows);
  backup.manifest.number = 255;
  backup.write({{"a", "1"}});
  EXPECT_EQ(*backup.node.run(folder.list_manifests({})), (std::vector<uint64_t>{256, 1}));
  EXPECT_EQ(backup.node.run(folder.write_manifest(256, "x", {})).code(),
            StatusCode::kAlreadyExists);
  EXPECT_TRUE(backup.node.run(folder.remove_manifest(1, {})).ok());
  EXPECT_TRUE(backup.node.run(folder.remove_layer(backup.manifest.layers[0].id, {})).ok());
  EXPECT_EQ(*backup.node.run(folder.list_layers({})), std::vector{backup.manifest.layers[1].id});
  EXPECT_EQ(backup.store.objects.size(), 4u);
}

// One layer a microsecond. Capitals are full ones.
Manifest manifest_of(std::string_view ids) {
  Manifest manifest;
  for (char id : ids)
    manifest.layers.push_back({{id},
                               id < 'a' ? LayerKind::kFull : LayerKind::kIncremental,
                               Timestamp::from_micros(manifest.layers.size() + 1)});
  return manifest;
}

TEST(BackupRetention, keeps_a_full_layer_that_covers_the_period) {
  const auto kept = [](std::string_view ids, uint64_t retention) {
    Manifest manifest = manifest_of(ids);
    expire_layers(manifest, retention, Timestamp::max());
    std::string left;
    for (const Layer& layer : manifest.layers) left += layer.id;
    return left;
  };
  EXPECT_EQ(kept("", 0), "");
  EXPECT_EQ(kept("Abc", 0), "Abc");
  EXPECT_EQ(kept("AbCdEf", 1), "Ef");
  EXPECT_EQ(kept("AbCdEf", 2), "CdEf");
  EXPECT_EQ(kept("AbCdEf", 3), "CdEf");
  EXPECT_EQ(kept("AbCdEf", 4), "AbCdEf");
  EXPECT_EQ(kept("AbCdEf", UINT64_MAX), "AbCdEf");
}

TEST(BackupRetention, dropped_layers_stay_for_an_hour) {
  using Ids = std::vector<std::string>;
  Manifest manifest = manifest_of("AbC");
  const Timestamp now = Timestamp::from_micros(100);
  expire_layers(manifest, 0, now);
  forget_dropped_layers(manifest, now.add_micros(-1));
  forget_dropped_layers(manifest, now.add_micros(kDroppedLayerMicros - 1));
  EXPECT_EQ(unnamed_layers(manifest, {"A", "b", "C", "x"}), Ids{"x"});
  forget_dropped_layers(manifest, now.add_micros(kDroppedLayerMicros));
  EXPECT_EQ(unnamed_layers(manifest, {"A", "b", "C", "x"}), (Ids{"A", "b", "x"}));
}

}  // namespace
}  // namespace quorate::backup
