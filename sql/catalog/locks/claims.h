// The rows of table locks, in reserved table 7. Frozen: on disk.
//
//   index 4   one row        Claims
//   index 5   key: LeaseId   LeaseRow
//
// A claim is a request for strong locks. All claims of the cluster stand in one row, in order of
// arrival. A node's claims and weak locks count until its lease row is removed, which takes its
// claims along.
#pragma once

#include "sql/catalog/locks/lease_term.h"
#include "sql/catalog/locks/modes.h"
#include "txn/transaction.h"

namespace quorate::sql::locks {

// A transaction that has made claims.
struct Owner {
  LeaseId lease;
  int32_t pid = 0;
  uint64_t began = 0;  // a packed Timestamp
  friend bool operator==(const Owner&, const Owner&) = default;
  template <class A>
  void serialize(A& a) {
    a(lease, pid, began);
  }
};

struct Claim {
  Owner owner;
  uint32_t serial = 0;  // among the owner's
  uint64_t number = 0;  // its place in the queue: Claims::sequence when it was put there
  // False: it only waits for those before it, and nobody waits for it.
  bool closes = true;
  TableUses tables;
  TableUses held;                // what the owner holds on these tables already
  std::vector<uint64_t> passes;  // earlier claims that wait for the owner anyway

  bool waits_for(const Claim& other) const;
  template <class A>
  void serialize(A& a) {
    a(owner, serial, number, closes, tables, held, passes);
  }
};

struct Claims {
  uint8_t format = 1;
  uint64_t sequence = 0;  // raised by each write
  std::vector<Claim> list;
  template <class A>
  void serialize(A& a) {
    a(format, sequence, list);
  }
};
using ClaimsPtr = std::shared_ptr<const Claims>;

// What a node says of itself: in a message, and in its lease row for who can't reach it.
struct Answer {
  LeaseId lease;
  Timestamp at;                   // after the commits of all that stood in the way
  std::vector<uint64_t> cleared;  // claims that no lock of the node stands in the way of
  template <class A>
  void serialize(A& a) {
    a(lease, at, cleared);
  }
};

struct LeaseRow {
  uint8_t format = 1;
  Timestamp expiry;
  uint64_t version = 0;  // of the catalog, that the node has installed
  Answer answer;
  template <class A>
  void serialize(A& a) {
    a(format, expiry, version, answer);
  }
};

Bytes claims_key();
Bytes lease_key(const LeaseId& lease);

// Changes the row under its lock, and raises its sequence before `change` sees it. It always writes,
// so an earlier write whose commit is still on its way fails.
runtime::Task<Result<Claims>> update_claims(txn::Transaction* txn,
                                            std::function<Status(Claims&)> change);
// In a transaction of its own. Expired ones too.
runtime::Task<Result<std::vector<LeaseRow>>> read_leases(txn::Client* client,
                                                         runtime::CancelToken cancel);
// Removes the lease and its claims, unless it lasts beyond `expired_by`. False: it does.
runtime::Task<Result<bool>> end_lease(txn::Client* client, LeaseId lease, Timestamp expired_by,
                                      runtime::CancelToken cancel);

}  // namespace quorate::sql::locks
