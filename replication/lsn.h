// Positions in a stream of changes. This cluster's LSNs are timestamps, so every node computes the same
// ones. All versions of one microsecond are one transaction, whose messages differ in the logical part.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "base/timestamp.h"

namespace quorate::replication {

using Lsn = uint64_t;

// Of the transaction in the microsecond of `at`. Begin has the LSN of change 0.
constexpr Lsn change_lsn(Timestamp at, uint64_t change) {
  return Timestamp::from_micros(at.micros(), 1 + static_cast<uint32_t>(change % 4093)).packed;
}
constexpr Lsn commit_lsn(Timestamp at) { return Timestamp::from_micros(at.micros(), 4094).packed; }
// The microsecond's last timestamp. Keepalives and the positions of slots have this form too.
constexpr Lsn end_lsn(Timestamp at) { return commit_lsn(at) + 1; }
// Never 0, 1 or 2, which PostgreSQL reserves.
constexpr uint32_t xid_of(Timestamp at) {
  return static_cast<uint32_t>(3 + at.micros() % (UINT32_MAX - 2));
}

// A stream from `lsn` has the transactions whose commit LSN is not below it: the versions above this.
constexpr Timestamp streamed_after(Lsn lsn) {
  const Timestamp at(lsn);
  if (lsn == end_lsn(at)) return at;
  return at.micros() == 0 ? Timestamp() : Timestamp::from_micros(at.micros()).prev();
}

// The protocol counts microseconds from the year 2000.
constexpr int64_t protocol_time(int64_t unix_micros) { return unix_micros - 946'684'800'000'000; }

// "16/B374D848"
std::string lsn_text(Lsn lsn);
std::optional<Lsn> parse_lsn(std::string_view text);

}  // namespace quorate::replication
