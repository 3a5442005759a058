// Which reactor each connection should run on. One a node, for all its reactors.
//
// After each change of the spread, connections are dealt out in the order in which they next finish
// a transaction. So the busy ones are spread evenly, and an idle one stays where it is.
//
// Later a busy connection moves to the reactor on whose processor its packets arrive, which saves a
// wakeup across processors for each statement. Such moves are exchanges, so the spread stays even
// when all packets arrive on one processor.
#pragma once

#include <atomic>
#include <optional>

#include "base/shared.h"
#include "runtime/cores.h"

namespace quorate::pgwire {

class Seating {
 public:
  // What a connection keeps, also over a move.
  struct Ticket {
    uint64_t round = 0;    // in which it was last dealt
    uint32_t answers = 0;  // on a session reactor, since then
  };
  static constexpr uint32_t kAnswersPerLook = 64;

  void change(runtime::Spread spread);
  // After each answer to a client: whether to call deal() once the connection can move.
  bool is_due(Ticket* ticket) const {
    return ticket->round != round_.load(std::memory_order_relaxed) ||
           (!runtime::on_store_core() && ++ticket->answers >= kAnswersPerLook);
  }
  // Where the calling connection must go now. It is under way until arrived().
  std::optional<runtime::CoreId> deal(Ticket* ticket, int incoming_cpu);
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
  struct Exchange {
    int gained = 0;        // connections that came for their packets, less those that left
    bool waiting = false;  // a connection wants to leave
  };
  struct State {
    runtime::CoreId follow_packets(int cpu);
    std::vector<Exchange> exchanges;  // by reactor
    runtime::Spread spread;
    uint32_t dealt, under_way, freezes;
  };
  Guarded<State> state_;
  std::atomic<uint64_t> round_{0};
};

}  // namespace quorate::pgwire
