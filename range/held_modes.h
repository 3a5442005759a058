// The modes in which a transaction holds one row, and since when. Time is the number of a statement
// in the transaction's sequence of writes and savepoints (OwnRuns::upto).
#pragma once

#include <algorithm>
#include <array>

#include "range/api.h"

namespace quorate::range {

class HeldModes {
 public:
  HeldModes() = default;
  HeldModes(LockMode mode, uint64_t statement) { add(mode, statement); }

  LockMode strongest() const { return static_cast<LockMode>(count_); }
  // The last statement that asked for the row.
  uint64_t last_asked() const { return last_asked_; }

  void add(LockMode mode, uint64_t statement) {
    const auto count = static_cast<uint8_t>(mode);
    for (uint8_t m = 0; m < count; ++m)
      since_[m] = m < count_ ? std::min(since_[m], statement) : statement;
    count_ = std::max(count_, count);
    last_asked_ = std::max(last_asked_, statement);
  }
  // Keeps what statements before the savepoint asked for. That may be LockMode::kNone.
  void rollback_to(uint64_t savepoint) {
    while (count_ > 0 && since_[count_ - 1] >= savepoint) --count_;
  }

  template <class A>
  void serialize(A& a) {
    a(since_[0], since_[1], since_[2], since_[3], last_asked_, count_);
  }

 private:
  std::array<uint64_t, 4> since_{};  // weakest mode first; a mode includes the weaker ones
  uint64_t last_asked_ = 0;
  uint8_t count_ = 0;
};

}  // namespace quorate::range
