#include "base/memory_budget.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/memory.h"

namespace quorate {
namespace {

using std::chrono::milliseconds;

// However small the configured size is, a statement can work on a row of 16 MiB.
constexpr size_t kAboveSpillLevelLeast = 128u << 20;
// However much the rest of the process takes, sessions may have this.
constexpr size_t kSessionsLimitLeast = 32u << 20;
// The kernel needs the rest of the machine: for sockets, page tables and the program's own pages.
constexpr size_t kPlannedPercent = 75, kUsablePercent = 88;
// An admitted statement may grow by at least this much before it asks again.
constexpr size_t kAllowanceBytes = 4u << 20;
// An admitted statement may be waiting for a lock that a queued one holds. After this time it
// therefore keeps no other statement out.
constexpr milliseconds kTurnLasts(1000);
// The same for one that holds the copies of a write. It gives them back when the store has answered.
constexpr milliseconds kTurnOfWriteLasts(10'000);
// How long a refused session has to give its memory back, before it is told again.
constexpr milliseconds kRefusalLasts(250);
// With a shorter queue, a transaction begins at once, even if the last one of its session was large.
constexpr size_t kLongQueue = 32;
// A transaction that begins shows its size only later, so few are let in at a time.
constexpr size_t kBeginnersPerReview = 2;

size_t minus(size_t a, size_t b) { return a - std::min(a, b); }

// Code under the lock must not be paused or aborted by an allocation.
class BudgetLock {
 public:
  explicit BudgetLock(std::mutex& mutex) : lock_(mutex) {}

 private:
  const Charging nobody_{nullptr};
  const AllocationLimit::Lifted lifted_;
  const std::lock_guard<std::mutex> lock_;
};

}  // namespace

MemoryBudget& memory_budget() {
  // Operator new calls this, and blocks are still freed while the process exits.
  alignas(MemoryBudget) static char storage[sizeof(MemoryBudget)];
  static MemoryBudget* const budget = new (storage) MemoryBudget;
  return *budget;
}

void MemoryBudget::configure(size_t size, size_t machine) {
  machine_ = machine;
  size_ = size;
}

size_t MemoryBudget::process_bytes() const {
  constexpr auto kRelaxed = std::memory_order_relaxed;
  return recorded_.load(kRelaxed) + unrecorded_.load(kRelaxed) + held_.load(kRelaxed);
}

size_t MemoryBudget::limit() const {
  const size_t size = size_.load(std::memory_order_relaxed);
  const size_t planned = machine_.load(std::memory_order_relaxed) / 100 * kPlannedPercent;
  const size_t left = minus(planned, minus(process_bytes(), used()));
  return std::clamp(left, kSessionsLimitLeast, size + std::max(size, kAboveSpillLevelLeast));
}

size_t MemoryBudget::spill_level() const {
  return std::min(size_.load(std::memory_order_relaxed), limit() / 2);
}

bool MemoryBudget::has_room(size_t more) const {
  const size_t usable = machine_.load(std::memory_order_relaxed) / 100 * kUsablePercent;
  return !is_on() || more < minus(usable, process_bytes());
}

bool MemoryBudget::is_crowded(size_t more) const {
  return is_on() && (waiting_.load(std::memory_order_relaxed) > 0 || used() + more > wait_level());
}

bool MemoryBudget::has_long_queue() const {
  return waiting_.load(std::memory_order_relaxed) >= kLongQueue;
}

bool MemoryBudget::refuses(size_t size, size_t more) const {
  return is_on() && used() + more > limit() && size >= largest_.load(std::memory_order_relaxed);
}

Status MemoryBudget::refusal(size_t size) {
  ++refusals_;
  std::string detail =
      fmt::format("This session needs {} kB, and all sessions on this node may use {} MB.",
                  size >> 10, limit() >> 20);
  if (limit() < size_.load(std::memory_order_relaxed)) {
    detail += fmt::format(" The store, the catalog and work for other nodes take {} MB.",
                          minus(process_bytes(), used()) >> 20);
  }
  return resource_exhausted("out of memory", sqlstate::kOutOfMemory)
      .with_detail(std::move(detail))
      .with_hint("Retry under lower load, or give the node more memory (--sql-memory).");
}

MemoryBudget::Counts MemoryBudget::counts() const { return {waits_, refusals_, waiting_}; }

void MemoryBudget::listen(MemoryAccount* account, absl::AnyInvocable<void(MemoryNotice)> listener) {
  const BudgetLock lock(mutex_);
  if (account->listener_ != nullptr) std::erase(listening_, account);
  account->listener_ = std::move(listener);
  if (account->listener_ != nullptr) listening_.push_back(account);
}

// --- the queue ---

bool MemoryBudget::enqueue(Request* request) {
  const BudgetLock lock(mutex_);
  MemoryAccount& account = *request->account;
  if (account.ticket_ == 0) account.ticket_ = ++tickets_;
  account.is_large_ |= request->has_begun;
  account.allowance_ = 0;
  std::erase(admitted_, &account);
  const Place place(!request->has_begun, account.ticket_);
  if (request->has_begun && (queue_.empty() || place < queue_.begin()->first) &&
      may_admit(*request)) {
    admit(*request);
    return true;
  }
  ++waits_;
  account.is_waiting_ = true;
  queue_.emplace(place, request);
  admit_waiting(0);
  return false;
}

void MemoryBudget::withdraw(Request* request) {
  const BudgetLock lock(mutex_);
  request->account->is_waiting_ = false;
  std::erase_if(queue_, [request](const auto& entry) { return entry.second == request; });
  waiting_ = queue_.size();
}

void MemoryBudget::end_turn(MemoryAccount* account, bool ends_transaction) {
  const BudgetLock lock(mutex_);
  if (ends_transaction) account->ticket_ = 0;
  account->allowance_ = 0;
  if (std::erase(admitted_, account) > 0) admit_waiting(0);
}

// A request that does not fit is admitted all the same if no older statement and no write is under
// way. So some statement always finishes and frees its memory, or grows until the largest user is
// refused.
bool MemoryBudget::may_admit(const Request& request) const {
  size_t promised = 0;
  bool is_oldest = true;
  for (const MemoryAccount* other : admitted_) {
    const bool is_writing = other->holds_.load(std::memory_order_relaxed) > 0;
    if (now_ - other->admitted_at_ >= (is_writing ? kTurnOfWriteLasts : kTurnLasts)) continue;
    promised += minus(other->allowance_, other->bytes());
    is_oldest &= !is_writing && request.has_begun && request.account->ticket_ < other->ticket_;
  }
  return is_oldest || used() + promised + std::max(request.bytes, kAllowanceBytes) <= wait_level();
}

void MemoryBudget::admit(const Request& request) {
  MemoryAccount& account = *request.account;
  account.allowance_ = account.bytes() + request.bytes + kAllowanceBytes;
  account.admitted_at_ = now_;
  if (std::ranges::count(admitted_, &account) == 0) admitted_.push_back(&account);
}

void MemoryBudget::admit_waiting(size_t beginners_max) {
  const auto let_in = [this](auto place) {
    Request& request = *queue_.extract(place).mapped();
    admit(request);
    if (!request.has_begun) beginner_admitted_at_ = now_;
    request.admitted();
  };
  while (!queue_.empty() && may_admit(*queue_.begin()->second)) {
    if (!queue_.begin()->second->has_begun) {
      if (beginners_max == 0) break;
      --beginners_max;
    }
    let_in(queue_.begin());
  }
  // Statements that have begun must not keep the others waiting for ever.
  const auto beginner = queue_.lower_bound({true, 0});
  if (beginner == queue_.end())
    beginner_admitted_at_ = now_;
  else if (now_ - beginner_admitted_at_ >= kTurnLasts)
    let_in(beginner);
  waiting_ = queue_.size();
}

// --- notices ---

void MemoryBudget::review(std::chrono::nanoseconds now, size_t resident) {
  unrecorded_ = minus(resident, recorded_);
  const BudgetLock lock(mutex_);
  now_ = now;
  size_t largest = 0;
  for (const MemoryAccount* account : listening_) largest = std::max(largest, account->bytes());
  largest_ = largest;
  if (used() > limit())
    notify_largest();
  else if (is_tight())
    notify_idle();
  admit_waiting(kBeginnersPerReview);
}

void MemoryBudget::notify_largest() {
  std::vector<std::pair<size_t, MemoryAccount*>> users;
  for (MemoryAccount* account : listening_)
    if (account->bytes() > kSmallWorkBytes) users.emplace_back(account->bytes(), account);
  std::ranges::sort(users, std::greater());
  const size_t most = limit();
  size_t excess = minus(used(), most);
  const bool is_dire = excess > most / 8 || !has_room(0);
  for (const auto& [bytes, account] : users) {
    if (excess == 0) break;
    excess = minus(excess, bytes);
    const auto since = now_ - account->refused_at_;
    if (account->refusals_ > 0 && since < kRefusalLasts) continue;
    if (since > 4 * kRefusalLasts) account->refusals_ = 0;
    account->refused_at_ = now_;
    const bool again = ++account->refusals_ > 1;
    account->listener_(again && is_dire ? MemoryNotice::kEnd : MemoryNotice::kRefuse);
  }
}

// One at a time, because spilling takes memory too.
void MemoryBudget::notify_idle() {
  MemoryAccount* largest = nullptr;
  for (MemoryAccount* account : listening_) {
    const size_t least = largest != nullptr ? largest->bytes() : kSmallWorkBytes;
    if (account->bytes() > least && account->may_shed_) largest = account;
  }
  if (largest == nullptr) return;
  largest->may_shed_ = false;
  largest->listener_(MemoryNotice::kShed);
}

}  // namespace quorate
