#include "values/types/system/tid.h"

#include "fmt/format.h"
#include "values/types/key_encoding.h"
#include "values/types/type_ops.h"

namespace quorate::sql {
namespace {

constexpr size_t kPlainTidBytes = 6, kTidVersionBytes = 4;
constexpr char kVersionedTid = 2;
constexpr size_t kAliasOverhead = 112;  // bytes of a node of the map

// The tids with offsets from 1 to 2^15 are counted: first 2^45 positions in pages, then as many aliases.
constexpr uint64_t kOffsets = uint64_t{1} << 15, kPagePositions = uint64_t{1} << 45;

Bytes nth_tid(uint64_t n) {
  return big_endian(n / kOffsets << 16 | (n % kOffsets + 1), kPlainTidBytes);
}

// UINT64_MAX: it is not counted.
uint64_t number_of_tid(BytesView tid) {
  if (tid.size() != kPlainTidBytes) return UINT64_MAX;
  const uint64_t bits = from_big_endian(tid), offset = bits & UINT16_MAX;
  return offset < 1 || offset > kOffsets ? UINT64_MAX : (bits >> 16) * kOffsets + offset - 1;
}

Bytes long_tid_head(bool behind) {
  return behind ? nth_tid(kPagePositions) : Bytes(kPlainTidBytes, '\0');
}

// A session tries this one first, so that a row's text is nearly always the same everywhere.
uint64_t usual_alias(BytesView tid) {
  uint64_t hash = 0;
  for (const char c : tid)
    hash = (hash ^ (hash >> 31) ^ static_cast<uint8_t>(c)) * 0x9e3779b97f4a7c15 + 1;
  return kPagePositions + (hash >> 19);
}

Bytes shorten_tid(BytesView tid, const IoContext& io) {
  if (tid.size() <= kPlainTidBytes) return Bytes(tid);
  return nth_tid(io.tid_aliases != nullptr ? io.tid_aliases->give(tid) : usual_alias(tid));
}

Datum lengthen_tid(BytesView plain, const IoContext& io) {
  if (io.tid_aliases != nullptr) plain = io.tid_aliases->find(number_of_tid(plain)).value_or(plain);
  return Datum::of_bytes(Bytes(plain));
}

Result<Datum> tid_input(Type type, std::string_view text, const IoContext& io) {
  TextReader in{text};
  uint64_t block = 0, offset = 0;
  const bool opened = in.take_token('('), negative = in.take_token('-');
  if (!opened || !in.take_number(10, &block) || block > (negative ? 1u << 31 : UINT32_MAX) ||
      !in.take(',') || in.at_end() || !in.take_number(10, &offset) || offset > UINT16_MAX ||
      !in.take(')'))
    return invalid_syntax(type.oid, text);
  const Datum plain =
      Datum::of_bytes(big_endian((negative ? -block : block) << 16 | offset, kPlainTidBytes));
  // PostgreSQL ignores what follows.
  if (Bytes rest; is_unknown_alias(plain) && from_hex(in.rest, rest) && rest.size() > 1)
    return Datum::of_bytes(long_tid_head(rest[0] != 0).append(rest, 1));
  return lengthen_tid(plain.as_bytes(), io);
}

void tid_output(Oid, const Datum& v, const IoContext& io, Bytes& out) {
  const BytesView tid = v.as_bytes();
  const uint64_t bits = from_big_endian(shorten_tid(tid, io));
  out += fmt::format("({},{})", bits >> 16, bits & UINT16_MAX);
  if (tid.size() > kPlainTidBytes)
    out += (tid[0] != 0 ? "01" : "00") + to_hex(tid.substr(kPlainTidBytes));
}

Result<Datum> tid_receive(Type, WireReader& in, const IoContext& io) {
  return lengthen_tid(in.bytes(kPlainTidBytes), io);
}

Status tid_send(Oid, const Datum& v, const IoContext& io, Bytes& out) {
  out += shorten_tid(v.as_bytes(), io);
  return {};
}

}  // namespace

const TypeOps kTidOps = {tid_input, tid_output, tid_receive, tid_send};

Datum tid_of_row(std::span<const Type> types, std::span<const Datum> key, uint32_t version) {
  Bytes out = long_tid_head(true) + kVersionedTid;
  for (size_t i = 0; i < key.size(); ++i) encode_key(types[i], key[i], false, false, out);
  return Datum::of_bytes(std::move(out) + big_endian(version, kTidVersionBytes));
}

std::optional<uint32_t> version_of_tid(const Datum& tid) {
  const BytesView bytes = tid.as_bytes();
  if (bytes.size() <= kPlainTidBytes + kTidVersionBytes || bytes[kPlainTidBytes] != kVersionedTid)
    return std::nullopt;
  return static_cast<uint32_t>(from_big_endian(bytes.substr(bytes.size() - kTidVersionBytes)));
}

Datum tid_with_version(const Datum& tid, uint32_t version) {
  const BytesView bytes = tid.as_bytes();
  return Datum::of_bytes(Bytes(bytes.substr(0, bytes.size() - kTidVersionBytes)) +
                         big_endian(version, kTidVersionBytes));
}

BytesView key_of_tid(const Datum& tid) {
  if (!version_of_tid(tid)) return {};
  const BytesView rest = tid.as_bytes().substr(kPlainTidBytes + sizeof kVersionedTid);
  return rest.substr(0, rest.size() - kTidVersionBytes);
}

bool is_unknown_alias(const Datum& tid) {
  return number_of_tid(tid.as_bytes()) / kPagePositions == 1;
}

bool TidPair::may_be_row() const { return offset >= 1 && offset <= kOffsets; }

bool TidPair::is_among_aliases() const {
  return block >= kPagePositions / kOffsets && block < 2 * kPagePositions / kOffsets - 1;
}

std::optional<TidPair> pair_of_tid(const Datum& tid) {
  if (tid.as_bytes().size() != kPlainTidBytes) return std::nullopt;
  const uint64_t bits = from_big_endian(tid.as_bytes());
  return TidPair{static_cast<uint32_t>(bits >> 16), static_cast<uint32_t>(bits & UINT16_MAX)};
}

Datum least_tid() { return Datum::of_bytes(Bytes(kPlainTidBytes, '\0')); }
Datum greatest_tid() { return Datum::of_bytes(Bytes(kPlainTidBytes, '\xff')); }

uint64_t TidAliases::give(BytesView tid) {
  uint64_t alias = usual_alias(tid);
  auto found = known_.find(alias);
  for (; found != known_.end() && found->second.tid != tid; found = known_.find(alias))
    alias = kPagePositions + (alias + 1) % kPagePositions;
  const size_t cost = kAliasOverhead + tid.size();
  if (found == known_.end()) {
    if (bytes_ >= kBytesMax) return alias;
    found = known_.emplace(alias, Given{Bytes(tid)}).first;
    bytes_ += cost;
  }
  given_ += cost;
  found->second.at = given_;
  return alias;
}

std::optional<BytesView> TidAliases::find(uint64_t alias) const {
  const auto found = known_.find(alias);
  if (found == known_.end()) return std::nullopt;
  return found->second.tid;
}

void TidAliases::forget_old() {
  std::erase_if(known_, [this](const auto& entry) {
    const bool old = given_ - entry.second.at > kKeptBytes;
    if (old) bytes_ -= kAliasOverhead + entry.second.tid.size();
    return old;
  });
}

}  // namespace quorate::sql
