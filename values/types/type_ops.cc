#include "values/types/type_ops.h"

#include <charconv>

#include "fmt/format.h"
#include "values/types/extension_type.h"
#include "values/types/scan.h"
#include "values/types/search/ts_vector.h"
#include "values/types/system/snapshots.h"

namespace quorate::sql {

const TypeOps* find_type_ops(Oid type) {
  switch (type) {
    case oid::kBit:
    case oid::kVarbit:
      return &kBitOps;
    case oid::kInet:
    case oid::kCidr:
      return &kInetOps;
    case oid::kMacaddr:
    case oid::kMacaddr8:
      return &kMacaddrOps;
    case oid::kMoney:
      return &kMoneyOps;
    case oid::kPgLsn:
      return &kLsnOps;
    case oid::kTxidSnapshot:
    case oid::kPgSnapshot:
      return &kSnapshotOps;
    case oid::kTid:
      return &kTidOps;
    case oid::kTsvector:
      return &kTsvectorOps;
    case oid::kTsquery:
      return &kTsqueryOps;
    default:
      break;
  }
  if (const ExtensionType* own = find_extension_type(type)) return &own->ops;
  const TypeInfo* t = find_type(type);
  if (t == nullptr) return nullptr;
  if (t->kind == 'r') return &kRangeOps;
  if (t->kind == 'm') return &kMultirangeOps;
  return t->kind == 'b' && t->category == 'G' ? &kShapeOps : nullptr;
}

Oid compared_as(Oid type) {
  if (const ExtensionType* own = find_extension_type(type); own != nullptr && own->classes.empty())
    for (const CastInfo& c : own->casts)
      if (c.source == type && c.method == 'b') return c.target;
  const TypeOps* ops = find_type_ops(type);
  if (ops == &kRangeOps) return oid::kAnyRange;
  if (ops == &kMultirangeOps) return oid::kAnyMultirange;
  return ops == &kInetOps ? oid::kInet : type;
}

Result<Datum> receive_whole(const TypeOps& ops, Type type, BytesView data, const IoContext& io) {
  WireReader in{data};
  Result<Datum> v = ops.receive(type, in, io);
  if (in.overrun)
    return invalid_argument("insufficient data left in message", sqlstate::kProtocolViolation);
  if (v.ok() && !in.rest.empty()) return invalid_binary("incorrect binary data format");
  return v;
}

BytesView WireReader::bytes(size_t size) {
  if (size > rest.size()) overrun = true;
  const BytesView v = rest.substr(0, overrun ? 0 : size);
  rest.remove_prefix(v.size());
  return v;
}

uint64_t WireReader::number(size_t size) {
  uint64_t v = 0;
  for (char c : bytes(size)) v = v << 8 | static_cast<uint8_t>(c);
  return v;
}

Bytes big_endian(uint64_t v, size_t size) {
  Bytes out;
  while (size-- > 0) out.push_back(static_cast<char>(v >> 8 * size));
  return out;
}

Status invalid_syntax(Oid type, std::string_view text) {
  return invalid_argument(
      fmt::format("invalid input syntax for type {}: \"{}\"", type_info(type).name, text),
      sqlstate::kInvalidTextRepresentation);
}

Status invalid_binary(std::string message) {
  return invalid_argument(std::move(message), sqlstate::kInvalidBinaryRepresentation);
}

void TextReader::skip_blanks() {
  while (!rest.empty() && is_blank(rest[0])) rest.remove_prefix(1);
}

bool TextReader::take(char c) {
  if (!rest.starts_with(c)) return false;
  rest.remove_prefix(1);
  return true;
}

bool TextReader::take_token(char c) {
  skip_blanks();
  return take(c);
}

bool TextReader::take_word(std::string_view word) {
  skip_blanks();
  if (!equals_ignoring_case(rest.substr(0, word.size()), word)) return false;
  rest.remove_prefix(word.size());
  return true;
}

bool TextReader::at_end() {
  skip_blanks();
  return rest.empty();
}

bool TextReader::take_number(int base, uint64_t* v, size_t most) {
  const auto [end, error] =
      std::from_chars(rest.data(), rest.data() + std::min(most, rest.size()), *v, base);
  if (error != std::errc()) return false;
  rest.remove_prefix(static_cast<size_t>(end - rest.data()));
  return true;
}

}  // namespace quorate::sql
