#include "sql/catalog/partition.h"

#include <algorithm>

#include "sql/catalog/expression_text.h"
#include "sql/catalog/inheritance.h"
#include "sql/catalog/stored_names.h"
#include "values/types/key_encoding.h"
#include "values/types/text/collation.h"
#include "values/types/text_io.h"
#include "values/types/value_encoding.h"

namespace quorate::sql {
namespace {

std::string bound_value_text(Type type, const BoundValue& v, const IoContext& io) {
  if (v.kind == BoundValue::Kind::kMin) return "MINVALUE";
  if (v.kind == BoundValue::Kind::kMax) return "MAXVALUE";
  if (v.kind == BoundValue::Kind::kNull) return "NULL";
  const Result<Datum> value = decode_value(type.oid, v.value);
  CHECK(value.ok());
  if (type.oid == oid::kBool) return value->as_bool() ? "true" : "false";
  const std::string text = to_text(type, *value, io);
  const bool number =
      type.oid == oid::kInt4 || (type.oid == oid::kNumeric && text.find('.') != text.npos);
  if (number && text[0] != '-') return text;
  std::string out = "'";
  for (char c : text) out.append(c == '\'' ? 2 : 1, c);
  return out + "'";
}

}  // namespace

std::vector<TablePtr> with_ancestors(const CatalogSnapshot& catalog, TablePtr table) {
  std::vector<TablePtr> out;
  for (; table; table = catalog.table(table->partition_of)) out.push_back(table);
  return out;
}

std::vector<TablePtr> with_partitions(const CatalogSnapshot& catalog, TablePtr table) {
  if (table && is_family(*table)) return with_descendants(catalog, catalog.table(table->oid));
  std::vector<TablePtr> out;
  if (table) out.push_back(std::move(table));
  for (size_t i = 0; i < out.size(); ++i)
    for (Oid oid : out[i]->partitions) out.push_back(catalog.table(oid));
  return out;
}

std::vector<TablePtr> with_attached_partitions(const CatalogSnapshot& catalog, TablePtr table) {
  if (!table || is_family(*table)) return with_partitions(catalog, std::move(table));
  std::vector<TablePtr> out{std::move(table)};
  for (size_t i = 0; i < out.size(); ++i)
    for (Oid oid : out[i]->attached_partitions()) out.push_back(catalog.table(oid));
  return out;
}

TablePtr without_partitions(TablePtr table) {
  if (!table || table->partitions.empty()) return table;
  auto alone = std::make_shared<TableDescriptor>(*table);
  alone->partitions.clear();
  alone->detaching = 0;
  return alone;
}

TablePtr default_partition(const CatalogSnapshot& catalog, const TableDescriptor& parent) {
  for (Oid oid : parent.partitions)
    if (TablePtr t = catalog.table(oid); t->bound.is_default) return t;
  return nullptr;
}

std::vector<Oid> referencing_tables(const CatalogSnapshot& catalog, const TablePtr& table) {
  std::vector<Oid> out;
  for (const TablePtr& t : with_ancestors(catalog, table))
    out.insert(out.end(), t->referenced_by.begin(), t->referenced_by.end());
  return out;
}

std::vector<ColumnId> same_columns(const TableDescriptor& from, std::vector<ColumnId> columns,
                                   const TableDescriptor& to) {
  for (ColumnId& id : columns) {
    const ColumnDescriptor* column = to.column(std::string_view(from.column(id)->name));
    CHECK(column != nullptr);
    id = column->id;
  }
  return columns;
}

bool is_inherited_check(const CatalogSnapshot& catalog, const TableDescriptor& table,
                        std::string_view name) {
  const TablePtr parent = catalog.table(table.partition_of);
  return parent && std::ranges::count(parent->checks, name, &CheckDescriptor::name) > 0;
}

Bytes range_bound_key(const std::vector<BoundValue>& values) {
  Bytes out;
  for (const BoundValue& v : values) {
    // Below and above the tag of a value.
    if (v.kind == BoundValue::Kind::kMin) return out + '\0';
    if (v.kind == BoundValue::Kind::kMax) return out + '\2';
    out += v.key;
  }
  return out;
}

Type partition_key_type(const PartitionColumn& column) {
  return {column.type.oid, column.type.typmod, collation_of_order(column.order)};
}

TablePtr with_current_bound(const PartitionKey& key, TablePtr partition) {
  if (std::ranges::all_of(key.columns, &TextOrder::is_bytewise, &PartitionColumn::order))
    return partition;
  auto out = std::make_shared<TableDescriptor>(*partition);
  for (auto* values : {&out->bound.lower, &out->bound.upper, &out->bound.values}) {
    for (size_t i = 0; i < values->size(); ++i) {
      BoundValue& v = (*values)[i];
      const Type type = partition_key_type(key.columns[i % key.columns.size()]);
      if (v.kind != BoundValue::Kind::kValue || type.order == nullptr) continue;
      const Result<Datum> value = decode_value(type.oid, v.value);
      CHECK(value.ok());
      v.key.clear();
      encode_key(type, *value, false, false, v.key);
    }
  }
  return out;
}

std::string bound_values_text(const PartitionKey& key, const std::vector<BoundValue>& values,
                              const IoContext& io) {
  std::string out = "(";
  for (size_t i = 0; i < values.size(); ++i) {
    if (i > 0) out += ", ";
    out += bound_value_text(key.columns[i % key.columns.size()].type, values[i], io);
  }
  return out + ")";
}

std::string partition_column_text(const TableDescriptor& table, const PartitionColumn& column,
                                  bool pretty) {
  IndexColumn key;
  key.column = column.column;
  key.expression_sql = column.expression_sql;
  return with_type_names(index_key_text(table, key, pretty));
}

}  // namespace quorate::sql
