// The functions that every type of an extension has, made from its row of operations.
#pragma once

#include "base/work_meter.h"
#include "values/functions/type_calls.h"
#include "values/types/binary_io.h"
#include "values/types/compare.h"
#include "values/types/text_io.h"

namespace quorate::sql::type_functions {

using extended::Args;

template <Oid kType>
Result<Datum> in(EvalContext& ctx, Args a) {
  return input_text(Type{kType}, a[0].as_bytes(), ctx.io);
}

template <Oid kType>
Result<Datum> out(EvalContext& ctx, Args a) {
  return Datum::of_bytes(to_text(Type{kType}, a[0], ctx.io));
}

template <Oid kType>
Result<Datum> recv(EvalContext& ctx, Args a) {
  return receive_binary(Type{kType}, a[0].as_bytes(), ctx.io);
}

template <Oid kType>
Result<Datum> send(EvalContext& ctx, Args a) {
  Bytes bytes;
  RETURN_IF_ERROR(send_binary(Type{kType}, a[0], ctx.io, bytes));
  return Datum::of_bytes(bytes);
}

// TypeOps::output of a type whose values are held as their text.
inline void put_as_held(Oid, const Datum& v, const IoContext&, Bytes& out) {
  append_counted(v.as_bytes(), &out);
}

// ExtensionType::is_valid of such a type.
template <Oid kType>
bool is_valid_text(BytesView bytes) {
  if (!check_utf8(bytes).ok()) return false;
  const Result<Datum> read = input_text(Type{kType}, bytes, IoContext());
  return read.ok() && read->as_bytes() == bytes;
}

// -1, 0 or 1, whatever the collation.
template <Oid kType>
Result<Datum> cmp(EvalContext&, Args a) {
  return Datum::of_int(compare(kType, a[0], a[1]));
}

// Whether the result of such a function stands in this relation to 0.
template <ScalarFn kCompare, template <class> class Relation>
Result<Datum> holds(EvalContext& ctx, Args a) {
  ASSIGN_OR_RETURN(const Datum order, kCompare(ctx, a));
  return Datum::of_bool(Relation<int64_t>()(order.as_int(), 0));
}

// hashtext() of the bytes; with a seed, hashtextextended().
inline Result<Datum> hash_as_text(EvalContext& ctx, Args a) {
  constexpr Oid kHashText = 400, kHashTextExtended = 448;
  return find_function(a.size() == 1 ? kHashText : kHashTextExtended)->fn(ctx, a);
}

}  // namespace quorate::sql::type_functions
