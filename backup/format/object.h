// Builds, stores and reads one data object, list or bundle. All reads are checked here
// (safety: object-checked).
#pragma once

#include <string>
#include <vector>

#include "backup/format/block.h"
#include "backup/format/block_cache.h"
#include "backup/format/crypto.h"
#include "backup/format/folder.h"
#include "backup/format/index.h"
#include "base/span.h"

namespace quorate::backup::format {

// Draws the name, and with it the key, of one object. `folder` outlives it.
class ObjectBuilder {
 public:
  ObjectBuilder(const Folder& folder, std::string_view layer_id);
  // Either blocks, away from the reactor, or objects, or logs.
  void add_block(const Block& block, uint64_t row_bytes, BlockCompressor& compressor);
  void set_objects(std::vector<ObjectRef> objects);
  void set_logs(std::vector<Log> logs);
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

// Where reads go. Both outlive them.
struct Source {
  const Folder* folder = nullptr;
  BlockCache* cache = nullptr;  // may be null
};

using IndexPtr = std::shared_ptr<const ObjectIndex>;
// Also checks the object's size.
runtime::Task<Result<IndexPtr>> read_index(Source source, const ObjectRef* object,
                                           runtime::CancelToken cancel);
// Its logs are those that `bundle` describes.
runtime::Task<Result<IndexPtr>> read_bundle(Source source, const Log* bundle,
                                            runtime::CancelToken cancel);

struct DataObject {
  ObjectRef ref;
  IndexPtr index;
};

inline constexpr size_t kBatchBytes = 1u << 20;

// Adjacent blocks, which one request fetches.
struct BlockBatch {
  std::shared_ptr<const DataObject> object;
  size_t begin = 0, end = 0;

  const BlockEntry& block(size_t number) const { return object->index->blocks[number]; }
  // Above the keys of that block, and not above any later key.
  Bytes limit_of(size_t number) const;
  // Leaves out the blocks that have no key in `span`. False if none is left.
  bool narrow(const KeySpan& span);
};
// Fills the cache, and takes a single block from there.
runtime::Task<Result<std::vector<BlockPtr>>> read_batch(Source source, BlockBatch batch,
                                                        runtime::CancelToken cancel);

}  // namespace quorate::backup::format
