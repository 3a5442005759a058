// How a feature takes part in a transaction without the session knowing of it.
//
// It joins when the transaction first uses it, hears of savepoints, the commit and the end, and is
// destroyed with the transaction. A transaction that uses no such feature has no participants, and
// pays nothing for them.
#pragma once

#include <algorithm>
#include <memory>
#include <vector>

#include "runtime/task.h"
#include "sql/exec/execution.h"

namespace quorate::sql {

// The order of the participants in every step.
enum class Turn : uint8_t {
  kTemporaryTables,
  kChangeRecord,
  kSequences,
  kTransactionNumber,
  kSnapshots,
  kStatistics,
  kAdvisoryLocks,
  kLargeObjects,
  kNotifications,  // last: it may send them by itself, within the deadlines of the others
  kCount
};

struct TransactionEnd {
  bool committed = false;
  // The ids of the objects that it made and that are gone. Later ones get them. Sorted.
  std::vector<Oid> undone = {};
  bool is_undone(Oid oid) const { return std::ranges::binary_search(undone, oid); }
};

// The hooks stand in the order of a transaction's life. A subclass has a constant `kTurn`.
class Participant {
 public:
  virtual ~Participant() = default;

  // False where the transaction has given it nothing to do. Then before_commit() and end() are not
  // called, and COMMIT may be answered in place.
  virtual bool has_work() const { return true; }

  // Stands for what it has done in this transaction. 0: nothing.
  virtual uint64_t mark() const { return 0; }
  // Before a statement runs again.
  virtual void undo_statement(uint64_t /*mark*/) {}
  // To a savepoint, or to 0 when a block without one fails. May come twice for one mark.
  virtual runtime::Task<void> rollback_to(uint64_t mark);

  // Whether COMMIT must begin a transaction of txn/ for it if no statement has.
  virtual bool needs_txn() const { return false; }
  // After the deferred checks. It may still run statements and change the catalog.
  virtual runtime::Task<Status> before_commit();
  // The last step before the commit, which must then stay below `*deadline`. If the commit is
  // refused and its statement runs again, this is called again.
  virtual runtime::Task<Status> prepare(Timestamp* deadline);
  // After the commit, or after a prepare() of any participant has failed.
  virtual void note_outcome(const Status& /*outcome*/) {}

  // The transaction's state is gone, and its schema change is published or undone.
  virtual runtime::Task<void> end(TransactionEnd how);
  // Whether it takes part in the next transaction too.
  virtual bool stays() const { return false; }
};

// Those of one transaction. Each call goes to all of them in turn, and stops at the first error.
class Participants {
 public:
  using Marks = std::array<uint64_t, 10>;  // by turn

  bool empty() const { return joined_.empty(); }
  // Null: it has not joined.
  template <class P>
  P* find() const {
    const auto at = std::ranges::find(joined_, P::kTurn, &Joined::turn);
    return at == joined_.end() ? nullptr : static_cast<P*>(at->participant.get());
  }
  // Makes it of `args` unless it has joined already.
  template <class P, class... Args>
  P& join(Args&&... args) {
    if (P* const known = find<P>()) return *known;
    const auto at = std::ranges::lower_bound(joined_, P::kTurn, {}, &Joined::turn);
    joined_.insert(at, {P::kTurn, std::make_unique<P>(std::forward<Args>(args)...)});
    return *find<P>();
  }

  bool have_work() const;
  bool need_txn() const;
  Marks mark() const;
  void undo_statement(const Marks& marks);
  runtime::Task<void> rollback_to(Marks marks);
  runtime::Task<Status> before_commit();
  runtime::Task<Status> prepare(Timestamp* deadline);
  void note_outcome(const Status& outcome);
  runtime::Task<void> end(TransactionEnd how);
  // Destroys those that don't stay.
  void dismiss();

 private:
  struct Joined {
    Turn turn;
    std::unique_ptr<Participant> participant;
  };
  // Null: none. For steps that wait, during which others may join.
  Participant* in_turn(size_t turn) const;

  std::vector<Joined> joined_;  // by turn
};

}  // namespace quorate::sql
