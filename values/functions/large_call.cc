#include "values/functions/large_call.h"

#include <algorithm>

#include "base/work_meter.h"
#include "values/functions/extension.h"
#include "values/types/time/time_zone.h"

namespace quorate::sql {
namespace {

// clang-format off
// They look at a small part of a value, or count as they go: a copy would cost more than the call.
constexpr std::string_view kCalledInPlace[] = {
    "array_append", "array_length", "array_lower", "array_ndims", "array_set_element", "array_upper",
    "jsonb_array_element", "jsonb_array_element_text", "jsonb_array_length", "jsonb_extract_path",
    "jsonb_extract_path_text", "jsonb_object_field", "jsonb_object_field_text",
    "ascii", "bit_length", "byteacat",
    "cardinality", "char_length", "character_length", "get_bit", "get_byte", "json_typeof",
    "jsonb_typeof", "left", "length", "octet_length", "substr", "substring", "textcat"};
// Stable only because of the settings in IoContext.
constexpr std::string_view kNeedSettingsOnly[] = {
    "anytextcat", "array_to_json", "array_to_string", "concat", "concat_ws", "convert",
    "convert_from", "convert_to", "format", "json_build_array", "json_build_object",
    "jsonb_build_array", "jsonb_build_object", "quote_literal", "quote_nullable", "textanycat",
    "to_json", "to_jsonb"};
// clang-format on

bool is_worth_a_thread(const FunctionInfo& f) {
  if (f.name == "substring" && f.args[1] == oid::kText) return true;  // by a pattern
  // These count as they go, and some could keep a thread for hours after a cancel.
  if (const ExtensionInfo* e = extension_of(f.oid); e != nullptr && e->counts_its_work())
    return false;
  if (f.volatility == Volatility::kImmutable)
    return std::ranges::count(kCalledInPlace, f.name) == 0;
  return std::ranges::count(kNeedSettingsOnly, f.name) > 0;
}

bool needs_catalog(Type type) {
  if (is_user_type(type.oid)) return true;
  const TypeInfo& info = type_info(type.oid);
  if (info.is_array()) return needs_catalog(Type{info.element});
  return info.is_pseudo() || type.oid == oid::kAclItem || info.name.starts_with("reg");
}

// The settings of an IoContext, without pointers into the session.
struct OwnIo {
  explicit OwnIo(const IoContext& from) : io(from) {
    if (from.time_zone != nullptr) zone = find_time_zone(from.time_zone->name());
    complete = from.time_zone == nullptr || zone != nullptr;
    io.time_zone = zone.get();
    io.catalog = nullptr;
    io.types = nullptr;
  }
  IoContext io;
  std::shared_ptr<const TimeZone> zone;
  bool complete = false;
};

// A result may be a view of an argument.
Result<Datum> owned_result(Result<Datum> r) {
  if (!r.ok()) return r;
  return std::move(*r).own();
}

}  // namespace

Result<Datum> large_call(const FunctionInfo& function, const std::vector<Type>& types, Type result,
                         EvalContext& context, std::span<const Datum> args) {
  if (!is_worth_a_thread(function) || needs_catalog(result) ||
      std::ranges::any_of(types, needs_catalog))
    return function.fn(context, args);
  OwnIo own(context.io);
  if (!own.complete) return function.fn(context, args);
  std::vector<Datum> copies;
  for (const Datum& arg : args) copies.push_back(arg.detach());
  return apart([fn = function.fn, types, result, own, collation = CollationId(context.collation),
                copies = std::move(copies)] {
    EvalContext alone;
    alone.io = own.io;
    alone.arg_types = types;
    alone.result_type = result;
    alone.collation = collation;
    return owned_result(fn(alone, copies));
  });
}

Result<Datum> large_cast(CastFn cast, const IoContext& io, Type source, Type target,
                         bool is_explicit, const Datum& v) {
  OwnIo own(io);
  if (!own.complete || needs_catalog(source) || needs_catalog(target))
    return cast(io, source, target, is_explicit, v);
  return apart([cast, own, source, target, is_explicit, copy = v.detach()] {
    return owned_result(cast(own.io, source, target, is_explicit, copy));
  });
}

}  // namespace quorate::sql
