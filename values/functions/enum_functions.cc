// Comparisons of enums, and the enum_* functions.
#include <functional>

#include "values/functions/families.h"
#include "values/types/array.h"
#include "values/types/user_type.h"

namespace quorate::sql {
namespace {

using Args = std::span<const Datum>;

template <class Test>
Result<Datum> enum_is(EvalContext&, Args a) {
  return Datum::of_bool(Test()(a[0].as_bytes(), a[1].as_bytes()));
}

template <class Test>
Result<Datum> enum_choose(EvalContext&, Args a) {
  return Test()(a[0].as_bytes(), a[1].as_bytes()) ? a[0] : a[1];
}

Result<Datum> enum_cmp(EvalContext&, Args a) {
  const int c = a[0].as_bytes().compare(a[1].as_bytes());
  return Datum::of_int(c < 0 ? -1 : c > 0);
}

template <bool kLast>
Result<Datum> enum_end(EvalContext& ctx, Args) {
  const TypeScope scope(ctx.io);
  ASSIGN_OR_RETURN(const EnumLabels labels, enum_labels(ctx.result_type.oid));
  if (labels->empty())
    return failed_precondition("enum " + format_type(ctx.result_type) + " contains no values",
                               sqlstate::kObjectNotInPrerequisiteState);
  return Datum::of_bytes(kLast ? labels->back().key : labels->front().key);
}

Result<Datum> enum_range(EvalContext& ctx, Args a) {
  const TypeScope scope(ctx.io);
  ASSIGN_OR_RETURN(const EnumLabels labels, enum_labels(ctx.arg_types[0].oid));
  std::vector<Datum> values;
  for (const EnumLabel& l : *labels)
    if (a.size() == 1 || ((a[0].is_null() || l.key >= a[0].as_bytes()) &&
                          (a[1].is_null() || l.key <= a[1].as_bytes())))
      values.push_back(Datum::view(l.key));
  return Array::of(ctx.arg_types[0].oid, std::move(values)).to_datum();
}

constexpr FunctionInfo kEnumFunctions[] = {
    // clang-format off
    {3508, "enum_eq", 16, {3500, 3500}, Volatility::kImmutable, true, enum_is<std::equal_to<>>},
    {3509, "enum_ne", 16, {3500, 3500}, Volatility::kImmutable, true, enum_is<std::not_equal_to<>>},
    {3510, "enum_lt", 16, {3500, 3500}, Volatility::kImmutable, true, enum_is<std::less<>>},
    {3511, "enum_gt", 16, {3500, 3500}, Volatility::kImmutable, true, enum_is<std::greater<>>},
    {3512, "enum_le", 16, {3500, 3500}, Volatility::kImmutable, true, enum_is<std::less_equal<>>},
    {3513, "enum_ge", 16, {3500, 3500}, Volatility::kImmutable, true, enum_is<std::greater_equal<>>},
    {3514, "enum_cmp", 23, {3500, 3500}, Volatility::kImmutable, true, enum_cmp},
    {3524, "enum_smaller", 3500, {3500, 3500}, Volatility::kImmutable, true, enum_choose<std::less<>>},
    {3525, "enum_larger", 3500, {3500, 3500}, Volatility::kImmutable, true, enum_choose<std::greater<>>},
    {3528, "enum_first", 3500, {3500}, Volatility::kStable, false, enum_end<false>, nullptr, 0, true},
    {3529, "enum_last", 3500, {3500}, Volatility::kStable, false, enum_end<true>, nullptr, 0, true},
    {3530, "enum_range", 2277, {3500, 3500}, Volatility::kStable, false, enum_range, nullptr, 0, true},
    {3531, "enum_range", 2277, {3500}, Volatility::kStable, false, enum_range, nullptr, 0, true},
    // clang-format on
};

}  // namespace

std::span<const FunctionInfo> enum_functions() { return kEnumFunctions; }

}  // namespace quorate::sql
