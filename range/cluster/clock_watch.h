// Whether this node's clock may be gone by (safety: restart-clock; docs/decisions/0016).
//
//              it jumps, or a timestamp beyond the bound comes
//    trusted ───────────────────────────────────────────────► in doubt ──── most differ ───► out
//       ▲                                                        │                            │
//       └────────────────── most nodes' clocks agree ────────────┴────────────────────────────┘
//
// Two clocks that differ by more than max_clock_offset don't tell which is wrong, so whoever
// notices asks all other nodes what time it is. While it is in doubt, for as long as one question
// takes, a node serves no lease and its reads wait. Once it is out they are refused, it asks for no
// support, and it ends when it stays so for longer than `patience`. Nothing is asked while all is
// well.
//
// A node that does not answer for some seconds is not counted: where nobody is left to object, and
// for a node alone, the own clock is right. On the node's executor.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <vector>

#include "base/planted.h"
#include "runtime/env.h"
#include "runtime/hlc.h"
#include "runtime/rpc.h"
#include "runtime/sync.h"

namespace quorate::range {

class ClockWatch {
 public:
  // Before the network listens: other nodes may ask from then on.
  ClockWatch(runtime::Env& env, runtime::Hlc& clock, runtime::Rpc& rpc, runtime::Duration patience,
             PlantedBugs planted);
  ~ClockWatch();
  ClockWatch(const ClockWatch&) = delete;

  // Where the other nodes are; null: there are none.
  std::function<std::vector<runtime::PeerId>()> others;
  // Told when the clock is found out of bounds, and when it is right again.
  std::function<void(bool out)> on_out;
  // Told once when the clock was out for too long.
  std::function<void(Status)> on_failure;

  // At start, before anything is gone by: ok when the clock is trusted, else what is wrong with it.
  runtime::Task<Status> settle(runtime::CancelToken token);

 private:
  // What another node's clock was ahead of our steady one: between the two, since nobody knows how
  // long which way took.
  struct Reading {
    int64_t asked = -1, least = 0, most = 0;
    int64_t middle() const { return least + (most - least) / 2; }
  };
  struct Peer {
    Reading reading;
    std::optional<int64_t> silent_since;  // asked then, and no answer yet
  };

  int64_t steady() const { return clock_.steady_micros(); }
  void doubt(runtime::Hlc::Doubt why);
  void begin();
  runtime::Task<void> watch();
  void ask_all();
  runtime::Task<void> ask(runtime::PeerId peer);
  runtime::Task<Result<Bytes>> on_question(Bytes request);
  void judge();
  void agreed();
  void differs(std::vector<int64_t> times, size_t known);

  runtime::Env& env_;
  runtime::Hlc& clock_;
  runtime::Rpc& rpc_;
  const runtime::Duration patience_;
  const PlantedBugs planted_;
  Counter &trusted_, &doubts_;
  std::map<runtime::PeerId, Peer> peers_;  // of the present watch
  bool watching_ = false;
  // By the steady clock, in microseconds.
  int64_t fresh_from_ = 0;      // answers to earlier questions prove nothing
  int64_t vouched_until_ = -1;  // most have agreed just now: who is beyond the bound is wrong
  int64_t watch_until_ = 0;
  std::optional<int64_t> out_since_;
  runtime::WaitList settled_;
  runtime::TaskScope scope_;
};

}  // namespace quorate::range
