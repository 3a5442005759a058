// The ctid of a row that is stored under a hidden row id. Such ctids sort in the order of insertion.
//
// An ordinary row id is the time of its insertion, and is the tid's whole key. An id from a lane
// (base/lane_ids.h) sorts by its lane first, so the tid's key has that time before the id.
#pragma once

#include "base/lane_ids.h"
#include "values/types/key_encoding.h"
#include "values/types/system/tid.h"

namespace quorate::sql {

inline Datum tid_of_row_id(int64_t id, uint32_t version) {
  constexpr Type kTypes[] = {{oid::kInt8, -1}, {oid::kInt8, -1}};
  const Datum key[] = {Datum::of_int(ordinary_id_after(id)), Datum::of_int(id)};
  return tid_of_row(kTypes, std::span(key).last(id < 0 ? 2 : 1), version);
}

// Null if the tid holds none.
inline Datum row_id_of_tid(const Datum& tid) {
  Datum id;
  for (BytesView rest = key_of_tid(tid); !rest.empty();)
    if (!decode_key(Type{oid::kInt8, -1}, rest, false, false, &id).ok()) return Datum::null();
  return id;
}

}  // namespace quorate::sql
