// A block of rows: as it is built and parsed, and as it is stored (docs/dev/formats.md).
#pragma once

#include <memory>
#include <optional>
#include <vector>

#include "base/bytes.h"
#include "base/limits.h"
#include "base/status.h"

struct ZSTD_CCtx_s;
struct ZSTD_DCtx_s;

namespace quorate::backup::format {

// Both leave room above the store's limits.
inline constexpr size_t kRowKeyBytesMax = 32u << 10;
inline constexpr size_t kBlockBytesMax = limits::kValueBytesMax + (1u << 20);
// A larger block is one row with a value. So the index has its key.
inline constexpr size_t kSharedBlockBytesMax = 256u << 10;

struct Block {
  Bytes content, first_key, last_key;
  uint64_t rows = 0;
  // No value: as before, or in a log deleted. False, and nothing is added, unless the key ascends.
  bool add(BytesView key, std::optional<BytesView> value);
};

class BlockParser {
 public:
  explicit BlockParser(BytesView content = {}) : rest_(content) {}
  // False at the end, and at a row that is malformed or does not ascend.
  bool next();
  size_t bytes_left() const { return rest_.size(); }
  BytesView key() const { return key_; }
  const std::optional<BytesView>& value() const { return value_; }

 private:
  BytesView rest_;
  bool started_ = false;
  Bytes key_;
  std::optional<BytesView> value_;
};

// A block whose rows have been checked, and can be searched. Its parsers stand at a row.
class LoadedBlock {
 public:
  // kCorruption unless its rows parse, begin with `first_key` and stay below `limit`.
  static Result<std::shared_ptr<const LoadedBlock>> load(Bytes content, BytesView first_key,
                                                         BytesView limit);
  LoadedBlock() = default;
  LoadedBlock(const LoadedBlock&) = delete;

  const BlockParser& first() const { return marks_.front(); }
  BytesView last_key() const { return last_key_; }
  // The first row at or above `key`, which is at most last_key().
  BlockParser seek(BytesView key) const;
  // The last few rows below `end`, which is above the first key. An empty one is above all.
  std::vector<BlockParser> rows_below(BytesView end) const;
  size_t memory_bytes() const;

 private:
  const BlockParser& mark_below(BytesView key) const;

  Bytes content_, last_key_;
  std::vector<BlockParser> marks_;  // some of the rows
};
using BlockPtr = std::shared_ptr<const LoadedBlock>;

// Keeps zstd's memory from one block to the next. Throws std::bad_alloc without it.
class BlockCompressor {
 public:
  BlockCompressor() = default;
  BlockCompressor(const BlockCompressor&) = delete;
  ~BlockCompressor();
  void compress(BytesView content, Bytes& append_to);
  // kCorruption unless it comes to `size` bytes.
  Result<Bytes> decompress(BytesView compressed, size_t size);

 private:
  ZSTD_CCtx_s* compressing_ = nullptr;
  ZSTD_DCtx_s* decompressing_ = nullptr;
};

}  // namespace quorate::backup::format
