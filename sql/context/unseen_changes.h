// Schema changes that no lock keeps out, and that a refresh of the transaction's reads would not notice.
//
// ATTACH PARTITION does not wait for who reads the parent, whose reads cover none of the new keys
// (safety: partitions-read). Its commit may even lie below a snapshot whose node has not heard of it yet.
// The same holds for the first step of DETACH CONCURRENTLY.
// After ROLLBACK TO, a table that was read can get other storage or lose an
// index, and nobody writes the old keys any more (safety: released-reads).
#pragma once

#include <map>

#include "sql/catalog/locks/transaction_locks.h"

namespace quorate::sql {

class CatalogManager;
class CatalogSnapshot;

// Of one transaction above READ COMMITTED. Each check gives 40001.
class UnseenChanges {
 public:
  // Before a statement that has the partitions of the time `known`.
  void note_parents(const CatalogSnapshot& catalog, const TableUses& tables, Timestamp known);
  // Whether it has used the table before DETACH CONCURRENTLY hid a partition of it.
  bool had_detaching_partition(const TableDescriptor& parent) const;
  bool has_parents() const { return !parents_.empty(); }
  // Whether another transaction may have attached a partition that the node has not heard of.
  bool may_lack_partition(const CatalogManager& catalog, const locks::Holder& holder) const;
  // For a partition that the snapshot has and a statement has left out, or the reverse.
  Status check_parents(const CatalogManager& catalog, Timestamp snapshot) const;

  void note_use_in_savepoint(const TableUses& tables);
  // Before the locks from `mark` on are released.
  void note_release(const CatalogManager& catalog, const locks::Holder& holder, size_t mark);

  // For a snapshot that moves on. Only the locks below `mark` stand for reads.
  Status check(const CatalogManager& catalog, const locks::Holder& holder, size_t mark,
               Timestamp snapshot) const;
  // For a commit. It holds the released tables again.
  Status check_commit(const CatalogManager& catalog, locks::TransactionLocks* held,
                      Timestamp snapshot) const;

  template <class A>
  void serialize(A& a) {
    a(used_, parents_);
  }

 private:
  TableUses released() const;

  // With the time of its descriptor when it was first released; none while it has not been.
  std::map<Oid, std::optional<Timestamp>> used_;
  struct Parent {
    Timestamp known;    // of the oldest catalog by which it was used
    Oid detaching = 0;  // at its first use
    template <class A>
    void serialize(A& a) {
      a(known, detaching);
    }
  };
  std::map<Oid, Parent> parents_;  // partitioned tables
};

}  // namespace quorate::sql
