// How far a node's ranges may collect old versions (safety: gc-limit; docs/decisions/0045).
//
// One transaction reads the history settings and the protections, at a time R. The limit is the
// least of R minus the history and all protections. No later protection lies below it, so a reading
// stays safe however old it gets. Nothing is written, except to end a protection:
//
//   - one that is older than max_protection, unless it is a replication slot's;
//   - while a range of this node refuses writes for lack of space, the oldest that keeps more than the
//     history does. One full store among three ends none, since its ranges go on without it.
//
// Ages count only the time in which the cluster ran (base/clock_offsets.h). On the store's reactor.
#pragma once

#include <functional>

#include "runtime/sync.h"
#include "txn/history/protection.h"

namespace quorate::txn {

class GcLimit {
 public:
  // It reads at least once a `period`, and ends at most one protection in that time.
  GcLimit(Client& client, runtime::Duration period, std::function<bool()> is_short_of_space);

  // Reads again if the last reading is a tenth of a period old, and waits a second for that at most.
  // Zero until a reading has succeeded.
  runtime::Task<Timestamp> get();
  // Before the client goes. Those who wait in get() may go later.
  void stop() { scope_.cancel_all(); }

 private:
  runtime::Task<void> loop();
  Timestamp aged(runtime::Duration age, Timestamp now) const;
  runtime::Task<Status> read();
  runtime::Task<Status> end(Transaction* txn, std::string id, std::string_view reason);

  Client& client_;
  runtime::Env& env_;
  const runtime::Duration period_;
  const std::function<bool()> is_short_of_space_;
  Counter &oldest_age_, &ended_;
  Timestamp limit_;
  runtime::Instant began_;  // the last reading
  runtime::Instant next_end_;
  runtime::Event wanted_, rests_;
  runtime::TaskScope scope_;
};

}  // namespace quorate::txn
