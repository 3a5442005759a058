// The queue of one advisory lock: who holds it, who waits, and which waits are deadlocks.
#pragma once

#include <map>
#include <vector>

#include "values/types/type.h"

namespace quorate::sql::advisory {

struct LockName {
  Oid database = 0;
  uint32_t parts = 1;  // 1: one bigint; 2: two integers
  uint64_t key = 0;
  friend auto operator<=>(const LockName&, const LockName&) = default;
};

struct LeaseId {
  uint64_t node = 0;
  uint64_t began = 0;  // a packed Timestamp
  friend auto operator<=>(const LeaseId&, const LeaseId&) = default;
};

using Owner = std::pair<LeaseId, uint64_t>;  // a session

// One session's request for a lock in one mode. Frozen: on disk.
struct Claim {
  LeaseId lease;
  uint64_t number = 0, session = 0;  // both unique under the lease
  int32_t pid = 0;
  bool shared = false, granted = false;
  uint64_t since = 0;  // Unix time in microseconds

  bool is(const Claim& other) const { return lease == other.lease && number == other.number; }
  Owner owner() const { return {lease, session}; }
  friend bool operator==(const Claim&, const Claim&) = default;
  template <class A>
  void serialize(A& a) {
    a(lease.node, lease.began, number, session, pid, shared, granted, since);
  }
};

using Queue = std::vector<Claim>;  // in order of arrival
using Queues = std::map<LockName, Queue>;

// Null where the claim is not in the queue.
Claim* find_claim(Queue& queue, const Claim& claim);
// How the transaction of a claim's session holds the lock's gate (gate.h). Other claims that this keeps
// out hold nothing, even if they are granted.
enum class OwnGate : uint8_t { kNone, kShared, kExclusive };
bool conflicts_with_holder(const Queue& queue, const Claim& claim, OwnGate gate = OwnGate::kNone);
// Grants each claim that conflicts with no holder and no earlier waiter. A session that holds the
// lock in the other mode does not wait behind waiters.
void grant_waiters(Queue& queue);

enum class Cycle : uint8_t {
  kNone,
  kQueueOrder,  // it ends when waiters overtake other waiters
  kDeadlock,    // told to the newest waiter of the cycle only, so that there is one victim
};
// For whose row locks each one waits.
using RowWaits = std::map<Owner, std::vector<Owner>>;
Cycle find_cycle(const Queues& queues, const Claim& waiter, const RowWaits& rows = {});

}  // namespace quorate::sql::advisory
