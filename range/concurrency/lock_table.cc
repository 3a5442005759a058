#include "range/concurrency/lock_table.h"

#include <absl/container/flat_hash_set.h>

#include <algorithm>

#include "base/limits.h"
#include "base/mark.h"
#include "runtime/range_lock.h"

namespace quorate::range {

namespace {

// How often a waiter looks whether the holder's coordinator still lives.
constexpr runtime::Duration kOrphanCheck = std::chrono::milliseconds(200);

// How many newcomers may pass a waiter that they conflict with. Without an end, readers who follow
// each other closely would keep a writer out for ever.
constexpr int kPassersMax = 8;

constexpr size_t kFirstHeld = 32;
constexpr size_t kPastWaitsMax = 64;
constexpr runtime::Duration kPastWaitMin = std::chrono::milliseconds(1);

Status lock_timed_out() {
  return failed_precondition("canceling statement due to lock timeout",
                             sqlstate::kLockNotAvailable);
}

}  // namespace

// One waiting request; lives in its coroutine's frame. Queued until granted or ended.
class LockTable::Waiter {
 public:
  Waiter(LockTable& t, BytesView k, const TxnHeader& x, LockMode m)
      : txn(x), mode(m), wake(t.executor_), table_(t), key_(k) {
    ++table_.waits_[txn.id];
  }
  ~Waiter();
  const TxnHeader txn;
  const LockMode mode;
  runtime::WaitList wake;
  bool queued = false;
  bool granted = false;
  bool upgrade = false;
  bool passes = false;
  int passers = 0;
  Status reason;
  LockUse use(TxnId blocker, NodeId blocker_node) const {
    return {key_,    mode,         txn.id, txn.coordinator,
            blocker, blocker_node, since,  table_.executor_.now() - since,
            true};
  }
  runtime::Instant since;
  TxnId first_blocker;
  NodeId first_blocker_node;

 private:
  LockTable& table_;
  const Bytes key_;
};

LockTable::Waiter::~Waiter() {
  table_.remember(*this);
  if (--table_.waits_[txn.id] == 0) table_.waits_.erase(txn.id);
  if (queued) {
    Lock* lock = table_.find(key_);
    lock->queue.remove(this);
    table_.grant(*lock);
  } else if (granted) {
    MARK("range: a lock is granted to who has left");
    // Granted, and its frame goes before it woke: the lock goes on to the next.
    table_.release(key_, txn.id);
  }
}

LockTable::Holder* LockTable::Lock::find(const TxnId& txn) {
  for (Holder& h : holders) {
    if (h.txn.id == txn) return &h;
  }
  return nullptr;
}
const LockTable::Holder* LockTable::Lock::find(const TxnId& txn) const {
  return const_cast<Lock*>(this)->find(txn);
}
bool LockTable::Lock::remove(const TxnId& txn) {
  const Holder* own = find(txn);
  if (own != nullptr) holders.erase(own);
  return own != nullptr;
}
bool LockTable::Lock::compatible(const TxnId& txn, LockMode mode) const {
  return std::all_of(holders.begin(), holders.end(), [&](const Holder& h) {
    return h.txn.id == txn || !in_conflict(mode, h.mode());
  });
}

bool LockTable::Lock::pass_queue(LockMode mode) {
  const auto bars = [mode](const Waiter* w) {
    return in_conflict(mode, w->mode) && w->passers >= kPassersMax;
  };
  if (std::ranges::any_of(queue, bars)) return false;
  MARK_IF(!queue.empty(), "range: a lock is taken past those who wait");
  for (Waiter* w : queue) w->passers += in_conflict(mode, w->mode) ? 1 : 0;
  return true;
}

LockTable::LockTable(runtime::Executor& executor, Alive alive, size_t waiters_max)
    : executor_(executor), alive_(std::move(alive)), waiters_max_(waiters_max) {}
LockTable::~LockTable() = default;

bool LockTable::try_lock_packed(std::span<const Bytes> keys, const TxnHeader& txn, LockMode mode) {
  const auto next = locks_.lower_bound(keys.front());
  return (next == locks_.end() || next->first > keys.back()) && packed_.add(keys, txn, mode);
}

void LockTable::unpack(BytesView key) {
  if (const auto block = packed_.take(key)) unpack(*block);
}

void LockTable::unpack(const PackedLocks::Block& block) {
  MARK("range: a block of locks is unpacked");
  for (size_t i = 0; i < block.size(); ++i) hold(make(block.key(i)), block.txn, block.mode, false);
}

LockTable::Lock* LockTable::find(BytesView key) {
  DCHECK(runtime::may_use_range());
  if (!packed_.empty()) unpack(key);
  auto it = locks_.find(key);
  return it == locks_.end() ? nullptr : &it->second;
}
const LockTable::Lock* LockTable::find(BytesView key) const {
  return const_cast<LockTable*>(this)->find(key);
}
LockTable::Lock& LockTable::make(BytesView key) {
  DCHECK(runtime::may_use_range());
  if (!packed_.empty()) unpack(key);
  auto it = locks_.lower_bound(key);
  if (it == locks_.end() || it->first != key) {
    it = locks_.emplace_hint(it, std::piecewise_construct, std::tuple(key), std::tuple());
    it->second.place = it;
    it->second.key = it->first;
  }
  return it->second;
}

void LockTable::hold(Lock& lock, const TxnHeader& txn, LockMode mode, bool staged) {
  lock.head.reset();
  if (Holder* own = lock.find(txn.id)) {
    own->modes.add(mode, txn.own.upto);
    // A request from before the staging may name another anchor, or none (safety: true-anchor).
    const Timestamp since = std::min(own->txn.read_ts, txn.read_ts);
    const Timestamp floor = std::min(own->txn.lock_floor, txn.lock_floor);
    if (staged || !own->staged) own->txn = txn;
    own->txn.read_ts = since;
    own->txn.lock_floor = floor;
    own->staged |= staged;
    return;
  }
  lock.holders.push_back({txn, HeldModes(mode, txn.own.upto), staged});
  std::vector<Lock*>& held = held_[txn.id];
  if (held.empty()) held.reserve(kFirstHeld);
  held.push_back(&lock);
}

bool LockTable::try_lock(BytesView key, const TxnHeader& txn, LockMode mode,
                         std::optional<RowHead> head) {
  Lock& lock = make(key);
  if (!try_hold(lock, txn, mode)) return false;
  if (head && is_exclusive(mode)) lock.head = head;
  return true;
}

std::optional<RowHead> LockTable::take_head(BytesView key, const TxnId& txn) {
  Lock* lock = find(key);
  if (lock == nullptr) return std::nullopt;
  const std::optional<RowHead> head = std::exchange(lock->head, std::nullopt);
  const Holder* own = lock->find(txn);
  if (own == nullptr || own->staged || !is_exclusive(own->mode())) return std::nullopt;
  return lock->compatible(txn, own->mode()) ? head : std::nullopt;
}

bool LockTable::try_hold(Lock& lock, const TxnHeader& txn, LockMode mode) {
  Holder* own = lock.find(txn.id);
  // Nor does who holds it pass by another's intent or run, which are the row's next version: part
  // of the runs may be published already.
  if (!lock.compatible(txn.id, mode)) {
    MARK_IF(own != nullptr && own->mode() >= mode,
            "range: an intent stands on a row that is locked");
    return false;
  }
  if (own != nullptr && own->mode() >= mode) {
    own->modes.add(mode, txn.own.upto);
    own->txn.read_ts = std::min(own->txn.read_ts, txn.read_ts);
    return true;
  }
  // A holder that wants more always passes the queue, which may be waiting for it.
  if (own == nullptr && !lock.pass_queue(mode)) return false;
  hold(lock, txn, mode, false);
  return true;
}

bool LockTable::holds(BytesView key, const TxnId& txn, LockMode mode) const {
  const Lock* lock = find(key);
  const Holder* own = lock == nullptr ? nullptr : lock->find(txn);
  return own != nullptr && own->mode() >= mode;
}

bool LockTable::holds_since(BytesView key, const TxnId& txn, Timestamp lock_time) const {
  const Lock* lock = find(key);
  const Holder* own = lock == nullptr ? nullptr : lock->find(txn);
  return own != nullptr && own->txn.lock_time() <= lock_time;
}

bool LockTable::blocked(BytesView key, const TxnId& txn, LockMode mode) const {
  if (empty()) return false;
  const Lock* lock = find(key);
  return lock != nullptr && !lock->compatible(txn, mode);
}

LockMode LockTable::write_mode(BytesView key, const TxnId& txn) const {
  const Lock* lock = find(key);
  const Holder* own = lock == nullptr ? nullptr : lock->find(txn);
  return own != nullptr && is_exclusive(own->mode()) ? own->mode() : LockMode::kExclusive;
}

const TxnHeader* LockTable::blocker(BytesView key, const TxnId& txn, LockMode mode) const {
  const TxnHeader* found = nullptr;
  if (const Lock* lock = find(key)) {
    for (const Holder& h : lock->holders)
      if (h.txn.id != txn && (found == nullptr || in_conflict(h.mode(), mode))) found = &h.txn;
  }
  return found;
}

std::vector<TxnHeader> LockTable::staged_holders(BytesView key, const TxnId& txn) const {
  std::vector<TxnHeader> out;
  if (const Lock* lock = find(key)) {
    for (const Holder& h : lock->holders) {
      if (h.staged && h.txn.id != txn) out.push_back(h.txn);
    }
  }
  return out;
}

const TxnHeader* LockTable::header_of(const TxnId& txn) const {
  auto it = held_.find(txn);
  return it == held_.end() ? packed_.header_of(txn) : &it->second.front()->find(txn)->txn;
}

std::vector<TxnHeader> LockTable::holders() const {
  std::vector<TxnHeader> out = packed_.holders();
  for (const auto& [txn, locks] : held_) out.push_back(*header_of(txn));
  return out;
}

std::vector<Bytes> LockTable::staged_keys(const TxnId& txn) const {
  std::vector<Bytes> out;
  if (const auto it = held_.find(txn); it != held_.end()) {
    for (const Lock* lock : it->second)
      if (lock->find(txn)->staged) out.emplace_back(lock->key);
  }
  return out;
}

void LockTable::enqueue(Lock& lock, Waiter& waiter) {
  waiter.upgrade = lock.find(waiter.txn.id) != nullptr;
  waiter.since = executor_.now();
  const TxnHeader* blocker = lock.queue.empty() ? nullptr : &lock.queue.front()->txn;
  for (const Holder& h : lock.holders)
    if (h.txn.id != waiter.txn.id && in_conflict(waiter.mode, h.mode())) blocker = &h.txn;
  if (blocker != nullptr) {
    waiter.first_blocker = blocker->id;
    waiter.first_blocker_node = blocker->coordinator;
  }
  auto at = lock.queue.end();
  if (waiter.upgrade) {
    MARK("range: who holds a lock waits for a stronger one");
    at = std::find_if(lock.queue.begin(), lock.queue.end(), [](Waiter* w) { return !w->upgrade; });
  }
  lock.queue.insert(at, &waiter);
  waiter.queued = true;
}

runtime::Task<Status> LockTable::wait(Bytes key, TxnHeader txn, LockMode mode,
                                      runtime::CancelToken token, runtime::Instant deadline,
                                      runtime::Duration lock_timeout, bool passes) {
  Lock* lock = find(key);
  if (lock == nullptr) co_return Status();
  if (lock->queue.size() >= waiters_max_) {
    MARK("range: too many wait for one row");
    co_return resource_exhausted("too many transactions are waiting for one row lock",
                                 sqlstate::kInsufficientResources);
  }
  const runtime::Instant timeout =
      lock_timeout.count() > 0 ? executor_.now() + lock_timeout : runtime::Instant::never();
  Waiter waiter(*this, key, txn, mode);
  waiter.passes = passes;
  enqueue(*lock, waiter);
  if (!drop_orphans(*lock)) grant(*lock);
  while (waiter.queued) {
    const runtime::Instant slice = std::min({deadline, timeout, executor_.now() + kOrphanCheck});
    Status s = co_await waiter.wake.wait(token, slice);
    if (!waiter.queued) break;
    if (s.ok()) continue;
    if (token.cancelled()) co_return s;
    if (executor_.now() >= timeout) {
      MARK("range: a lock times out");
      co_return lock_timed_out();
    }
    if (executor_.now() >= deadline) {
      MARK("range: a lock is waited for in vain");
      co_return s;
    }
    drop_orphans(*find(key));
  }
  const bool gives_back = passes && waiter.granted;
  waiter.granted = false;  // the caller's from now on
  if (gives_back) release(key, txn.id);
  co_return waiter.reason;
}

bool LockTable::drop_orphans(Lock& lock) {
  std::vector<TxnId> orphans;
  for (const Holder& h : lock.holders) {
    if (!h.staged && !alive_(h.txn)) orphans.push_back(h.txn.id);
  }
  if (orphans.empty()) return false;
  MARK("range: a lock of a dead coordinator goes");
  for (const TxnId& txn : orphans) drop_holder(lock, txn);
  grant(lock);
  return true;
}

void LockTable::grant(Lock& lock) {
  LockMode ahead = LockMode::kNone;  // the strongest of those who go on waiting
  for (auto at = lock.queue.begin(); at != lock.queue.end() && ahead != LockMode::kExclusive;) {
    Waiter& next = **at;
    if (in_conflict(ahead, next.mode) || !lock.compatible(next.txn.id, next.mode)) {
      ahead = std::max(ahead, next.mode);
      ++at;
      continue;
    }
    at = lock.queue.erase(at);
    next.queued = false;
    // A grant that its waiter does not live to see is handed on whole; one that adds to what is
    // held is not undone: the rest ends with the transaction.
    next.granted = lock.find(next.txn.id) == nullptr;
    if (next.granted || !next.passes) hold(lock, next.txn, next.mode, false);
    next.wake.wake_all();
  }
  if (lock.holders.empty() && lock.queue.empty()) locks_.erase(lock.place);
}

void LockTable::forget(const TxnId& txn, const Lock& lock) {
  auto it = held_.find(txn);
  if (it == held_.end()) return;
  std::erase(it->second, &lock);
  if (it->second.empty()) held_.erase(it);
}

void LockTable::drop_holder(Lock& lock, const TxnId& txn) {
  if (lock.remove(txn)) forget(txn, lock);
}

void LockTable::add_staged(BytesView key, const TxnHeader& txn) {
  hold(make(key), txn, LockMode::kExclusive, true);
}

void LockTable::release(BytesView key, const TxnId& txn) {
  Lock* lock = find(key);
  if (lock == nullptr) return;
  drop_holder(*lock, txn);
  grant(*lock);
}

void LockTable::lose(BytesView key) {
  Lock* lock = find(key);
  if (lock == nullptr) return;
  std::vector<TxnId> holders;
  for (const Holder& h : lock->holders) {
    if (!h.staged) holders.push_back(h.txn.id);
  }
  for (const TxnId& txn : holders) drop_holder(*lock, txn);
  grant(*lock);
}

void LockTable::release_all(const TxnId& txn, bool staged) {
  packed_.release_all(txn);
  auto it = held_.find(txn);
  if (it == held_.end()) return;
  std::vector<Lock*> locks = std::move(it->second);
  std::vector<Lock*> kept;
  held_.erase(it);
  for (Lock* lock : locks) {
    const Holder* own = lock->find(txn);
    if (own->staged && !staged) {
      MARK("range: a staged lock outlasts an unlock");
      kept.push_back(lock);
      continue;
    }
    lock->remove(txn);
    grant(*lock);
  }
  // A grant may have given it something that it waited for until now.
  if (!kept.empty()) {
    std::vector<Lock*>& now = held_[txn];
    now.insert(now.begin(), kept.begin(), kept.end());
  }
}

bool LockTable::release_some(const TxnId& txn, size_t count) {
  const auto it = held_.find(txn);
  if (it == held_.end() || it->second.size() <= count) return false;
  std::vector<Lock*>& held = it->second;
  std::vector<Lock*> dropped;
  for (; dropped.size() < count && !held.back()->find(txn)->staged; held.pop_back())
    dropped.push_back(held.back());
  let_go(dropped, txn);
  return dropped.size() == count;
}

// Of locks that are off the transaction's list already.
void LockTable::let_go(const std::vector<Lock*>& locks, const TxnId& txn) {
  for (Lock* lock : locks) {
    lock->remove(txn);
    grant(*lock);
  }
}

void LockTable::release_where(BytesView first, BytesView last, const TxnHeader& txn,
                              const std::function<bool(BytesView)>& gone) {
  packed_.release_where(first, last, txn.id, gone);
  if (!held_.contains(txn.id)) return;
  std::vector<Lock*> dropped;
  for (auto it = locks_.lower_bound(first); it != locks_.end() && it->first <= last; ++it) {
    Lock& lock = it->second;
    Holder* own = lock.find(txn.id);
    if (own == nullptr || own->staged || !gone(lock.key)) continue;
    if (lock.queue.empty()) {
      dropped.push_back(&lock);
    } else {
      MARK("range: a lock that a run makes good is waited for");
      own->staged = true;
      own->txn = txn;  // the lock may be older than the anchor (safety: true-anchor)
    }
  }
  release_these(dropped, txn.id);
}

void LockTable::release_these(const std::vector<Lock*>& locks, const TxnId& txn) {
  if (locks.empty()) return;
  // By address: a large transaction's other locks are not in the processor's cache.
  const absl::flat_hash_set<const Lock*> addresses(locks.begin(), locks.end());
  const auto is_released = [&](const Lock* lock) { return addresses.contains(lock); };
  std::vector<Lock*>& held = held_.at(txn);
  // Those of a savepoint are the last ones.
  size_t left = locks.size();
  for (; left > 0 && is_released(held.back()); --left) held.pop_back();
  if (left > 0) std::erase_if(held, is_released);
  if (held.empty()) held_.erase(txn);
  let_go(locks, txn);
}

void LockTable::rollback(const TxnId& txn, const UndoneLocks& undone) {
  const auto is_undone = [&](const Waiter* w) {
    return w->txn.id == txn && w->txn.own.upto >= undone.savepoint &&
           w->txn.own.upto <= undone.last;
  };
  std::vector<Lock*> released;
  for (const KeySpan& span : undone.spans) {
    while (const auto block = packed_.take(span, txn)) unpack(*block);
    for (auto it = locks_.lower_bound(span.start);
         it != locks_.end() && span.contains(it->first);) {
      Lock& lock = (it++)->second;
      // The request of a cancelled statement may still be queued.
      if (const auto w = std::ranges::find_if(lock.queue, is_undone); w != lock.queue.end())
        end_wait(lock, **w, aborted("the statement was rolled back while it waited for a lock"));
      Holder* own = lock.find(txn);
      if (own != nullptr && own->mode() == LockMode::kNone) continue;  // spans may overlap
      if (own != nullptr && !own->staged && own->modes.last_asked() <= undone.last)
        own->modes.rollback_to(undone.savepoint);
      if (own != nullptr && own->mode() == LockMode::kNone)
        released.push_back(&lock);
      else
        grant(lock);
    }
  }
  MARK_IF(!released.empty(), "range: a rollback to a savepoint releases locks");
  release_these(released, txn);
}

std::optional<Bytes> LockTable::held_by_others(BytesView first, BytesView last, const TxnId& txn,
                                               const std::function<bool(BytesView)>& wanted) const {
  for (auto it = locks_.lower_bound(first); it != locks_.end() && it->first <= last; ++it) {
    if (!it->second.compatible(txn, LockMode::kExclusive) && wanted(it->first)) return it->first;
  }
  return packed_.held_by_others(first, last, txn, wanted);
}

void LockTable::end_wait(Lock& lock, Waiter& waiter, Status reason) {
  lock.queue.remove(&waiter);
  waiter.queued = false;
  waiter.reason = std::move(reason);
  waiter.wake.wake_all();
}

void LockTable::wake_all(const KeySpan& span) {
  auto it = locks_.lower_bound(span.start);
  while (it != locks_.end() && span.contains(it->first)) {
    Lock& lock = (it++)->second;
    while (!lock.queue.empty()) end_wait(lock, *lock.queue.front(), Status());
    grant(lock);
  }
}

bool LockTable::abort_waits(const TxnId& txn, const Status& reason) {
  bool waited = false;
  for (auto it = locks_.begin(); it != locks_.end();) {
    Lock& lock = (it++)->second;
    std::vector<Waiter*> victims;
    for (Waiter* w : lock.queue) {
      if (w->txn.id == txn) victims.push_back(w);
    }
    MARK_IF(!victims.empty(), "range: the victim of a deadlock stops waiting");
    for (Waiter* w : victims) end_wait(lock, *w, reason);
    if (victims.empty()) continue;
    waited = true;
    grant(lock);
  }
  return waited;
}

void LockTable::split_off(BytesView at, LockTable& right) {
  KeySpan moved{Bytes(at), {}};
  wake_all(moved);
  packed_.split_off(at, right.packed_);
  for (auto it = locks_.lower_bound(at); it != locks_.end();) {
    Lock& lock = it->second;
    for (const Holder& h : lock.holders) {
      MARK("range: locks move to a split's child");
      Lock& there = right.make(lock.key);
      right.hold(there, h.txn, h.mode(), h.staged);
      there.find(h.txn.id)->modes = h.modes;
      forget(h.txn.id, lock);
    }
    it = locks_.erase(it);
  }
}

std::vector<LockInfo> LockTable::list(bool only_contended) const {
  std::vector<LockInfo> out;
  if (only_contended && waits_.empty()) return out;
  for (const auto& [key, lock] : locks_) {
    if (only_contended && lock.queue.empty()) continue;
    for (const Holder& h : lock.holders) {
      LockInfo info{key, h.mode(), h.txn, {}, {}};
      for (const Waiter* w : lock.queue) {
        info.waiters.push_back(w->txn);
        info.waiter_modes.push_back(w->mode);
      }
      out.push_back(std::move(info));
    }
  }
  if (only_contended) return out;
  for (const auto& [last, block] : packed_.blocks())
    for (size_t i = 0; i < block.size(); ++i)
      out.push_back({Bytes(block.key(i)), block.mode, block.txn, {}, {}});
  return out;
}

void LockTable::remember(const Waiter& waiter) {
  if (!waiter.first_blocker || executor_.now() - waiter.since < kPastWaitMin) return;
  if (past_waits_.size() < kPastWaitsMax) past_waits_.emplace_back();
  LockUse& slot = past_waits_[waits_remembered_++ % kPastWaitsMax];
  slot = waiter.use(waiter.first_blocker, waiter.first_blocker_node);
  slot.waiting = false;
}

std::vector<LockUse> LockTable::uses(const LockQuery& query) const {
  std::vector<LockUse> out;
  if (query.past) out = past_waits_;
  size_t held = 0, waits = 0;
  for (const auto& [key, lock] : locks_) {
    if (held >= query.held_max && waits_.empty()) break;
    for (const Holder& h : lock.holders)
      if (held++ < query.held_max) out.push_back({key, h.mode(), h.txn.id, h.txn.coordinator});
    for (const Waiter* w : lock.queue) {
      const auto add = [&](const TxnHeader& blocker) {
        if (blocker.id != w->txn.id && waits++ < query.waits_max)
          out.push_back(w->use(blocker.id, blocker.coordinator));
      };
      for (const Holder& h : lock.holders)
        if (in_conflict(w->mode, h.mode())) add(h.txn);
      if (!lock.compatible(w->txn.id, w->mode)) continue;
      const auto ahead = std::ranges::find_if(
          lock.queue, [w](const Waiter* o) { return o == w || in_conflict(o->mode, w->mode); });
      add((*ahead)->txn);
    }
  }
  for (const auto& [last, block] : packed_.blocks())
    for (size_t i = 0; i < block.size() && held++ < query.held_max; ++i)
      out.push_back({Bytes(block.key(i)), block.mode, block.txn.id, block.txn.coordinator});
  return out;
}

template <class Visit>
bool LockTable::each_exported(Visit visit) const {
  // They travel in one frame. The others are lost, as all are in a failover.
  constexpr size_t kBytesMax = limits::kFrameBytesMax / 2, kBytesBesideKeys = 100;
  size_t bytes = 0;
  const auto add = [&](BytesView key, LockMode mode, const TxnHeader& txn) {
    bytes += key.size() + txn.anchor.size() + kBytesBesideKeys;
    if (bytes <= kBytesMax) visit(key, mode, txn);
    return bytes <= kBytesMax;
  };
  for (const auto& [key, lock] : locks_)
    for (const Holder& h : lock.holders)
      if (!h.staged && !add(key, h.mode(), h.txn)) return false;
  for (const auto& [last, block] : packed_.blocks())
    for (size_t i = 0; i < block.size(); ++i)
      if (!add(block.key(i), block.mode, block.txn)) return false;
  return true;
}

std::vector<LockTable::Exported> LockTable::export_held() const {
  std::vector<Exported> out;
  each_exported([&out](BytesView key, LockMode mode, const TxnHeader& txn) {
    out.push_back({Bytes(key), mode, txn});
  });
  return out;
}

bool LockTable::exports_all() const {
  return each_exported([](BytesView, LockMode, const TxnHeader&) {});
}

void LockTable::import_held(const std::vector<Exported>& locks) {
  for (const Exported& e : locks) {
    Lock& lock = make(e.key);
    MARK_IF(!lock.compatible(e.txn.id, e.mode),
            "range: a lock that comes with a lease meets another");
    if (!lock.compatible(e.txn.id, e.mode)) continue;
    hold(lock, e.txn, e.mode, false);
    lock.find(e.txn.id)->modes.add(e.mode, 0);  // it may be older than any savepoint
  }
}

std::string LockTable::to_string() const {
  auto one = [](const TxnHeader& txn, LockMode mode) {
    return fmt::format("T{} {}", txn.id.high, lock_mode_name(mode));
  };
  std::string out;
  for (const auto& [key, lock] : locks_) {
    out += escape_bytes(key) + ":";
    for (const Holder& h : lock.holders)
      out += " [" + one(h.txn, h.mode()) + (h.staged ? " staged]" : "]");
    for (const Waiter* w : lock.queue) out += " <- " + one(w->txn, w->mode);
    out += "\n";
  }
  return out;
}

void LockTable::check_invariants() const {
  for (const auto& [last, block] : packed_.blocks())
    for (size_t i = 0; i < block.size(); ++i) CHECK(!locks_.contains(block.key(i)));
  for (const auto& [key, lock] : locks_) {
    CHECK(!lock.holders.empty() || !lock.queue.empty());
    for (const Holder& h : lock.holders) {
      auto it = held_.find(h.txn.id);
      CHECK(it != held_.end());
      CHECK(std::count(it->second.begin(), it->second.end(), &lock) == 1);
    }
    // Whoever is first in the queue has a reason to wait.
    if (!lock.queue.empty()) {
      const Waiter& first = *lock.queue.front();
      CHECK(!lock.compatible(first.txn.id, first.mode));
    }
  }
}

}  // namespace quorate::range
