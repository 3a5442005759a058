// Decodes the rows that a statement has read. Their large values are loaded when they are needed
// (sql/catalog/large_value_reader.h), and at the latest when they leave the statement.
#pragma once

#include "range/row_view.h"
#include "sql/catalog/large_value_reader.h"
#include "sql/exec/execution.h"

namespace quorate::sql {

// So many bytes of large values may be loaded for one batch of rows.
inline constexpr size_t kReferencedBytesMax = 16u << 20;

inline void adopt_large_values(ExecContext& context, std::span<const Datum> row, Timestamp at) {
  std::shared_ptr<LargeValueReader>& reader = context.attempt.large_values;
  if (reader == nullptr || reader->txn() != context.txn)
    reader = std::make_shared<LargeValueReader>(context.txn, context.eval);
  reader->adopt(row, at);
}

// For a row that has just been read, or that is locked.
inline Status decode_row(ExecContext& context, const RowCodec& codec, BytesView key,
                         BytesView value, Timestamp version, std::span<const uint32_t> wanted,
                         std::span<Datum> row) {
  RETURN_IF_ERROR(codec.decode_primary(key, value, wanted, row));
  if (range::has_references(value))
    adopt_large_values(context, row, time_of_version(*context.txn, version));
  return {};
}
inline Status decode_row(ExecContext& context, const RowCodec& codec, const range::RowSet& rows,
                         size_t i, std::span<const uint32_t> wanted, std::span<Datum> row) {
  return decode_row(context, codec, rows.key(i), rows.value(i), rows.ts(i), wanted, row);
}

}  // namespace quorate::sql
