// The locks of one range that live until their transaction ends: who holds what, and who waits.
//
//     key k   held by T1 (exclusive)     queue: T2 exclusive, T3 shared, T4 shared
//     release(T1)  ->  reserved for T2, which wakes; when T2 releases, T3 and T4 together
//
// In-memory locks only save work (safety: locks-save-work): every write checks at commit that it
// was made from the newest version. A *staged* lock stands for an intent, which is replicated; the
// entry here only makes waiters queue.
//
// A released lock is handed to the waiters before they wake, each after the earlier ones that it
// conflicts with. A newcomer that conflicts with no holder passes the queue, as in PostgreSQL, but
// only a few pass a waiter that they keep waiting. A holder that asks for more (shared to
// exclusive) goes before those that hold nothing. A waiter that gives up between its grant and its
// waking hands the lock on.
//
// One executor. A key's queue is bounded by `waiters_max`. Locks of a coordinator whose
// node's life has ended are dropped by whoever meets them (safety: orphan-locks).
#pragma once

#include <absl/container/flat_hash_map.h>
#include <absl/container/inlined_vector.h>

#include <functional>
#include <list>
#include <map>
#include <vector>

#include "base/limits.h"
#include "range/api.h"
#include "range/concurrency/packed_locks.h"
#include "range/held_modes.h"
#include "range/lock_use.h"
#include "runtime/sync.h"

namespace quorate::range {

// Of a row's newest version.
struct RowHead {
  Timestamp ts;  // zero: it has none
  bool deleted = false;
};

class LockTable {
  struct Lock;
  class Waiter;

 public:
  // Tells whether a lock's coordinator still lives; called on the executor.
  using Alive = std::function<bool(const TxnHeader& holder)>;

  LockTable(runtime::Executor& executor, Alive alive, size_t waiters_max = limits::kLockWaitersMax);
  ~LockTable();
  LockTable(const LockTable&) = delete;

  bool empty() const { return locks_.empty() && packed_.empty(); }
  // Takes the lock, or finds it held strongly enough already. False: somebody is in the way.
  // `head`: what the caller has just read, with no write of the row in flight.
  bool try_lock(BytesView key, const TxnHeader& txn, LockMode mode,
                std::optional<RowHead> head = {});
  // That head, if the transaction has held the row exclusively ever since, here, and nobody is in
  // the way of its write. It is told once, since the write follows (safety: locked-head).
  std::optional<RowHead> take_head(BytesView key, const TxnId& txn);
  // The transaction holds it at least so, granted here and not lost since.
  bool holds(BytesView key, const TxnId& txn, LockMode mode) const;
  // All of these ascending keys, or none: false where any lock lies between the first and the last.
  bool try_lock_packed(std::span<const Bytes> keys, const TxnHeader& txn, LockMode mode);
  // It holds it, and has without a gap since that TxnHeader::lock_time().
  bool holds_since(BytesView key, const TxnId& txn, Timestamp lock_time) const;
  // Somebody else's lock is in the way, and nothing is taken where not.
  bool blocked(BytesView key, const TxnId& txn, LockMode mode) const;
  // Another holder of the key: one that conflicts with `mode`, if any does. Null: there is none.
  const TxnHeader* blocker(BytesView key, const TxnId& txn, LockMode mode) const;
  // The mode in which the transaction writes the row: the one it has locked it in.
  LockMode write_mode(BytesView key, const TxnId& txn) const;
  // The staged transactions among those that hold the key against `txn`, each with its record's
  // anchor.
  std::vector<TxnHeader> staged_holders(BytesView key, const TxnId& txn) const;

  // What a transaction that holds something here said of itself; nullptr: it holds nothing.
  const TxnHeader* header_of(const TxnId& txn) const;
  // Every transaction that holds a lock here, in no fixed order and perhaps twice.
  std::vector<TxnHeader> holders() const;
  // The keys on which the transaction's locks stand for intents.
  std::vector<Bytes> staged_keys(const TxnId& txn) const;

  // Queues for the lock. ok: it may have been granted, the caller tries everything again. Else the
  // token's reason, abort_waits()' reason, kDeadlineExceeded at `deadline`, 55P03 after
  // `lock_timeout` (zero: none), 53000 when the queue is full. `passes`: what is granted is given
  // back at once.
  runtime::Task<Status> wait(Bytes key, TxnHeader txn, LockMode mode, runtime::CancelToken token,
                             runtime::Instant deadline, runtime::Duration lock_timeout,
                             bool passes = false);

  // An intent of `txn` was met or written: holds exclusively, whoever else is there.
  void add_staged(BytesView key, const TxnHeader& txn);
  void release(BytesView key, const TxnId& txn);
  // Whoever holds it, but for an intent's sake, does so no more.
  void lose(BytesView key);
  // All of the transaction's locks; those that stand for intents only where `staged` says so.
  void release_all(const TxnId& txn, bool staged);
  // If it holds more than `count`: its latest ones, up to that many or to one that stands for an
  // intent. True if it has released that many.
  bool release_some(const TxnId& txn, size_t count);

  // Weakens or releases locks, and ends those statements' waits. The request may come late: a lock
  // that a later statement has asked for stays as it is (safety: savepoint-locks).
  void rollback(const TxnId& txn, const UndoneLocks& undone);

  // What the transaction holds in [first, last] and `gone` names, since a run of its stands for it
  // now; not what stands for intents. Where others wait it stays, as the run's: they would be
  // granted it, and who holds a lock looks no further.
  void release_where(BytesView first, BytesView last, const TxnHeader& txn,
                     const std::function<bool(BytesView)>& gone);
  // A key in [first, last] that somebody else holds and `wanted` names.
  std::optional<Bytes> held_by_others(BytesView first, BytesView last, const TxnId& txn,
                                      const std::function<bool(BytesView)>& wanted) const;

  // Everyone who waits for a key of `span` tries again.
  void wake_all(const KeySpan& span = KeySpan::all());
  bool is_waiting(const TxnId& txn) const { return waits_.contains(txn); }
  bool has_waiters() const { return !waits_.empty(); }
  // False where it waits for nothing here.
  bool abort_waits(const TxnId& txn, const Status& reason);
  // Moves what lies at or above `at` to `right`, whose waiters are woken here first.
  void split_off(BytesView at, LockTable& right);

  std::vector<LockInfo> list(bool only_contended = false) const;
  // A waiter comes once for each holder in its way, or else for the first waiter in its way.
  std::vector<LockUse> uses(const LockQuery& query) const;
  // Unreplicated locks, for a hand-over; import() adds them where nobody holds anything.
  struct Exported {
    Bytes key;
    LockMode mode = LockMode::kNone;
    TxnHeader txn;
    template <class A>
    void serialize(A& a) {
      a(key, mode, txn);
    }
  };
  std::vector<Exported> export_held() const;
  bool exports_all() const;  // false: they are too many for one frame
  void import_held(const std::vector<Exported>& locks);
  // "k: T1 x; waits T2 x" a line; for tests.
  std::string to_string() const;
  void check_invariants() const;

 private:
  struct Holder {
    TxnHeader txn;  // with the lock_time() of its first request
    HeldModes modes;
    bool staged = false;
    LockMode mode() const { return modes.strongest(); }
  };
  using Locks = std::map<Bytes, Lock, std::less<>>;
  struct Lock {
    BytesView key;  // the map's
    Locks::iterator place;
    std::optional<RowHead> head;  // forgotten whenever a holder comes or gets a stronger mode
    absl::InlinedVector<Holder, 1> holders;
    std::list<Waiter*> queue;
    Holder* find(const TxnId& txn);
    const Holder* find(const TxnId& txn) const;
    bool remove(const TxnId& txn);  // false: it is no holder
    bool compatible(const TxnId& txn, LockMode mode) const;
    // False where a waiter that conflicts with `mode` has been passed too often.
    bool pass_queue(LockMode mode);
  };

  // Calls `visit(key, mode, txn)` for the locks that a hand-over carries. False: some are left out.
  template <class Visit>
  bool each_exported(Visit visit) const;
  void unpack(BytesView key);
  void unpack(const PackedLocks::Block& block);
  // These three unpack the key's block.
  Lock* find(BytesView key);
  const Lock* find(BytesView key) const;
  Lock& make(BytesView key);
  bool try_hold(Lock& lock, const TxnHeader& txn, LockMode mode);
  void hold(Lock& lock, const TxnHeader& txn, LockMode mode, bool staged);
  void drop_holder(Lock& lock, const TxnId& txn);
  void let_go(const std::vector<Lock*>& locks, const TxnId& txn);
  void release_these(const std::vector<Lock*>& locks, const TxnId& txn);
  bool drop_orphans(Lock& lock);
  void grant(Lock& lock);  // may erase it
  void enqueue(Lock& lock, Waiter& waiter);
  void end_wait(Lock& lock, Waiter& waiter, Status reason);
  void remember(const Waiter& waiter);
  void forget(const TxnId& txn, const Lock& lock);

  runtime::Executor& executor_;
  Alive alive_;
  const size_t waiters_max_;
  Locks locks_;
  PackedLocks packed_;  // of other keys
  // Keys a transaction holds, in the order in which it took them; never walked but by transaction.
  absl::flat_hash_map<TxnId, std::vector<Lock*>> held_;
  absl::flat_hash_map<TxnId, size_t> waits_;  // calls of wait() in progress
  std::vector<LockUse> past_waits_;           // a ring
  uint64_t waits_remembered_ = 0;
};

}  // namespace quorate::range
