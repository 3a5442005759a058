// The type tid, which also holds the key of a row (docs/decisions/0053-ctid.md).
//
//   plain   6 bytes, big-endian: block and offset. The integer keys 1 to 2^45 have such a tid
//   long    6 bytes that sort it before or behind those keys, then the key (key_encoding.h)
//
// The bytes are frozen. A long tid is written "(block,offset)hex". The digits are its whole value.
// The pair is an alias, for clients that keep only six bytes; only the session knows what it means.
#pragma once

#include <map>
#include <optional>
#include <span>

#include "values/types/type.h"

namespace quorate::sql {

// Tids sort as their keys do. No value is null.
Datum tid_of_key(std::span<const Type> types, std::span<const Datum> key);
// The key as encode_key() gives it, ascending. Empty, or any bytes, if no key has this tid.
Bytes key_of_tid(const Datum& tid);
// Whether it is an alias that the session did not know when it was read.
bool is_unknown_alias(const Datum& tid);

// A plain tid.
struct TidPair {
  uint32_t block = 0, offset = 0;
  // Whether keys or aliases have this offset. If not, it can only be the boundary of a page.
  bool may_be_row() const;
  // Whether aliases have this block. Their last one does not count, because clients use it as "no
  // upper bound".
  bool is_among_aliases() const;
  // The integer key whose tid this is, if there is one.
  std::optional<int64_t> key() const;
};
// Nothing for a long tid.
std::optional<TidPair> pair_of_tid(const Datum& tid);
// The tids of all keys lie strictly between these two.
Datum least_tid();
Datum greatest_tid();

// The aliases that a session has given out. No two of them are equal.
class TidAliases {
 public:
  // Further ones are unknown when they come back.
  static constexpr size_t kBytesMax = 64u << 20;
  // So many of the last ones, at least, outlive their transaction.
  static constexpr size_t kKeptBytes = 1u << 20;

  uint64_t give(BytesView tid);
  std::optional<BytesView> find(uint64_t alias) const;
  void end_transaction() {
    if (bytes_ > 2 * kKeptBytes) forget_old();
  }

  // The table of the session's last range of ctid that started at page 0.
  Oid walked_table = 0;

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
