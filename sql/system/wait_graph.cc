#include "sql/system/wait_graph.h"

#include <map>
#include <set>

#include "sql/catalog/locks/modes.h"

namespace quorate::sql {
namespace {

bool locks_conflict(const TableLockRow& a, const TableLockRow& b) {
  return a.table == b.table &&
         conflict(static_cast<TableMode>(a.mode), static_cast<TableMode>(b.mode));
}

// Whether `holder` has been granted a lock that `waiter` waits for.
bool holds_up(const SessionRow& holder, const SessionRow& waiter) {
  for (const TableLockRow& wanted : waiter.table_locks)
    for (size_t i = 0; wanted.waits_since != 0 && i < holder.table_locks.size(); ++i)
      if (const TableLockRow& held = holder.table_locks[i];
          held.waits_since == 0 && locks_conflict(held, wanted) &&
          (!wanted.open || held.order < wanted.order))
        return true;
  return false;
}

bool waits_before(const SessionRow& first, const SessionRow& second) {
  for (const TableLockRow& a : first.table_locks)
    for (size_t i = 0; a.waits_since != 0 && !a.open && i < second.table_locks.size(); ++i)
      if (const TableLockRow& b = second.table_locks[i];
          b.waits_since != 0 && !b.open && a.order < b.order && locks_conflict(a, b))
        return true;
  return false;
}

struct SessionWait {
  int64_t for_table_since = 0;
  std::map<int32_t, bool> blockers;  // true: only by the order of the queue
};

std::map<int32_t, SessionWait> lasting_waits(const Activity& before, const Activity& after) {
  std::map<int32_t, const SessionRow*> earlier;
  for (const SessionRow& s : before.sessions) earlier[s.pid] = &s;
  std::map<int32_t, SessionWait> out;
  for (const SessionRow& s : after.sessions) {
    const SessionRow* then = earlier[s.pid];
    if (then == nullptr || then->query_start != s.query_start ||
        table_wait_began(*then) != table_wait_began(s))
      continue;
    for (const int32_t pid : s.blocked_by) {
      if (std::ranges::count(then->blocked_by, pid) == 0) continue;
      out[s.pid].for_table_since = table_wait_began(s);
      out[s.pid].blockers[pid] = std::ranges::count(s.queued_behind, pid) > 0;
    }
  }
  return out;
}

// `queued`: by any waits, the last of which is for its place in a queue, and none for the place of a
// later request. Else by waits for holders, none of which began to wait for a table after it.
bool waits_for_itself(const std::map<int32_t, SessionWait>& waits, int32_t start, bool queued) {
  const std::pair own(waits.at(start).for_table_since, start);
  std::set<int32_t> reached{start};
  for (std::vector<int32_t> open{start}; !open.empty();) {
    const auto wait = waits.find(open.back());
    open.pop_back();
    if (wait == waits.end()) continue;
    if (!queued && std::pair(wait->second.for_table_since, wait->first) > own) continue;
    for (const auto& [pid, by_order] : wait->second.blockers) {
      if (pid == start && by_order == queued) return true;
      const auto next = waits.find(pid);
      const bool passes = !by_order || (queued && next != waits.end() &&
                                        std::pair(next->second.for_table_since, pid) < own);
      if (passes && reached.insert(pid).second) open.push_back(pid);
    }
  }
  return false;
}

}  // namespace

void add_blocker(SessionRow* waiter, int32_t pid) {
  if (pid != waiter->pid && std::ranges::count(waiter->blocked_by, pid) == 0)
    waiter->blocked_by.push_back(pid);
}

int64_t table_wait_began(const SessionRow& session) {
  return session.table_locks.empty() ? 0 : session.table_locks.back().waits_since;
}

void add_table_blockers(Activity* activity) {
  for (SessionRow& waiter : activity->sessions) {
    if (table_wait_began(waiter) == 0) continue;
    for (const SessionRow& other : activity->sessions) {
      if (other.pid == waiter.pid) continue;
      if (holds_up(other, waiter)) {
        add_blocker(&waiter, other.pid);
      } else if (waits_before(other, waiter) && !holds_up(waiter, other)) {
        add_blocker(&waiter, other.pid);
        waiter.queued_behind.push_back(other.pid);
      }
    }
  }
}

locks::Cycle find_cycle(const Activity& before, const Activity& after, int32_t pid) {
  const std::map<int32_t, SessionWait> waits = lasting_waits(before, after);
  if (!waits.contains(pid)) return locks::Cycle::kNone;
  if (waits_for_itself(waits, pid, false)) return locks::Cycle::kDeadlock;
  return waits_for_itself(waits, pid, true) ? locks::Cycle::kQueueOrder : locks::Cycle::kNone;
}

}  // namespace quorate::sql
