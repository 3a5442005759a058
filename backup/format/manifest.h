// What a backup consists of (docs/dev/formats.md). backup/backup.proto has the same fields.
// Jobs may keep these structs in their rows, by base/archive.h.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "base/clock_offsets.h"
#include "base/proto.h"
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
  std::string name;           // in the folder
  uint32_t height = 0;        // 0: a data object
  Bytes first_key, last_key;  // those of a log's root may be shortened to mere bounds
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

// A log of this level is a bundle: its root lists other logs, so that the manifest need not.
inline constexpr uint32_t kBundleLevel = 3;

// All versions in (after, upto].
struct Log {
  std::string id;  // as that of a Layer
  Timestamp after, upto;
  uint32_t cluster_version = 0;
  uint32_t level = 0;              // rises with each merge
  ObjectRef root;                  // its rows are versions
  std::vector<std::string> parts;  // of a bundle: the ids of its logs

  // Nothing has changed, and there is no object.
  bool empty() const { return root.name.empty(); }
  template <class Archive>
  void serialize(Archive& a) {
    a(id, after, upto, cluster_version, level, root, parts);
  }
};

// Has left the manifest, but readers may still be at its objects.
struct DroppedLayer {
  std::string id;
  Timestamp at;
  bool merged = false;  // a log whose versions are in another one now
  template <class Archive>
  void serialize(Archive& a) {
    a(id, at, merged);
  }
};

struct Manifest {
  std::string folder;  // set by Folder::encode()
  std::string cluster;
  uint32_t cluster_version = 0;
  uint64_t number = 0;        // from 1
  std::vector<Layer> layers;  // oldest first
  std::vector<DroppedLayer> dropped;
  std::vector<Log> logs;  // oldest first. They may have gaps, and reach over a layer's time
  std::vector<ClockOffset> clock_offsets;  // of the cluster: the wall times of all these timestamps
  template <class Archive>
  void serialize(Archive& a) {
    a(folder, cluster, cluster_version, number, layers, dropped, logs,
      proto::since(kClockOffsets, clock_offsets));
  }
};

// `log` begins where the last one ends, or after a gap. An empty one only extends the last.
void append_log(Manifest& manifest, Log log);

// Of all layers and logs.
uint64_t stored_bytes(const Manifest& manifest);

// Each moment from `from` to `to`, both included, can be read.
struct Interval {
  Timestamp from, to;
  Totals logs;
};
// Ascending, with gaps between them. A layer that no log follows or reaches has from == to.
std::vector<Interval> restorable_intervals(const Manifest& manifest);

// What a Reader reads: every live key at `as_of`.
struct Image {
  std::vector<ObjectRef> layers;  // the root of a layer, then those that it depends on
  Timestamp base, as_of;          // `base` is the time of that layer
  std::vector<Log> logs;          // they cover (base, as_of]
  uint32_t cluster_version = 0;
  template <class Archive>
  void serialize(Archive& a) {
    a(layers, base, as_of, logs, cluster_version);
  }
};
// Of the newest restorable moment at or before `time`. Nothing if all are later.
std::optional<Image> image_at(const Manifest& manifest, Timestamp time);

}  // namespace quorate::backup
