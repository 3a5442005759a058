// Checked and decoded blocks and indexes, of any backups. The least recently used go first.
#pragma once

#include <list>
#include <memory>
#include <unordered_map>

#include "backup/format/manifest.h"
#include "base/metrics.h"

namespace quorate::backup {

namespace format {
class LoadedBlock;
struct ObjectIndex;
}  // namespace format

inline constexpr size_t kBlockCacheBytes = 64u << 20;

// For one executor. It never waits: tasks that miss the same block each fetch it.
class BlockCache {
 public:
  explicit BlockCache(Counter& bytes_fetched, size_t capacity = kBlockCacheBytes)
      : bytes_fetched_(bytes_fetched), capacity_(capacity) {}
  BlockCache(const BlockCache&) = delete;

  // Null if it is not there.
  std::shared_ptr<const format::ObjectIndex> index(const ObjectRef& object);
  std::shared_ptr<const format::LoadedBlock> block(const ObjectRef& object, size_t number);
  void put(const ObjectRef& object, std::shared_ptr<const format::ObjectIndex> index);
  void put(const ObjectRef& object, size_t number,
           std::shared_ptr<const format::LoadedBlock> block);

  void count_fetched(size_t bytes) { bytes_fetched_.add(bytes); }
  size_t bytes() const { return bytes_; }

 private:
  struct Entry {
    Bytes key;
    std::shared_ptr<const void> content;
    size_t bytes;
  };
  std::shared_ptr<const void> find(BytesView key);
  void insert(Entry entry);

  Counter& bytes_fetched_;
  const size_t capacity_;
  size_t bytes_ = 0;
  std::list<Entry> entries_;  // the last used first
  std::unordered_map<BytesView, std::list<Entry>::iterator> by_key_;
};

}  // namespace quorate::backup
