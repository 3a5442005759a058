// A block of rows: as it is built and parsed, and as it is stored (docs/dev/formats.md).
#pragma once

#include <optional>

#include "base/bytes.h"
#include "base/limits.h"
#include "base/status.h"

struct ZSTD_CCtx_s;
struct ZSTD_DCtx_s;

namespace quorate::backup::format {

// Both leave room above the store's limits.
inline constexpr size_t kRowKeyBytesMax = 32u << 10;
inline constexpr size_t kBlockBytesMax = limits::kValueBytesMax + (1u << 20);

struct Block {
  Bytes content, first_key, last_key;
  uint64_t rows = 0;
  // No value: as before. False, and nothing is added, unless the key ascends.
  bool add(BytesView key, std::optional<BytesView> value);
};

class BlockParser {
 public:
  explicit BlockParser(BytesView content = {}) : rest_(content) {}
  // False at the end, and at a row that is malformed or does not ascend.
  bool next();
  bool at_end() const { return rest_.empty(); }
  BytesView key() const { return key_; }
  const std::optional<BytesView>& value() const { return value_; }

 private:
  BytesView rest_;
  bool started_ = false;
  Bytes key_;
  std::optional<BytesView> value_;
};

// kCorruption unless its rows parse, begin with `first_key` and stay below `limit`.
Status check_block(BytesView content, BytesView first_key, BytesView limit);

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
