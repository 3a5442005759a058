// Positions in a stream of changes. This cluster's LSNs are made from timestamps, so every node
// computes the same ones (docs/decisions/0091-positions-in-a-stream.md).
//
// A microsecond has 4,096 LSNs. The transactions that commit in it take them from the top down:
//
//   ... changes  commit  end  changes  commit  end
//                                      4094    4095
//
// A commit's LSN is always in its microsecond. Its changes reach back into earlier ones if they need
// the room, as those of a long transaction do in PostgreSQL.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/timestamp.h"

namespace quorate::replication {

using Lsn = uint64_t;

// The microsecond's last timestamp. It lies behind all commits of that microsecond.
constexpr Lsn end_lsn(Timestamp at) { return Timestamp::from_micros(at.micros(), 4095).packed; }

// A stream from `lsn` has the transactions whose commit LSN is not below it. Their versions lie above
// this timestamp, which is the end of a microsecond.
constexpr Timestamp streamed_after(Lsn lsn) {
  const Timestamp at(lsn);
  if (lsn == end_lsn(at)) return at;
  return at.micros() == 0 ? Timestamp() : Timestamp::from_micros(at.micros()).prev();
}

// Where one transaction's messages stand.
struct TransactionLsns {
  Lsn first_change = 0;  // and Begin. Each further change has the next one
  Lsn commit = 0;
  Lsn end() const { return commit + 1; }
};
inline constexpr size_t kTransactionsOfMicrosecondMax = 4000;
// For the transactions of the microsecond of `at`, given the most changes that each can have.
std::vector<TransactionLsns> place_transactions(Timestamp at, std::span<const uint64_t> changes);

// For a transaction whose own number is not known. Never 0, 1 or 2, which PostgreSQL reserves.
constexpr uint32_t xid_of(Timestamp at) {
  return static_cast<uint32_t>(3 + at.micros() % (UINT32_MAX - 2));
}

// The protocol counts microseconds from the year 2000.
constexpr int64_t protocol_time(int64_t unix_micros) { return unix_micros - 946'684'800'000'000; }

// "16/B374D848"
std::string lsn_text(Lsn lsn);
std::optional<Lsn> parse_lsn(std::string_view text);

}  // namespace quorate::replication
