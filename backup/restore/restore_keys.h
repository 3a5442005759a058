// Which keys of an image are restored, and what they become.
//
// Tables get new storage ids in the order of their old ones, so keys keep their order. All keys here
// are in the stored form (range/interleaving.h).
#pragma once

#include <span>

#include "base/span.h"
#include "sql/catalog/descriptor.h"

namespace quorate::backup {

class RestoredKeys {
 public:
  // The new ids begin at `first`. No rows are restored until include() says so.
  RestoredKeys(std::span<const sql::TablePtr> tables, TableId first);
  // The entries of all indexes of one of the tables.
  void include(const sql::TableDescriptor& table);

  // For each new id, its interleaved group or 0.
  std::vector<uint32_t> groups() const;
  // Zero if it is none of the tables'.
  TableId new_storage(TableId old) const;
  // False if the row is not restored.
  bool translate(BytesView key, Bytes* out) const;
  // Where a range may begin that holds what comes from `key` on. The key lies in one of spans().
  Bytes border(BytesView key) const;
  // Of the image, with all that is included: one for each plain index and each group, ascending.
  std::vector<KeySpan> spans() const;

 private:
  struct Storage {
    TableId id;
    uint32_t group = 0;
    std::vector<IndexId> indexes;
  };
  std::map<TableId, Storage> storages_;  // by old id
  std::map<Bytes, Bytes> spans_;
};

}  // namespace quorate::backup
