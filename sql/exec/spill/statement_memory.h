// The memory that a statement's operators use for sorting, hashing and keeping rows, by their own
// count. It decides when they spill. The node's budget does not depend on it (base/memory_account.h).
//
//   StatementMemory   one a statement, cursor or portal
//   HeldMemory        one an operator, or whoever keeps rows: what it holds now
//
// Who can do without memory (by writing rows to a temporary file) asks is_short() after it has
// counted a row. Who can't refuses the statement with 53200 where check() says so.
#pragma once

#include "base/limits.h"
#include "base/memory_account.h"
#include "base/status.h"

namespace quorate::limits {

// Values that a batch of rows brings into being, or takes to a client, at a time; at least one row.
inline constexpr size_t kBatchBytesMax = 1u << 20;
// A statement checks in such steps whether the node lives on its reserve.
inline constexpr size_t kMemoryStep = 64u << 10;
// What a sort or hash table may hold before it goes to temporary files, however short of memory the
// node is.
inline constexpr size_t kShareLeast = 256u << 10;
// One write to a temporary file, where there is memory for it.
inline constexpr size_t kTemporaryBlockBytes = 64u << 10;

}  // namespace quorate::limits

namespace quorate::sql {

// IoContext::memory_limit on a node with this --sql-memory, for a session that has the limit `own`.
size_t value_limit(uint64_t node_bytes, size_t own);

class StatementMemory {
 public:
  StatementMemory() = default;
  StatementMemory(const StatementMemory&) = delete;

  void add(size_t bytes) {
    used_ += bytes;
    if (used_ > taken_) settle();
  }
  void remove(size_t bytes) {
    used_ -= bytes;
    if (taken_ - used_ > 2 * limits::kMemoryStep) settle();
  }
  size_t used() const { return used_; }
  // A lower limit; 0: none.
  void restrict_to(size_t bytes) {
    if (bytes != 0 && bytes < limit_) limit_ = bytes;
  }
  // Whether what can be spilled should be.
  bool is_short() const { return is_exhausted() || memory_is_tight(); }
  // 53200 where the statement's own bound is reached.
  Status check() const { return is_exhausted() ? refusal() : Status(); }

 private:
  bool is_exhausted() const { return used_ > limit_ || starved_; }
  void settle();
  Status refusal() const;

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
