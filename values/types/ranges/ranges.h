// Ranges and multiranges. Both are a sorted list of spans that don't touch; a range has at most
// one. So one form and one set of functions serves both.
//
// In a Datum (frozen): the subtype's OID as a varint, then two cuts for each span. A cut is its
// Place in one byte and, if finite, a varint size and the bytes of value_encoding.h.
#pragma once

#include <vector>

#include "values/types/type_ops.h"

namespace quorate::sql {

// One row of pg_range.
struct RangeType {
  Oid range, multirange, subtype;
  Oid canonical;  // pg_proc's OID; 0 where the subtype is not discrete
  Oid difference;
};
std::span<const RangeType> range_types();
// Of a range or multirange type; zeros for other types. It lacks the `difference` of a user's type.
RangeType range_type_of(Oid type);
// A user's range type with the number 0. 0: there can be none over this subtype.
Oid user_range_over(Oid subtype);
// Of a range or multirange type; 0 for other types.
Oid range_subtype(Oid type);

// A bound, as a position between the values of the subtype: "[5" and "5)" are both before 5.
struct Cut {
  enum Place : uint8_t { kFirst, kBefore, kAfter, kLast };
  Place place = kFirst;
  Datum value;                // null for kFirst and kLast
  CompareFn order = nullptr;  // of the subtype. Of two cuts, one must have it or both hold integers

  // A null value is no bound.
  static Cut lower(const Datum& v, bool inclusive) {
    return {v.is_null() ? kFirst : inclusive ? kBefore : kAfter, v.own()};
  }
  static Cut upper(const Datum& v, bool inclusive) {
    return {v.is_null() ? kLast : inclusive ? kAfter : kBefore, v.own()};
  }
  bool finite() const { return place == kBefore || place == kAfter; }
  std::weak_ordering operator<=>(const Cut& o) const;
  bool operator==(const Cut& o) const { return (*this <=> o) == 0; }
};

struct RangeSet {
  struct Span {
    Cut lower, upper;
    std::weak_ordering operator<=>(const Span&) const = default;
  };
  // Bounds the memory of an opened value and the time to sort it.
  static constexpr size_t kSpansMax = 1u << 20;

  Oid subtype = 0;
  std::vector<Span> spans;
  bool discrete = false;  // for add()

  static RangeSet of_type(Oid type);  // empty
  static RangeSet open(const Datum& v);
  Datum to_datum() const;
  // Checks the bounds and appends their canonical form, unless it is empty.
  Status add(Cut lower, Cut upper);
  // Appends the spans of a range or multirange.
  Status add_all(const Datum& v);
  // Sorts and joins what was appended.
  void normalize();

  bool empty() const { return spans.empty(); }
  const Cut& lower() const { return spans.front().lower; }
  const Cut& upper() const { return spans.back().upper; }
};

// The constructors: of two bounds and perhaps their brackets; of an array of ranges, or of nothing.
Result<Datum> construct_range(Oid type, std::span<const Datum> a);
Result<Datum> construct_multirange(Oid type, std::span<const Datum> a);

int range_compare(const Datum& a, const Datum& b);
uint64_t range_hash(const Datum& v);
Bytes range_to_key(const Datum& v);
bool range_from_key(Oid type, BytesView key, Datum* out);

}  // namespace quorate::sql
