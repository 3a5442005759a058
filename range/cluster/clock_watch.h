// Whether this node's clock may be gone by (safety: restart-clock; docs/decisions/0016 and 0125).
//
//            its wall clock jumps, or a timestamp beyond the bound comes
//   trusted ────────────────────────────────────────────► in doubt ──── most differ ────► out
//      ▲                                                    │   │                          │
//      ├───────── most agree, and nothing has jumped ───────┘   │ most have jumped alike   │
//      │                                                        ▼                          │
//      └───────── they keep it: the offset changes ───────── on hold ◄─────────────────────┘
//
// Two clocks that differ by more than max_clock_offset don't tell which is wrong, so whoever
// notices asks all other nodes (range/cluster/clock_poll.h). In doubt and out, a node serves no
// lease and asks for no support. In doubt and on hold its clients wait, and while it is out they are
// refused. No state is final. Nothing is asked while all is well.
//
// The same answers keep the nodes' timestamps together. A node that has missed time catches up, and
// all leap to a time that one of them has stored.
//
// A node that does not answer for some seconds is not counted: where nobody is left to object, and
// for a node alone, the own clock is right. On the node's executor.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <vector>

#include "base/planted.h"
#include "range/cluster/clock_offsets_file.h"
#include "range/cluster/clock_poll.h"
#include "range/wire/clock_report.h"
#include "runtime/env.h"
#include "runtime/hlc.h"
#include "runtime/rpc.h"
#include "runtime/sync.h"

namespace quorate::range {

class ClockWatch {
 public:
  // For so long a majority must keep a jump of its wall clocks before it is adopted.
  static constexpr runtime::Duration kHold = std::chrono::seconds(5);

  // Before the network listens: other nodes may ask from then on. A store's durable bound is at most
  // `horizon` ahead of its clock.
  ClockWatch(runtime::Env& env, runtime::Hlc& clock, runtime::Rpc& rpc, const VersionGate& gate,
             runtime::Duration horizon, PlantedBugs planted);
  ~ClockWatch();
  ClockWatch(const ClockWatch&) = delete;

  // Where the other nodes are; null: there are none.
  std::function<std::vector<runtime::PeerId>()> others;
  // Told when the clock is found out of bounds, and when it is not any more.
  std::function<void(bool out)> on_out;

  // At start, before anything is gone by. Waits until the clock is trusted. The store may have used
  // timestamps up to `stored`, and the clock is then above that or a few seconds below.
  runtime::Task<Status> settle(Timestamp stored, runtime::CancelToken token);

 private:
  // The times are by the steady clock, in microseconds, like all that follow.
  struct Reading {
    int64_t asked = -1, came = -1;
    ClockReport report;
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
  runtime::Task<Result<Bytes>> on_wall_question(Bytes request);
  runtime::Task<Result<Bytes>> on_report(Bytes request);
  void watch_on();
  bool learn(const std::vector<ClockOffset>& changes);

  ClockReport own_report() const;
  int64_t own_floor() const;
  int64_t starting_time() const;
  ClockPoll poll() const;
  void judge();
  void judge_by_walls(const ClockPoll& poll);
  void go_by(const ClockPoll& poll, ClockPoll::Choice choice);
  void note_start(const ClockPoll& poll, ClockPoll::Choice choice);
  void record(int64_t offset, int64_t skipped);
  void adopt(int64_t wall);
  void agreed(int64_t offset);
  void hold(int64_t jump);
  void differs(const ClockPoll& poll);
  void distrust(Status why, runtime::Hlc::Clients clients);
  void end_out();

  runtime::Env& env_;
  runtime::Hlc& clock_;
  runtime::Rpc& rpc_;
  const VersionGate& gate_;
  const int64_t waited_out_;
  const PlantedBugs planted_;
  Counter &trusted_, &doubts_;
  ClockOffsetsFile file_;
  std::map<runtime::PeerId, Peer> peers_;  // of the present watch
  bool watching_ = false;
  bool has_started_ = false;             // the clock has been trusted once
  std::optional<int64_t> settle_began_;  // before that, the node does not know what it has stored
  Timestamp stored_;
  int64_t fresh_from_ = 0;      // answers to earlier questions prove nothing
  int64_t vouched_until_ = -1;  // most have agreed just now: who is beyond the bound is wrong
  int64_t watch_until_ = 0;
  int64_t jumped_at_ = runtime::Hlc::kLongAgo;  // unless the wall clock was trusted since
  bool holds_ = false;
  std::optional<int64_t> out_since_;
  runtime::WaitList settled_;
  runtime::TaskScope scope_;
};

}  // namespace quorate::range
