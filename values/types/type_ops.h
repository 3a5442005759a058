// The operations of a type as one row. Text and binary I/O, comparison and key encoding handle the
// most used types in a switch, and look here for the others.
#pragma once

#include "values/types/compare.h"
#include "values/types/type.h"

namespace quorate::sql {

namespace oid {
inline constexpr Oid kPoint = 600, kLseg = 601, kPath = 602, kBox = 603, kPolygon = 604,
                     kLine = 628, kCidr = 650, kCircle = 718, kMacaddr8 = 774, kMoney = 790,
                     kMacaddr = 829, kInet = 869, kPgLsn = 3220;
inline constexpr Oid kAnyRange = 3831, kAnyMultirange = 4537, kAnyCompatibleMultirange = 4538,
                     kAnyCompatibleRange = 5080;
}  // namespace oid

// Reads a binary value. Past the end it gives nothing or zero, and `overrun` is set.
struct WireReader {
  BytesView rest;
  bool overrun = false;

  BytesView bytes(size_t size);
  uint64_t number(size_t size);
};

struct TypeOps {
  Result<Datum> (*input)(Type, std::string_view text, const IoContext&) = nullptr;
  void (*output)(Oid, const Datum&, const IoContext&, Bytes& out) = nullptr;
  // The caller reports missing and surplus bytes.
  Result<Datum> (*receive)(Type, WireReader&, const IoContext&) = nullptr;
  // Null: the Datum is the binary form.
  Status (*send)(Oid, const Datum&, const IoContext&, Bytes& out) = nullptr;
  bool ordered = true;
  // These four are null where the Datum's own bytes or integer give the order.
  CompareFn compare = nullptr;
  HashFn hash = nullptr;
  // Bytes that sort as the values do. Frozen: they are on disk.
  Bytes (*to_key)(const Datum&) = nullptr;
  bool (*from_key)(Oid, BytesView key, Datum* out) = nullptr;
};

// nullptr for a type that has no row.
const TypeOps* find_type_ops(Oid type);
Result<Datum> receive_whole(const TypeOps& ops, Type type, BytesView data, const IoContext& io);
// The type whose operators compare this one: inet for cidr, anyrange for a range. An
// extension's type without an operator class compares as the type that it is held like.
Oid compared_as(Oid type);
// What separates the elements in the text of an array.
inline char array_delimiter(Oid element) { return stored_as(element) == oid::kBox ? ';' : ','; }

// --- for the types that have such a row ---

extern const TypeOps kBitOps, kInetOps, kMacaddrOps, kMoneyOps, kLsnOps, kTidOps, kRangeOps,
    kMultirangeOps, kShapeOps;

Bytes big_endian(uint64_t v, size_t size);
inline uint64_t from_big_endian(BytesView v) { return WireReader{v}.number(v.size()); }
Status invalid_syntax(Oid type, std::string_view text);
Status invalid_binary(std::string message);

// Consumes text from the front. A call that fails consumes at most blanks.
struct TextReader {
  std::string_view rest;

  void skip_blanks();
  bool take(char c);
  // After blanks.
  bool take_token(char c);
  bool take_word(std::string_view word);
  bool at_end();
  // One to `most` digits without a sign.
  bool take_number(int base, uint64_t* v, size_t most = SIZE_MAX);
};

}  // namespace quorate::sql
