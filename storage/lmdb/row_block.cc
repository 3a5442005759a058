#include "storage/lmdb/row_block.h"

#include <algorithm>

namespace quorate::storage {
namespace {

constexpr size_t kCountAt = 0, kPrefixSizeAt = 2;

size_t shared_start(BytesView a, BytesView b) {
  if (b.starts_with(a)) return a.size();
  return static_cast<size_t>(std::ranges::mismatch(a, b).in1 - a.begin());
}

void set_block_number(char* at, size_t number) {
  static_assert(std::endian::native == std::endian::little);
  const auto narrow = static_cast<uint16_t>(number);
  std::memcpy(at, &narrow, sizeof narrow);
}

}  // namespace

RowBlock::RowBlock(const StoredRecord& record) : bytes_(record.value) {
  const size_t count = number_at(kCountAt), prefix_bytes = number_at(kPrefixSizeAt);
  const size_t rows_at = kHeaderBytes + kOffsetBytes * count;
  damaged_ = count == 0 || rows_at > bytes_.size() || number_at(kHeaderBytes) != rows_at ||
             prefix_bytes == 0 || prefix_bytes > std::min(record.key.size(), kRowBytesMax);
  if (damaged_) return;
  prefix_ = record.key.substr(0, prefix_bytes);
  count_ = count;
  damaged_ = entry(count - 1).key != record.key.substr(prefix_bytes) || damaged_;
}

size_t RowBlock::lower_bound(BytesView key) {
  if (const int order = key.substr(0, prefix_.size()).compare(prefix_); order != 0)
    return order < 0 ? 0 : count_;
  key.remove_prefix(prefix_.size());
  size_t low = 0;
  for (size_t high = count_; low < high;) {
    const size_t middle = (low + high) / 2;
    if (entry(middle).key < key)
      low = middle + 1;
    else
      high = middle;
  }
  return low;
}

std::optional<BytesView> RowBlock::find(BytesView key) {
  const size_t position = lower_bound(key);
  if (position == count_ || !key.starts_with(prefix_)) return std::nullopt;
  const StoredRecord found = entry(position);
  if (found.key != key.substr(prefix_.size())) return std::nullopt;
  return found.value;
}

size_t RowBlock::fitting_rows(std::span<const StoredRecord> rows, size_t bytes_max) {
  size_t count = 0, whole_bytes = kHeaderBytes;
  BytesView prefix = rows.front().key;
  for (const auto& [key, value] : rows) {
    prefix = prefix.substr(0, shared_start(prefix, key));
    whole_bytes += kOffsetBytes + 1 + key.size() + value.size();
    if (prefix.empty() || key.size() + value.size() > kRowBytesMax ||
        key.size() + whole_bytes - (count + 1) * prefix.size() > bytes_max)
      break;
    ++count;
  }
  return count;
}

void RowBlock::encode(std::span<const StoredRecord> rows, Bytes& out) {
  // Of all rows, since those of a damaged block may be out of order.
  BytesView prefix = rows.front().key.substr(0, shared_start(rows.front().key, rows.back().key));
  for (const StoredRecord& row : rows) prefix = prefix.substr(0, shared_start(prefix, row.key));
  const size_t prefix_bytes = prefix.size();
  char block[kBytesMax];
  set_block_number(block + kCountAt, rows.size());
  set_block_number(block + kPrefixSizeAt, prefix_bytes);
  block[kMarkAt] = kMark;
  size_t slot = kHeaderBytes, at = kHeaderBytes + kOffsetBytes * rows.size();
  for (const auto& [key, value] : rows) {
    const BytesView rest = key.substr(prefix_bytes);
    CHECK(at + 1 + rest.size() + value.size() <= kBytesMax);
    set_block_number(block + std::exchange(slot, slot + kOffsetBytes), at);
    block[at++] = static_cast<char>(rest.size());
    at += rest.copy(block + at, rest.size());
    at += value.copy(block + at, value.size());
  }
  out.append(block, at);
}

}  // namespace quorate::storage
