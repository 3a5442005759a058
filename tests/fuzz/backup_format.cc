// Objects of a backup whose checksums are right and whose content is not. What could go wrong: a
// length makes a reader allocate or read without bound, or rows come out of order.
#include "backup/format/envelope.h"
#include "backup/format/names.h"
#include "backup/format/object.h"
#include "backup/format/testing/test_backup.h"
#include "backup/format/version_key.h"
#include "base/crc32c.h"
#include "base/proto.h"
#include "tests/fuzz/fuzz_target.h"

namespace quorate::backup {
namespace {

// A full layer, an incremental, a bundle of two logs, and one more log.
void write_sample(TestBackup& backup) {
  const TestBackup::Rows rows{{"a", "1"}, {"ab", Bytes(200, 'x')}, {"b", ""}, {"z", "4"}};
  backup.options.block_bytes = 8;
  backup.write(rows);
  backup.write({{"a", "1"}, {"b", ""}, {"c", "new row"}, {"z", "4"}}, &rows);
  backup.write_log({{"b", {{3, std::nullopt}, {4, "5"}}}}, 2, 4);
  backup.write_log({{"c", {{5, std::nullopt}}}}, 4, 5);
  backup.merge({backup.manifest.logs, kBundleLevel});
  backup.write_log({{"d", {{6, "6"}}}}, 5, 9);
}

void read_newest_moment(TestBackup& backup) {
  const std::optional<Image> image = image_at(backup.manifest, Timestamp::max());
  if (!image) return;
  // Without them, a failed read can't go on by another manifest.
  std::erase_if(backup.store.objects,
                [](const auto& object) { return object.first.find("/manifest/") != Bytes::npos; });
  BlockCache cache(backup.fetched);
  CachedImage cached(backup.folder, *image, cache);
  for (const KeySpan& span : {KeySpan::all(), KeySpan{"b", "d"}}) {
    for (const auto& rows : {backup.read(*image, span), backup.scan(cached, span, true, 3)})
      CHECK(rows.ok() || rows.status().code() == StatusCode::kCorruption);
    (void)backup.node.run(cut_points(backup.folder, *image, span, 2, {}));
  }
  const std::string id = new_layer_id(backup.node.env());
  if (!image->logs.empty() && image->logs.back().level != kBundleLevel)
    (void)backup.node.run(merge_logs(backup.folder, id, {{image->logs.back()}, 1}, {}, {}));
  CHECK(backup.check().size() == backup.check(true).size());
}

struct SampleObjects {
  Bytes list, blocks, index;  // of the incremental
  Bytes bundle;
  std::string name;  // a free one
};
const SampleObjects& sample_objects() {
  static const SampleObjects sample = [] {
    TestBackup backup;
    write_sample(backup);
    const auto stored = [&](const ObjectRef& ref) {
      return backup.store.objects.at(backup.folder.path_of(ref.name));
    };
    const Layer& layer = backup.manifest.layers.back();
    const ObjectRef ref = format::decode_index(stored(layer.root), layer.root)->objects.at(0);
    return SampleObjects{stored(layer.root), stored(ref).substr(0, ref.index_offset),
                         stored(ref).substr(ref.index_offset), stored(backup.manifest.logs[0].root),
                         format::random_object_name(backup.node.env(), layer.id)};
  }();
  return sample;
}

// Makes this object, with keys from "a" to "z", the root of a layer, a bundle and a log in turn.
// That is slow, and pointless if its index is refused.
void read_with_root(uint32_t height, BytesView blocks, BytesView index) {
  ObjectRef object{sample_objects().name, height,       "a", "z", blocks.size(), index.size(),
                   format::sha256(index), {4, 100, 100}};
  if (!format::decode_index(index, object).ok()) return;
  TestBackup backup;
  write_sample(backup);
  Manifest& manifest = backup.manifest;
  backup.store.objects[backup.folder.path_of(object.name)] = Bytes(blocks).append(index);
  for (ObjectRef* root :
       {&manifest.layers.back().root, &manifest.logs[0].root, &manifest.logs[1].root}) {
    std::swap(*root, object);
    read_newest_moment(backup);
    std::swap(*root, object);
  }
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
  read_newest_moment(backup);
  (void)choose_merge(backup.manifest, {2, 2, 2});
  expire_layers(backup.manifest, 0, Timestamp(9));
  CHECK(format::encode_manifest(backup.manifest, "", "").ok());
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

// The index of a data object, a list or a bundle.
FUZZ_TARGET(backup_index) {
  read_with_root(0, sample_objects().blocks, input);
  read_with_root(1, "", input);
}

FUZZ_SEEDS(backup_index) {
  const SampleObjects& sample = sample_objects();
  return {sample.list, sample.index, sample.bundle};
}

// The rows of a block, or what it is compressed to.
FUZZ_TARGET(backup_block) {
  format::BlockCompressor compressor;
  (void)compressor.decompress(input, 300);
  format::BlockParser first(input);
  if (!first.next() || !format::LoadedBlock::load(Bytes(input), first.key(), "zz").ok()) return;
  Bytes stored;
  compressor.compress(input, stored);
  format::ObjectIndex index;
  index.blocks.push_back({Bytes(first.key()), static_cast<uint32_t>(stored.size()),
                          static_cast<uint32_t>(input.size()), crc32c(stored), 100});
  read_with_root(0, stored, proto::encode(index));
}

FUZZ_SEEDS(backup_block) {
  format::Block block;
  CHECK(block.add("a", "2") && block.add("ab", std::nullopt) && block.add("z", Bytes(130, 'v')));
  Bytes compressed;
  format::BlockCompressor().compress(Bytes(300, 'x'), compressed);
  format::Block versions;
  for (uint64_t time : {10, 7, 6, 1}) {
    Bytes key;
    format::put_version_key("b", Timestamp(time), key);
    CHECK(versions.add(key, "v"));
  }
  return {block.content, versions.content, compressed};
}

}  // namespace quorate::backup
