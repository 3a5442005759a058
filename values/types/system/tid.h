// The type tid, which also holds the key and version of a row (docs/decisions/0116-ctid-versions.md).
//
//   plain   6 bytes, big-endian: block and offset. No row has such a tid
//   long    6 constant bytes, the byte 2, the key (key_encoding.h), and the row's xmin in 4 bytes
//
// A long tid that was stored before cluster version 6 has neither that byte nor an xmin.
// The bytes are frozen. A long tid is written "(block,offset)hex". The digits are its whole value.
// The pair is an alias, for clients that keep only six bytes; only the session knows what it means.
#pragma once

#include <map>
#include <optional>
#include <span>

#include "values/types/type.h"

namespace quorate::sql {

// Tids sort as their keys do. No value is null. The version 0 is no row's.
Datum tid_of_row(std::span<const Type> types, std::span<const Datum> key, uint32_t version);
// Nothing unless it has the form of a row's tid.
std::optional<uint32_t> version_of_tid(const Datum& tid);
// Of a tid that has a version.
Datum tid_with_version(const Datum& tid, uint32_t version);
// The key as encode_key() gives it, ascending. Empty, or any bytes, if no row has this tid.
BytesView key_of_tid(const Datum& tid);
// Whether it is an alias that the session did not know when it was read.
bool is_unknown_alias(const Datum& tid);

// A plain tid.
struct TidPair {
  uint32_t block = 0, offset = 0;
  // Whether aliases have this offset. If not, it can only be the boundary of a page.
  bool may_be_row() const;
  // Whether aliases have this block. Their last one does not count, because clients use it as "no
  // upper bound".
  bool is_among_aliases() const;
};
// Nothing for a long tid.
std::optional<TidPair> pair_of_tid(const Datum& tid);
// The tids of all rows lie strictly between these two.
Datum least_tid();
Datum greatest_tid();

// The aliases that a session has given out. No two of them are equal.
class TidAliases {
 public:
  // Further ones are unknown when they come back.
  static constexpr size_t kBytesMax = 64u << 20;
  // So many of the last ones, at least, outlive their transaction.
  static constexpr size_t kKeptBytes = 1u << 20;

  bool empty() const { return known_.empty(); }
  uint64_t give(BytesView tid);
  std::optional<BytesView> find(uint64_t alias) const;
  void end_transaction() {
    if (bytes_ > 2 * kKeptBytes) forget_old();
  }

 private:
  struct Given {
    Bytes tid;
    uint64_t at = 0;  // given_ at its last time
  };
  void forget_old();

  std::map<uint64_t, Given> known_;
  size_t bytes_ = 0;
  uint64_t given_ = 0;  // bytes, repetitions included
};

}  // namespace quorate::sql
