// The comparisons of the ordered types.
#include "values/functions/type_calls.h"
#include "values/types/ranges/ranges.h"

namespace quorate::sql {
namespace extended {
namespace {

int order_as(Oid type, Args a) {
  return is_polymorphic(type) ? range_compare(a[0], a[1]) : compare(type, a[0], a[1]);
}

template <Oid kType, class Test>
Result<Datum> ordered(EvalContext&, Args a) {
  return Datum::of_bool(Test()(order_as(kType, a), 0));
}

template <Oid kType>
Result<Datum> three_way(EvalContext&, Args a) {
  return Datum::of_int(std::clamp(order_as(kType, a), -1, 1));
}

template <Oid kType, class Test>
Result<Datum> chosen(EvalContext&, Args a) {
  return a[Test()(order_as(kType, a), 0) ? 0 : 1];
}

constexpr FunctionInfo kOrderingFunctions[] = {
    // clang-format off
    pure(1581, "biteq", 16, {1560, 1560}, ordered<1560, std::equal_to<>>),
    pure(888, "cash_eq", 16, {790, 790}, ordered<790, std::equal_to<>>),
    pure(4113, "macaddr8_eq", 16, {774, 774}, ordered<774, std::equal_to<>>),
    pure(830, "macaddr_eq", 16, {829, 829}, ordered<829, std::equal_to<>>),
    pure(4244, "multirange_eq", 16, {4537, 4537}, ordered<4537, std::equal_to<>>),
    pure(920, "network_eq", 16, {869, 869}, ordered<869, std::equal_to<>>),
    pure(3233, "pg_lsn_eq", 16, {3220, 3220}, ordered<3220, std::equal_to<>>),
    pure(3855, "range_eq", 16, {3831, 3831}, ordered<3831, std::equal_to<>>),
    pure(1292, "tideq", 16, {27, 27}, ordered<27, std::equal_to<>>),
    pure(1666, "varbiteq", 16, {1562, 1562}, ordered<1562, std::equal_to<>>),
    pure(1582, "bitne", 16, {1560, 1560}, ordered<1560, std::not_equal_to<>>),
    pure(889, "cash_ne", 16, {790, 790}, ordered<790, std::not_equal_to<>>),
    pure(4118, "macaddr8_ne", 16, {774, 774}, ordered<774, std::not_equal_to<>>),
    pure(835, "macaddr_ne", 16, {829, 829}, ordered<829, std::not_equal_to<>>),
    pure(4245, "multirange_ne", 16, {4537, 4537}, ordered<4537, std::not_equal_to<>>),
    pure(925, "network_ne", 16, {869, 869}, ordered<869, std::not_equal_to<>>),
    pure(3236, "pg_lsn_ne", 16, {3220, 3220}, ordered<3220, std::not_equal_to<>>),
    pure(3856, "range_ne", 16, {3831, 3831}, ordered<3831, std::not_equal_to<>>),
    pure(1265, "tidne", 16, {27, 27}, ordered<27, std::not_equal_to<>>),
    pure(1667, "varbitne", 16, {1562, 1562}, ordered<1562, std::not_equal_to<>>),
    pure(1595, "bitlt", 16, {1560, 1560}, ordered<1560, std::less<>>),
    pure(890, "cash_lt", 16, {790, 790}, ordered<790, std::less<>>),
    pure(4114, "macaddr8_lt", 16, {774, 774}, ordered<774, std::less<>>),
    pure(831, "macaddr_lt", 16, {829, 829}, ordered<829, std::less<>>),
    pure(4274, "multirange_lt", 16, {4537, 4537}, ordered<4537, std::less<>>),
    pure(921, "network_lt", 16, {869, 869}, ordered<869, std::less<>>),
    pure(3231, "pg_lsn_lt", 16, {3220, 3220}, ordered<3220, std::less<>>),
    pure(3871, "range_lt", 16, {3831, 3831}, ordered<3831, std::less<>>),
    pure(2791, "tidlt", 16, {27, 27}, ordered<27, std::less<>>),
    pure(1671, "varbitlt", 16, {1562, 1562}, ordered<1562, std::less<>>),
    pure(1594, "bitle", 16, {1560, 1560}, ordered<1560, std::less_equal<>>),
    pure(891, "cash_le", 16, {790, 790}, ordered<790, std::less_equal<>>),
    pure(4115, "macaddr8_le", 16, {774, 774}, ordered<774, std::less_equal<>>),
    pure(832, "macaddr_le", 16, {829, 829}, ordered<829, std::less_equal<>>),
    pure(4275, "multirange_le", 16, {4537, 4537}, ordered<4537, std::less_equal<>>),
    pure(922, "network_le", 16, {869, 869}, ordered<869, std::less_equal<>>),
    pure(3232, "pg_lsn_le", 16, {3220, 3220}, ordered<3220, std::less_equal<>>),
    pure(3872, "range_le", 16, {3831, 3831}, ordered<3831, std::less_equal<>>),
    pure(2793, "tidle", 16, {27, 27}, ordered<27, std::less_equal<>>),
    pure(1670, "varbitle", 16, {1562, 1562}, ordered<1562, std::less_equal<>>),
    pure(1593, "bitgt", 16, {1560, 1560}, ordered<1560, std::greater<>>),
    pure(892, "cash_gt", 16, {790, 790}, ordered<790, std::greater<>>),
    pure(4116, "macaddr8_gt", 16, {774, 774}, ordered<774, std::greater<>>),
    pure(833, "macaddr_gt", 16, {829, 829}, ordered<829, std::greater<>>),
    pure(4277, "multirange_gt", 16, {4537, 4537}, ordered<4537, std::greater<>>),
    pure(923, "network_gt", 16, {869, 869}, ordered<869, std::greater<>>),
    pure(3235, "pg_lsn_gt", 16, {3220, 3220}, ordered<3220, std::greater<>>),
    pure(3874, "range_gt", 16, {3831, 3831}, ordered<3831, std::greater<>>),
    pure(2790, "tidgt", 16, {27, 27}, ordered<27, std::greater<>>),
    pure(1669, "varbitgt", 16, {1562, 1562}, ordered<1562, std::greater<>>),
    pure(1592, "bitge", 16, {1560, 1560}, ordered<1560, std::greater_equal<>>),
    pure(893, "cash_ge", 16, {790, 790}, ordered<790, std::greater_equal<>>),
    pure(4117, "macaddr8_ge", 16, {774, 774}, ordered<774, std::greater_equal<>>),
    pure(834, "macaddr_ge", 16, {829, 829}, ordered<829, std::greater_equal<>>),
    pure(4276, "multirange_ge", 16, {4537, 4537}, ordered<4537, std::greater_equal<>>),
    pure(924, "network_ge", 16, {869, 869}, ordered<869, std::greater_equal<>>),
    pure(3234, "pg_lsn_ge", 16, {3220, 3220}, ordered<3220, std::greater_equal<>>),
    pure(3873, "range_ge", 16, {3831, 3831}, ordered<3831, std::greater_equal<>>),
    pure(2792, "tidge", 16, {27, 27}, ordered<27, std::greater_equal<>>),
    pure(1668, "varbitge", 16, {1562, 1562}, ordered<1562, std::greater_equal<>>),
    pure(1596, "bitcmp", 23, {1560, 1560}, three_way<1560>),
    pure(2794, "bttidcmp", 23, {27, 27}, three_way<27>),
    pure(377, "cash_cmp", 23, {790, 790}, three_way<790>),
    pure(4119, "macaddr8_cmp", 23, {774, 774}, three_way<774>),
    pure(836, "macaddr_cmp", 23, {829, 829}, three_way<829>),
    pure(4273, "multirange_cmp", 23, {4537, 4537}, three_way<4537>),
    pure(926, "network_cmp", 23, {869, 869}, three_way<869>),
    pure(3251, "pg_lsn_cmp", 23, {3220, 3220}, three_way<3220>),
    pure(3870, "range_cmp", 23, {3831, 3831}, three_way<3831>),
    pure(1672, "varbitcmp", 23, {1562, 1562}, three_way<1562>),
    pure(898, "cashlarger", 790, {790, 790}, chosen<790, std::greater<>>),
    pure(3562, "network_larger", 869, {869, 869}, chosen<869, std::greater<>>),
    pure(4187, "pg_lsn_larger", 3220, {3220, 3220}, chosen<3220, std::greater<>>),
    pure(2795, "tidlarger", 27, {27, 27}, chosen<27, std::greater<>>),
    pure(899, "cashsmaller", 790, {790, 790}, chosen<790, std::less<>>),
    pure(3563, "network_smaller", 869, {869, 869}, chosen<869, std::less<>>),
    pure(4188, "pg_lsn_smaller", 3220, {3220, 3220}, chosen<3220, std::less<>>),
    pure(2796, "tidsmaller", 27, {27, 27}, chosen<27, std::less<>>),
    pure(3616, "tsvector_lt", 16, {3614, 3614}, ordered<3614, std::less<>>),
    pure(3617, "tsvector_le", 16, {3614, 3614}, ordered<3614, std::less_equal<>>),
    pure(3618, "tsvector_eq", 16, {3614, 3614}, ordered<3614, std::equal_to<>>),
    pure(3619, "tsvector_ne", 16, {3614, 3614}, ordered<3614, std::not_equal_to<>>),
    pure(3620, "tsvector_ge", 16, {3614, 3614}, ordered<3614, std::greater_equal<>>),
    pure(3621, "tsvector_gt", 16, {3614, 3614}, ordered<3614, std::greater<>>),
    pure(3622, "tsvector_cmp", 23, {3614, 3614}, three_way<3614>),
    pure(3662, "tsquery_lt", 16, {3615, 3615}, ordered<3615, std::less<>>),
    pure(3663, "tsquery_le", 16, {3615, 3615}, ordered<3615, std::less_equal<>>),
    pure(3664, "tsquery_eq", 16, {3615, 3615}, ordered<3615, std::equal_to<>>),
    pure(3665, "tsquery_ne", 16, {3615, 3615}, ordered<3615, std::not_equal_to<>>),
    pure(3666, "tsquery_ge", 16, {3615, 3615}, ordered<3615, std::greater_equal<>>),
    pure(3667, "tsquery_gt", 16, {3615, 3615}, ordered<3615, std::greater<>>),
    pure(3668, "tsquery_cmp", 23, {3615, 3615}, three_way<3615>),
    // clang-format on
};

}  // namespace
}  // namespace extended

std::span<const FunctionInfo> ordering_functions() { return extended::kOrderingFunctions; }

}  // namespace quorate::sql
