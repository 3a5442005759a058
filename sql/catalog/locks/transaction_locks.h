// The table locks of one transaction (safety: lock-before-use). They go with it.
#pragma once

#include <set>

#include "sql/catalog/locks/claim_request.h"

namespace quorate::sql::locks {

class TransactionLocks {
 public:
  explicit TransactionLocks(ReactorLocks& reactor) : reactor_(reactor) {}
  TransactionLocks(const TransactionLocks&) = delete;
  ~TransactionLocks() {
    if (!empty()) release_since(0);
  }

  bool empty() const { return holder_.entries.empty(); }
  const Holder& holder() const { return holder_; }
  // Whether it has been granted this very list.
  bool holds(const TableUsesPtr& tables) const;
  // Those of the sorted list that it does not hold.
  TableUses missing(const TableUses& wanted) const;
  // Whether they were taken under a lease that others have ended.
  bool are_lost() const;

  // Weak locks, without a wait. False: call lock().
  bool try_lock(const TableUsesPtr& tables);
  // All or none, of any modes. Afterwards the node's catalog is as new as their last holder left it.
  runtime::Task<Status> lock(TableUses tables, const WaitOptions* options);
  // Waits for those who hold a conflicting lock now, and keeps nobody out. All others go by the
  // node's present catalog or a newer one.
  runtime::Task<Status> wait_for_holders(TableUses tables, const WaitOptions* options);
  // After all commits of those that its claims have waited for.
  Timestamp granted_at() const { return granted_at_; }
  bool has_claims() const;

  // For savepoints. The event, if any, is set when its claims are gone.
  size_t mark() const { return holder_.entries.size(); }
  std::shared_ptr<runtime::Event> release_since(size_t mark);

  // Around a commit. If its outcome stays unknown, the locks last until its deadline.
  void begin_commit() { committing_ = !empty(); }
  void end_commit(const Status& outcome);

 private:
  bool is_closed() const;
  void append(Entry entry);
  void append_weak(TableUsesPtr tables);
  void drop_last();
  runtime::Task<Status> wait_until_open(const WaitOptions* options);
  runtime::Task<Status> claim(TableUses tables, bool closes, const WaitOptions* options);

  ReactorLocks& reactor_;
  Holder holder_;
  // What a long transaction holds, so that its list of entries stays short. Made anew when empty.
  std::set<TableUse> summary_;
  uint32_t last_serial_ = 0;
  bool committing_ = false;
  Timestamp granted_at_, in_doubt_until_;
};

}  // namespace quorate::sql::locks
