// SQL values as JSON.
#pragma once

#include "values/types/type.h"

namespace quorate::sql {

// Appends the value as to_json() writes it; null is JSON's.
void put_json(Type type, const Datum& v, const IoContext& io, Bytes* out);
// Appends the value as a member's name. 22023 where it isn't scalar.
Status put_json_key(Type type, const Datum& v, const IoContext& io, Bytes* out);
// Whether json_agg() puts values of the type on lines of their own.
bool is_json_structure(Type type);

}  // namespace quorate::sql
