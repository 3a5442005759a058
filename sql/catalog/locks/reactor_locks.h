// The table locks of one reactor's transactions.
//
// A weak lock is an entry in its transaction's list, and a look at the node's copy of the claims,
// which is almost always empty. It costs no message. Who claims a table pays for the search.
#pragma once

#include <absl/container/inlined_vector.h>

#include <list>

#include "sql/catalog/locks/lock_lease.h"

namespace quorate::sql {

class CatalogManager;

namespace locks {

// One request of a transaction.
struct Entry {
  TableUsesPtr tables;
  // Its place in the queue. Claim n has 2n; a weak request that finds sequence n has 2n + 1.
  uint64_t order = 0;
  uint32_t serial = 0;  // of its claim; 0: the locks are weak
  bool waiting = false;
  bool closes = true;   // as of a claim
  bool queued = false;  // it has met another lock, and all nodes know of its place

  bool is_before(const Claim& claim) const { return order < 2 * claim.number; }
};

// All that a transaction holds or waits for.
struct Holder {
  LeaseTermPtr term;                      // under which they count
  Owner owner;                            // from its first claim on
  absl::InlinedVector<Entry, 8> entries;  // oldest first; only the last may be waiting
  std::vector<uint64_t> let_pass;         // later claims that its weak request waits for
  Holder* previous = nullptr;
  Holder* next = nullptr;

  // Whether a lock that it was granted stands in the claim's way.
  bool blocks(const Claim& claim) const;
  // Whether its weak request, the last entry, must wait for the claim.
  bool waits_for(const Claim& claim) const;
};

class ReactorLocks {
 public:
  explicit ReactorLocks(CatalogManager& catalog);
  ReactorLocks(const ReactorLocks&) = delete;

  void add(Holder* holder);
  void remove(Holder* holder);
  // The numbers of the claims that a transaction here stands in the way of. Any other stays so.
  std::vector<uint64_t> blocked_claims();

  // After a commit of unknown outcome: the weak locks count until that time (safety: doubt-holds).
  void keep_until(const Holder& holder, Timestamp until);
  // Removes the owner's claims from `first` to `last` in the background, at a timestamp above
  // `not_before`. The event is set when this node knows of it, or has lost the lease.
  std::shared_ptr<runtime::Event> withdraw(const Owner& owner, uint32_t first, uint32_t last,
                                           Timestamp not_before);

  CatalogManager& catalog() { return catalog_; }

 private:
  struct Withdrawal {
    Owner owner;
    uint32_t first, last;
    Timestamp not_before;
    std::shared_ptr<runtime::Event> done;
  };
  runtime::Task<void> keep_withdrawing(Withdrawal w);
  runtime::Task<Status> withdraw_once(const Withdrawal* w);
  void forget_doubts();

  CatalogManager& catalog_;
  Holder* first_ = nullptr;
  std::list<std::pair<Timestamp, Holder>> in_doubt_;
  runtime::TaskScope scope_;
};

}  // namespace locks
}  // namespace quorate::sql
