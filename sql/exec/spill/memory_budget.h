// The memory that the statements of a node have for sorting, hashing and keeping rows.
//
//   MemoryBudget      one a node: what all its statements may hold together
//   StatementMemory   one a statement, cursor or portal: takes from the node's in steps, so that a
//                     row costs an addition; gives back what it no longer needs, at the latest with
//                     its own end
//   HeldMemory        one an operator, or whoever keeps rows: what it holds now
//
// Who can do without memory (by writing rows to a temporary file) asks is_short() after it has
// counted a row. Who can't refuses the statement with 53200 where check() says so.
#pragma once

#include "base/limits.h"
#include "base/metrics.h"
#include "base/status.h"

namespace quorate::limits {

// Values that a batch of rows brings into being, or takes to a client, at a time; at least one row.
inline constexpr size_t kBatchBytesMax = 1u << 20;
// Statements take memory from the node's in such steps.
inline constexpr size_t kMemoryStep = 64u << 10;
// What a sort or hash table may hold before it goes to temporary files, however short of memory the
// node is.
inline constexpr size_t kShareLeast = 256u << 10;
// One write to a temporary file, where there is memory for it.
inline constexpr size_t kTemporaryBlockBytes = 64u << 10;

}  // namespace quorate::limits

namespace quorate::sql {

// However small the node's memory is, rows of this size can be worked on.
inline constexpr size_t kAlwaysFittingRowBytes = 16u << 20;

class MemoryBudget {
 public:
  // `metrics` may be null.
  MemoryBudget(uint64_t bytes, Metrics* metrics);
  MemoryBudget(const MemoryBudget&) = delete;

  uint64_t bytes() const { return bytes_; }
  uint64_t used() const { return used_; }
  bool exceeded() const { return used_ > bytes_; }
  // IoContext::memory_limit for a session that has this limit of its own; 0: none.
  size_t value_limit(size_t own) const;
  void take(uint64_t bytes) { count(bytes); }
  void give_back(uint64_t bytes) { count(-bytes); }

 private:
  // From any reactor. Sums wrap around.
  void count(uint64_t more) {
    if (more == 0) return;
    used_.fetch_add(more, std::memory_order_relaxed);
    if (shown_ != nullptr) shown_->add(more);
  }

  const uint64_t bytes_;
  std::atomic<uint64_t> used_{0};
  Counter* shown_ = nullptr;
};

class StatementMemory {
 public:
  StatementMemory() = default;
  ~StatementMemory() { use(nullptr); }
  StatementMemory(const StatementMemory&) = delete;

  // Null: this statement's own bound alone counts. Called while nothing is held.
  void use(MemoryBudget* budget) {
    if (budget_ != nullptr) budget_->give_back(taken_);
    taken_ = 0;
    budget_ = budget;
  }
  void add(size_t bytes) {
    used_ += bytes;
    if (used_ > taken_) settle();
  }
  void remove(size_t bytes) {
    used_ -= bytes;
    if (taken_ - used_ > 2 * limits::kMemoryStep) settle();
  }
  size_t used() const { return used_; }
  uint64_t node_bytes() const { return budget_ != nullptr ? budget_->bytes() : UINT64_MAX; }
  // A role's lower limit; 0: none.
  void restrict_to(size_t bytes) {
    if (bytes != 0 && bytes < limit_) limit_ = bytes;
  }
  // The node's memory is used up, or the statement's own bound is reached.
  bool is_short() const {
    return used_ > limit_ || starved_ || (budget_ != nullptr && budget_->exceeded());
  }
  // 53200 where it is short.
  Status check() const { return is_short() ? refusal() : Status(); }

 private:
  void settle();
  Status refusal() const;

  MemoryBudget* budget_ = nullptr;
  size_t used_ = 0, taken_ = 0;
  size_t limit_ = limits::kStatementBytesMax;
  uint64_t reserve_uses_ = 0;  // at the last settle()
  bool starved_ = false;       // it has grown while the node lived on its reserve (base/memory.h)
};

class HeldMemory {
 public:
  explicit HeldMemory(StatementMemory& statement) : statement_(statement) {}
  ~HeldMemory() { clear(); }
  HeldMemory(const HeldMemory&) = delete;

  void add(size_t bytes) {
    bytes_ += bytes;
    statement_.add(bytes);
  }
  void remove(size_t bytes) {
    bytes_ -= bytes;
    statement_.remove(bytes);
  }
  void clear() { remove(bytes_); }
  size_t bytes() const { return bytes_; }
  // For what can't be put elsewhere.
  Status need(size_t bytes) {
    add(bytes);
    return statement_.check();
  }
  // Whether more than `share` is held, or what is worth putting elsewhere while the node is short.
  bool exceeds(size_t share) const {
    return bytes_ > share || (bytes_ >= limits::kShareLeast && statement_.is_short());
  }

 private:
  StatementMemory& statement_;
  size_t bytes_ = 0;
};

}  // namespace quorate::sql
