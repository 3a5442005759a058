// Which reactor each connection should run on. One a node, for all its reactors.
//
// After each change of the spread, connections are dealt out in the order in which they next finish
// a transaction. So the busy ones are spread evenly, and an idle one stays where it is.
#pragma once

#include <atomic>
#include <optional>

#include "base/shared.h"
#include "runtime/cores.h"

namespace quorate::pgwire {

class Seating {
 public:
  void change(runtime::Spread spread) {
    const auto state = state_.lock();
    state->spread = spread;
    ++round_;
  }
  // `round`: that in which a connection was last dealt; at first 0.
  bool is_due(uint64_t round) const { return round != round_.load(std::memory_order_relaxed); }
  // Where the calling connection must go now. It is under way until arrived().
  std::optional<runtime::CoreId> deal(uint64_t* round) {
    const auto state = state_.lock();
    if (state->freezes > 0) return std::nullopt;
    const uint32_t reactors = state->spread.reactors;
    runtime::CoreId to = (runtime::this_core() + 1) % (reactors + 1);
    if (!state->spread.shuffle) {
      to = reactors == 0 ? runtime::kStoreCore : 1 + state->dealt++ % reactors;
      *round = round_;
    }
    if (to == runtime::this_core()) return std::nullopt;
    ++state->under_way;
    return to;
  }
  void arrived() { --state_.lock()->under_way; }

  // While it lives nobody sets out. Once is_still(), asking each reactor finds every session once.
  class Freeze {
   public:
    explicit Freeze(Seating& seating) : seating_(seating) { ++seating_.state_.lock()->freezes; }
    ~Freeze() { --seating_.state_.lock()->freezes; }
    Freeze(const Freeze&) = delete;
    bool is_still() const { return seating_.state_.lock()->under_way == 0; }

   private:
    Seating& seating_;
  };

 private:
  struct State {
    runtime::Spread spread;
    uint32_t dealt, under_way, freezes;
  };
  Guarded<State> state_;
  std::atomic<uint64_t> round_{0};
};

}  // namespace quorate::pgwire
