// Objects of a backup whose checksums are right and whose content is not. What could go wrong: a
// length makes a reader allocate or read without bound, or rows come out of order.
#include "backup/format/envelope.h"
#include "backup/format/names.h"
#include "backup/format/object.h"
#include "backup/format/testing/test_backup.h"
#include "base/crc32c.h"
#include "base/proto.h"
#include "tests/fuzz/fuzz_target.h"

namespace quorate::backup {
namespace {

// A full layer and an incremental.
void write_sample(TestBackup& backup) {
  const TestBackup::Rows rows{{"a", "1"}, {"ab", Bytes(200, 'x')}, {"b", ""}, {"z", "4"}};
  backup.options.block_bytes = 8;
  backup.write(rows);
  backup.write({{"a", "1"}, {"b", ""}, {"c", "new row"}, {"z", "4"}}, &rows);
}

void read_newest_layer(TestBackup& backup) {
  if (backup.manifest.layers.empty()) return;
  const size_t layer = backup.manifest.layers.size() - 1;
  for (const KeySpan& span : {KeySpan::all(), KeySpan{"b", "d"}}) {
    const Status status = backup.read(layer, span).status();
    CHECK(status.ok() || status.code() == StatusCode::kCorruption);
    (void)backup.node.run(cut_points(backup.folder, image_of(backup.manifest, layer), span, 2, {}));
  }
  CHECK(backup.check().size() == backup.check(true).size());
}

// Makes this object the root of the newest layer, with keys from "a" to "z".
void read_with_root(TestBackup& backup, uint32_t height, BytesView blocks, BytesView index) {
  Layer& layer = backup.manifest.layers.back();
  layer.root = {format::random_object_name(backup.node.env(), layer.id),
                height,
                "a",
                "z",
                blocks.size(),
                index.size(),
                format::sha256(index),
                {4, 100, 100}};
  backup.store.objects[backup.folder.path_of(layer.root.name)] = Bytes(blocks).append(index);
  read_newest_layer(backup);
}

struct SampleObjects {
  Bytes list, blocks, index;
};
// Of the incremental.
SampleObjects sample_objects(TestBackup& backup) {
  const ObjectRef& root = backup.manifest.layers.back().root;
  const Bytes& list = backup.store.objects.at(backup.folder.path_of(root.name));
  const ObjectRef ref = format::decode_index(list, root)->objects.at(0);
  const Bytes& data = backup.store.objects.at(backup.folder.path_of(ref.name));
  return {list, data.substr(0, ref.index_offset), data.substr(ref.index_offset)};
}

}  // namespace

// A manifest or a key, without its checksum.
FUZZ_TARGET(backup_manifest) {
  (void)format::decode_manifest(input, "");
  const Bytes hashed = Bytes(input) + format::sha256(input);
  (void)format::decode_key_record(hashed);
  CHECK(!format::decode_manifest(hashed, "secret").ok());
  const Result<Manifest> manifest = format::decode_manifest(hashed, "");
  if (!manifest.ok()) return;
  TestBackup backup;
  write_sample(backup);
  backup.manifest = *manifest;
  read_newest_layer(backup);
}

FUZZ_SEEDS(backup_manifest) {
  TestBackup backup, encrypted("p");
  write_sample(backup);
  backup.manifest.dropped.push_back({new_layer_id(backup.node.env()), Timestamp(9)});
  std::vector<Bytes> seeds{*backup.node.run(backup.folder.encode(backup.manifest)),
                           encrypted.folder.key().object};
  for (Bytes& seed : seeds) seed.resize(seed.size() - format::kHashBytes);
  return seeds;
}

// The index of a data object, or a list.
FUZZ_TARGET(backup_index) {
  TestBackup backup;
  write_sample(backup);
  read_with_root(backup, 0, sample_objects(backup).blocks, input);
  read_with_root(backup, 1, "", input);
}

FUZZ_SEEDS(backup_index) {
  TestBackup backup;
  write_sample(backup);
  const SampleObjects sample = sample_objects(backup);
  return {sample.list, sample.index};
}

// The rows of a block, or what it is compressed to.
FUZZ_TARGET(backup_block) {
  format::BlockCompressor compressor;
  (void)compressor.decompress(input, 300);
  if (!format::check_block(input, "a", "zz").ok()) return;
  Bytes stored;
  compressor.compress(input, stored);
  format::ObjectIndex index;
  index.blocks.push_back({"a", static_cast<uint32_t>(stored.size()),
                          static_cast<uint32_t>(input.size()), crc32c(stored), 100});
  TestBackup backup;
  write_sample(backup);
  read_with_root(backup, 0, stored, proto::encode(index));
}

FUZZ_SEEDS(backup_block) {
  format::Block block;
  CHECK(block.add("a", "2") && block.add("ab", std::nullopt) && block.add("z", Bytes(130, 'v')));
  Bytes compressed;
  format::BlockCompressor().compress(Bytes(300, 'x'), compressed);
  return {block.content, compressed};
}

}  // namespace quorate::backup
