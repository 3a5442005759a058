#include "values/types/json/json_key.h"

#include "base/ordered_encoding.h"
#include "values/types/json/json.h"
#include "values/types/numbers/numeric.h"

namespace quorate::sql {
namespace {

void put_json_in_key(BytesView v, Bytes& out) {
  const JsonKind kind = json_kind(v);
  out.push_back(static_cast<char>(1 + static_cast<int>(kind)));
  if (kind == JsonKind::kString) put_ordered_bytes(*json_unquote(v), out);
  if (kind == JsonKind::kBool) out.push_back(v[0]);
  if (kind == JsonKind::kNumber) {
    const Datum n = *numeric_input(v, -1);
    numeric_encode_key(n.as_bytes(), out);
  }
  if (kind < JsonKind::kArray) return;
  put_ordered_u32(static_cast<uint32_t>(json_count(v)), out);
  for (JsonItems items(v); items.next();) {
    if (kind == JsonKind::kObject) put_ordered_bytes(*json_unquote(items.key()), out);
    put_json_in_key(items.value(), out);
  }
}

bool take_json_string(BytesView& in, Bytes& out) {
  Bytes s;
  if (!take_ordered_bytes(in, s, false)) return false;
  json_quote(s, out);
  return true;
}

bool take_json_from_key(BytesView& in, Bytes& out) {
  uint8_t byte = 0;
  if (!take_ordered_u8(in, byte)) return false;
  if (byte == 0) {
    out += "[]";
    return true;
  }
  const auto kind = static_cast<JsonKind>(byte - 1);
  if (kind == JsonKind::kString) return take_json_string(in, out);
  if (kind == JsonKind::kNull) {
    out += "null";
  } else if (kind == JsonKind::kBool) {
    if (!take_ordered_u8(in, byte)) return false;
    out += byte == 't' ? "true" : "false";
  } else if (kind == JsonKind::kNumber) {
    Datum n;
    if (!numeric_decode_key(in, 0, &n) || !Numeric::from_datum(n).is_finite()) return false;
    numeric_output(n, out);
  } else {
    uint32_t count = 0;
    if (kind > JsonKind::kObject || !take_ordered_u32(in, count)) return false;
    const bool object = kind == JsonKind::kObject;
    out += object ? '{' : '[';
    for (uint32_t i = 0; i < count; ++i) {
      if (i > 0) out += ", ";
      if (object && !take_json_string(in, out)) return false;
      if (object) out += ": ";
      if (!take_json_from_key(in, out)) return false;
    }
    out += object ? '}' : ']';
  }
  return true;
}

}  // namespace

void jsonb_encode_key(BytesView v, Bytes& out) {
  if (v == "[]") return out.push_back('\0');
  put_json_in_key(v, out);
}

bool jsonb_decode_key(BytesView& in, bool descending, Datum* out) {
  Bytes plain(in), text;
  if (descending) invert_from(0, plain);
  BytesView rest = plain;
  if (!take_json_from_key(rest, text)) return false;
  in.remove_prefix(in.size() - rest.size());
  *out = Datum::of_bytes(text);
  return true;
}

}  // namespace quorate::sql
