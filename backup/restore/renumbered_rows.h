// Renumbers the values in a table's rows and index entries.
#pragma once

#include "backup/restore/renumbering.h"
#include "sql/catalog/row_codec.h"

namespace quorate::backup {

// Whether a stored expression may compute with a value of regclass or the like.
bool may_read_object_numbers(const sql::CatalogSnapshot& saved, const sql::TableDescriptor& table,
                             std::string_view expression);
// Whether the entries would have to be computed from the index's expressions again.
bool needs_new_build(const sql::CatalogSnapshot& saved, const sql::TableDescriptor& table,
                     const sql::IndexDescriptor& index);

class RenumberedRows {
 public:
  // Whether any entry of the table can change. Few tables have such.
  static bool needed(const sql::CatalogSnapshot& saved, const sql::TableDescriptor& table,
                     const Renumbering& numbers);
  // The table is the backup's. `numbers` outlives this.
  RenumberedRows(const sql::CatalogSnapshot& saved, sql::TablePtr table,
                 const Renumbering& numbers);
  // A copy that shares no Datum with this.
  RenumberedRows for_another_thread() const;

  struct Entry {
    Bytes key, value;
  };
  // What an entry becomes. Keys are in the index form (range/interleaving.h), and keep the backup's
  // storage id. Where the terms of a GIN index change, its entries become none, and follow each row.
  Result<std::vector<Entry>> translate(BytesView key, BytesView value) const;

 private:
  Status translate_row(BytesView key, BytesView value, std::vector<Entry>* out) const;
  Status translate_entry(size_t index, BytesView key, BytesView value, Entry* out) const;
  Status translate_term(size_t index, BytesView key, BytesView value, Entry* out) const;
  Status translate_piece(BytesView key, BytesView value, Entry* out) const;
  Status append_row_key(BytesView columns, Bytes* out) const;
  Status decode_row_key(BytesView columns, std::vector<sql::Datum>* row) const;
  void renumber_columns(std::vector<sql::Datum>* row) const;
  uint32_t position_of(sql::ColumnId column) const;

  sql::TablePtr table_;
  std::shared_ptr<const sql::RowCodec> codec_, entry_codec_;  // of rows, and of secondary entries
  const Renumbering& numbers_;
  std::vector<uint32_t> live_, changing_;  // positions in the row
  std::vector<size_t> derived_;            // the GIN indexes whose terms change
};

}  // namespace quorate::backup
