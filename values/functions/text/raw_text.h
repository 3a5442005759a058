// Functions that look at the bytes of a text. In an SQL_ASCII database these are not the bytes that
// are held (values/types/text/client_encoding.h), so the analyzer calls a variant there.
#pragma once

#include "values/functions/registry.h"

namespace quorate::sql {

// The same row with other code, or `function` itself if it has no variant.
const FunctionInfo* raw_text_variant(const FunctionInfo* function);

// The same for the cast of a string.
Result<Datum> raw_text_to_bytea(const IoContext&, Type, Type, bool, const Datum& text);

// Calls `fn`, or else the function itself, with the bytes of its text arguments, and takes a text
// result for bytes.
Result<Datum> call_with_raw_text(Oid function, ScalarFn fn, EvalContext& ctx,
                                 std::span<const Datum> args);

// Declares such a variant.
template <Oid kFunction, ScalarFn kFn = nullptr>
constexpr FunctionInfo with_raw_text() {
  FunctionInfo row;
  row.oid = kFunction;
  row.fn = [](EvalContext& ctx, std::span<const Datum> args) {
    return call_with_raw_text(kFunction, kFn, ctx, args);
  };
  return row;
}

}  // namespace quorate::sql
