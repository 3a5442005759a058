// How often a session guesses the row of a write (docs/decisions/0061-guessed-writes.md). A wrong
// guess costs more than a right one saves, so after one the next writes lock their rows.
#pragma once

#include <algorithm>
#include <cstdint>

namespace quorate::sql {

class GuessPace {
 public:
  // Asked once for each write that could guess.
  bool take_turn() {
    if (left_ == 0) return true;
    --left_;
    return false;
  }
  void note_right() { pause_ /= 2; }
  void note_wrong() { left_ = pause_ = std::min(4 * pause_ + 1, kPauseMax); }

 private:
  static constexpr uint32_t kPauseMax = 128;  // writes
  uint32_t pause_ = 0, left_ = 0;
};

}  // namespace quorate::sql
