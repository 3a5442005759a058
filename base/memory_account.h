// What one session has allocated and nobody has freed yet.
//
// While an account is current on a thread (Charging), every allocation of that thread is charged
// to it (base/charged_blocks.h). The charge ends when the block is freed, by whichever thread. What
// outlives the account stays charged to the node (base/memory_budget.h).
//
// A feature needs no code for this. Only two kinds of code name an account: code that can give up
// memory asks should_shed(), and code that is about to allocate where it can neither wait nor fail
// sets the memory aside first (MemoryHold).
//
// Charges and checks may come from any thread. All else belongs to the session's own thread.
#pragma once

#include <absl/functional/any_invocable.h>

#include <atomic>
#include <chrono>
#include <memory>
#include <utility>

#include "base/status.h"

namespace quorate {

class MemoryAccount;
class MemoryBudget;

// A statement that grows by less never waits for memory. A session that holds less is never refused.
inline constexpr size_t kSmallWorkBytes = 256u << 10;

// What the budget asks of a session.
enum class MemoryNotice : uint8_t {
  kShed,    // It is idle, and should spill or free what it can.
  kRefuse,  // It is among the largest users. Its statement or idle transaction must fail.
  kEnd,     // That has not helped. It must end if it cannot give the memory back in another way.
};

namespace memory_internal {
inline thread_local constinit MemoryAccount* account = nullptr;
}  // namespace memory_internal

class MemoryAccount : public std::enable_shared_from_this<MemoryAccount> {
 public:
  // The budget must outlive all blocks that are charged to the account.
  static std::shared_ptr<MemoryAccount> open(MemoryBudget& budget);
  // Null outside of a session's steps.
  static MemoryAccount* current() { return memory_internal::account; }
  MemoryAccount(const MemoryAccount&) = delete;

  MemoryBudget& budget() const { return budget_; }
  size_t bytes() const { return bytes_.load(std::memory_order_relaxed) & ~kClosed; }
  // Since the statement began.
  size_t growth() const {
    return bytes() - std::min(bytes(), base_.load(std::memory_order_relaxed));
  }
  bool is_waiting() const { return is_waiting_; }

  // `listener` is called on any thread under the budget's lock, so it must only post a message.
  // With null, the account gets no notices and is never chosen as the largest user.
  void listen(absl::AnyInvocable<void(MemoryNotice)> listener);

  // `limit` is the session's own limit for a statement, or 0. A statement sheds memory above it,
  // and fails above about twice as much.
  void begin_statement(size_t limit) {
    base_.store(bytes(), std::memory_order_relaxed);
    limit_.store(limit, std::memory_order_relaxed);
  }
  // The client has its answer.
  void end_statement(bool ends_transaction);
  // Lets the next statement of the queue in, if this session had been admitted.
  void end_turn();
  // For the simulator, whose accounts are empty: behave as if memory were short.
  void simulate_pressure(bool on) { simulates_pressure_ = on; }
  bool simulates_pressure() const { return simulates_pressure_; }

  // Whether buffers should be spilled and read-ahead kept small.
  bool is_tight() const;
  // Whether the statement must wait for the budget before it grows by `more`.
  bool must_wait(size_t more) const;
  // Whether a new transaction should wait before it begins, because the last one was large.
  bool must_wait_to_begin() const;
  // 53200 if the statement may not grow by `more`.
  Status check(size_t more) const;
  // The same without the statement's own limit.
  Status check_node(size_t more) const;

 private:
  friend class MemoryBudget;
  friend class MemoryHold;
  friend class ChargedBlocks;
  // Set in bytes_ when the last owner has gone. The last block to be freed deletes the account.
  static constexpr size_t kClosed = size_t{1} << 63;

  explicit MemoryAccount(MemoryBudget& budget) : budget_(budget) {}
  void charge(size_t bytes);
  void credit(size_t bytes);
  void close();

  MemoryBudget& budget_;
  std::atomic<size_t> bytes_{0};
  std::atomic<size_t> allowance_{0};  // it may grow to this size without waiting again
  std::atomic<int> holds_{0};
  std::atomic<bool> may_shed_{false};
  std::atomic<size_t> base_{0}, limit_{0};  // of the statement
  bool simulates_pressure_ = false, is_waiting_ = false;
  bool is_large_ = false, was_large_ = false;  // this transaction, and the last

  // Under the budget's lock.
  absl::AnyInvocable<void(MemoryNotice)> listener_;
  uint64_t ticket_ = 0;  // its place in the queue, kept until its transaction ends
  std::chrono::nanoseconds admitted_at_{0}, refused_at_{0};
  int refusals_ = 0;
};

// Makes an account current for a scope, which must not span a co_await. Null charges no session.
class Charging {
 public:
  explicit Charging(MemoryAccount* account)
      : outer_(std::exchange(memory_internal::account, account)) {}
  ~Charging() { memory_internal::account = outer_; }
  Charging(const Charging&) = delete;

 private:
  MemoryAccount* const outer_;
};

// Charges an account in advance for memory that its allocations do not show: that of a library
// which calls malloc, or the copies that Raft and the store make of a write.
class MemoryHold {
 public:
  MemoryHold() = default;
  // With a null account it holds nothing.
  MemoryHold(MemoryAccount* account, size_t bytes);
  MemoryHold(MemoryHold&& other) noexcept
      : account_(std::exchange(other.account_, nullptr)), bytes_(other.bytes_) {}
  MemoryHold& operator=(MemoryHold&& other) noexcept {
    std::swap(account_, other.account_);
    std::swap(bytes_, other.bytes_);
    return *this;
  }
  ~MemoryHold() {
    if (account_ != nullptr) release();
  }

 private:
  void release();

  MemoryAccount* account_ = nullptr;
  size_t bytes_ = 0;
};

// Holds `bytes` for the running statement, which may pause until there is room. Else 53200.
Result<MemoryHold> hold_memory(size_t bytes);

// As MemoryAccount::is_tight(). Without an account, the node's budget answers.
bool memory_is_tight(const MemoryAccount* account = MemoryAccount::current());
// Whether a buffer of `bytes` should be spilled or freed now. Below `least`, that is not worth it.
bool should_shed(size_t bytes, size_t least,
                 const MemoryAccount* account = MemoryAccount::current());

// Measures what the running statement has allocated and kept since the constructor.
class MemoryMeasure {
 public:
  size_t bytes() const { return charged() - std::min(charged(), start_); }

 private:
  size_t charged() const { return account_ != nullptr ? account_->bytes() : 0; }

  const MemoryAccount* const account_ = MemoryAccount::current();
  const size_t start_ = charged();
};

}  // namespace quorate
