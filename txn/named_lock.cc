#include <absl/cleanup/cleanup.h>

#include "txn/commit/lock_proof.h"
#include "txn/transaction_impl.h"

namespace quorate::txn {

using runtime::Task;

Task<Result<bool>> TransactionImpl::lock_name(const NamedLock* lock) {
  CO_RETURN_IF_ERROR(state_.usable(true));
  if (locks_.holds(lock->key, lock->mode)) co_return true;
  const uint64_t mark = savepoint();
  suspend_statement(true);
  snapshot_.renew();
  // No table is read at this snapshot.
  const ReadFence* const fence = std::exchange(state_.options.fence, nullptr);
  const absl::Cleanup resume = [this, mark, fence, before = channel_.stats.requests] {
    state_.options.fence = fence;
    resume_statement();
    release(mark);
    channel_.stats.name_requests += channel_.stats.requests - before;
  };
  ReadOptions locking;
  locking.lock = lock->mode;
  locking.wait = lock->waits ? WaitPolicy::kBlock : WaitPolicy::kNoWait;
  locking.promised = true;
  locking.remembered = false;
  range::RowSet rows;
  if (!getter_.try_get({&lock->key, 1}, locking, &rows)) {
    std::vector<Bytes> keys(1, lock->key);
    const Result<range::RowSet> locked = co_await getter_.get(std::move(keys), locking);
    if (!lock->waits && locked.status().sqlstate() == sqlstate::kLockNotAvailable) co_return false;
    CO_RETURN_IF_ERROR(locked.status());
  }
  snapshot_.renew();  // so that the read follows the lock
  ReadOptions plain;
  plain.remembered = false;
  if (!getter_.try_get(lock->then_read, plain, &rows)) {
    CO_ASSIGN_OR_RETURN(rows, co_await getter_.get(lock->then_read, plain));
  }
  if (!lock->keeps(rows)) co_await unlock_since(mark);
  co_return true;
}

Task<Result<LockMode>> TransactionImpl::prove_name(Bytes key) {
  if (!locks_.holds(key, LockMode::kShared)) co_return LockMode::kNone;
  std::vector<range::HeldLock> held = locks_.promised();
  std::erase_if(held, [&key](const range::HeldLock& lock) { return lock.key != key; });
  Status proved = co_await prove_locks(&channel_, std::move(held));
  if (proved.code() == StatusCode::kAborted) {
    locks_.note_lost();
    co_return state_.fail(std::move(proved));
  }
  CO_RETURN_IF_ERROR(proved);
  co_return locks_.holds_exclusive(key) ? LockMode::kExclusive : LockMode::kShared;
}

}  // namespace quorate::txn
