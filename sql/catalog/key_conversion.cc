#include "sql/catalog/key_conversion.h"

#include <set>

#include "values/types/cast.h"
#include "values/types/compare.h"
#include "values/types/time/date_time.h"
#include "values/types/time/time_zone.h"
#include "values/types/type_ops.h"
#include "values/types/user_type.h"

namespace quorate::sql {
namespace {

// The types of a family are compared with each other exactly, without a cast.
enum class KeyFamily : uint8_t { kNone, kInteger, kFloat, kText, kTime };

KeyFamily key_family(Oid t) {
  if (t == oid::kInt2 || t == oid::kInt4 || t == oid::kInt8) return KeyFamily::kInteger;
  if (t == oid::kFloat4 || t == oid::kFloat8) return KeyFamily::kFloat;
  if (t == oid::kText || t == oid::kVarchar || t == oid::kName) return KeyFamily::kText;
  if (t == oid::kDate || t == oid::kTimestamp || t == oid::kTimestamptz) return KeyFamily::kTime;
  return KeyFamily::kNone;
}

bool same_family(Oid a, Oid b) {
  return key_family(a) != KeyFamily::kNone && key_family(a) == key_family(b);
}

// Without a catalog, a domain over a user-defined type has a pseudo-type as its base.
bool is_user_key(Oid t) { return is_user_type(t) || type_info(t).is_pseudo(); }

bool same_key_form(Oid a, Oid b) {
  if (a == b || is_user_key(a) || is_user_key(b)) return true;
  if (find_type_ops(a) != nullptr && find_type_ops(b) != nullptr) {
    const auto path = find_cast(a, b, CastContext::kImplicit);
    return path && path->binary();
  }
  return same_family(a, b) && a != oid::kName && b != oid::kName &&
         (key_family(a) == KeyFamily::kInteger || key_family(a) == KeyFamily::kText);
}

std::optional<Datum> cast_key(Oid from, Oid to, const Datum& v, const IoContext& io) {
  const Result<Datum> out = cast_value(io, Type{from, -1}, Type{to, -1}, true, v);
  if (!out.ok()) return std::nullopt;
  return out->own();
}

// The instant as a local time, by each offset that the session's zone has around it. A POSIX zone
// can be a week away from UTC.
std::vector<Datum> local_times_near(const Datum& instant, const IoContext& io) {
  constexpr int64_t kDays = 8;
  const int64_t micros = instant.as_int();
  if (is_infinite_timestamp(micros)) return {instant};
  std::set<int32_t> offsets;
  for (int64_t day = -kDays; day <= kDays; ++day) {
    int64_t at = 0;
    if (!__builtin_add_overflow(micros, day * kMicrosPerDay, &at))
      offsets.insert(zone_offset_at_utc(io.time_zone, at).seconds_east);
  }
  std::vector<Datum> out;
  for (const int32_t east : offsets) {
    int64_t local = 0;
    if (!__builtin_add_overflow(micros, east * kMicrosPerSecond, &local) &&
        timestamp_in_range(local))
      out.push_back(Datum::of_int(local));
  }
  return out;
}

}  // namespace

KeyConversion::KeyConversion(Type child, Type parent)
    : child_(base_type(child)),
      parent_(base_type(parent)),
      needed_(!same_key_form(child_.oid, parent_.oid) || parent.order != nullptr) {
  parent_.order = parent.order;
}

bool KeyConversion::possible() const {
  if (is_user_key(child_.oid) || is_user_key(parent_.oid)) return child_.oid == parent_.oid;
  if (!needed_ || same_family(child_.oid, parent_.oid)) return true;
  return element_type(child_.oid) == 0 && can_cast(child_.oid, parent_.oid, CastContext::kImplicit);
}

bool KeyConversion::reversible() const {
  if (same_key_form(child_.oid, parent_.oid)) return true;
  if (parent_.oid == oid::kTimestamptz || child_.oid == oid::kTimestamptz) return false;
  return same_family(child_.oid, parent_.oid) ||
         (key_family(child_.oid) == KeyFamily::kInteger && parent_.oid == oid::kNumeric) ||
         (child_.oid == oid::kBpchar && parent_.oid != oid::kName);
}

bool KeyConversion::ambiguous() const {
  return needed_ && child_.oid == oid::kTimestamptz && key_family(parent_.oid) == KeyFamily::kTime;
}

std::vector<Datum> KeyConversion::to_parent(const Datum& v, const IoContext& io) const {
  if (!needed_) return {v};
  std::vector<Datum> out;
  if (ambiguous()) {
    for (const Datum& local : local_times_near(v, io)) {
      const std::optional<Datum> value = cast_key(oid::kTimestamp, parent_.oid, local, io);
      const auto known = [&](const Datum& d) { return equal(parent_.oid, d, *value); };
      if (value && matches(v, *value, io) && std::ranges::none_of(out, known))
        out.push_back(*value);
    }
  } else if (const std::optional<Datum> value = only_parent(v, io)) {
    out.push_back(*value);
  }
  return out;
}

std::optional<Datum> KeyConversion::only_parent(const Datum& v, const IoContext& io) const {
  if (!needed_ || same_key_form(child_.oid, parent_.oid)) return v;
  std::optional<Datum> out = cast_key(child_.oid, parent_.oid, v, io);
  // A local time is compared as the instant that it names, even if the clocks skip it.
  if (!out || !same_family(child_.oid, parent_.oid) || parent_.oid == oid::kTimestamptz) return out;
  const std::optional<Datum> back = cast_key(parent_.oid, child_.oid, *out, io);
  return back && equal(child_.oid, *back, v) ? out : std::nullopt;
}

std::optional<Datum> KeyConversion::to_child(const Datum& v, const IoContext& io) const {
  if (!needed_ || same_key_form(child_.oid, parent_.oid)) return v;
  const std::optional<Datum> out = cast_key(parent_.oid, child_.oid, v, io);
  return out && matches(*out, v, io) ? out : std::nullopt;
}

bool KeyConversion::matches(const Datum& child, const Datum& parent, const IoContext& io) const {
  if (ambiguous()) {
    const std::optional<Datum> instant = cast_key(parent_.oid, child_.oid, parent, io);
    return instant && equal(child_.oid, *instant, child);
  }
  const std::optional<Datum> converted = only_parent(child, io);
  return converted && compare(parent_.oid, parent_.order, *converted, parent) == 0;
}

Result<Datum> KeyConversion::assign(const Datum& parent, const IoContext& io) const {
  if (child_ == parent_ || is_user_key(child_.oid)) return parent;
  if (!can_cast(parent_.oid, child_.oid, CastContext::kAssignment))
    return unimplemented("ON UPDATE CASCADE from " + format_type(parent_.oid) + " to " +
                         format_type(child_.oid));
  ASSIGN_OR_RETURN(const Datum out, cast_value(io, parent_, child_, false, parent));
  return out.own();
}

Result<std::vector<std::vector<Datum>>> equal_parent_keys(
    std::span<const KeyConversion> conversions, std::span<const Datum> values,
    const IoContext& io) {
  constexpr size_t kKeysMax = 256;
  std::vector<std::vector<Datum>> keys(1);
  for (size_t i = 0; i < values.size(); ++i) {
    std::vector<std::vector<Datum>> longer;
    for (const Datum& value : conversions[i].to_parent(values[i], io))
      for (const std::vector<Datum>& key : keys) longer.emplace_back(key).push_back(value);
    keys = std::move(longer);
    if (keys.size() > kKeysMax)
      return invalid_argument("too many columns of a foreign key match a skipped local time",
                              sqlstate::kProgramLimitExceeded);
  }
  return keys;
}

}  // namespace quorate::sql
