// A node's leases on versions of the catalog, until its cluster has switched to table locks (safety:
// schema-steps).
//
// A lease is a row {node, (version, expiry)...}. It is written by a transaction that reads the
// head, so after a version was published nobody can take a lease on an older one; and every
// transaction that used a snapshot commits before lease_expiry() or not at all. Hence a version
// whose leases have all been given back or have expired is out of use for ever. A lease on any
// version but the newest is therefore renewed only before it expires (safety: lease-fence).
//
// A commit may outlive its node. So after a restart the row keeps the leases of the former life
// until they expire, unless that life gave them back when it stopped (safety: version-kept).
//
// Belongs to the store reactor. One call at a time.
#pragma once

#include "sql/catalog/catalog_store.h"

namespace quorate::sql {

class VersionLeases {
 public:
  VersionLeases(txn::Client& client, NodeId node, runtime::Duration length)
      : client_(client), node_(node), length_(length) {}

  // No commit of the former life can still arrive.
  void forget_former_life() { former_.emplace(); }
  // Whether it has seen the switch. No later version is leased.
  bool switched() const { return switched_; }
  bool empty() const { return held_.empty(); }
  bool has_unused();

  // Renews the leases that are in use, and leases the newest version. Gives that, unless it is
  // `current` or comes after the switch.
  runtime::Task<Result<std::shared_ptr<const CatalogData>>> renew(const CatalogData* current);
  // All but those of commits of unknown outcome.
  runtime::Task<Status> give_back();

 private:
  struct Held {
    uint64_t version;
    std::shared_ptr<LeaseTerm> term;
    std::weak_ptr<const CatalogData> users;
    Timestamp needed_until;  // by a commit of unknown outcome
  };
  runtime::Task<Result<Timestamp>> read_own_row(txn::Transaction* txn);
  bool is_in_doubt(Held* held);
  bool is_needed(Held* held) { return !held->users.expired() || is_in_doubt(held); }

  txn::Client& client_;
  const NodeId node_;
  const runtime::Duration length_;
  std::vector<Held> held_;           // ascending
  std::optional<NodeLease> former_;  // what is left of the former life's; empty: not read yet
  bool switched_ = false;
};

}  // namespace quorate::sql
