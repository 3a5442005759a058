#include "sql/plan/distribution.h"

#include <algorithm>

#include "values/types/array.h"
#include "values/types/compare.h"
#include "values/types/key_encoding.h"

namespace quorate::sql {
namespace {

// Rows with a new value may have been added since the sample.
constexpr double kNewValueShare = 0.001;
constexpr size_t kTriedBoundsMin = 10;

// Where `key` lies between two others, from 0 to 1, by the first bytes in which these differ.
double interpolate(BytesView low, BytesView key, BytesView high) {
  const auto same = static_cast<size_t>(std::ranges::mismatch(low, high).in1 - low.begin());
  const auto number = [same](BytesView v) {
    uint64_t n = 0;
    for (size_t i = same; i < same + 8; ++i)
      n = n << 8 | (i < v.size() ? static_cast<uint8_t>(v[i]) : 0);
    return n;
  };
  return static_cast<double>(number(key) - number(low)) /
         std::max(1.0, static_cast<double>(number(high) - number(low)));
}

// The bounds stand in the order of bytes, so here they are only a sample of the values.
double below_in_collation(const Distribution& d, Type type, const Datum& value, bool or_equal) {
  const auto is_below = [&](BytesView key) {
    Datum sampled;
    return decode_key({type.oid, -1}, key, false, false, &sampled).ok() && !sampled.is_null() &&
           compare(type.oid, type.order, sampled, value) < (or_equal ? 1 : 0);
  };
  double sum = 0;
  for (const auto& [key, share] : d.column.common) sum += is_below(key) ? share : 0;
  const auto passed = static_cast<double>(std::ranges::count_if(d.column.bounds, is_below));
  return sum + d.uncommon() * (passed + 0.5) / (static_cast<double>(d.column.bounds.size()) + 1);
}

}  // namespace

Bytes statistics_key(Type type, const Datum& value) {
  Bytes key;
  encode_key(type, value, false, false, key);
  return key;
}

double Distribution::uncommon() const {
  double share = not_null();
  for (const auto& value : column.common) share -= value.second;
  return std::max(0.0, share);
}

double Distribution::of_key(const Bytes& key) const {
  for (const auto& [common, share] : column.common)
    if (common == key) return share;
  if (uncommon() < kRoundingError) return kNewValueShare;
  return uncommon() / std::max(1.0, distinct - static_cast<double>(column.common.size()));
}

double Distribution::equal(Type type, const std::optional<Datum>& value) const {
  if (!value) return not_null() / distinct;
  return value->is_null() ? 0 : of_key(statistics_key(type, *value));
}

double Distribution::below(Type type, const Datum& value, bool or_equal) const {
  if (type.order != nullptr) return below_in_collation(*this, type, value, or_equal);
  const Bytes key = statistics_key(type, value);
  double sum = 0;
  for (const auto& [common, share] : column.common)
    if (or_equal ? common <= key : common < key) sum += share;
  const std::vector<Bytes>& bounds = column.bounds;
  if (bounds.empty()) return sum + uncommon() / 2;
  const auto above = std::ranges::upper_bound(bounds, key);
  if (above == bounds.begin()) return sum;
  if (above == bounds.end()) return sum + uncommon();
  const double parts =
      static_cast<double>(above - bounds.begin() - 1) + interpolate(above[-1], key, *above);
  return sum + uncommon() * parts / static_cast<double>(bounds.size() - 1);
}

double Distribution::any_of(Type type, const ColumnCondition& c) const {
  double sum = 0;
  const std::vector<const Expr*> listed = c.alternatives();
  for (const Expr* e : listed) sum += equal(type, constant_value(*e));
  if (c.array != nullptr && listed.empty()) {
    const std::optional<Datum> array = constant_value(*c.array);
    if (!array || array->is_null()) return std::min(1.0, c.list_size() / distinct);
    const Array opened = Array::open(*array);
    for (const Datum& v : opened.values) sum += equal(type, v);
  }
  return std::min(not_null(), sum);
}

std::optional<double> Distribution::passing(const Expr& condition) const {
  if (column.bounds.size() < kTriedBoundsMin && uncommon() > 0.5) return std::nullopt;
  const Result<CompiledExpr> test = CompiledExpr::compile(condition, [&](const Expr& e) {
    return &e == condition.args[0].get() ? std::optional(Slot()) : std::nullopt;
  });
  if (!test.ok()) return std::nullopt;
  EvalContext context;
  Datum value;
  Frame frame;
  frame.row = {&value, 1};
  frame.context = &context;
  const auto passes = [&](BytesView key) {
    if (frame.error.ok()) frame.error = decode_key({column.type, -1}, key, false, false, &value);
    return frame.error.ok() && test->holds(frame);
  };
  double share = 0;
  for (const auto& [key, of_rows] : column.common) share += passes(key) ? of_rows : 0;
  // Even if no bound passes, some values between two of them may.
  const double bounds = static_cast<double>(std::ranges::count_if(column.bounds, passes)) + 0.25;
  share += uncommon() * bounds / (static_cast<double>(column.bounds.size()) + 0.5);
  return frame.error.ok() ? std::optional(share) : std::nullopt;
}

}  // namespace quorate::sql
