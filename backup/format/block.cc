#include "backup/format/block.h"

#include <zstd.h>

#include <algorithm>
#include <cstring>
#include <new>

namespace quorate::backup::format {
namespace {

// A row's kind. 1 is reserved. A value's size is added to kValueRow.
constexpr size_t kNoValueRow = 0, kValueRow = 2;
constexpr int kZstdLevel = 1;
constexpr size_t kBytesBetweenMarks = 1024;

inline void put_length(Bytes& out, size_t length) {
  for (; length >= 0x80; length >>= 7) out.push_back(static_cast<char>(length | 0x80));
  out.push_back(static_cast<char>(length));
}

inline bool take_length(BytesView& in, size_t& length) {
  length = 0;
  for (int shift = 0; shift < 35 && !in.empty(); shift += 7) {
    const size_t byte = static_cast<uint8_t>(in.front());
    in.remove_prefix(1);
    length |= (byte & 0x7f) << shift;
    if (byte < 0x80) return true;
  }
  return false;
}

inline size_t shared_bytes(BytesView a, BytesView b) {
  const size_t most = std::min(a.size(), b.size());
  size_t shared = 0;
  while (shared + 8 <= most && std::memcmp(&a[shared], &b[shared], 8) == 0) shared += 8;
  while (shared < most && a[shared] == b[shared]) ++shared;
  return shared;
}

// Neighbours mostly have one size, and differ in a byte or two.
inline void replace_rest(Bytes& key, size_t shared, BytesView rest) {
  if (key.size() != shared + rest.size()) key.resize(shared + rest.size());
  std::ranges::copy(rest, key.data() + shared);
}

// Whether a key that first differs from `previous` after `shared` bytes, with `rest`, is above it.
inline bool ascends(BytesView previous, size_t shared, BytesView rest) {
  return !rest.empty() && (shared == previous.size() ||
                           static_cast<uint8_t>(rest[0]) > static_cast<uint8_t>(previous[shared]));
}

}  // namespace

bool Block::add(BytesView key, std::optional<BytesView> value) {
  const size_t shared = shared_bytes(key, last_key);
  const BytesView rest = key.substr(shared);
  if (rows > 0 && !ascends(last_key, shared, rest)) return false;
  if (rows++ == 0) first_key = key;
  put_length(content, shared);
  put_length(content, rest.size());
  content.append(rest);
  put_length(content, value ? kValueRow + value->size() : kNoValueRow);
  if (value) content.append(*value);
  replace_rest(last_key, shared, rest);
  return true;
}

bool BlockParser::next() {
  BytesView in = rest_;
  size_t shared = 0, more = 0, kind = 0;
  if (!take_length(in, shared) || !take_length(in, more) || shared > key_.size() ||
      more > in.size() || shared + more > kRowKeyBytesMax)
    return false;
  const BytesView rest = in.substr(0, more);
  in.remove_prefix(more);
  if ((started_ && !ascends(key_, shared, rest)) || !take_length(in, kind)) return false;
  value_.reset();
  if (kind != kNoValueRow) {
    if (kind < kValueRow || kind - kValueRow > in.size()) return false;
    value_ = in.substr(0, kind - kValueRow);
    in.remove_prefix(value_->size());
  }
  replace_rest(key_, shared, rest);
  started_ = true;
  rest_ = in;
  return true;
}

Result<BlockPtr> LoadedBlock::load(Bytes content, BytesView first_key, BytesView limit) {
  const auto block = std::make_shared<LoadedBlock>();
  block->content_ = std::move(content);
  BlockParser parser(block->content_);
  bool good = parser.next() && parser.key() == first_key;
  if (block->content_.size() > kSharedBlockBytesMax)
    good = good && parser.value() && parser.bytes_left() == 0;
  std::vector<BlockParser>& marks = block->marks_;
  if (good) marks.push_back(parser);
  while (good && parser.bytes_left() > 0) {
    good = parser.next();
    if (marks.back().bytes_left() - parser.bytes_left() >= kBytesBetweenMarks + parser.key().size())
      marks.push_back(parser);
  }
  if (!good || parser.key() >= limit) return corruption("a block has malformed rows");
  block->last_key_ = parser.key();
  return BlockPtr(block);
}

// Or the first.
const BlockParser& LoadedBlock::mark_below(BytesView key) const {
  return std::ranges::lower_bound(marks_.begin() + 1, marks_.end(), key, {}, &BlockParser::key)[-1];
}

BlockParser LoadedBlock::seek(BytesView key) const {
  BlockParser parser = mark_below(key);
  while (parser.key() < key) CHECK(parser.next());
  return parser;
}

std::vector<BlockParser> LoadedBlock::rows_below(BytesView end) const {
  std::vector<BlockParser> rows;
  BlockParser parser = end.empty() ? marks_.back() : mark_below(end);
  do rows.push_back(parser);
  while (parser.next() && (end.empty() || parser.key() < end));
  return rows;
}

size_t LoadedBlock::memory_bytes() const {
  size_t bytes = content_.size() + last_key_.size() + marks_.capacity() * sizeof(BlockParser);
  for (const BlockParser& mark : marks_) bytes += mark.key().size();
  return bytes;
}

BlockCompressor::~BlockCompressor() {
  ZSTD_freeCCtx(compressing_);
  ZSTD_freeDCtx(decompressing_);
}

void BlockCompressor::compress(BytesView content, Bytes& append_to) {
  if (compressing_ == nullptr) compressing_ = ZSTD_createCCtx();
  if (compressing_ == nullptr) throw std::bad_alloc();
  const size_t start = append_to.size(), room = ZSTD_compressBound(content.size());
  append_to.resize(start + room);
  const size_t size = ZSTD_compressCCtx(compressing_, append_to.data() + start, room,
                                        content.data(), content.size(), kZstdLevel);
  if (ZSTD_isError(size)) throw std::bad_alloc();  // with that much room, nothing else fails
  append_to.resize(start + size);
}

Result<Bytes> BlockCompressor::decompress(BytesView compressed, size_t size) {
  if (decompressing_ == nullptr) decompressing_ = ZSTD_createDCtx();
  if (decompressing_ == nullptr) throw std::bad_alloc();
  Bytes content(size, '\0');
  if (ZSTD_decompressDCtx(decompressing_, content.data(), size, compressed.data(),
                          compressed.size()) != size)
    return corruption("a block does not decompress");
  return content;
}

}  // namespace quorate::backup::format
