#include "sql/catalog/stored_table.h"

#include <fmt/format.h>

#include "range/row_view.h"
#include "sql/catalog/expression_text.h"
#include "sql/catalog/gin.h"
#include "sql/catalog/index_keys.h"
#include "sql/catalog/index_method.h"
#include "sql/catalog/row_id_tid.h"
#include "sql/catalog/stored_names.h"
#include "sql/catalog/stored_values.h"
#include "values/functions/text/quote.h"
#include "values/types/key_encoding.h"
#include "values/types/scalar_io.h"
#include "values/types/text_io.h"

namespace quorate::sql {
namespace {

// Characters of one value of a row, as in PostgreSQL's errors, and bytes of all its values.
constexpr size_t kValueShownMax = 64, kRowShownMax = 1000;

std::string in_hex(BytesView key) { return "\\x" + to_hex(key); }

}  // namespace

std::string shown_name(const CatalogSnapshot& catalog, const TableDescriptor& table) {
  const std::string& schema = catalog.schema(table.schema)->name;
  return (schema == "public" ? "" : quoted_identifier(schema) + ".") +
         quoted_identifier(table.name);
}

StoredTable::StoredTable(const CatalogSnapshot& catalog, TablePtr t, const IoContext& io)
    : table(std::move(t)),
      codec(RowCodec::create(table)),
      name(shown_name(catalog, *table)),
      io_(io) {
  for (uint32_t i = 0; i < table->columns.size(); ++i)
    if (!table->columns[i].dropped) columns_.push_back(i);
  decoded_ = columns_;
  if (table->hidden_rowid) decoded_.push_back(position_of(kRowidColumn));
}

KeySpan StoredTable::span(size_t index) const {
  return KeySpan::prefix(index_prefix(*table, table->indexes[index]));
}

uint32_t StoredTable::position_of(ColumnId column) const {
  const auto found = std::ranges::find(table->columns, column, &ColumnDescriptor::id);
  return static_cast<uint32_t>(found - table->columns.begin());
}

Status StoredTable::decode(BytesView key, BytesView value, std::vector<Datum>* row) const {
  range::RowView view;
  if (!view.parse(value)) return corruption("The stored value is not a row.");
  if (view.has_references) return corruption("A large value of the row is missing or damaged.");
  if (view.count > codec->stored_positions().size())
    return corruption("The row has more columns than the table.");
  row->resize(codec->row_width());
  const bool decoded = codec->decode_primary(key, value, decoded_, *row).ok();
  for (const uint32_t& at : columns_) {
    const ColumnDescriptor& column = table->columns[at];
    if ((decoded || codec->decode_primary(key, value, {&at, 1}, *row).ok()) &&
        is_value_of(column.type.oid, (*row)[at]))
      continue;
    return corruption(fmt::format("Column \"{}\" does not hold a value of type {}.", column.name,
                                  format_type(column.type)));
  }
  Bytes own_key;
  if (!decoded || !encode_prefix(0, *row, &own_key).ok() || own_key != key)
    return corruption("The row is not stored under its primary key.");
  return {};
}

Status StoredTable::encode_prefix(size_t index, std::span<const Datum> row, Bytes* key) const {
  std::vector<Datum> values;
  for (const IndexColumn& c : table->indexes[index].columns)
    values.push_back(row[position_of(c.column)]);
  return codec->encode_prefix(index, values, key);
}

Status row_key_of_entry(const TableDescriptor& table, const RowCodec& codec, size_t index,
                        BytesView key, BytesView value, Bytes* row_key) {
  if (!is_gin(table.indexes[index])) return codec.primary_key_of(index, key, value, row_key);
  const size_t prefix = gin_prefix(table, index, 0).size();
  if (key.size() <= prefix) return corruption("entry of index " + table.indexes[index].name);
  *row_key = primary_prefix(table).append(key.substr(prefix));
  return {};
}

std::string StoredTable::key_text(size_t index, BytesView key) const {
  const IndexDescriptor& d = table->indexes[index];
  BytesView rest = key.substr(std::min(key.size(), index_prefix(*table, d).size()));
  std::string names, values;
  for (const IndexColumn& c : d.columns) {
    const bool rowid = c.column == kRowidColumn;
    const Type type = key_type(*table, c);
    Datum v;
    if (!decode_index_key(*table, c, rest, &v).ok() || !is_value_of(type.oid, v) ||
        (rowid && v.is_null()))
      return in_hex(key);
    if (rowid) {
      const Datum tid =
          v.holds_int() ? tid_of_row_id(v.as_int(), 0) : tid_of_row({&type, 1}, {&v, 1}, 0);
      return "(ctid)=(" + to_text(Type{oid::kTid, -1}, tid, IoContext()) + ")";
    }
    const char* comma = names.empty() ? "" : ", ";
    names += comma + index_key_text(*table, c, true);
    values += comma + (v.is_null() ? std::string("null") : to_text(type, v, io_));
  }
  if (index == 0 && !rest.empty()) return in_hex(key);
  return "(" + with_type_names(names) + ")=(" + values + ")";
}

std::string StoredTable::value_text(Type type, const Datum& value) const {
  if (value.is_null()) return "null";
  const std::string text = to_text(type, value, io_);
  const size_t shown = utf8_prefix(text, kValueShownMax);
  return shown < text.size() ? text.substr(0, shown) + "..." : text;
}

std::string StoredTable::values_text(std::span<const uint32_t> positions,
                                     std::span<const Datum> row) const {
  std::string out;
  for (const uint32_t& at : positions) {
    if (&at != positions.data()) out += ", ";
    if (out.size() > kRowShownMax) return "(" + out + "...)";
    out += value_text(table->columns[at].type, row[at]);
  }
  return "(" + out + ")";
}

std::string StoredTable::columns_text(std::span<const uint32_t> positions,
                                      std::span<const Datum> row) const {
  std::string names;
  for (uint32_t at : positions)
    names += (names.empty() ? "" : ", ") + quoted_identifier(table->columns[at].name);
  return "(" + names + ")=" + values_text(positions, row);
}

std::string StoredTable::failing_row(std::span<const Datum> row) const {
  return "Failing row contains " + values_text(columns_, row) + ".";
}

}  // namespace quorate::sql
