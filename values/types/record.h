// record: a row value, as ROW(...), whole-row references and sub-selects make them.
//
// In a Datum (frozen: composite columns hold it): varint count, then for each field varint type OID, varint 0 for null
// or 1 + size, and the bytes of value_encoding.h. Names may follow, each a varint size and bytes.
#pragma once

#include <span>
#include <vector>

#include "values/types/type.h"

namespace quorate::sql {

struct RecordField {
  Oid type = 0;
  Datum value;
  std::string_view name = {};  // empty: it has none
};

// `names`: none, or one a field; rows of tables have them.
Datum make_record(std::span<const Oid> types, std::span<const Datum> values,
                  std::span<const std::string> names = {});
// Fields are views into the record.
std::vector<RecordField> open_record(const Datum& record);
// (1,"a b",)
void record_output(const Datum& v, const IoContext& io, Bytes& out);
Status record_send(const Datum& v, const IoContext& io, Bytes& out);
// Field by field, nulls last. Different field counts: the shorter first. `order`: see compare.h.
int record_compare(const Datum& a, const Datum& b, const Collation* order);
// Two values of one composite type: fields that one of them lacks are null.
int composite_compare(const Datum& a, const Datum& b, const Collation* order);
uint64_t record_hash(const Datum& v);

}  // namespace quorate::sql
