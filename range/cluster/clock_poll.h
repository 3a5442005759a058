// What the nodes have said about their clocks, and what follows from it. Pure functions for
// range/cluster/clock_watch.h.
//
// All times are in microseconds ahead of the asking node's steady clock.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

namespace quorate::range {

struct ClockPoll {
  struct Answer {
    int64_t wall = 0;
    int64_t time = 0;         // of its hybrid clock, or what a starting node would begin with
    int64_t floor = 0;        // it may have used or stored timestamps up to here
    int64_t error = 0;        // half of the round trip
    bool has_started = true;  // it goes by `time`
    bool is_trusted = false;
    bool wall_is_kept = false;  // its wall clock has not jumped for some seconds
  };
  std::vector<Answer> answers;  // the node's own comes first
  size_t nodes = 1;             // with those whose answers are still awaited
  int64_t bound = 0;            // max_clock_offset
  int64_t waited_out = 0;       // a floor that is at most so far ahead makes nobody leap

  const Answer& own() const { return answers.front(); }
  // No node that answered has a time in use.
  bool is_cold_start() const;
  int64_t latest_floor() const;

  bool most_walls_agree() const;  // with the own one
  bool most_walls_agree_and_are_kept() const;
  // Whatever the missing answers say, no majority agrees with the own wall clock.
  bool own_wall_is_out() const;
  // The wall time of a majority, if there is one.
  std::optional<int64_t> common_wall() const;

  struct Choice {
    int64_t time = 0;
    int64_t leap = 0;  // by so much it is ahead of the majority's time, to pass a floor
  };
  // The time to go by. It is that of a majority, or else the latest, and not far below any floor
  // (safety: restart-clock). Nothing while that takes more answers.
  std::optional<Choice> choose_time() const;
  // Whether the node may move from `time` to `to` as to a slightly corrected clock.
  bool is_small_correction(int64_t time, int64_t to) const;
};

}  // namespace quorate::range
