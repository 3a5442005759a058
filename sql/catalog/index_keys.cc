#include "sql/catalog/index_keys.h"

#include "range/interleaving.h"
#include "sql/catalog/gin.h"

namespace quorate::sql {
namespace {

using range::keys::PrefixType;

// Of the primary index's first column; nullptr: the table has a hidden rowid.
const ColumnDescriptor* prefix_column(const TableDescriptor& table) {
  if (table.indexes.empty() || table.hidden_rowid) return nullptr;
  return table.column(table.indexes[0].columns[0].column);
}

std::optional<PrefixType> prefix_type(const ColumnDescriptor& column) {
  switch (column.type.oid) {
    case oid::kInt2:
    case oid::kInt4:
    case oid::kInt8:
      return PrefixType::kInteger;
    case oid::kText:
    case oid::kVarchar:
    case oid::kBpchar:
    case oid::kUuid:
      return PrefixType::kBytes;
    default:
      return std::nullopt;
  }
}

}  // namespace

std::string_view interleave_name(const TableDescriptor& table) {
  for (const std::string_view entry : table.hints.parameters) {
    const size_t equals = entry.find('=');
    if (entry.substr(0, equals) == kInterleaveParameter) return entry.substr(equals + 1);
  }
  return {};
}

uint32_t interleave_group(const TableDescriptor& table) {
  const std::string_view name = interleave_name(table);
  const ColumnDescriptor* column = name.empty() ? nullptr : prefix_column(table);
  const std::optional<PrefixType> type = column == nullptr ? std::nullopt : prefix_type(*column);
  return type ? range::keys::group_number(name, *type) : 0;
}

Status check_interleave(const TableDescriptor& table) {
  if (interleave_name(table).empty()) return {};
  if (table.materialized) return unimplemented("an interleaved materialized view");
  if (table.partition_key) return unimplemented("an interleaved partitioned table");
  if (const IndexDescriptor* key = table.primary_key(); key != nullptr && table.hidden_rowid)
    return unimplemented("an interleaved table with a deferrable primary key");
  const ColumnDescriptor* column = prefix_column(table);
  if (column == nullptr || prefix_type(*column)) return {};
  return unimplemented("interleaving table \"" + table.name + "\" by column \"" + column->name +
                       "\"")
      .with_detail(
          "The primary key must begin with a column of type smallint, integer, bigint, text, "
          "varchar, char or uuid.");
}

// Plain keys and the index form both begin with one byte, the table and the index.
Bytes in_other_index(BytesView key, IndexId index) {
  const Bytes prefix = range::keys::index_prefix(TableId(), index);
  const size_t at = range::keys::table_prefix(TableId()).size();
  return Bytes(key).replace(at, prefix.size() - at, prefix, at);
}

Bytes index_prefix(const TableDescriptor& table, const IndexDescriptor& index) {
  const uint32_t group = interleave_group(table);
  if (group == 0 || !is_btree(index) || index.columns[0].descending ||
      index.columns[0].column != prefix_column(table)->id)
    return range::keys::index_prefix(table.storage, index.id);
  return range::keys::interleaved_index_prefix(table.storage, index.id, group);
}

}  // namespace quorate::sql
