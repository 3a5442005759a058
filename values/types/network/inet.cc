#include "values/types/network/inet.h"

#include <tuple>

#include "fmt/format.h"
#include "values/types/hash.h"
#include "values/types/type_casts.h"

namespace quorate::sql {
namespace {

constexpr uint64_t kWireIpv4 = 2, kWireIpv6 = 3;

// One to four decimal octets.
bool parse_octets(std::string_view text, Bytes* out) {
  TextReader in{text};
  do {
    uint64_t octet = 0;
    if (!in.take_number(10, &octet) || octet > 255 || out->size() == 4) return false;
    out->push_back(static_cast<char>(octet));
  } while (in.take('.'));
  return in.rest.empty();
}

// The mask of a network that is written without one follows its address class.
int classful_mask(BytesView octets) {
  const auto first = static_cast<uint8_t>(octets[0]);
  if (first == 224 && octets.size() == 1) return 4;
  const int mask = first >= 240 ? 32 : first >= 224 ? 8 : first >= 192 ? 24 : first >= 128 ? 16 : 8;
  return std::max(mask, static_cast<int>(octets.size()) * 8);
}

bool parse_ipv4(std::string_view text, bool cidr, int* mask, Bytes* out) {
  if (!cidr && text.ends_with('.')) text.remove_suffix(1);
  if (cidr && (text.starts_with("0x") || text.starts_with("0X"))) {
    const std::string digits = std::string(text.substr(2)).append(text.size() % 2, '0');
    if (!from_hex(digits, *out) || out->empty() || out->size() > 4) return false;
  } else if (!parse_octets(text, out)) {
    return false;
  }
  if (*mask < 0) *mask = cidr ? classful_mask(*out) : 32;
  if (*mask > 32 || (!cidr && *mask / 8 > std::ssize(*out))) return false;
  out->resize(4);
  return true;
}

// Groups between colons. The last one of an address may be in IPv4's form.
bool parse_groups(std::string_view text, bool ends_address, Bytes* out) {
  if (text.empty()) return true;
  TextReader in{text};
  do {
    if (ends_address && in.rest.find('.') < in.rest.find(':')) {
      Bytes octets;
      if (!parse_octets(in.rest, &octets)) return false;
      out->append(octets).append(4 - octets.size(), '\0');
      return true;
    }
    uint64_t group = 0;
    if (!in.take_number(16, &group, 4) || out->size() == 16) return false;
    *out += big_endian(group, 2);
  } while (in.take(':'));
  return in.rest.empty();
}

bool parse_ipv6(std::string_view text, int* mask, Bytes* out) {
  if (*mask < 0) *mask = 128;
  const size_t gap = text.find("::");
  if (gap == text.npos) return parse_groups(text, true, out) && out->size() == 16;
  Bytes tail;
  if (!parse_groups(text.substr(0, gap), false, out) ||
      !parse_groups(text.substr(gap + 2), true, &tail) || out->size() + tail.size() >= 16)
    return false;
  out->resize(16 - tail.size());
  *out += tail;
  return true;
}

Inet make_inet(int mask, BytesView address) {
  Inet v{0, static_cast<int>(address.size()) * 8, mask};
  for (char c : address) v.address = v.address << 8 | static_cast<uint8_t>(c);
  return v;
}

void put_address(const Inet& v, Bytes& out) {
  for (int shift = v.width - 8; shift >= 0; shift -= 8)
    out.push_back(static_cast<char>(v.address >> shift));
}

Result<Datum> inet_input(Type type, std::string_view text, const IoContext&) {
  const std::string_view host = text.substr(0, text.find('/'));
  const bool cidr = type.oid == oid::kCidr, ipv6 = host.find(':') != host.npos;
  int mask = -1;
  if (TextReader in{text.substr(host.size())}; in.take('/')) {
    uint64_t n = 0;
    const bool padded = in.rest.size() > 1 && in.rest[0] == '0';
    if ((ipv6 && padded) || !in.take_number(10, &n) || n > 128 || !in.rest.empty())
      return invalid_syntax(type.oid, text);
    mask = static_cast<int>(n);
  }
  Bytes address;
  if (!(ipv6 ? parse_ipv6(host, &mask, &address) : parse_ipv4(host, cidr, &mask, &address)))
    return invalid_syntax(type.oid, text);
  const Inet v = make_inet(mask, address);
  if (cidr && (v.address & v.hostmask()) != 0) {
    return invalid_argument(fmt::format("invalid cidr value: \"{}\"", text),
                            sqlstate::kInvalidTextRepresentation)
        .with_detail("Value has bits set to right of mask.");
  }
  return v.to_datum();
}

// The first `count` octets of the low 32 bits.
std::string dotted(Inet::Address address, int count) {
  std::string out;
  for (int i = 0; i < count; ++i)
    out += fmt::format("{}{}", i > 0 ? "." : "", static_cast<uint8_t>(address >> (24 - 8 * i)));
  return out;
}

// The first `count` groups. The longest run of at least `shortest` zeros becomes "::".
std::string grouped(Inet::Address address, int count, int shortest, int octets) {
  const auto group = [&](int i) { return static_cast<uint16_t>(address >> (112 - 16 * i)); };
  int gap = -1, longest = shortest - 1;
  for (int i = 0, run = 0; i < count; ++i) {
    run = group(i) == 0 ? run + 1 : 0;
    if (run <= longest) continue;
    longest = run;
    gap = i + 1 - run;
  }
  const bool holds_ipv4 = gap == 0 && (longest == 6 || (longest == 5 && group(5) == 0xffff));
  std::string out;
  for (int i = 0; i < count; ++i) {
    if (i == gap) {
      out += "::";
      i += longest - 1;
      continue;
    }
    if (i > 0 && out.back() != ':') out.push_back(':');
    if (i == 6 && holds_ipv4) return out + dotted(address, octets);
    out += fmt::format("{:x}", group(i));
  }
  return out;
}

void inet_output(Oid type, const Datum& d, const IoContext&, Bytes& out) {
  const Inet v = Inet::open(d);
  out += v.host();
  if (type == oid::kCidr || v.mask != v.width) out += fmt::format("/{}", v.mask);
}

Result<Datum> inet_receive(Type type, WireReader& in, const IoContext&) {
  const auto invalid = [&](std::string_view what) {
    return invalid_binary(
        fmt::format("invalid {}external \"{}\" value", what, type_info(type.oid).name));
  };
  const uint64_t family = in.number(1), mask = in.number(1), size = family == kWireIpv4 ? 4 : 16;
  if (family != kWireIpv4 && family != kWireIpv6) return invalid("address family in ");
  if (mask > size * 8) return invalid("bits in ");
  in.number(1);  // whether it is a cidr, which the type tells
  if (in.number(1) != size) return invalid("length in ");
  const Inet v = make_inet(static_cast<int>(mask), in.bytes(size));
  if (in.overrun || (type.oid == oid::kCidr && (v.address & v.hostmask()) != 0))
    return invalid("").with_detail("Value has bits set to right of mask.");
  return v.to_datum();
}

Status inet_send(Oid type, const Datum& d, const IoContext&, Bytes& out) {
  const Inet v = Inet::open(d);
  out.push_back(static_cast<char>(v.width == 32 ? kWireIpv4 : kWireIpv6));
  for (int byte : {v.mask, int{type == oid::kCidr}, v.width / 8})
    out.push_back(static_cast<char>(byte));
  put_address(v, out);
  return {};
}

int inet_compare(const Datum& a, const Datum& b) {
  const auto rank = [](const Inet& v) {
    return std::tuple(v.width, v.network().address, v.mask, v.address);
  };
  const auto x = rank(Inet::open(a)), y = rank(Inet::open(b));
  return x < y ? -1 : x > y;
}

uint64_t inet_hash(const Datum& v) { return hash_bytes(v.as_bytes()); }

Bytes inet_to_key(const Datum& d) {
  const Inet v = Inet::open(d);
  Bytes key(1, static_cast<char>(v.width / 8));
  put_address(v.network(), key);
  return key.append(d.as_bytes());
}

bool inet_from_key(Oid, BytesView key, Datum* out) {
  if (key.size() != 2 * (1 + 4) && key.size() != 2 * (1 + 16)) return false;
  *out = Datum::of_bytes(key.substr(key.size() / 2));
  const Inet v = Inet::open(*out);
  return v.mask <= v.width && inet_to_key(*out) == key;
}

}  // namespace

const TypeOps kInetOps = {inet_input,   inet_output, inet_receive, inet_send,    true,
                          inet_compare, inet_hash,   inet_to_key,  inet_from_key};

Inet Inet::open(BytesView v) { return make_inet(static_cast<uint8_t>(v[0]), v.substr(1)); }

Datum Inet::to_datum() const {
  Bytes out(1, static_cast<char>(mask));
  put_address(*this, out);
  return Datum::of_bytes(out);
}

std::string Inet::host() const {
  return width == 32 ? dotted(address, 4) : grouped(address, 8, 2, 4);
}

std::string Inet::abbreviated() const {
  const int octets = (mask + 7) / 8;
  return fmt::format(
      "{}/{}",
      width == 32 ? dotted(address, std::max(octets, 1))
                  : grouped(address, std::max((octets + 1) / 2, 2), 1, std::max(octets - 12, 2)),
      mask);
}

Result<Datum> inet_to_cidr(const IoContext&, Type, Type, bool, const Datum& v) {
  return Inet::open(v).network().to_datum();
}

Result<Datum> inet_to_text(const IoContext& io, Type, Type, bool, const Datum& v) {
  Bytes text;
  inet_output(oid::kCidr, v, io, text);
  return Datum::of_bytes(text);
}

}  // namespace quorate::sql
