// A folder in memory, written and read by plain calls.
#pragma once

#include <map>

#include "backup/format/checker.h"
#include "backup/format/reader.h"
#include "backup/format/writer.h"
#include "objects/testing/memory_store.h"
#include "runtime/sim/sim_env.h"

namespace quorate::backup {

struct TestBackup {
  using Rows = std::map<Bytes, Bytes>;

  explicit TestBackup(Passphrase phrase = {}, uint64_t seed = 1)
      : world(seed),
        passphrase(std::move(phrase)),
        folder(node.env(), store, *node.run(make_folder_key(node.env(), passphrase, 2))) {
    CHECK(node.run(folder.write_key({})).ok());
  }

  // Adds a layer and a manifest. With `before`, the layer is an incremental.
  void write(const Rows& rows, const Rows* before = nullptr) {
    Layer layer{.id = new_layer_id(node.env()),
                .as_of = Timestamp(++manifest.number),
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

  Result<Rows> read(size_t layer, const KeySpan& span = {}) {
    Reader reader(folder, image_of(manifest, layer), span, {});
    for (Rows rows;;) {
      ASSIGN_OR_RETURN(const RowChunk chunk, node.run(reader.next()));
      if (chunk.empty()) return rows;
      for (size_t i = 0; i < chunk.size(); ++i) {
        CHECK(rows.empty() || rows.rbegin()->first < chunk.key(i));
        rows.emplace_hint(rows.end(), chunk.key(i), chunk.value(i));
      }
    }
  }

  // `resuming`: with a new Checker for each object.
  std::vector<CheckedObject> check(bool resuming = false) {
    std::vector<CheckedObject> all;
    auto checker = std::make_unique<Checker>(folder, manifest.layers);
    while (std::optional<CheckedObject> object = *node.run(checker->next({}))) {
      all.push_back(*object);
      if (resuming)
        checker = std::make_unique<Checker>(folder, manifest.layers, checker->position());
    }
    return all;
  }

  runtime::SimWorld world;
  runtime::SimNodeEnv node{world, "n1"};
  objects::MemoryStore store;
  Passphrase passphrase;
  Folder folder;
  WriterOptions options;
  Manifest manifest{.cluster = "c", .cluster_version = 4};
};

}  // namespace quorate::backup
