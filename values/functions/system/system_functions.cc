// Functions about the session, the server and the types themselves.
#include "fmt/format.h"
#include "values/functions/families.h"
#include "values/functions/row_list.h"
#include "values/types/array.h"
#include "values/types/compare.h"
#include "values/types/text/client_encoding.h"
#include "values/types/text_io.h"

namespace quorate::sql {
namespace {

using Args = std::span<const Datum>;

// Clients parse it: the first number is the version whose behaviour and protocol they may expect.
constexpr std::string_view kVersion = "PostgreSQL 15.0 (Quorate)";

Result<Datum> version(EvalContext&, Args) { return Datum::of_bytes(kVersion); }
Result<Datum> current_database(EvalContext& ctx, Args) {
  return Datum::of_bytes(ctx.session->current_database());
}
Result<Datum> current_user(EvalContext& ctx, Args) {
  return Datum::of_bytes(ctx.session->current_user());
}
Result<Datum> session_user(EvalContext& ctx, Args) {
  return Datum::of_bytes(ctx.session->session_user());
}
Result<Datum> current_schema(EvalContext& ctx, Args) {
  std::vector<std::string> schemas = ctx.session->current_schemas(false);
  return schemas.empty() ? Datum::null() : Datum::of_bytes(schemas.front());
}
Result<Datum> current_schemas(EvalContext& ctx, Args a) {
  std::vector<Datum> names;
  for (const std::string& s : ctx.session->current_schemas(a[0].as_bool()))
    names.push_back(Datum::of_bytes(s));
  return Array::of(oid::kName, std::move(names)).to_datum();
}
Result<Datum> backend_pid(EvalContext& ctx, Args) {
  return Datum::of_int(ctx.session->backend_pid());
}

Result<Datum> current_setting(EvalContext& ctx, Args a) {
  bool missing_ok = a.size() > 1 && a[1].as_bool();
  Result<std::string> r = ctx.session->setting(a[0].as_bytes());
  if (missing_ok && r.status().sqlstate() == sqlstate::kUndefinedObject) return Datum::null();
  if (!r.ok()) return r.status();
  return Datum::of_bytes(*r);
}

Result<Datum> type_of(EvalContext& ctx, Args) {
  return Datum::of_int(ctx.arg_types.empty() ? oid::kUnknown : ctx.arg_types[0].oid);
}
Result<Datum> format_type_of(EvalContext& ctx, Args a) {
  const TypeScope scope(ctx.io);
  if (a[0].is_null()) return Datum::null();
  auto type = static_cast<Oid>(a[0].as_int());
  // Without a modifier argument bpchar is called by its SQL name; with -1 by its own.
  if (!a[1].is_null() && a[1].as_int() < 0 && type == oid::kBpchar)
    return Datum::of_bytes("bpchar");
  if (!a[1].is_null() && a[1].as_int() < 0 && type == oid::kBit) return Datum::of_bytes("\"bit\"");
  return Datum::of_bytes(
      format_type(Type{type, a[1].is_null() ? -1 : static_cast<int32_t>(a[1].as_int())}));
}

// The one encoding that there is.
Result<Datum> database_encoding(EvalContext& ctx, Args) {
  return Datum::of_bytes(has_raw_text(ctx.io) ? "SQL_ASCII" : "UTF8");
}

// Of what no object here is or has: partitions.

Result<Datum> random_uuid(EvalContext& ctx, Args) {
  uint64_t words[2] = {ctx.session->random_u64(), ctx.session->random_u64()};
  char b[16];
  std::memcpy(b, words, sizeof(b));
  b[6] = static_cast<char>((b[6] & 0x0f) | 0x40);  // version 4
  b[8] = static_cast<char>((b[8] & 0x3f) | 0x80);
  return Datum::of_bytes({b, 16});
}

Result<Datum> byte_size(EvalContext& ctx, Args a) {
  // What the value takes when it is stored uncompressed; PostgreSQL's figure for fixed types.
  const TypeInfo& t = type_info(ctx.arg_types[0].oid);
  if (t.len > 0) return Datum::of_int(t.len);
  return Datum::of_int(static_cast<int64_t>(a[0].as_bytes().size()) + 4);
}

template <bool kNulls>
Result<Datum> count_nulls(EvalContext&, Args a) {
  int64_t n = 0;
  for (const Datum& v : a) n += v.is_null() == kNulls;
  return Datum::of_int(n);
}

constexpr FunctionInfo kSystemFunctions[] = {
    // clang-format off
    {89, "version", 25, {}, Volatility::kStable, true, version},
    {861, "current_database", 19, {}, Volatility::kStable, true, current_database},
    {745, "current_user", 19, {}, Volatility::kStable, true, current_user},
    {746, "session_user", 19, {}, Volatility::kStable, true, session_user},
    {710, "getpgusername", 19, {}, Volatility::kStable, true, current_user},
    {1402, "current_schema", 19, {}, Volatility::kStable, true, current_schema},
    {1403, "current_schemas", 1003, {16}, Volatility::kStable, true, current_schemas},
    {2026, "pg_backend_pid", 23, {}, Volatility::kStable, true, backend_pid},
    {2077, "current_setting", 25, {25}, Volatility::kStable, true, current_setting},
    {3294, "current_setting", 25, {25, 16}, Volatility::kStable, true, current_setting},
    {1619, "pg_typeof", 2206, {2276}, Volatility::kStable, false, type_of, nullptr, 0, true},
    {1081, "format_type", 25, {26, 23}, Volatility::kStable, false, format_type_of},
    {3432, "gen_random_uuid", 2950, {}, Volatility::kVolatile, true, random_uuid},
    {1269, "pg_column_size", 23, {2276}, Volatility::kStable, true, byte_size, nullptr, 0, true},
    {438, "num_nulls", 23, {2276}, Volatility::kImmutable, false, count_nulls<true>, nullptr, 2276, true},
    {440, "num_nonnulls", 23, {2276}, Volatility::kImmutable, false, count_nulls<false>, nullptr, 2276, true},
    {1039, "getdatabaseencoding", 19, {}, Volatility::kStable, true, database_encoding},
    // clang-format on
};

}  // namespace

std::span<const FunctionInfo> system_functions() { return kSystemFunctions; }

}  // namespace quorate::sql
