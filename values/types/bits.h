// bit and bit varying. In a Datum (frozen): the binary form, a big-endian u32 count of bits and
// then the bits, padded with zeros to whole bytes.
#pragma once

#include "values/types/type_ops.h"

namespace quorate::sql {

// PostgreSQL's longest bit(n).
inline constexpr size_t kBitsMax = 80u << 20;

inline size_t bits_length(const Datum& v) { return WireReader{v.as_bytes()}.number(4); }
// As the characters 0 and 1, and back. 54000 beyond kBitsMax.
std::string unpack_bits(const Datum& v);
Result<Datum> pack_bits(std::string_view digits);
Result<Datum> fit_bits(Type target, bool is_explicit, Datum v);

}  // namespace quorate::sql
