#include "base/memory_account.h"

#include "base/memory.h"
#include "base/memory_budget.h"
#include "base/work_meter.h"

namespace quorate {
namespace {

// What a statement may use beyond twice its own limit: batches, read-ahead and plans.
constexpr size_t kStatementSlackBytes = 6u << 20;

}  // namespace

std::shared_ptr<MemoryAccount> MemoryAccount::open(MemoryBudget& budget) {
  return {new MemoryAccount(budget), [](MemoryAccount* account) { account->close(); }};
}

void MemoryAccount::charge(size_t bytes) {
  bytes_.fetch_add(bytes, std::memory_order_relaxed);
  budget_.used_.fetch_add(bytes, std::memory_order_relaxed);
}

void MemoryAccount::credit(size_t bytes) {
  MemoryBudget& budget = budget_;  // another thread may delete the account after the next line
  const size_t before = bytes_.fetch_sub(bytes, std::memory_order_acq_rel);
  if ((before & kClosed) == 0) budget.used_.fetch_sub(bytes, std::memory_order_relaxed);
  if (before == (kClosed | bytes)) delete this;
}

void MemoryAccount::close() {
  MemoryBudget& budget = budget_;
  budget.listen(this, nullptr);
  budget.end_turn(this, true);
  const size_t left = bytes_.fetch_or(kClosed, std::memory_order_acq_rel);
  budget.used_.fetch_sub(left, std::memory_order_relaxed);
  if (left == 0) delete this;
}

void MemoryAccount::listen(absl::AnyInvocable<void(MemoryNotice)> listener) {
  budget_.listen(this, std::move(listener));
}

void MemoryAccount::end_statement(bool ends_transaction) {
  base_.store(bytes(), std::memory_order_relaxed);
  may_shed_.store(true, std::memory_order_relaxed);
  if (ticket_ != 0) budget_.end_turn(this, ends_transaction);
  if (ends_transaction) was_large_ = std::exchange(is_large_, false);
}

void MemoryAccount::end_turn() { budget_.end_turn(this, false); }

bool MemoryAccount::is_tight() const {
  return simulates_pressure_ || budget_.is_tight() || (limit_ != 0 && growth() > limit_);
}

bool MemoryAccount::must_wait(size_t more) const {
  return growth() + more > kSmallWorkBytes &&
         bytes() + more > allowance_.load(std::memory_order_relaxed) && budget_.is_crowded(more);
}

bool MemoryAccount::must_wait_to_begin() const {
  return simulates_pressure_ || (was_large_ && budget_.has_long_queue());
}

Status MemoryAccount::check(size_t more) const {
  const size_t limit = limit_.load(std::memory_order_relaxed);
  if (limit == 0 || growth() + more <= 2 * limit + kStatementSlackBytes) return check_node(more);
  return resource_exhausted("out of memory", sqlstate::kOutOfMemory)
      .with_detail("The statement needs more memory than quorate.max_statement_memory allows.");
}

Status MemoryAccount::check_node(size_t more) const {
  const size_t grown = growth() + more, size = bytes() + more;
  if (grown == 0 || size <= kSmallWorkBytes) return {};
  const bool refused = budget_.refuses(size, more) ||
                       // The largest user may be slow to give way, and the kernel does not wait.
                       (grown > kSmallWorkBytes && !budget_.has_room(more));
  return refused ? budget_.refusal(size) : Status();
}

MemoryHold::MemoryHold(MemoryAccount* account, size_t bytes) : bytes_(bytes) {
  if (account == nullptr || bytes == 0 || !account->budget_.is_on()) return;
  account_ = account;
  account->budget_.held_.fetch_add(bytes, std::memory_order_relaxed);
  account->holds_.fetch_add(1, std::memory_order_relaxed);
  account->charge(bytes);
}

void MemoryHold::release() {
  account_->holds_.fetch_sub(1, std::memory_order_relaxed);
  account_->budget_.held_.fetch_sub(bytes_, std::memory_order_relaxed);
  account_->credit(bytes_);
}

Result<MemoryHold> hold_memory(size_t bytes) {
  MemoryAccount* const account = MemoryAccount::current();
  if (account == nullptr || !account->budget().is_on()) return MemoryHold();
  work_internal::await_memory(bytes);
  RETURN_IF_ERROR(account->check(bytes));
  return MemoryHold(account, bytes);
}

bool memory_is_tight(const MemoryAccount* account) {
  return account != nullptr ? account->is_tight() : memory_budget().is_tight();
}

bool should_shed(size_t bytes, size_t least, const MemoryAccount* account) {
  if (bytes >= least) return memory_is_tight(account);
  return bytes > 0 && account != nullptr && account->simulates_pressure();
}

}  // namespace quorate
