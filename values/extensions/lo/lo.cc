// lo: a type for references to large objects, and a trigger that removes an object when its row no longer
// refers to it.
//
// In PostgreSQL, `lo` is a domain over oid. Here it is a type that is held like an oid, and that converts
// to and from one implicitly.
#include "fmt/format.h"
#include "values/extensions/available.h"
#include "values/extensions/type_functions.h"
#include "values/functions/row_trigger.h"
#include "values/types/binary_io.h"
#include "values/types/text_io.h"

namespace quorate::sql {
namespace lo {
namespace {

using extended::Args, extended::pure;

constexpr Oid kLo = 16216, kUnlink = 964;
constexpr Type kOidType{oid::kOid, -1};

Result<Datum> read_lo(Type, std::string_view text, const IoContext& io) {
  return input_text(kOidType, text, io);
}
void write_lo(Oid, const Datum& value, const IoContext& io, Bytes& out) {
  output_text(kOidType, value, io, out);
}
Result<Datum> receive_lo(Type, WireReader& in, const IoContext&) {
  return Datum::of_int(static_cast<int64_t>(in.number(sizeof(Oid))));
}
Status send_lo(Oid, const Datum& value, const IoContext& io, Bytes& out) {
  return send_binary(kOidType, value, io, out);
}

Result<Datum> from_integer(const IoContext& io, Type from, Type, bool, const Datum& value) {
  return cast_value(io, from, kOidType, false, value);
}
Result<Datum> to_integer(const IoContext& io, Type, Type to, bool, const Datum& value) {
  return cast_value(io, kOidType, to, false, value);
}
Result<Datum> itself(EvalContext&, Args a) { return a[0]; }

Status misused(std::string message) {
  return invalid_argument(std::move(message), sqlstate::kInternalError);
}

Status unlink_former_object(EvalContext& ctx, const RowTrigger& t) {
  if (!t.for_each_row) return misused(fmt::format("{}: must be fired for row", t.name));
  if (t.arguments.empty())
    return misused(fmt::format("{}: no column name provided in the trigger definition", t.name));
  const std::string& name = t.arguments[0];
  const auto column = std::ranges::find(t.columns, name, &RowField::name);
  if (column == t.columns.end() || name.empty())
    return misused(fmt::format(R"({}: column "{}" does not exist)", t.name, name));
  if (t.event == "INSERT") return {};
  const auto text_in = [&](std::span<const Datum> row) {
    const Datum& value = row[static_cast<size_t>(column - t.columns.begin())];
    return value.is_null() ? Bytes() : to_text(column->type, value, ctx.io);
  };
  const Bytes former = text_in(t.old_row);
  if (former.empty() || (t.event == "UPDATE" && former == text_in(t.new_row))) return {};
  ASSIGN_OR_RETURN(const Datum object, input_text(kOidType, former, ctx.io));
  return find_function(kUnlink)->fn(ctx, {&object, 1}).status();
}

Result<Datum> called_directly(EvalContext&, Args) {
  return misused("lo_manage: not fired by trigger manager");
}

// clang-format off
constexpr FunctionInfo kFunctions[] = {
    pure(15770, "lo_in", kLo, {oid::kCstring}, type_functions::in<kLo>),
    pure(15771, "lo_out", oid::kCstring, {kLo}, type_functions::out<kLo>),
    pure(15772, "lo_recv", kLo, {oid::kInternal}, type_functions::recv<kLo>),
    pure(15773, "lo_send", oid::kBytea, {kLo}, type_functions::send<kLo>),
    pure(15774, "lo_oid", oid::kOid, {kLo}, itself),
    {15775, "lo_manage", oid::kTrigger, {}, Volatility::kVolatile, false, called_directly},
};
// clang-format on
constexpr TriggerFunction kTriggers[] = {{15775, unlink_former_object}};

constexpr CastInfo kCasts[] = {
    {15780, kLo, oid::kOid, 0, CastContext::kImplicit, 'b', nullptr},
    {15781, oid::kOid, kLo, 0, CastContext::kImplicit, 'b', nullptr},
    {15782, oid::kInt4, kLo, 0, CastContext::kAssignment, 'i', from_integer},
    {15783, oid::kInt8, kLo, 0, CastContext::kAssignment, 'i', from_integer},
    {15784, kLo, oid::kInt4, 0, CastContext::kAssignment, 'i', to_integer},
    {15785, kLo, oid::kInt8, 0, CastContext::kAssignment, 'i', to_integer}};

constexpr TypeInfo kInfo = {.oid = kLo,
                            .name = "lo",
                            .sql_name = "lo",
                            .array = kLo + 1,
                            .category = 'N',
                            .len = sizeof(Oid),
                            .by_value = true,
                            .rep = Rep::kInt,
                            .io_stem = "lo_"};

constexpr ExtensionType kTypes[] = {{.info = kInfo,
                                     .array = array_row(kInfo, "_lo"),
                                     .ops = {read_lo, write_lo, receive_lo, send_lo},
                                     .casts = kCasts}};

}  // namespace
}  // namespace lo

ExtensionInfo lo_extension() {
  return {.name = "lo",
          .version = "1.1",
          .comment = "Large Object maintenance",
          .first_oid = 15770,
          .last_oid = 15789,
          .types = lo::kTypes,
          .functions = lo::kFunctions,
          .triggers = lo::kTriggers};
}

}  // namespace quorate::sql
