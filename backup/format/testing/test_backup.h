// A folder in memory, written and read by plain calls.
#pragma once

#include <map>

#include "backup/format/cached_image.h"
#include "backup/format/checker.h"
#include "backup/format/log_merge.h"
#include "backup/format/log_writer.h"
#include "backup/format/names.h"
#include "backup/format/reader.h"
#include "backup/format/retention.h"
#include "backup/format/writer.h"
#include "objects/testing/memory_store.h"
#include "runtime/sim/sim_env.h"

namespace quorate::backup {

struct TestBackup {
  using Rows = std::map<Bytes, Bytes>;
  // By key and time. No value: a deletion.
  using Versions = std::map<Bytes, std::map<uint64_t, std::optional<Bytes>, std::greater<>>>;

  explicit TestBackup(Passphrase phrase = {}, uint64_t seed = 1)
      : world(seed),
        passphrase(std::move(phrase)),
        folder(node.env(), store, *node.run(make_folder_key(node.env(), passphrase, 2))) {
    CHECK(node.run(folder.write_key({})).ok());
  }

  // Adds a layer and a manifest. With `before`, the layer is an incremental.
  // Without `time`, it has the manifest's number.
  void write(const Rows& rows, const Rows* before = nullptr, uint64_t time = 0) {
    Layer layer{.id = new_layer_id(node.env()),
                .as_of = Timestamp(time != 0 ? time : manifest.number + 1),
                .cluster_version = 4};
    if (before != nullptr) {
      layer.kind = LayerKind::kIncremental;
      layer.after = manifest.layers.back().as_of;
    }
    DataWriter data(folder, layer.id, options);
    for (const auto& [key, value] : rows) {
      if (before != nullptr && before->contains(key) && before->at(key) == value)
        data.add_as_before(key, value.size());
      else
        data.add(key, value);
      if (node.env().random->chance(0.1)) CHECK(node.run(data.flush({})).ok());
    }
    ListWriter list(folder, layer.id, options);
    const std::vector<ObjectRef> written = *node.run(data.finish({}));
    for (const ObjectRef& object : written) CHECK(node.run(list.add(object, {})).ok());
    layer.root = *node.run(list.finish({}));
    manifest.layers.push_back(layer);
    publish();
  }

  void write_log(const Versions& versions, uint64_t after, uint64_t upto) {
    LogWriter writer(folder, new_layer_id(node.env()), options);
    for (const auto& [key, of_key] : versions) {
      for (const auto& [time, value] : of_key) writer.add(key, Timestamp(time), value);
    }
    append_log(manifest, *node.run(writer.finish(Timestamp(after), Timestamp(upto), 4, {})));
    publish();
  }

  void merge(const LogMerge& chosen) {
    const Log log = *node.run(merge_logs(folder, new_layer_id(node.env()), chosen, options, {}));
    CHECK(apply_merge(manifest, chosen, log, Timestamp(1)));
    publish();
  }

  // Removes the objects of all that was dropped.
  void sweep() {
    manifest.dropped.clear();
    publish();
    for (const std::string& id : unnamed_layers(manifest, *node.run(folder.list_layers({}))))
      CHECK(node.run(folder.remove_layer(id, {})).ok());
  }

  void publish() {
    ++manifest.number;
    CHECK(node.run(folder.write_manifest(manifest.number, *node.run(folder.encode(manifest)), {}))
              .ok());
  }

  // Sets `folder` and `manifest` from the store alone.
  Status open() {
    ASSIGN_OR_RETURN(const std::string path, node.run(find_folder(store, {})));
    ASSIGN_OR_RETURN(const FolderKey key,
                     node.run(read_folder_key(node.env(), store, path, passphrase, {})));
    folder = Folder(node.env(), store, key);
    ASSIGN_OR_RETURN(const auto newest, node.run(folder.newest_manifest({})));
    manifest = newest.value();
    return Status();
  }

  Image image(uint64_t time) const { return image_at(manifest, Timestamp(time)).value(); }

  Result<Rows> read(size_t layer, const KeySpan& span = {}) {
    return read(image(manifest.layers.at(layer).as_of.packed), span);
  }
  Result<Rows> read(const Image& from, const KeySpan& span = {}) {
    Reader reader(folder, from, span, {});
    return read(reader);
  }
  Result<Rows> read(Reader& reader) {
    for (Rows rows;;) {
      ASSIGN_OR_RETURN(const RowChunk chunk, node.run(reader.next()));
      if (chunk.empty()) return rows;
      for (size_t i = 0; i < chunk.size(); ++i) {
        CHECK(rows.empty() || rows.rbegin()->first < chunk.key(i));
        rows.emplace_hint(rows.end(), chunk.key(i), chunk.value(i));
      }
    }
  }

  Result<Rows> scan(CachedImage& from, KeySpan span, bool reverse, size_t page_rows) {
    for (Rows rows;;) {
      ASSIGN_OR_RETURN(const RowChunk page,
                       node.run(from.scan(span, reverse, page_rows, 1 << 30, {})));
      for (size_t i = 0; i < page.size(); ++i) {
        CHECK(span.contains(page.key(i)));
        rows.emplace(page.key(i), page.value(i));
        if (!reverse)
          span.start = key_successor(page.key(i));
        else if ((span.end = page.key(i)).empty())
          span = KeySpan::nothing();
      }
      if (page.size() != page_rows) return rows;
    }
  }

  // `resuming`: with a new Checker for each object.
  std::vector<CheckedObject> check(bool resuming = false) {
    std::vector<CheckedObject> all;
    auto checker = std::make_unique<Checker>(folder, manifest);
    while (std::optional<CheckedObject> object = *node.run(checker->next({}))) {
      all.push_back(*object);
      if (resuming) checker = std::make_unique<Checker>(folder, manifest, checker->position());
    }
    return all;
  }

  runtime::SimWorld world;
  runtime::SimNodeEnv node{world, "n1"};
  objects::MemoryStore store;
  Passphrase passphrase;
  Folder folder;
  WriterOptions options;
  Counter fetched;
  Manifest manifest{.cluster = "c", .cluster_version = 4};
};

// Many are prefixes of others.
inline Bytes drawn_key(runtime::Random& random) {
  Bytes key(random.below(6), '\0');
  for (char& c : key) c = "\x00\x01\x80\xff"[random.below(4)];
  return key;
}

inline TestBackup::Rows numbered_rows(TestBackup& backup, int count, size_t value_size) {
  TestBackup::Rows rows;
  for (int i = 0; i < count; ++i)
    rows[std::to_string(100'000 + i)] = format::random_bytes(backup.node.env(), value_size);
  return rows;
}

}  // namespace quorate::backup
