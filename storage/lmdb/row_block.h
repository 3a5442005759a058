// Small neighbouring rows that share one record of LMDB (FORMAT.md, "Blocks"). Frozen: on disk.
//
// A record costs 10 bytes and its whole key, which is more than an index entry holds. In a block a
// row costs 3 bytes and the end of its key. The block stands under the key of its last row, and no
// other record lies between its first key and its last. So the first record at or after a key is the
// only one that can hold it.
//
// Only the users of LMDB's own interface know of blocks: lmdb_env.cc and lmdb_changes.cc.
#pragma once

#include <cstring>

#include "storage/lmdb/checkpoint_store.h"

namespace quorate::storage {

// A view of a stored block. The rows' own checksums cover their whole keys and values.
class RowBlock {
 public:
  // Of its key and its value together. LMDB keeps more than that in pages of its own.
  static constexpr size_t kBytesMax = 2030;
  // The same of a row that joins a block. A larger one would gain little.
  static constexpr size_t kRowBytesMax = 192;
  using KeyBuffer = char[kRowBytesMax];

  // Whether the key is of a keyspace that has blocks: that of rows or that of their history.
  static bool may_hold(BytesView key) { return key.starts_with('d') || key.starts_with('h'); }
  static bool is_block(const StoredRecord& record) {
    return record.value.size() > kHeaderBytes && record.value.size() <= kBytesMax &&
           record.value[kMarkAt] == kMark && may_hold(record.key);
  }

  RowBlock() = default;
  explicit RowBlock(const StoredRecord& record);  // is_block()

  // True once it has met bytes that cannot be a block's. What it gave then means nothing.
  bool is_damaged() const { return damaged_; }
  size_t size() const { return count_; }
  // The position of the first row at or after the key; size() if there is none.
  size_t lower_bound(BytesView key);
  std::optional<BytesView> find(BytesView key);
  // Writes the row's key to `key`, which has the room of a KeyBuffer.
  StoredRecord row(size_t position, char* key) {
    const StoredRecord stored = entry(position);
    std::memcpy(key, prefix_.data(), prefix_.size());
    std::memcpy(key + prefix_.size(), stored.key.data(), stored.key.size());
    return {BytesView(key, prefix_.size() + stored.key.size()), stored.value};
  }

  // How many of the ascending rows, from the first on, make a block of at most so many bytes.
  static size_t fitting_rows(std::span<const StoredRecord> rows, size_t bytes_max);
  // Appends the value of the block, whose key is that of the last row.
  static void encode(std::span<const StoredRecord> rows, Bytes& out);

 private:
  static constexpr size_t kMarkAt = 4, kHeaderBytes = 5, kOffsetBytes = 2;
  static constexpr char kMark = '\xb6';  // where a single row has its flags

  size_t number_at(size_t at) const {
    uint16_t number = 0;
    std::memcpy(&number, bytes_.data() + at, sizeof number);
    return number;
  }
  // With the key that follows the prefix.
  StoredRecord entry(size_t position) {
    const size_t slot = kHeaderBytes + kOffsetBytes * position, from = number_at(slot);
    const size_t to = position + 1 < count_ ? number_at(slot + kOffsetBytes) : bytes_.size();
    if (from < to && to <= bytes_.size()) {
      const size_t key_bytes = static_cast<unsigned char>(bytes_[from]);
      const char* const key = bytes_.data() + from + 1;
      if (key_bytes < to - from && prefix_.size() + key_bytes <= kRowBytesMax)
        return {BytesView(key, key_bytes), BytesView(key + key_bytes, to - from - 1 - key_bytes)};
    }
    damaged_ = true;
    return {bytes_.substr(0, 0), {}};
  }

  BytesView prefix_, bytes_;
  size_t count_ = 0;
  bool damaged_ = false;
};

}  // namespace quorate::storage
