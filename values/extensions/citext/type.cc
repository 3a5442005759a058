#include "base/work_meter.h"
#include "values/extensions/citext/citext.h"
#include "values/types/binary_io.h"
#include "values/types/hash.h"
#include "values/types/text/collation.h"
#include "values/types/text/letters.h"
#include "values/types/text_io.h"

namespace quorate::sql::citext {
namespace {

Bytes folded_in(const Datum& v, Alphabet alphabet) { return lower_text(v.as_bytes(), alphabet); }
Bytes folded(const Datum& v) { return folded_in(v, Alphabet::kUnicode); }

// Folds only as far as the texts agree. UTF-8 sorts as its characters do.
int compare_folded(const Datum& a, const Datum& b) {
  std::string_view x = a.as_bytes(), y = b.as_bytes();
  while (!x.empty() && !y.empty()) {
    count_work(kByteWork);
    size_t x_size = 0, y_size = 0;
    const char32_t c = first_character(x, &x_size), d = first_character(y, &y_size);
    if (c != d && lower_character(c) != lower_character(d))
      return lower_character(c) < lower_character(d) ? -1 : 1;
    x.remove_prefix(x_size);
    y.remove_prefix(y_size);
  }
  return static_cast<int>(y.empty()) - static_cast<int>(x.empty());
}

// Also where the bytes stay the same: the planner takes a cast without a function to keep the order.
Result<Datum> cast_as_text(const IoContext& io, Type from, Type to, bool is_explicit,
                           const Datum& v) {
  if (to.oid != kType) return v;
  return cast_value(io, from, Type{oid::kText}, is_explicit, v);
}

constexpr CastInfo kCasts[] = {
    {14150, kType, oid::kText, 0, CastContext::kImplicit, 'b', cast_as_text},
    {14151, kType, oid::kVarchar, 0, CastContext::kImplicit, 'b', cast_as_text},
    {14152, kType, oid::kBpchar, 0, CastContext::kAssignment, 'b', cast_as_text},
    {14153, oid::kText, kType, 0, CastContext::kAssignment, 'b', cast_as_text},
    {14154, oid::kVarchar, kType, 0, CastContext::kAssignment, 'b', cast_as_text},
    {14155, oid::kBpchar, kType, 14004, CastContext::kAssignment, 'f', cast_as_text},
    {14156, oid::kBool, kType, 14005, CastContext::kAssignment, 'f', cast_as_text},
    {14157, oid::kInet, kType, 14006, CastContext::kAssignment, 'f', cast_as_text},
};

constexpr BtreeClass kClasses[] = {
    {14160, "citext_ops", 14161, kType, 14100, "citext_ops"},
    {14162, "citext_pattern_ops", 14163, kType, 14100, "citext_pattern_ops", false},
};

constexpr TypeInfo kInfo = {.oid = kType,
                            .name = "citext",
                            .sql_name = "citext",
                            .array = kType + 1,
                            .category = 'S',
                            .storage = 'x',
                            .collation = kDefaultCollation,
                            .io_stem = "citext"};

Result<Datum> read_text(Type, std::string_view text, const IoContext& io) {
  return input_text(Type{oid::kText}, text, io);
}

void write_text(Oid, const Datum& v, const IoContext&, Bytes& out) {
  append_counted(v.as_bytes(), &out);
}

Result<Datum> read_binary(Type, WireReader& in, const IoContext& io) {
  return receive_binary(Type{oid::kText}, in.bytes(in.rest.size()), io);
}

Status write_binary(Oid, const Datum& v, const IoContext& io, Bytes& out) {
  return send_binary(Type{oid::kText}, v, io, out);
}

uint64_t hash_folded(const Datum& v) { return hash_bytes(folded(v)); }

constexpr ExtensionType kRow = {
    .info = kInfo,
    .array = array_row(kInfo, "_citext"),
    .ops = {.input = read_text,
            .output = write_text,
            .receive = read_binary,
            .send = write_binary,
            .compare = compare_folded,
            .hash = hash_folded,
            .to_key = folded},
    .casts = kCasts,
    .classes = kClasses,
    .collated_text = folded_in,
};

}  // namespace

const ExtensionType& type() { return kRow; }

}  // namespace quorate::sql::citext
