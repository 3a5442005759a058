// The index that ends an object: of its blocks, in a list of other objects, or in a bundle of logs.
// What passes these checks has bounded sizes, ascending keys and no cycle.
#pragma once

#include <vector>

#include "backup/format/manifest.h"

namespace quorate::backup::format {

inline constexpr size_t kIndexBytesMax = 1u << 20;

// Blocks follow each other from the object's start.
struct BlockEntry {
  Bytes first_key;
  uint32_t stored_size = 0, content_size = 0;
  uint32_t checksum = 0;  // CRC-32C of the stored bytes
  uint64_t row_bytes = 0;
  template <class Archive>
  void serialize(Archive& a) {
    a(first_key, stored_size, content_size, checksum, row_bytes);
  }
};

struct ObjectIndex {
  std::vector<BlockEntry> blocks;
  std::vector<ObjectRef> objects;
  std::vector<Log> logs;
  template <class Archive>
  void serialize(Archive& a) {
    a(blocks, objects, logs);
  }
};

bool well_formed(const ObjectRef& object);
bool well_formed(const Log& log);
// kCorruption unless it is what `object` describes.
Result<ObjectIndex> decode_index(BytesView bytes, const ObjectRef& object);

}  // namespace quorate::backup::format
