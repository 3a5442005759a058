// What TableWriter and the straight path both need to make a row.
#pragma once

#include "sql/catalog/large_value_writer.h"
#include "sql/catalog/xmin.h"
#include "sql/exec/execution.h"
#include "sql/exec/write/change_sink.h"
#include "values/types/json/jsonb_directory.h"
#include "values/types/value_encoding.h"

namespace quorate::sql {

// Byte equality, not SQL's: 1.0 and 1.00 are equal and not alike.
inline bool stored_alike(Type type, const Datum& a, const Datum& b) {
  if (a.is_null() || b.is_null()) return a.is_null() && b.is_null();
  if (a.holds_int() && b.holds_int()) return a.as_int() == b.as_int();
  if (LargeValue* const large = LargeValue::in(a)) return large->equals(b);
  if (LargeValue* const large = LargeValue::in(b)) return large->equals(a);
  if (a.holds_bytes() && b.holds_bytes()) return a.as_bytes() == b.as_bytes();
  Bytes x, y;
  encode_value(type.oid, a, x);
  encode_value(type.oid, b, y);
  return x == y;
}

// Never twice on this node: a transaction can't meet its own rows. Should two nodes draw the same,
// the commit of one is refused and tried again. They are ordered by time, except between lanes.
inline Datum new_row_id(const ExecContext& context, const TableDescriptor& table) {
  CHECK(context.client != nullptr);
  if (const auto id = context.txn->row_id_in_lane(table.storage, table.indexes[0].id))
    return make_row_id(table, *id);
  return make_row_id(table, static_cast<int64_t>(context.client->now().packed & INT64_MAX));
}

inline ChangeSink::Recording recording_of(const ExecContext& context, const TableWrite& write) {
  return context.changes != nullptr ? context.changes->recording(write)
                                    : ChangeSink::Recording::kNone;
}
inline bool is_recorded(const ExecContext& context, const TableWrite& write) {
  return recording_of(context, write) != ChangeSink::Recording::kNone;
}
inline bool record_needs_relief(const ExecContext& context) {
  return context.changes != nullptr && context.changes->needs_relief();
}

// Before the row is encoded.
inline void add_directories(const ExecContext& context, const TableWrite& write,
                            std::span<Datum> row) {
  if (context.client->active(kJsonbDirectories)) write.codec->add_directories(row);
}

// Appends its xmin, and tells change streams that they find the row in a change record.
inline void sign_row(const ExecContext& context, const TableWrite& write, Bytes* value) {
  append_xmin(context.client->planted.has<"xmin_repeated">() ? TxnId() : context.txn->id(), value);
  if (is_recorded(context, write)) append_row_note(RowNote::kRecorded, value);
}

}  // namespace quorate::sql
