#include "backup/format/block_cache.h"

#include "backup/format/block.h"
#include "backup/format/index.h"
#include "base/ordered_encoding.h"

namespace quorate::backup {
namespace {

constexpr uint32_t kCachedIndexNumber = UINT32_MAX;
constexpr size_t kCacheEntryBytes = 384;  // beside its content
// A large row must not push out all else.
constexpr size_t kCacheEntriesMin = 4;

// With the hash, which only a reader of the manifest knows.
Bytes cache_key(const ObjectRef& object, size_t number) {
  Bytes key;
  key.reserve(object.name.size() + object.index_hash.size() + 8);
  key.append(object.name).append(object.index_hash);
  put_ordered_u32(object.height, key);
  put_ordered_u32(static_cast<uint32_t>(number), key);
  return key;
}

}  // namespace

std::shared_ptr<const format::ObjectIndex> BlockCache::index(const ObjectRef& object) {
  return std::static_pointer_cast<const format::ObjectIndex>(
      find(cache_key(object, kCachedIndexNumber)));
}

format::BlockPtr BlockCache::block(const ObjectRef& object, size_t number) {
  return std::static_pointer_cast<const format::LoadedBlock>(find(cache_key(object, number)));
}

void BlockCache::put(const ObjectRef& object, std::shared_ptr<const format::ObjectIndex> index) {
  const size_t bytes = object.index_size + index->blocks.capacity() * sizeof(format::BlockEntry) +
                       index->objects.capacity() * sizeof(ObjectRef) +
                       index->logs.capacity() * sizeof(Log);
  insert({cache_key(object, kCachedIndexNumber), std::move(index), bytes});
}

void BlockCache::put(const ObjectRef& object, size_t number, format::BlockPtr block) {
  const size_t bytes = block->memory_bytes();
  insert({cache_key(object, number), std::move(block), bytes});
}

std::shared_ptr<const void> BlockCache::find(BytesView key) {
  const auto found = by_key_.find(key);
  if (found == by_key_.end()) return nullptr;
  entries_.splice(entries_.begin(), entries_, found->second);
  return found->second->content;
}

void BlockCache::insert(Entry entry) {
  entry.bytes += kCacheEntryBytes;
  if (entry.bytes > capacity_ / kCacheEntriesMin || by_key_.contains(entry.key)) return;
  bytes_ += entry.bytes;
  entries_.push_front(std::move(entry));
  by_key_.emplace(entries_.front().key, entries_.begin());
  for (; bytes_ > capacity_; entries_.pop_back()) {
    bytes_ -= entries_.back().bytes;
    by_key_.erase(entries_.back().key);
  }
}

}  // namespace quorate::backup
