#include "values/extensions/cube/box.h"

#include <bit>

#include "base/work_meter.h"
#include "fmt/format.h"
#include "values/types/hash.h"
#include "values/types/scalar_io.h"
#include "values/types/scan.h"
#include "values/types/text/letters.h"

namespace quorate::sql::cube {
namespace {

constexpr uint64_t kPointFlag = uint64_t{1} << 31, kSignBit = uint64_t{1} << 63;

// In a key, a corner lists its coordinates that are not zero, each behind a byte for its sign and
// place: 1 + place if it is negative, else 255 - place. This byte between them ends the list.
constexpr uint64_t kEndOfCorner = 128;

Box take_box(WireReader& in, uint64_t header) {
  Box out;
  out.sides.resize(header & ~kPointFlag);
  for (Side& side : out.sides) side.first = side.second = std::bit_cast<double>(in.number(8));
  if ((header & kPointFlag) == 0)
    for (Side& side : out.sides) side.second = std::bit_cast<double>(in.number(8));
  return out;
}

class BoxParser {
 public:
  explicit BoxParser(std::string_view text) : in_{text} {}

  Result<Box> parse() {
    Corner first, second;
    const bool brackets = in_.take_token('[');
    const bool bare = !brackets && !in_.rest.starts_with('(');
    RETURN_IF_ERROR(bare ? numbers(&first) : corner(&first));
    const bool two = !bare && in_.take_token(',');
    if (two) RETURN_IF_ERROR(corner(&second));
    if (brackets && (!two || !in_.take_token(']'))) return stuck();
    // PostgreSQL looks at a box of two corners before it looks at what follows.
    if (two && first.size() != second.size())
      return bad_text(fmt::format("Different point dimensions in ({}) and ({}).",
                                  fmt::join(first, ","), fmt::join(second, ",")));
    if (first.size() > kDimensionsMax) return too_many();
    if (!in_.at_end()) return stuck();
    Box out;
    for (size_t i = 0; i < first.size(); ++i) {
      ASSIGN_OR_RETURN(const Datum a, float_input(oid::kFloat8, first[i]));
      ASSIGN_OR_RETURN(const Datum b, float_input(oid::kFloat8, two ? second[i] : first[i]));
      out.sides.push_back({a.as_double(), b.as_double()});
    }
    return out;
  }

 private:
  using Corner = std::vector<std::string_view>;

  static Status bad_text(std::string detail) {
    return invalid_argument("invalid input syntax for cube", sqlstate::kInvalidTextRepresentation)
        .with_detail(std::move(detail));
  }
  static Status too_many() {
    return too_many_dimensions("invalid input syntax for cube",
                               sqlstate::kInvalidTextRepresentation);
  }

  Status stuck() {
    if (in_.at_end()) return bad_text("syntax error at end of input");
    const size_t size = std::max(number_size(), next_character(in_.rest, 0));
    return bad_text(fmt::format("syntax error at or near \"{}\"", in_.rest.substr(0, size)));
  }

  // 0 if no number comes next.
  size_t number_size() const {
    const std::string_view s = in_.rest;
    const auto is_one_of = [s](size_t at, std::string_view set) {
      return at < s.size() && set.find(s[at]) != set.npos;
    };
    const auto past_digits = [s](size_t at) {
      return std::min(s.find_first_not_of("0123456789", at), s.size());
    };
    const size_t start = is_one_of(0, "+-");
    for (const std::string_view word : {"infinity", "inf", "nan"})
      if (equals_ignoring_case(s.substr(start, word.size()), word) && (start == 0 || word != "nan"))
        return start + word.size();
    size_t end = past_digits(start);
    const bool point = is_one_of(end, ".");
    if (point) end = past_digits(end + 1);
    if (end == start + point) return 0;
    if (!is_one_of(end, "eE")) return end;
    const size_t exponent = end + 1 + is_one_of(end + 1, "+-");
    return past_digits(exponent) > exponent ? past_digits(exponent) : end;
  }

  Status numbers(Corner* out) {
    do {
      if (out->size() > 2 * kDimensionsMax) return too_many();
      in_.skip_blanks();
      const size_t size = number_size();
      if (size == 0) return stuck();
      out->push_back(in_.rest.substr(0, size));
      in_.rest.remove_prefix(size);
    } while (in_.take_token(','));
    return {};
  }

  Status corner(Corner* out) {
    if (!in_.take_token('(')) return stuck();
    if (in_.take_token(')')) return {};
    RETURN_IF_ERROR(numbers(out));
    return in_.take_token(')') ? Status() : stuck();
  }

  TextReader in_;
};

// The lower or upper coordinate, with NaN above all numbers.
double ordered_end(Side side, bool upper) {
  if (!std::isnan(side.first) && !std::isnan(side.second)) return upper ? side.high() : side.low();
  const double other = std::isnan(side.first) ? side.second : side.first;
  return upper || std::isnan(other) ? std::numeric_limits<double>::quiet_NaN() : other;
}

}  // namespace

Box Box::open(const Datum& value) {
  WireReader in{value.as_bytes()};
  const uint64_t header = in.number(4);
  return take_box(in, header);
}

Datum Box::to_datum() const {
  const bool point = is_point();
  Bytes out = big_endian(sides.size() | (point ? kPointFlag : 0), 4);
  for (const Side& side : sides) out += big_endian(std::bit_cast<uint64_t>(side.first), 8);
  if (!point)
    for (const Side& side : sides) out += big_endian(std::bit_cast<uint64_t>(side.second), 8);
  return Datum::of_bytes(out);
}

bool Box::is_point() const {
  return std::ranges::all_of(sides, [](Side s) {
    return s.first == s.second || (std::isnan(s.first) && std::isnan(s.second));
  });
}

double Box::gap(const Box& other, size_t dimension) const {
  const Side a = side(dimension), b = other.side(dimension);
  if (a.high() < b.low()) return b.low() - a.high();
  return a.low() > b.high() ? a.low() - b.high() : 0;
}

double Box::distance(const Box& other) const {
  double sum = 0;
  for (size_t i = 0; i < std::max(dimensions(), other.dimensions()); ++i)
    sum += gap(other, i) * gap(other, i);
  return std::sqrt(sum);
}

Box Box::enlarged(double radius, int64_t least_dimensions) const {
  Box out = *this;
  if (const int64_t wanted = std::min<int64_t>(least_dimensions, kDimensionsMax);
      radius > 0 && wanted > std::ssize(sides))
    out.sides.resize(static_cast<size_t>(wanted));
  for (Side& side : out.sides) {
    side = {side.low() - radius, side.high() + radius};
    if (side.first > side.second) side.first = side.second = (side.first + side.second) / 2;
  }
  return out;
}

Status too_many_dimensions(std::string message, SqlState state) {
  return invalid_argument(std::move(message), state)
      .with_detail(fmt::format("A cube cannot have more than {} dimensions.", kDimensionsMax));
}

Result<Datum> read_box(Type, std::string_view text, const IoContext&) {
  count_work(kByteWork * text.size());
  ASSIGN_OR_RETURN(const Box box, BoxParser(text).parse());
  return box.to_datum();
}

void write_box(Oid, const Datum& value, const IoContext& io, Bytes& out) {
  const Box box = Box::open(value);
  const auto put_corner = [&](double Side::* corner) {
    out += '(';
    for (const Side& side : box.sides) {
      if (&side != box.sides.data()) out += ", ";
      float_output(oid::kFloat8, side.*corner, io.extra_float_digits, out);
    }
    out += ')';
  };
  put_corner(&Side::first);
  if (box.is_point()) return;
  out += ',';
  put_corner(&Side::second);
}

Result<Datum> receive_box(Type, WireReader& in, const IoContext&) {
  const uint64_t header = in.number(4);
  if ((header & ~kPointFlag) > kDimensionsMax)
    return too_many_dimensions("cube dimension is too large");
  return take_box(in, header).to_datum();
}

bool is_box(BytesView bytes) {
  return receive_whole(kBoxOps, Type{kCube}, bytes, IoContext()).ok();
}

Bytes box_key(const Datum& value) {
  const Box box = Box::open(value);
  count_work(kItemWork * box.dimensions());
  Bytes key;
  for (const bool upper : {false, true}) {
    for (size_t i = 0; i < box.dimensions(); ++i) {
      const double x = ordered_end(box.sides[i], upper);
      if (x == 0) continue;
      const auto bits = std::bit_cast<uint64_t>(x);
      key +=
          big_endian(x < 0 ? 1 + i : 255 - i, 1) + big_endian(x < 0 ? ~bits : bits | kSignBit, 8);
    }
    key += big_endian(kEndOfCorner, 1);
  }
  return key + big_endian(box.dimensions(), 1);
}

bool box_of_key(Oid, BytesView key, Datum* out) {
  if (key.empty() || static_cast<uint8_t>(key.back()) > kDimensionsMax) return false;
  Box box;
  box.sides.resize(static_cast<uint8_t>(key.back()));
  WireReader in{key};
  for (double Side::* corner : {&Side::first, &Side::second}) {
    for (uint64_t mark = in.number(1); mark != kEndOfCorner; mark = in.number(1)) {
      const bool negative = mark < kEndOfCorner;
      const uint64_t place = negative ? mark - 1 : 255 - mark, bits = in.number(8);
      if (in.overrun || place >= box.dimensions()) return false;
      box.sides[place].*corner = std::bit_cast<double>(negative ? ~bits : bits & ~kSignBit);
    }
  }
  *out = box.to_datum();
  return in.rest.size() == 1;
}

int compare_boxes(const Datum& a, const Datum& b) {
  const int order = box_key(a).compare(box_key(b));
  return (order > 0) - (order < 0);
}

uint64_t hash_box(const Datum& value) { return hash_bytes(box_key(value)); }

}  // namespace quorate::sql::cube
