#include "backup/restore/restore_keys.h"

#include "base/ordered_encoding.h"
#include "range/interleaving.h"
#include "sql/catalog/index_keys.h"
#include "sql/catalog/large_value.h"
#include "txn/read/attached_rows.h"

namespace quorate::backup {

RestoredKeys::RestoredKeys(std::span<const sql::TablePtr> tables, TableId first) {
  for (const sql::TablePtr& table : tables) {
    uint32_t& group = storages_[table->storage].group;
    group = std::max(group, sql::interleave_group(*table));
  }
  for (auto& [old, storage] : storages_) storage.id = std::exchange(first, first.next());
}

void RestoredKeys::include(const sql::TableDescriptor& table) {
  const auto add = [&](IndexId id, const Bytes& prefix) {
    storages_.at(table.storage).indexes.push_back(id);
    const KeySpan span = range::keys::in_index_form(prefix)
                             ? range::keys::group_span(sql::interleave_group(table))
                             : KeySpan::prefix(prefix);
    spans_[span.start] = span.end;
  };
  for (const sql::IndexDescriptor& index : table.indexes)
    add(index.id, sql::index_prefix(table, index));
  if (!table.indexes.empty()) add(sql::kLargeValuePieces, sql::large_values_prefix(table));
}

std::vector<uint32_t> RestoredKeys::groups() const {
  std::vector<uint32_t> out;
  for (const auto& [old, storage] : storages_) out.push_back(storage.group);
  return out;
}

TableId RestoredKeys::new_storage(TableId old) const {
  const auto found = storages_.find(old);
  if (found == storages_.end()) return TableId();
  return txn::is_attached(old) ? txn::attached_storage(found->second.id) : found->second.id;
}

bool RestoredKeys::translate(BytesView key, Bytes* out) const {
  const size_t ids_at =
      key.starts_with(range::keys::kTablePrefix) ? 1 : range::keys::through_prefix(key).size();
  BytesView rest = key.substr(ids_at);
  uint32_t table = 0;
  if (ids_at == 0 || !take_ordered_u32(rest, table) || rest.size() < 2) return false;
  const IndexId index(static_cast<uint8_t>(rest[0]) * 256u + static_cast<uint8_t>(rest[1]));
  const auto found = storages_.find(TableId(table));
  if (found == storages_.end() || std::ranges::count(found->second.indexes, index) == 0)
    return false;
  out->assign(key.substr(0, ids_at));
  put_ordered_u32(static_cast<uint32_t>(found->second.id.value), *out);
  out->append(rest);
  return true;
}

// The rows of one interleaved prefix stay together.
Bytes RestoredKeys::border(BytesView key) const {
  if (const BytesView prefix = range::keys::through_prefix(key); !prefix.empty())
    return Bytes(prefix);
  Bytes translated;
  return translate(key, &translated) ? translated : Bytes(key);
}

std::vector<KeySpan> RestoredKeys::spans() const {
  std::vector<KeySpan> out;
  for (const auto& [start, end] : spans_) out.push_back({start, end});
  return out;
}

}  // namespace quorate::backup
