// Reads the rows of an image. No byte is used before its checksum, reached from the manifest, has
// been checked (safety: object-checked).
#pragma once

#include <memory>
#include <vector>

#include "backup/format/folder.h"
#include "base/span.h"

namespace quorate::backup {

// Rows in one buffer.
class RowChunk {
 public:
  bool empty() const { return rows_.empty(); }
  size_t size() const { return rows_.size(); }
  size_t bytes() const { return buffer_.size(); }
  BytesView key(size_t i) const { return {buffer_.data() + rows_[i].offset, rows_[i].key_size}; }
  BytesView value(size_t i) const {
    return {buffer_.data() + rows_[i].offset + rows_[i].key_size, rows_[i].value_size};
  }
  void add(BytesView key, BytesView value);

 private:
  struct Place {
    uint32_t offset, key_size, value_size;
  };
  Bytes buffer_;
  std::vector<Place> rows_;
};

class ImageCursor;

// Fetches only blocks that overlap the span, and a few megabytes ahead. A larger row is fetched
// when it is needed. If a log was merged away, it goes on by the newest manifest.
class Reader {
 public:
  Reader(Folder folder, Image image, KeySpan span, runtime::CancelToken cancel);
  Reader(const Reader&) = delete;
  ~Reader();

  // About the most that a Reader holds, apart from one large row.
  static size_t memory_bytes(const Image& image);

  // Up to 4,096 rows, and no further one after 256 KiB. Empty at the end. One call at a time.
  // After an error or a destroyed task, go on with a new Reader.
  runtime::Task<Result<RowChunk>> next();

 private:
  Folder folder_;
  Image image_;
  KeySpan rest_;
  runtime::CancelToken cancel_;
  std::unique_ptr<ImageCursor> cursor_;
};

// Keys, ascending and strictly inside `span`, that cut it into pieces of about `piece_bytes` of
// keys and values, but of at least a block. Each version in a log counts, and the keys may differ
// once logs have been merged. Reads only lists and indexes.
runtime::Task<Result<std::vector<Bytes>>> cut_points(Folder folder, Image image, KeySpan span,
                                                     uint64_t piece_bytes,
                                                     runtime::CancelToken cancel);

}  // namespace quorate::backup
