#include "sql/services/advisory/row_waits.h"

#include <set>

#include "values/types/time/date_time.h"

namespace quorate::sql::advisory {
namespace {

struct RowWait {
  TxnId waiter, blocker;
  int64_t query_start = 0;
  friend auto operator<=>(const RowWait&, const RowWait&) = default;
};

std::set<RowWait> waits_in(const Activity& activity) {
  std::map<TxnId, int64_t> running;
  for (const SessionRow& s : activity.sessions)
    if (s.state == "active") running[s.txn] = s.query_start;
  std::set<RowWait> out;
  for (const RowLockRow& wait : activity.waits)
    if (const auto it = running.find(wait.txn); wait.waiting && it != running.end())
      out.insert({wait.txn, wait.blocker, it->second});
  return out;
}

std::map<TxnId, Owner> owners_by_txn(const Queues& queues, const Activity& activity) {
  std::map<int32_t, const SessionRow*> by_pid;
  for (const SessionRow& s : activity.sessions) by_pid[s.pid] = &s;
  std::map<TxnId, Owner> out;
  for (const auto& [name, queue] : queues) {
    for (const Claim& claim : queue) {
      const SessionRow* s = by_pid[claim.pid];
      // The claims of a node's former life may have the process ids of its present sessions.
      if (s != nullptr && s->txn &&
          s->backend_start + kEpochMicros <= static_cast<int64_t>(claim.since))
        out[s->txn] = claim.owner();
    }
  }
  return out;
}

}  // namespace

RowWaits row_waits(const Queues& queues, const Activity& before, const Activity& after) {
  const std::set<RowWait> earlier = waits_in(before);
  std::multimap<TxnId, TxnId> blockers;
  for (const RowWait& wait : waits_in(after))
    if (earlier.contains(wait)) blockers.emplace(wait.waiter, wait.blocker);
  const std::map<TxnId, Owner> owners = owners_by_txn(queues, after);
  RowWaits out;
  for (const auto& [start, owner] : owners) {
    std::set<TxnId> reached{start};
    for (std::vector<TxnId> open{start}; !open.empty();) {
      auto [edge, end] = blockers.equal_range(open.back());
      for (open.pop_back(); edge != end; ++edge) {
        if (!reached.insert(edge->second).second) continue;
        if (const auto other = owners.find(edge->second); other != owners.end())
          out[owner].push_back(other->second);
        else
          open.push_back(edge->second);
      }
    }
  }
  return out;
}

}  // namespace quorate::sql::advisory
