// What a backup consists of (docs/dev/formats.md). backup/backup.proto has the same fields.
// Jobs may keep these structs in their rows, by base/archive.h.
#pragma once

#include <string>
#include <vector>

#include "base/bytes.h"
#include "base/status.h"
#include "base/timestamp.h"

namespace quorate::backup {

struct Totals {
  uint64_t rows = 0;
  uint64_t row_bytes = 0;     // of keys and values as a reader gets them
  uint64_t stored_bytes = 0;  // of objects
  void add(const Totals& more) {
    rows += more.rows;
    row_bytes += more.row_bytes;
    stored_bytes += more.stored_bytes;
  }
  template <class Archive>
  void serialize(Archive& a) {
    a(rows, row_bytes, stored_bytes);
  }
};

// All that is needed to find an object and to trust it. A data object holds blocks of rows and
// their index. A list holds only an index, of the objects one level below it.
struct ObjectRef {
  std::string name;     // in the folder
  uint32_t height = 0;  // 0: a data object
  Bytes first_key, last_key;
  uint64_t index_offset = 0, index_size = 0;  // the index ends the object
  Bytes index_hash;                           // SHA-256
  Totals totals;                              // with all below it
  template <class Archive>
  void serialize(Archive& a) {
    a(name, height, first_key, last_key, index_offset, index_size, index_hash, totals);
  }
};

enum class LayerKind : uint8_t { kFull, kIncremental };
constexpr LayerKind last_value(LayerKind) { return LayerKind::kIncremental; }

// Every live key at one time.
struct Layer {
  std::string id;  // from new_layer_id(); its objects lie in data/ID/
  LayerKind kind = LayerKind::kFull;
  Timestamp as_of;
  Timestamp after;  // of an incremental: `as_of` of the layer before it
  uint32_t cluster_version = 0;
  ObjectRef root;  // from ListWriter

  uint64_t stored_bytes() const { return root.totals.stored_bytes; }
  template <class Archive>
  void serialize(Archive& a) {
    a(id, kind, as_of, after, cluster_version, root);
  }
};

// Has left the manifest, but readers may still be at its objects.
struct DroppedLayer {
  std::string id;
  Timestamp at;
  template <class Archive>
  void serialize(Archive& a) {
    a(id, at);
  }
};

struct Manifest {
  std::string folder;  // set by Folder::encode()
  std::string cluster;
  uint32_t cluster_version = 0;
  uint64_t number = 0;        // from 1
  std::vector<Layer> layers;  // oldest first
  std::vector<DroppedLayer> dropped;
  template <class Archive>
  void serialize(Archive& a) {
    a(folder, cluster, cluster_version, number, layers, dropped);
  }
};

// What a Reader reads: the root of a layer, then those that it depends on, newest first.
using Image = std::vector<ObjectRef>;
Image image_of(const Manifest& manifest, size_t layer);

}  // namespace quorate::backup
