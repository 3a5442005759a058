// An hstore in a Datum. Frozen: it is on disk.
//
//   texts    each key and then its value; short keys first, those of one length by their bytes
//   00
//   u32      the number of pairs
//   u32 ...  for each key and value: twice the offset of its end, plus one for a null
//   u32      the number of pairs again
//
// Numbers are big-endian. So these bytes sort as PostgreSQL sorts hstores, and serve as keys.
#pragma once

#include <optional>
#include <vector>

#include "values/types/type.h"

namespace quorate::sql::hstore {

inline constexpr Oid kType = 16202;
// The operators that an index can serve: @> ? ?| ?&
inline constexpr Oid kContains = 14300, kHasKey = 14301, kHasAnyKey = 14302, kHasAllKeys = 14303;

struct Pair {
  BytesView key;
  std::optional<BytesView> value;
  friend bool operator==(const Pair&, const Pair&) = default;
};

inline Pair pair_of(BytesView key, const Datum& value) {
  return {key, value.is_null() ? std::nullopt : std::optional(value.as_bytes())};
}

// A view of a Datum, which must outlive it and its pairs.
class Pairs {
 public:
  explicit Pairs(const Datum& hstore);

  size_t size() const { return size_; }
  Pair operator[](size_t i) const;
  std::optional<Pair> find(BytesView key) const;
  std::vector<Pair> all() const;

 private:
  uint32_t entry(size_t i) const;

  BytesView texts_, entries_;
  size_t size_ = 0;
};

// Of pairs with one key the first counts.
Datum make(std::vector<Pair> pairs);
// From keys and values in turn. 22004 for a null key.
Result<Datum> of_alternating(std::span<const Datum> words);
// Whether bytes from outside have the form above.
bool is_well_formed(BytesView bytes);

}  // namespace quorate::sql::hstore
