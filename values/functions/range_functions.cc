// Functions of ranges and multiranges. Both have one form, so most functions serve any mixture.
#include "values/functions/row_list.h"
#include "values/functions/type_calls.h"
#include "values/types/numbers/numeric.h"
#include "values/types/ranges/ranges.h"

namespace quorate::sql {
namespace extended {
namespace {

template <Oid kType>
Result<Datum> make_range(EvalContext&, Args a) {
  return construct_range(kType, a);
}
template <Oid kType>
Result<Datum> make_multirange(EvalContext&, Args a) {
  return construct_multirange(kType, a);
}

Result<Datum> unchanged(EvalContext&, Args a) { return a[0]; }

template <int kUnit>
Result<Datum> subtype_difference(EvalContext& ctx, Args a) {
  if (a[0].holds_int())
    return Datum::of_double(
        (static_cast<double>(a[0].as_int()) - static_cast<double>(a[1].as_int())) / kUnit);
  ASSIGN_OR_RETURN(Datum difference, numeric_subtract(a[0], a[1]));
  return cast_value(ctx.io, Type{oid::kNumeric}, Type{oid::kFloat8}, true, difference);
}

Result<Datum> range_is_empty(EvalContext&, Args a) {
  return Datum::of_bool(RangeSet::open(a[0]).empty());
}
template <auto kBound>
Result<Datum> bound_value(EvalContext&, Args a) {
  const RangeSet set = RangeSet::open(a[0]);
  return set.empty() ? Datum::null() : (set.*kBound)().value;
}
template <auto kBound, Cut::Place kPlace>
Result<Datum> bound_is(EvalContext&, Args a) {
  const RangeSet set = RangeSet::open(a[0]);
  return Datum::of_bool(!set.empty() && (set.*kBound)().place == kPlace);
}

// Of equal bounds, such as 1.0 and 1.00, these give the one that PostgreSQL gives.
RangeSet intersection(const RangeSet& a, const RangeSet& b) {
  RangeSet out{a.subtype, {}};
  for (auto x = a.spans.begin(), y = b.spans.begin(); x != a.spans.end() && y != b.spans.end();) {
    const Cut &lower = std::max(x->lower, y->lower), &upper = std::min(x->upper, y->upper);
    if (lower < upper) out.spans.push_back({lower, upper});
    ++(x->upper < y->upper ? x : y);
  }
  return out;
}

RangeSet difference(const RangeSet& a, const RangeSet& b) {
  RangeSet gaps;
  Cut from;
  for (const RangeSet::Span& s : b.spans)
    gaps.spans.push_back({std::exchange(from, s.upper), s.lower});
  gaps.spans.push_back({from, {Cut::kLast, {}}});
  return intersection(a, gaps);
}

Result<Datum> range_merge(EvalContext&, Args a) {
  RangeSet x = RangeSet::open(a.front());
  const RangeSet y = RangeSet::open(a.back());
  if (x.empty() || y.empty()) return x.empty() ? a.back() : a.front();
  x.spans = {{std::min(y.lower(), x.lower()), std::max(y.upper(), x.upper())}};
  return x.to_datum();
}

Status not_contiguous(const std::string& operation) {
  return invalid_argument("result of range " + operation + " would not be contiguous",
                          sqlstate::kDataException);
}

template <Oid kType>
Result<Datum> range_union(EvalContext& ctx, Args a) {
  RangeSet set = RangeSet::open(a[0]);
  RETURN_IF_ERROR(set.add_all(a[1]));
  set.normalize();
  if (kType == oid::kAnyMultirange) return set.to_datum();
  if (set.spans.size() > 1) return not_contiguous("union");
  return range_merge(ctx, a);
}

template <Oid kType>
Result<Datum> range_minus(EvalContext&, Args a) {
  const RangeSet set = difference(RangeSet::open(a[0]), RangeSet::open(a[1]));
  if (kType == oid::kAnyRange && set.spans.size() > 1) return not_contiguous("difference");
  return set.to_datum();
}

Result<Datum> range_intersect(EvalContext&, Args a) {
  return intersection(RangeSet::open(a[0]), RangeSet::open(a[1])).to_datum();
}
Result<Datum> range_contains(EvalContext&, Args a) {
  return Datum::of_bool(difference(RangeSet::open(a[1]), RangeSet::open(a[0])).empty());
}
Result<Datum> range_contains_element(EvalContext&, Args a) {
  const Cut at{Cut::kBefore, a[1]};
  const auto holds = [&](const RangeSet::Span& s) { return s.lower <= at && at < s.upper; };
  return Datum::of_bool(std::ranges::any_of(RangeSet::open(a[0]).spans, holds));
}

bool overlaps(const RangeSet& a, const RangeSet& b) { return !intersection(a, b).empty(); }
bool before(const RangeSet& a, const RangeSet& b) { return a.upper() <= b.lower(); }
bool overleft(const RangeSet& a, const RangeSet& b) { return a.upper() <= b.upper(); }
bool overright(const RangeSet& a, const RangeSet& b) { return a.lower() >= b.lower(); }
bool adjacent(const RangeSet& a, const RangeSet& b) {
  return a.upper() == b.lower() || b.upper() == a.lower();
}

// A test that is false if either side is empty.
template <auto kTest>
Result<Datum> range_test(EvalContext&, Args a) {
  const RangeSet x = RangeSet::open(a[0]), y = RangeSet::open(a[1]);
  return Datum::of_bool(!x.empty() && !y.empty() && kTest(x, y));
}

Result<std::unique_ptr<RowGenerator>> unnest_multirange(EvalContext&, Args a) {
  const RangeSet set = RangeSet::open(a[0]);
  std::vector<Datum> ranges;
  for (const RangeSet::Span& s : set.spans) ranges.push_back(RangeSet{set.subtype, {s}}.to_datum());
  return std::make_unique<RowList>(std::move(ranges));
}

constexpr FunctionInfo kRangeFunctions[] = {
    // clang-format off
    {3941, "daterange", 3912, {1082, 1082}, Volatility::kImmutable, false, make_range<3912>},
    {3942, "daterange", 3912, {1082, 1082, 25}, Volatility::kImmutable, false, make_range<3912>},
    {3840, "int4range", 3904, {23, 23}, Volatility::kImmutable, false, make_range<3904>},
    {3841, "int4range", 3904, {23, 23, 25}, Volatility::kImmutable, false, make_range<3904>},
    {3945, "int8range", 3926, {20, 20}, Volatility::kImmutable, false, make_range<3926>},
    {3946, "int8range", 3926, {20, 20, 25}, Volatility::kImmutable, false, make_range<3926>},
    {3844, "numrange", 3906, {1700, 1700}, Volatility::kImmutable, false, make_range<3906>},
    {3845, "numrange", 3906, {1700, 1700, 25}, Volatility::kImmutable, false, make_range<3906>},
    {3933, "tsrange", 3908, {1114, 1114}, Volatility::kImmutable, false, make_range<3908>},
    {3934, "tsrange", 3908, {1114, 1114, 25}, Volatility::kImmutable, false, make_range<3908>},
    {3937, "tstzrange", 3910, {1184, 1184}, Volatility::kImmutable, false, make_range<3910>},
    {3938, "tstzrange", 3910, {1184, 1184, 25}, Volatility::kImmutable, false, make_range<3910>},
    pure(4292, "datemultirange", 4535, {}, make_multirange<4535>),
    {4294, "datemultirange", 4535, {3913}, Volatility::kImmutable, true, make_multirange<4535>, nullptr, 3912},
    pure(4280, "int4multirange", 4451, {}, make_multirange<4451>),
    {4282, "int4multirange", 4451, {3905}, Volatility::kImmutable, true, make_multirange<4451>, nullptr, 3904},
    pure(4295, "int8multirange", 4536, {}, make_multirange<4536>),
    {4297, "int8multirange", 4536, {3927}, Volatility::kImmutable, true, make_multirange<4536>, nullptr, 3926},
    pure(4283, "nummultirange", 4532, {}, make_multirange<4532>),
    {4285, "nummultirange", 4532, {3907}, Volatility::kImmutable, true, make_multirange<4532>, nullptr, 3906},
    pure(4286, "tsmultirange", 4533, {}, make_multirange<4533>),
    {4288, "tsmultirange", 4533, {3909}, Volatility::kImmutable, true, make_multirange<4533>, nullptr, 3908},
    pure(4289, "tstzmultirange", 4534, {}, make_multirange<4534>),
    {4291, "tstzmultirange", 4534, {3911}, Volatility::kImmutable, true, make_multirange<4534>, nullptr, 3910},
    pure(4293, "datemultirange", 4535, {3912}, unchanged),
    pure(3915, "daterange_canonical", 3912, {3912}, unchanged),
    pure(4281, "int4multirange", 4451, {3904}, unchanged),
    pure(3914, "int4range_canonical", 3904, {3904}, unchanged),
    pure(4296, "int8multirange", 4536, {3926}, unchanged),
    pure(3928, "int8range_canonical", 3926, {3926}, unchanged),
    pure(4298, "multirange", 4537, {3831}, unchanged),
    pure(4284, "nummultirange", 4532, {3906}, unchanged),
    pure(4287, "tsmultirange", 4533, {3908}, unchanged),
    pure(4290, "tstzmultirange", 4534, {3910}, unchanged),
    pure(3929, "tsrange_subdiff", 701, {1114, 1114}, subtype_difference<1'000'000>),
    pure(3930, "tstzrange_subdiff", 701, {1184, 1184}, subtype_difference<1'000'000>),
    pure(3925, "daterange_subdiff", 701, {1082, 1082}, subtype_difference<1>),
    pure(3922, "int4range_subdiff", 701, {23, 23}, subtype_difference<1>),
    pure(3923, "int8range_subdiff", 701, {20, 20}, subtype_difference<1>),
    pure(3924, "numrange_subdiff", 701, {1700, 1700}, subtype_difference<1>),
    pure(3850, "isempty", 16, {3831}, range_is_empty),
    pure(4237, "isempty", 16, {4537}, range_is_empty),
    pure(3848, "lower", 2283, {3831}, bound_value<&RangeSet::lower>),
    pure(4235, "lower", 2283, {4537}, bound_value<&RangeSet::lower>),
    pure(3849, "upper", 2283, {3831}, bound_value<&RangeSet::upper>),
    pure(4236, "upper", 2283, {4537}, bound_value<&RangeSet::upper>),
    pure(3851, "lower_inc", 16, {3831}, bound_is<&RangeSet::lower, Cut::kBefore>),
    pure(4238, "lower_inc", 16, {4537}, bound_is<&RangeSet::lower, Cut::kBefore>),
    pure(3852, "upper_inc", 16, {3831}, bound_is<&RangeSet::upper, Cut::kAfter>),
    pure(4239, "upper_inc", 16, {4537}, bound_is<&RangeSet::upper, Cut::kAfter>),
    pure(3853, "lower_inf", 16, {3831}, bound_is<&RangeSet::lower, Cut::kFirst>),
    pure(4240, "lower_inf", 16, {4537}, bound_is<&RangeSet::lower, Cut::kFirst>),
    pure(3854, "upper_inf", 16, {3831}, bound_is<&RangeSet::upper, Cut::kLast>),
    pure(4241, "upper_inf", 16, {4537}, bound_is<&RangeSet::upper, Cut::kLast>),
    pure(4057, "range_merge", 3831, {3831, 3831}, range_merge),
    pure(4228, "range_merge", 3831, {4537}, range_merge),
    pure(4270, "multirange_union", 4537, {4537, 4537}, range_union<4537>),
    pure(3867, "range_union", 3831, {3831, 3831}, range_union<3831>),
    pure(4271, "multirange_minus", 4537, {4537, 4537}, range_minus<4537>),
    pure(3869, "range_minus", 3831, {3831, 3831}, range_minus<3831>),
    pure(4272, "multirange_intersect", 4537, {4537, 4537}, range_intersect),
    pure(3868, "range_intersect", 3831, {3831, 3831}, range_intersect),
    pure(4251, "multirange_contains_multirange", 16, {4537, 4537}, range_contains),
    pure(4250, "multirange_contains_range", 16, {4537, 3831}, range_contains),
    pure(3859, "range_contains", 16, {3831, 3831}, range_contains),
    pure(4541, "range_contains_multirange", 16, {3831, 4537}, range_contains),
    pure(4254, "multirange_contained_by_multirange", 16, {4537, 4537}, swapped<range_contains>),
    pure(4542, "multirange_contained_by_range", 16, {4537, 3831}, swapped<range_contains>),
    pure(3861, "range_contained_by", 16, {3831, 3831}, swapped<range_contains>),
    pure(4253, "range_contained_by_multirange", 16, {3831, 4537}, swapped<range_contains>),
    pure(4249, "multirange_contains_elem", 16, {4537, 2283}, range_contains_element),
    pure(3858, "range_contains_elem", 16, {3831, 2283}, range_contains_element),
    pure(4252, "elem_contained_by_multirange", 16, {2283, 4537}, swapped<range_contains_element>),
    pure(3860, "elem_contained_by_range", 16, {2283, 3831}, swapped<range_contains_element>),
    pure(4256, "multirange_adjacent_multirange", 16, {4537, 4537}, range_test<adjacent>),
    pure(4257, "multirange_adjacent_range", 16, {4537, 3831}, range_test<adjacent>),
    pure(4260, "multirange_before_multirange", 16, {4537, 4537}, range_test<before>),
    pure(4259, "multirange_before_range", 16, {4537, 3831}, range_test<before>),
    pure(4248, "multirange_overlaps_multirange", 16, {4537, 4537}, range_test<overlaps>),
    pure(4247, "multirange_overlaps_range", 16, {4537, 3831}, range_test<overlaps>),
    pure(4266, "multirange_overleft_multirange", 16, {4537, 4537}, range_test<overleft>),
    pure(4265, "multirange_overleft_range", 16, {4537, 3831}, range_test<overleft>),
    pure(4269, "multirange_overright_multirange", 16, {4537, 4537}, range_test<overright>),
    pure(4268, "multirange_overright_range", 16, {4537, 3831}, range_test<overright>),
    pure(3862, "range_adjacent", 16, {3831, 3831}, range_test<adjacent>),
    pure(4255, "range_adjacent_multirange", 16, {3831, 4537}, range_test<adjacent>),
    pure(3863, "range_before", 16, {3831, 3831}, range_test<before>),
    pure(4258, "range_before_multirange", 16, {3831, 4537}, range_test<before>),
    pure(3857, "range_overlaps", 16, {3831, 3831}, range_test<overlaps>),
    pure(4246, "range_overlaps_multirange", 16, {3831, 4537}, range_test<overlaps>),
    pure(3865, "range_overleft", 16, {3831, 3831}, range_test<overleft>),
    pure(4264, "range_overleft_multirange", 16, {3831, 4537}, range_test<overleft>),
    pure(3866, "range_overright", 16, {3831, 3831}, range_test<overright>),
    pure(4267, "range_overright_multirange", 16, {3831, 4537}, range_test<overright>),
    pure(4263, "multirange_after_multirange", 16, {4537, 4537}, swapped<range_test<before>>),
    pure(4262, "multirange_after_range", 16, {4537, 3831}, swapped<range_test<before>>),
    pure(3864, "range_after", 16, {3831, 3831}, swapped<range_test<before>>),
    pure(4261, "range_after_multirange", 16, {3831, 4537}, swapped<range_test<before>>),
    {1293, "unnest", 3831, {4537}, Volatility::kImmutable, true, nullptr, unnest_multirange},
    // clang-format on
};

}  // namespace
}  // namespace extended

std::span<const FunctionInfo> range_functions() { return extended::kRangeFunctions; }

}  // namespace quorate::sql
