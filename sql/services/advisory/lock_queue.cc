#include "sql/services/advisory/lock_queue.h"

#include <algorithm>
#include <set>
#include <tuple>

namespace quorate::sql::advisory {
namespace {

bool conflict(const Claim& a, const Claim& b) {
  return !(a.shared && b.shared) && a.owner() != b.owner();
}

bool is_newer(const Claim& a, const Claim& b) {
  return std::tie(a.since, a.lease, a.number) > std::tie(b.since, b.lease, b.number);
}

// Follows the waits from `start`: for holders, and with `by_order` also for earlier waiters.
bool waits_for_itself(const Queues& queues, const Claim& start, RowWaits rows, bool by_order) {
  std::map<Owner, std::pair<const Queue*, size_t>> waits;
  for (const auto& [name, queue] : queues)
    for (size_t i = 0; i < queue.size(); ++i)
      if (!queue[i].granted && (by_order || !is_newer(queue[i], start)) &&
          (queue[i].owner() != start.owner() || queue[i].is(start)))
        waits[queue[i].owner()] = {&queue, i};
  std::vector<Owner> open{start.owner()};
  while (!open.empty()) {
    const auto wait = waits.extract(open.back());
    const auto blockers = rows.extract(open.back());
    open.pop_back();
    if (!blockers.empty()) {
      if (std::ranges::count(blockers.mapped(), start.owner()) > 0) return true;
      open.insert(open.end(), blockers.mapped().begin(), blockers.mapped().end());
    }
    if (wait.empty()) continue;
    const auto [queue, at] = wait.mapped();
    for (size_t i = 0; i < queue->size(); ++i) {
      const Claim& other = (*queue)[i];
      if (!(other.granted || (by_order && i < at)) || !conflict(other, (*queue)[at])) continue;
      if (other.owner() == start.owner()) return true;
      if (waits.contains(other.owner()) || rows.contains(other.owner()))
        open.push_back(other.owner());
    }
  }
  return false;
}

}  // namespace

Claim* find_claim(Queue& queue, const Claim& claim) {
  for (Claim& c : queue)
    if (c.is(claim)) return &c;
  return nullptr;
}

bool conflicts_with_holder(const Queue& queue, const Claim& claim, OwnGate gate) {
  return std::ranges::any_of(queue, [&](const Claim& c) {
    const bool is_kept_out = gate == OwnGate::kExclusive || (gate == OwnGate::kShared && !c.shared);
    return c.granted && !is_kept_out && conflict(c, claim);
  });
}

void grant_waiters(Queue& queue) {
  std::set<Owner> holders;
  for (const Claim& c : queue)
    if (c.granted) holders.insert(c.owner());
  for (auto it = queue.begin(); it != queue.end(); ++it) {
    if (it->granted || conflicts_with_holder(queue, *it)) continue;
    it->granted = holders.contains(it->owner()) ||
                  std::none_of(queue.begin(), it, [&](const Claim& c) { return conflict(c, *it); });
  }
}

Cycle find_cycle(const Queues& queues, const Claim& waiter, const RowWaits& rows) {
  if (waits_for_itself(queues, waiter, rows, false)) return Cycle::kDeadlock;
  return waits_for_itself(queues, waiter, rows, true) ? Cycle::kQueueOrder : Cycle::kNone;
}

}  // namespace quorate::sql::advisory
