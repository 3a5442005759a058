// Between an hstore and arrays, rows and JSON.
#pragma once

#include "values/functions/registry.h"

namespace quorate::sql::hstore {

// Keys and values in turn, in one dimension or as rows of two.
Result<Datum> from_array(const Datum& array);
// hstore(keys, values), hstore(row) and populate_record(row, hstore). None is strict.
Result<Datum> from_arrays(EvalContext& ctx, std::span<const Datum> a);
Result<Datum> from_row(EvalContext& ctx, std::span<const Datum> a);
Result<Datum> populate_row(EvalContext& ctx, std::span<const Datum> a);
// `type` is json or jsonb. If `loose`, t, f and what looks like a number lose their quotes.
Result<Datum> to_json(const Datum& hstore, Oid type, bool loose);

}  // namespace quorate::sql::hstore
