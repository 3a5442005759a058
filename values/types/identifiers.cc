// macaddr, macaddr8 and pg_lsn. In a Datum (frozen): the binary form, which is big-endian and
// so sorts as the values do.
#include "fmt/format.h"
#include "values/types/scan.h"
#include "values/types/type_casts.h"
#include "values/types/type_ops.h"

namespace quorate::sql {
namespace {

// EUI-64 from EUI-48; eight bytes stay as they are.
Datum widen_macaddr(BytesView v) {
  return Datum::of_bytes(
      v.size() == 6 ? Bytes(v.substr(0, 3)).append("\xff\xfe").append(v.substr(3)) : Bytes(v));
}

Result<Datum> macaddr8_input(std::string_view text) {
  TextReader in{trim_blanks(text)};
  Bytes v;
  std::string_view separators = ":-.";
  for (uint64_t high = 0, low = 0; v.size() < 8 && in.take_number(16, &high, 1);) {
    if (!in.take_number(16, &low, 1)) return invalid_syntax(oid::kMacaddr8, text);
    v.push_back(static_cast<char>(high << 4 | low));
    if (in.rest.empty() || separators.find(in.rest[0]) == separators.npos) continue;
    separators = in.rest.substr(0, 1);
    in.rest.remove_prefix(1);
  }
  if (!in.rest.empty() || (v.size() != 6 && v.size() != 8))
    return invalid_syntax(oid::kMacaddr8, text);
  return widen_macaddr(v);
}

Result<Datum> macaddr_input(Type type, std::string_view text, const IoContext&) {
  if (type.oid == oid::kMacaddr8) return macaddr8_input(text);
  // N is an octet of any number of digits, n one of at most two.
  for (std::string_view layout :
       {"N:N:N:N:N:N", "N-N-N-N-N-N", "nnn:nnn", "nnn-nnn", "nn.nn.nn", "nn-nn-nn", "nnnnnn"}) {
    TextReader in{text};
    Bytes v;
    uint64_t largest = 0;
    const auto take = [&](char c) {
      if (to_lower(c) != 'n') return in.take(c);
      uint64_t octet = 0;
      in.skip_blanks();
      if (!in.take_number(16, &octet, c == 'n' ? 2 : SIZE_MAX)) return false;
      largest = std::max(largest, octet);
      v.push_back(static_cast<char>(octet));
      return true;
    };
    if (!std::ranges::all_of(layout, take) || !in.at_end()) continue;
    if (largest <= 255) return Datum::of_bytes(v);
    return invalid_argument(fmt::format("invalid octet value in \"macaddr\" value: \"{}\"", text),
                            sqlstate::kNumericValueOutOfRange);
  }
  return invalid_syntax(type.oid, text);
}

void macaddr_output(Oid, const Datum& v, const IoContext&, Bytes& out) {
  for (char c : v.as_bytes()) out += fmt::format("{:02x}:", static_cast<uint8_t>(c));
  out.pop_back();
}

Result<Datum> lsn_input(Type type, std::string_view text, const IoContext&) {
  TextReader in{text};
  uint64_t high = 0, low = 0;
  if (!in.take_number(16, &high, 8) || !in.take('/') || !in.take_number(16, &low, 8) ||
      !in.rest.empty())
    return invalid_syntax(type.oid, text);
  return Datum::of_bytes(big_endian(high << 32 | low, 8));
}

void lsn_output(Oid, const Datum& v, const IoContext&, Bytes& out) {
  const uint64_t n = from_big_endian(v.as_bytes());
  out += fmt::format("{:X}/{:X}", n >> 32, n & UINT32_MAX);
}

Result<Datum> identifier_receive(Type type, WireReader& in, const IoContext&) {
  if (type.oid == oid::kMacaddr8 && in.rest.size() == 6) return widen_macaddr(in.bytes(6));
  return Datum::of_bytes(in.bytes(static_cast<size_t>(type_info(type.oid).len)));
}

}  // namespace

const TypeOps kMacaddrOps = {macaddr_input, macaddr_output, identifier_receive};
const TypeOps kLsnOps = {lsn_input, lsn_output, identifier_receive};

Result<Datum> macaddr_to_macaddr(const IoContext&, Type, Type to, bool, const Datum& v) {
  const BytesView b = v.as_bytes();
  if (to.oid == oid::kMacaddr8) return widen_macaddr(b);
  if (b.substr(3, 2) == "\xff\xfe") return Datum::of_bytes(Bytes(b).erase(3, 2));
  return invalid_argument("macaddr8 data out of range to convert to macaddr",
                          sqlstate::kNumericValueOutOfRange)
      .with_hint(
          "Only addresses that have FF and FE as values in the 4th and 5th bytes from the left, "
          "for example xx:xx:xx:ff:fe:xx:xx:xx, are eligible to be converted from macaddr8 to "
          "macaddr.");
}

}  // namespace quorate::sql
