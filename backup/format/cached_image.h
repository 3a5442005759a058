// Reads an image in place, for queries: single keys, and pages of a span in either direction.
#pragma once

#include <memory>
#include <optional>

#include "backup/format/block_cache.h"
#include "backup/format/reader.h"

namespace quorate::backup {

// Calls may overlap, and their tasks may be destroyed at any wait. It outlives them, and `cache`
// outlives it. If a log was merged away, it goes on by the newest manifest.
class CachedImage {
 public:
  CachedImage(Folder folder, Image image, BlockCache& cache)
      : folder_(std::move(folder)),
        image_(std::make_shared<const Image>(std::move(image))),
        cache_(cache) {}

  runtime::Task<Result<std::optional<Bytes>>> get(Bytes key, runtime::CancelToken cancel);
  // The first rows of `span`, or with `reverse` the last ones, descending. It stops at `max_rows`
  // or once it has `max_bytes`; below both, the span has no more. Both are at least 1, and
  // `max_bytes` is at most a gigabyte. Pages that follow each other fetch ever further ahead.
  runtime::Task<Result<RowChunk>> scan(KeySpan span, bool reverse, size_t max_rows,
                                       size_t max_bytes, runtime::CancelToken cancel);

 private:
  Folder folder_;
  std::shared_ptr<const Image> image_;
  BlockCache& cache_;
  size_t cursors_ = 0;  // opened since the last yield
};

}  // namespace quorate::backup
