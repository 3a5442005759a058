// Writes and removes the pieces of one row's large values (large_value.h).
#pragma once

#include <map>

#include "range/row_view.h"
#include "sql/catalog/large_value.h"
#include "sql/catalog/row_codec.h"

namespace quorate::sql {

class LargeValueWriter {
 public:
  enum class Row : uint8_t {
    kInserted,
    kLoaded,   // with Transaction::load()
    kUpdated,  // under its old key; it may keep references
  };

  explicit LargeValueWriter(const RowCodec& codec) : codec_(codec) {}

  // For the value of a primary entry that is about to be written. Gives what is to be stored instead,
  // which is valid as long as `value`, until the next call.
  Result<BytesView> store(txn::Transaction* txn, const txn::Client& client, BytesView key,
                          BytesView value, Row row) {
    if (value.size() < kLargeValueBytes && !range::has_references(value) && txn->replaced.empty())
      return value;
    return store_pieces(txn, client, key, value, row);
  }
  // For a row that is removed.
  static Status remove(txn::Transaction* txn, const txn::Client& client, BytesView key) {
    return txn->replaced.empty() ? Status() : remove_pieces(txn, client, key, {});
  }

  // Whether store() would take a value out of this row.
  static bool has_large_slot(BytesView value);

 private:
  using PieceCounts = std::map<uint32_t, uint32_t>;  // by slot

  Result<BytesView> store_pieces(txn::Transaction* txn, const txn::Client& client, BytesView key,
                                 BytesView value, Row row);
  bool takes_out(BytesView key, uint32_t slot, BytesView bytes) const;
  static Status remove_pieces(txn::Transaction* txn, const txn::Client& client, BytesView key,
                              const PieceCounts& staying);

  const RowCodec& codec_;
  Bytes stored_;
};

}  // namespace quorate::sql
