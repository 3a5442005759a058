#include "sql/session/delegate_messages.h"

#include <bit>

#include "values/types/value_encoding.h"

namespace quorate::sql {
namespace {

enum SentKind : char { kSentNull, kSentBool, kSentInt, kSentDouble, kSentBytes };

void append_sent(SentKind kind, uint64_t number, Bytes* out) {
  out->push_back(kind);
  put_varint(number, *out);
}

}  // namespace

void append_value(const Datum& value, Bytes* out) {
  if (value.is_null()) return append_sent(kSentNull, 0, out);
  if (value.holds_bool()) return append_sent(kSentBool, value.as_bool(), out);
  if (value.holds_int()) return append_sent(kSentInt, static_cast<uint64_t>(value.as_int()), out);
  if (value.holds_double())
    return append_sent(kSentDouble, std::bit_cast<uint64_t>(value.as_double()), out);
  append_sent(kSentBytes, value.as_bytes().size(), out);
  out->append(value.as_bytes());
}

bool take_value(BytesView* in, Datum* out) {
  if (in->empty()) return false;
  const char kind = in->front();
  in->remove_prefix(1);
  uint64_t number = 0;
  if (!take_varint(*in, number)) return false;
  switch (kind) {
    case kSentNull:
      *out = Datum::null();
      return true;
    case kSentBool:
      *out = Datum::of_bool(number != 0);
      return true;
    case kSentInt:
      *out = Datum::of_int(static_cast<int64_t>(number));
      return true;
    case kSentDouble:
      *out = Datum::of_double(std::bit_cast<double>(number));
      return true;
    case kSentBytes:
      if (number > in->size()) return false;
      *out = Datum::of_bytes(in->substr(0, number));
      in->remove_prefix(number);
      return true;
    default:
      return false;
  }
}

}  // namespace quorate::sql
