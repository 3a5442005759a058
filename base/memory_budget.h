// The one budget for the memory of all sessions of a process (docs/dev/resources.md).
//
//   sessions hold more than   reaction
//   the spill level           Buffers spill, read-ahead and caches shrink.
//   the wait level            Statements that grow wait in a queue. The oldest always goes on.
//   the limit                 The largest users get 53200.
//
// The levels follow from the configured size. They fall when the rest of the process, such as the
// store or work for other nodes, leaves less of the machine's memory.
//
// A budget is off until it is configured, as in the simulator: nothing is charged, and there is no
// pressure. Thread-safe. Only the queue and review() take the lock; allocations do not.
#pragma once

#include <map>
#include <mutex>
#include <vector>

#include "base/memory_account.h"

namespace quorate {

class MemoryBudget {
 public:
  // A statement that waits for memory. It must be withdrawn before it is destroyed.
  struct Request {
    MemoryAccount* account = nullptr;
    size_t bytes = 0;
    bool has_begun = true;  // false: a transaction that holds nothing yet
    // Called once, on any thread under the budget's lock, so it must only post a message.
    absl::AnyInvocable<void()> admitted;
  };
  struct Counts {
    uint64_t waits = 0, refusals = 0;
    size_t waiting = 0;
  };

  MemoryBudget() = default;
  MemoryBudget(const MemoryBudget&) = delete;

  // `size` is --sql-memory. Above `machine` bytes the kernel would kill the process.
  void configure(size_t size, size_t machine);
  bool is_on() const { return size_.load(std::memory_order_relaxed) != 0; }

  size_t used() const { return used_.load(std::memory_order_relaxed); }
  size_t limit() const;
  size_t spill_level() const;
  size_t wait_level() const { return limit() / 8 * 5; }
  bool is_tight() const { return is_on() && used() > spill_level(); }
  // Whether the process can take `more` bytes and stay clear of the machine's limit.
  bool has_room(size_t more) const;
  // The error for a session of `size` bytes that must give way.
  Status refusal(size_t size);
  Counts counts() const;

  // Returns true if the request is admitted at once. `admitted` is not called then.
  bool enqueue(Request* request);
  void withdraw(Request* request);

  // Call it every few milliseconds under pressure. `resident` is what the process holds now,
  // without mapped files. Admits waiting statements and sends notices.
  void review(std::chrono::nanoseconds now, size_t resident);

 private:
  friend class MemoryAccount;
  friend class MemoryHold;
  friend class ChargedBlocks;
  // Statements that have begun come first, and then the oldest ticket.
  using Place = std::pair<bool, uint64_t>;

  bool is_crowded(size_t more) const;
  bool has_long_queue() const;
  bool refuses(size_t size, size_t more) const;
  size_t process_bytes() const;
  void listen(MemoryAccount* account, absl::AnyInvocable<void(MemoryNotice)> listener);
  void end_turn(MemoryAccount* account, bool ends_transaction);

  // Under the lock.
  bool may_admit(const Request& request) const;
  void admit(const Request& request);
  void admit_waiting(size_t beginners_max);
  void notify_largest();
  void notify_idle();

  std::atomic<size_t> size_{0}, machine_{0};
  std::atomic<size_t> used_{0};        // by open accounts, with their holds
  std::atomic<size_t> held_{0};        // by holds
  std::atomic<size_t> recorded_{0};    // by all charged blocks, whoever owns them
  std::atomic<size_t> unrecorded_{0};  // the rest of the resident memory, at the last review
  std::atomic<size_t> largest_{0};     // account, at the last review
  std::atomic<size_t> waiting_{0};
  std::atomic<uint64_t> waits_{0}, refusals_{0};

  std::mutex mutex_;
  std::chrono::nanoseconds now_{0}, beginner_admitted_at_{0};
  std::vector<MemoryAccount*> listening_;
  std::vector<MemoryAccount*> admitted_;  // those with an allowance
  std::multimap<Place, Request*> queue_;
  uint64_t tickets_ = 0;
};

// That of this process. All nodes of a demo share it, as they share the process's memory.
MemoryBudget& memory_budget();

}  // namespace quorate
