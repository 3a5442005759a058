// Builds, stores and reads one data object or list. All reads are checked here
// (safety: object-checked).
#pragma once

#include <string>
#include <vector>

#include "backup/format/block.h"
#include "backup/format/crypto.h"
#include "backup/format/folder.h"
#include "backup/format/index.h"
#include "base/span.h"

namespace quorate::backup::format {

// Draws the name, and with it the key, of one object. `folder` outlives it.
class ObjectBuilder {
 public:
  ObjectBuilder(const Folder& folder, std::string_view layer_id);
  // Either blocks, away from the reactor, or objects.
  void add_block(const Block& block, uint64_t row_bytes, BlockCompressor& compressor);
  void set_objects(std::vector<ObjectRef> objects);
  void reserve(size_t bytes) { content_.reserve(bytes); }
  bool full(size_t object_bytes) const {
    return content_.size() >= object_bytes || index_bytes_ >= kIndexBytesMax / 2;
  }
  // Once.
  runtime::Task<Result<ObjectRef>> store(runtime::CancelToken cancel);

 private:
  Status append_index();

  const Folder& folder_;
  ObjectRef ref_;
  Cipher cipher_;
  Bytes content_;
  ObjectIndex index_;
  size_t index_bytes_ = 0;  // at most
};

// As Store::get(), but an absent object is XX001.
runtime::Task<Result<Bytes>> fetch(objects::Store& store, std::string path, uint64_t offset,
                                   size_t length, runtime::CancelToken cancel);

// Also checks the object's size.
runtime::Task<Result<ObjectIndex>> read_index(const Folder& folder, ObjectRef object,
                                              runtime::CancelToken cancel);

inline constexpr size_t kBatchBytes = 1u << 20;

// Adjacent blocks that one request fetches: up to kBatchBytes, or a single one.
struct BlockBatch {
  std::string object;
  uint64_t first_number = 0, offset = 0;
  size_t stored_bytes = 0, content_bytes = 0;
  std::vector<BlockEntry> blocks;
  Bytes limit;  // above its keys, and not above any later key
};

// Reads the index of a data object, and gives the blocks that may have keys in `span`.
runtime::Task<Result<std::vector<BlockBatch>>> plan_batches(const Folder& folder, ObjectRef object,
                                                            KeySpan span,
                                                            runtime::CancelToken cancel);
// The content of each block, which has passed check_block().
runtime::Task<Result<std::vector<Bytes>>> read_batch(const Folder& folder, BlockBatch batch,
                                                     runtime::CancelToken cancel);

}  // namespace quorate::backup::format
