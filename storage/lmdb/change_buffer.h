// Collects changes for CheckpointWriter::apply(), which is cheaper for many ascending keys at once
// than for each alone. Until flush(), reads of the writer may not see them.
#pragma once

#include "storage/lmdb/checkpoint_store.h"

namespace quorate::storage {

class ChangeBuffer {
 public:
  explicit ChangeBuffer(CheckpointWriter& writer) : writer_(writer) {}

  // Without a value the key is removed.
  Status add(BytesView key, std::optional<BytesView> value) {
    const size_t bytes = key.size() + (value ? value->size() : 0);
    if (bytes_.size() + bytes > kBytesMax) RETURN_IF_ERROR(flush());
    if (bytes > kBytesMax) return value ? writer_.put(key, *value) : writer_.remove(key);
    bytes_.reserve(kBytesMax);
    const BytesView kept = keep(key);
    changes_.push_back({kept, value ? std::optional(keep(*value)) : std::nullopt});
    return Status();
  }
  Status flush() {
    const Status applied = writer_.apply(changes_);
    changes_.clear();
    bytes_.clear();
    return applied;
  }

 private:
  static constexpr size_t kBytesMax = 1u << 20;

  BytesView keep(BytesView bytes) {
    const size_t from = bytes_.size();
    return BytesView(bytes_.append(bytes)).substr(from);
  }

  CheckpointWriter& writer_;
  Bytes bytes_;  // never reallocated while changes_ points into it
  std::vector<StoredChange> changes_;
};

}  // namespace quorate::storage
