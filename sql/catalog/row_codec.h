// Rows as keys and values.
//
//   primary index   key:   table / index / key columns (order-preserving)
//                   value: a compact tuple of all other columns, and of key columns whose key form
//                          is not exact (numeric, bpchar, ...): see row_codec.cc for the bytes
//                          (frozen)
//   other indexes   key:   table / index / index columns, then the primary key's columns; a unique
//                          one leaves these out of the key (and keeps them in the value) unless an
//                          index column is null
//                   value: for unique ones the primary key columns' encodings, and inexact columns
//
// One column of a value is read without decoding the others: null bitmap, then offsets. A value
// begins with a format byte and the number of columns it knows, so that ADD COLUMN rewrites no row.
// A RowCodec is made once a table version (it holds what can be precomputed) and is shared by
// plans.
#pragma once

#include <memory>
#include <span>
#include <vector>

#include "base/limits.h"
#include "range/api.h"
#include "sql/catalog/descriptor.h"

namespace quorate::sql {

// Where xmin stands in a row that is read: behind the hidden row id, and RETURNING's xmax.
inline uint32_t xmin_position(const TableDescriptor& table) {
  return static_cast<uint32_t>(table.columns.size()) + 2;
}
// Of a position behind the table's columns.
inline Type system_column_type(const TableDescriptor& table, size_t position) {
  return position == table.columns.size() ? table.rowid_type() : Type{oid::kInt8, -1};
}
// What a read of that position depends on. Any write changes xmin.
range::ColumnSet columns_behind(const TableDescriptor& table, uint32_t position);
// Whether older rows may have the column in their key instead of their value.
bool is_in_former_key(const TableDescriptor& table, ColumnId column);

// As encode_key() and decode_key() for one key of an index, which may be the hidden row id.
void encode_index_key(const TableDescriptor& table, const IndexColumn& key, const Datum& value,
                      Bytes& out);
Status decode_index_key(const TableDescriptor& table, const IndexColumn& key, BytesView& in,
                        Datum* out);
// The row id of a new row, made of a number that no other row has.
Datum make_row_id(const TableDescriptor& table, int64_t number);

class RowCodec {
 public:
  virtual ~RowCodec() = default;
  static std::shared_ptr<const RowCodec> create(TablePtr table);
  virtual const TableDescriptor& table() const = 0;

  // A row has one Datum for each entry of table().columns (dropped ones null), in that order, then
  // the rowid where there is a hidden one.
  size_t row_width() const { return table().columns.size() + (table().hidden_rowid ? 1 : 0); }
  // With room for xmin, which only decode_primary() gives.
  size_t read_width() const { return xmin_position(table()) + 1; }

  // The columns that stand in a primary entry's value: what tells its slots apart for a proof that
  // a row has not changed (range/row_view.h).
  virtual range::ColumnSet stored_columns() const = 0;
  // The same as positions in the row, by slot.
  virtual std::span<const uint32_t> stored_positions() const = 0;

  // Gives the row's jsonb values their directories, which encode_primary() and splice() then store.
  // Only once kJsonbDirectories is active.
  virtual void add_directories(std::span<Datum> /*row*/) const {}
  // 54000 where a key is longer than limits::kKeyBytesMax; value limits likewise.
  virtual Status encode_primary_key(std::span<const Datum> row, Bytes* key) const = 0;
  // Large values stay in the value, for LargeValueWriter to take out.
  virtual Status encode_primary(std::span<const Datum> row, Bytes* key, Bytes* value) const = 0;
  // The value of a primary entry that is `stored` but for these columns of `row`, which ascend and
  // are not in the key. It has no xmin. False: decode the row and encode it.
  virtual bool splice(BytesView /*stored*/, std::span<const uint32_t> /*columns*/,
                      std::span<const Datum> /*row*/, Bytes* /*value*/) const {
    return false;
  }
  // The entry of a secondary index (position in table().indexes).
  // `row` is followed by the values of the index's expressions, if it has any.
  virtual Status encode_index(size_t index, std::span<const Datum> row, Bytes* key,
                              Bytes* value) const = 0;
  // The key prefix for the first values.size() columns of an index; with all columns of a unique
  // index (and none null), or of the primary one, it is the whole key.
  virtual Status encode_prefix(size_t index, std::span<const Datum> values, Bytes* key) const = 0;
  // The same for a search. The key may be too long to be stored: then no row has it.
  Status encode_search(size_t index, std::span<const Datum> values, Bytes* key) const {
    key->clear();
    const Status encoded = encode_prefix(index, values, key);
    return key->size() > limits::kKeyBytesMax ? Status() : encoded;
  }

  // Decodes the wanted columns (positions in the row; others are left alone) from a primary entry.
  // Datums may be views of key and value. Large values are bare (large_value.h).
  virtual Status decode_primary(BytesView key, BytesView value, std::span<const uint32_t> wanted,
                                std::span<Datum> row) const = 0;
  // The same from a secondary entry; what the index does not hold is left alone: index_covers
  // tells.
  virtual Status decode_index(size_t index, BytesView key, BytesView value,
                              std::span<const uint32_t> wanted, std::span<Datum> row) const = 0;
  virtual bool index_covers(size_t index, std::span<const uint32_t> wanted) const = 0;
  // The step by which a leaseholder reads that column from an entry of the index. Nothing if the entry
  // lacks it, or has it where a leaseholder can't find it.
  virtual std::optional<range::ScanStep> scan_step(size_t /*index*/, uint32_t /*position*/) const {
    return std::nullopt;
  }
  // "Key (a, lower(b))=(1, x)" of an entry of any index, for errors.
  virtual std::string describe_key(size_t index, BytesView key, BytesView value,
                                   const IoContext& io) const = 0;
  // The primary key that a secondary entry points to.
  virtual Status primary_key_of(size_t index, BytesView key, BytesView value,
                                Bytes* primary_key) const = 0;
};

}  // namespace quorate::sql
