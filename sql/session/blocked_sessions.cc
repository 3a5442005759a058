#include "sql/session/blocked_sessions.h"

#include "range/keys.h"
#include "values/types/date_time.h"

namespace quorate::sql {

runtime::Task<bool> blocks_older_transaction(SessionWorld* session, Timestamp before) {
  ActivityRequest request;
  request.sessions = true;
  const ActivityPtr shown = session->seen_activity;
  const ActivityPtr activity = co_await session->activity(request);
  session->seen_activity = shown;
  const int64_t limit = static_cast<int64_t>(before.micros()) - kEpochMicros;
  std::vector<int32_t> blockers{session->pid};
  for (size_t i = 0; i < blockers.size(); ++i) {
    for (const SessionRow& s : activity->sessions) {
      if (std::ranges::count(s.blocked_by, blockers[i]) == 0 ||
          std::ranges::count(blockers, s.pid) > 0)
        continue;
      blockers.push_back(s.pid);
      const bool older = (s.xact_start != 0 ? s.xact_start : s.query_start) < limit;
      // Who waits in the catalog, for a schema change or LOCK TABLE, has given its version back.
      if (older && std::ranges::any_of(activity->waits, [&](const RowLockRow& wait) {
            return wait.waiting && wait.txn == s.txn && !range::keys::is_vital(wait.key);
          }))
        co_return true;
    }
  }
  co_return false;
}

}  // namespace quorate::sql
