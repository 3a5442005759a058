// A table's rows and keys, whatever bytes stand there. All members need a TypeScope.
#pragma once

#include "sql/catalog/catalog.h"
#include "sql/catalog/row_codec.h"

namespace quorate::sql {

// As SQL names it; without the schema if that is public.
std::string shown_name(const CatalogSnapshot& catalog, const TableDescriptor& table);

// The key of the row that an entry of a secondary index points to.
Status row_key_of_entry(const TableDescriptor& table, const RowCodec& codec, size_t index,
                        BytesView key, BytesView value, Bytes* row_key);

class StoredTable {
 public:
  StoredTable(const CatalogSnapshot& catalog, TablePtr table, const IoContext& io);

  const TablePtr table;
  const std::shared_ptr<const RowCodec> codec;
  const std::string name;

  KeySpan span(size_t index) const;
  uint32_t position_of(ColumnId column) const;
  // The error's message says why it is not a row of this table. Datums are views of key and value.
  // The value must have gone through with_large_values() where that can be done.
  Status decode(BytesView key, BytesView value, std::vector<Datum>* row) const;
  // The row's values in the columns of an index without expressions, as the beginning of a key.
  Status encode_prefix(size_t index, std::span<const Datum> row, Bytes* key) const;
  Status row_key_of(size_t index, BytesView key, BytesView value, Bytes* row_key) const {
    return row_key_of_entry(*table, *codec, index, key, value, row_key);
  }

  // "(a, lower(b))=(1, x)" of a key of a B-tree index; in hex if it can't be decoded.
  std::string key_text(size_t index, BytesView key) const;
  // "(a, b)=(1, null)"
  std::string columns_text(std::span<const uint32_t> positions, std::span<const Datum> row) const;
  // "Failing row contains (1, x)."
  std::string failing_row(std::span<const Datum> row) const;

 private:
  // Long ones are cut.
  std::string value_text(Type type, const Datum& value) const;
  std::string values_text(std::span<const uint32_t> positions, std::span<const Datum> row) const;

  const IoContext& io_;
  std::vector<uint32_t> columns_;  // that are not dropped
  std::vector<uint32_t> decoded_;  // these and the hidden row id
};

}  // namespace quorate::sql
