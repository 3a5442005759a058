// jsonb in keys (frozen, it is on disk). The bytes have the order of jsonb_compare().
//
// A value is a byte, 1 + its JsonKind, and then: a string's ordered bytes; a number's key; a
// boolean's byte; a container's ordered 32-bit count and its items, each member after its name. An
// empty array at the top, which sorts first, is the byte 0.
#pragma once

#include "values/types/type.h"

namespace quorate::sql {

void jsonb_encode_key(BytesView v, Bytes& out);
// Numbers lose their trailing zeros.
bool jsonb_decode_key(BytesView& in, bool descending, Datum* out);

}  // namespace quorate::sql
