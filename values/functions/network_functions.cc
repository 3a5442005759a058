// Functions of inet, cidr, macaddr and macaddr8.
#include "fmt/format.h"
#include "values/functions/type_calls.h"
#include "values/types/network/inet.h"
#include "values/types/text_io.h"

namespace quorate::sql {
namespace extended {
namespace {

// The smallest network that holds two of one family.
Inet common_network(const Inet& a, const Inet& b) {
  Inet both{a.address, a.width, std::min(a.mask, b.mask)};
  while ((a.address ^ b.address) > both.hostmask()) --both.mask;
  return both.network();
}

bool networks_overlap(const Inet& a, const Inet& b) {
  return a.width == b.width && (a.address ^ b.address) <= (a.hostmask() | b.hostmask());
}

template <class MaskTest>
Result<Datum> inet_nested(EvalContext&, Args a) {
  const Inet x = Inet::open(a[0]), y = Inet::open(a[1]);
  return Datum::of_bool(networks_overlap(x, y) && MaskTest()(x.mask, y.mask));
}
Result<Datum> inet_overlap(EvalContext&, Args a) {
  return Datum::of_bool(networks_overlap(Inet::open(a[0]), Inet::open(a[1])));
}
Result<Datum> inet_same_family(EvalContext&, Args a) {
  return Datum::of_bool(Inet::open(a[0]).width == Inet::open(a[1]).width);
}
Result<Datum> inet_merge(EvalContext&, Args a) {
  const Inet x = Inet::open(a[0]), y = Inet::open(a[1]);
  if (x.width != y.width) return invalid_argument("cannot merge addresses from different families");
  return common_network(x, y).to_datum();
}

Result<Datum> inet_abbrev(EvalContext& ctx, Args a) {
  return Datum::of_bytes(to_text(Type{oid::kInet}, a[0], ctx.io));
}
Result<Datum> cidr_abbrev(EvalContext&, Args a) {
  return Datum::of_bytes(Inet::open(a[0]).abbreviated());
}
Result<Datum> inet_host(EvalContext&, Args a) { return Datum::of_bytes(Inet::open(a[0]).host()); }
Result<Datum> inet_masklen(EvalContext&, Args a) { return Datum::of_int(Inet::open(a[0]).mask); }
Result<Datum> inet_family(EvalContext&, Args a) {
  return Datum::of_int(Inet::open(a[0]).width == 32 ? 4 : 6);
}
Result<Datum> inet_broadcast(EvalContext&, Args a) {
  const Inet v = Inet::open(a[0]);
  return Inet{v.address | v.hostmask(), v.width, v.mask}.to_datum();
}
template <bool kHost>
Result<Datum> inet_mask(EvalContext&, Args a) {
  const Inet v = Inet::open(a[0]);
  return Inet{kHost ? v.hostmask() : ~v.hostmask(), v.width, v.width}.to_datum();
}

template <Oid kType>
Result<Datum> inet_set_masklen(EvalContext&, Args a) {
  Inet v = Inet::open(a[0]);
  v.mask = a[1].as_int() == -1 ? v.width : static_cast<int>(a[1].as_int());
  if (v.mask < 0 || v.mask > v.width)
    return invalid_argument(fmt::format("invalid mask length: {}", v.mask));
  return (kType == oid::kCidr ? v.network() : v).to_datum();
}

Status different_sizes(std::string_view verb) {
  return invalid_argument(fmt::format("cannot {} inet values of different sizes", verb));
}

template <bool kAnd>
Result<Datum> inet_combine(EvalContext&, Args a) {
  const Inet x = Inet::open(a[0]), y = Inet::open(a[1]);
  if (x.width != y.width) return different_sizes(kAnd ? "AND" : "OR");
  return Inet{kAnd ? x.address & y.address : x.address | y.address, x.width,
              std::max(x.mask, y.mask)}
      .to_datum();
}
Result<Datum> inet_not(EvalContext&, Args a) {
  const Inet v = Inet::open(a[0]);
  return Inet{~v.address, v.width, v.mask}.to_datum();
}

template <int kSign>
Result<Datum> inet_add(EvalContext&, Args a) {
  Inet v = Inet::open(a[0]);
  const __int128 step = __int128{a[1].as_int()} * kSign;
  const Inet::Address sum = v.address + static_cast<Inet::Address>(step);
  if ((sum < v.address) != (step < 0) || sum > Inet::ones(v.width))
    return out_of_range("result is");
  v.address = sum;
  return v.to_datum();
}

Result<Datum> inet_difference(EvalContext&, Args a) {
  const Inet x = Inet::open(a[0]), y = Inet::open(a[1]);
  if (x.width != y.width) return different_sizes("subtract");
  const auto difference = static_cast<__int128>(x.address - y.address);
  if (difference < INT64_MIN || difference > INT64_MAX) return out_of_range("result is");
  return Datum::of_int(static_cast<int64_t>(difference));
}

template <class Op>
Result<Datum> macaddr_combine(EvalContext&, Args a) {
  return combine_bytes<Op>(a, 0);
}
Result<Datum> macaddr_not(EvalContext&, Args a) {
  const BytesView v = a[0].as_bytes();
  return Datum::of_bytes(big_endian(~from_big_endian(v), v.size()));
}
Result<Datum> macaddr_trunc(EvalContext&, Args a) {
  const BytesView v = a[0].as_bytes();
  return Datum::of_bytes(Bytes(v.substr(0, 3)).append(v.size() - 3, '\0'));
}
Result<Datum> macaddr_set7bit(EvalContext&, Args a) {
  Bytes v(a[0].as_bytes());
  v[0] |= 2;
  return Datum::of_bytes(v);
}

constexpr FunctionInfo kNetworkFunctions[] = {
    // clang-format off
    pure(927, "network_sub", 16, {869, 869}, inet_nested<std::greater<>>),
    pure(928, "network_subeq", 16, {869, 869}, inet_nested<std::greater_equal<>>),
    pure(929, "network_sup", 16, {869, 869}, inet_nested<std::less<>>),
    pure(930, "network_supeq", 16, {869, 869}, inet_nested<std::less_equal<>>),
    pure(3551, "network_overlap", 16, {869, 869}, inet_overlap),
    pure(4063, "inet_merge", 650, {869, 869}, inet_merge),
    pure(4071, "inet_same_family", 16, {869, 869}, inet_same_family),
    pure(598, "abbrev", 25, {869}, inet_abbrev),
    pure(599, "abbrev", 25, {650}, cidr_abbrev),
    pure(698, "broadcast", 869, {869}, inet_broadcast),
    pure(711, "family", 23, {869}, inet_family),
    pure(699, "host", 25, {869}, inet_host),
    pure(697, "masklen", 23, {869}, inet_masklen),
    pure(683, "network", 650, {869}, converted<869, 650>),
    pure(1362, "hostmask", 869, {869}, inet_mask<true>),
    pure(696, "netmask", 869, {869}, inet_mask<false>),
    pure(605, "set_masklen", 869, {869, 23}, inet_set_masklen<869>),
    pure(635, "set_masklen", 650, {650, 23}, inet_set_masklen<650>),
    pure(2628, "inetand", 869, {869, 869}, inet_combine<true>),
    pure(2629, "inetor", 869, {869, 869}, inet_combine<false>),
    pure(2627, "inetnot", 869, {869}, inet_not),
    pure(2630, "inetpl", 869, {869, 20}, inet_add<1>),
    pure(2631, "int8pl_inet", 869, {20, 869}, swapped<inet_add<1>>),
    pure(2632, "inetmi_int8", 869, {869, 20}, inet_add<-1>),
    pure(2633, "inetmi", 20, {869, 869}, inet_difference),
    pure(4121, "macaddr8_and", 774, {774, 774}, macaddr_combine<std::bit_and<>>),
    pure(3145, "macaddr_and", 829, {829, 829}, macaddr_combine<std::bit_and<>>),
    pure(4122, "macaddr8_or", 774, {774, 774}, macaddr_combine<std::bit_or<>>),
    pure(3146, "macaddr_or", 829, {829, 829}, macaddr_combine<std::bit_or<>>),
    pure(4120, "macaddr8_not", 774, {774}, macaddr_not),
    pure(3144, "macaddr_not", 829, {829}, macaddr_not),
    pure(753, "trunc", 829, {829}, macaddr_trunc),
    pure(4112, "trunc", 774, {774}, macaddr_trunc),
    pure(4125, "macaddr8_set7bit", 774, {774}, macaddr_set7bit),
    // clang-format on
};

}  // namespace
}  // namespace extended

std::span<const FunctionInfo> network_functions() { return extended::kNetworkFunctions; }

}  // namespace quorate::sql
