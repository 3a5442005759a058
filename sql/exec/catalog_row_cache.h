// The rows that statements of one reactor have read from system catalogs. Making them takes time in
// proportion to the whole schema, and ORMs ask for them once for each table.
#pragma once

#include <map>
#include <memory>

#include "base/bytes.h"

namespace quorate::sql {

class RowStore;

class CatalogRowCache {
 public:
  static constexpr size_t kBytesMax = 16u << 20;
  using Rows = std::shared_ptr<const RowStore>;

  // `key` names all else that the rows depend on. Null: they are not kept.
  Rows find(uint64_t catalog_version, const Bytes& key) const {
    const auto at = rows_.find(key);
    return catalog_version == version_ && at != rows_.end() ? at->second : nullptr;
  }
  void keep(uint64_t catalog_version, Bytes key, Rows rows, size_t bytes) {
    bytes += key.size();
    if (bytes > kBytesMax) return;
    if (catalog_version != version_ || bytes_ + bytes > kBytesMax) {
      rows_.clear();
      bytes_ = 0;
    }
    version_ = catalog_version;
    bytes_ += bytes;
    rows_[std::move(key)] = std::move(rows);
  }

 private:
  std::map<Bytes, Rows> rows_;
  uint64_t version_ = 0;
  size_t bytes_ = 0;
};

}  // namespace quorate::sql
