// The OID of a user-defined type says how its values are stored, so that they can be encoded,
// compared and hashed without a catalog. Frozen: on disk.
//
//   010 <27 bits: the table's OID>             0 a    the row type of a table, view or composite type
//   010 <27 bits: a new OID>                   1 a    an enum
//   011 <15 bits: a number> <13 bits: storage>   a    a domain
//   011 <15 bits: a number> 11101 <7 bits>     m a    a range, or with m its multirange
//
// Bit a is set for the array type. A domain's storage is the built-in type below it, or anyenum,
// record or anyarray for a user-defined one. Of an extension's type it is the low 13 bits.
// The 7 bits tell a range's subtype (ranges/ranges.cc). A domain over it has 11100 for 11101.
#pragma once

#include "values/types/io_context.h"

namespace quorate::sql {

inline constexpr Oid kUserTypeBits = 0x4000'0000, kDomainBits = 0x6000'0000;
inline constexpr Oid kObjectOidMax = (1 << 27) - 1, kDomainNumbers = 1 << 15;

// The types of extensions are even, and each is followed by its array. They are above 9999, since drivers
// take lower OIDs for PostgreSQL's own, and their low 13 bits are no built-in type.
inline constexpr Oid kFirstExtensionType = 16200, kLastExtensionType = 16299;

constexpr bool is_extension_type(Oid type) {
  return type >= kFirstExtensionType && type <= kLastExtensionType;
}
constexpr bool is_user_type(Oid type) { return (type & 0xc000'0000) == kUserTypeBits; }
constexpr bool is_user_array(Oid type) { return is_user_type(type) && (type & 1) != 0; }
constexpr bool is_composite(Oid type) { return (type & 0xe000'0003) == kUserTypeBits; }
constexpr bool is_enum(Oid type) { return (type & 0xe000'0003) == (kUserTypeBits | 2); }
inline constexpr Oid kRangeBits = kDomainBits | 0x3a00, kOwnRangeBit = 0x200, kMultirangeBit = 2;
// Also a multirange.
constexpr bool is_user_range(Oid type) { return (type & 0xe000'3e01) == kRangeBits; }
constexpr bool is_user_multirange(Oid type) {
  return is_user_range(type) && (type & kMultirangeBit) != 0;
}
constexpr bool is_domain(Oid type) {
  return (type & 0xe000'0001) == kDomainBits && !is_user_range(type);
}
// Another domain or range that is stored like this one.
constexpr Oid with_type_number(Oid type, Oid number) {
  return (type & 0xe000'3fff) | (number % kDomainNumbers) << 14;
}

constexpr Oid row_type_of(Oid table) { return kUserTypeBits | table << 2; }
constexpr Oid enum_type_of(Oid number) { return row_type_of(number) | 2; }

// The catalog object that defines a user type or its elements. Other OIDs stay as they are.
constexpr Oid defining_object(Oid type) {
  if (!is_user_type(type)) return type;
  type &= ~Oid{1};
  return is_composite(type) ? (type & ~kUserTypeBits) >> 2 : type;
}

}  // namespace quorate::sql
