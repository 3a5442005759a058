// The cluster's queue of notifications: table 9, index 1 (safety: notify-deadline).
//
//   key: deadline (8 bytes), transaction id (16), part (4)    value: format byte, notifications
//
// A transaction writes rows of its own and reads none, so notifiers don't conflict. The queue's
// order is that of the rows' commit timestamps. No key can hold that timestamp, which is known only
// later. It holds a deadline that the commit may not pass: whatever commits after time T is among
// the keys from T on.
#pragma once

#include <set>
#include <span>
#include <vector>

#include "sql/services/notify/notification.h"
#include "txn/transaction.h"

namespace quorate::sql::notify {

// How long a row stays after its deadline.
inline constexpr int64_t kRetentionMicros = 60'000'000;
inline constexpr size_t kPositionsMax = 65'536;

// A place in the queue's order.
struct Position {
  Timestamp committed;
  Bytes key;

  static Position after(Timestamp t) { return {t, Bytes(8, '\xff')}; }
  friend auto operator<=>(const Position&, const Position&) = default;
};

// The transaction must not commit after `deadline`.
Status append(txn::Transaction* txn, Timestamp deadline, std::span<const Notification* const> list);
// A transaction may commit at the time it began, and so overtake those that finished before it.
// This reads the keys of its deadline, after which they can only be written later than now.
runtime::Task<Status> hold_back(txn::Client* client, Timestamp deadline,
                                runtime::CancelToken cancel);
// The first kPositionsMax rows after `after`, among those with a deadline of `from` or later.
runtime::Task<Result<std::set<Position>>> find_rows(txn::Transaction* txn, Timestamp from,
                                                    Position after);
runtime::Task<Result<std::vector<Notification>>> read_rows(txn::Transaction* txn,
                                                           std::vector<Bytes> keys);
// Removes the rows whose retention has ended at `now`.
runtime::Task<Status> remove_old_rows(txn::Client* client, Timestamp now);

}  // namespace quorate::sql::notify
