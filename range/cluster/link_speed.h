// Judges by its round trips whether a link is slow.
//
// A congested link looks fast as soon as its traffic has gone another way. So the more often a link
// has turned slow again, the longer it must be fast to be trusted.
#pragma once

#include <algorithm>
#include <utility>

#include "runtime/executor.h"

namespace quorate::range {

class LinkSpeed {
 public:
  // Longer than any round trip on earth, and than a round of gossip: the newest message that a
  // stalling node reads has waited for up to that long.
  static constexpr runtime::Duration kSlowRoundTrip = std::chrono::milliseconds(550);

  bool is_slow() const { return is_slow_; }

  // For a link that a node cannot do without.
  void shorten_probation() { probation_ = std::min(probation_, kProbationLeast); }
  // For a link that carries its traffic although it is slow. Its next round trip tells the truth.
  void end_probation() { probation_ = {}; }

  // `bytes_moved` only grows. A link that carries much is only busy, and another would be no better.
  void note(runtime::Duration round_trip, uint64_t bytes_moved, runtime::Instant now) {
    const uint64_t bytes = bytes_moved - std::min(bytes_moved, std::exchange(bytes_, bytes_moved));
    const std::chrono::duration<double> elapsed = now - std::exchange(noted_, now);
    if (round_trip < kSlowRoundTrip ||
        static_cast<double>(bytes) > kBusyBytesASecond * elapsed.count()) {
      if (!std::exchange(was_fast_, true)) since_ = now;
      if (now - since_ >= probation_) is_slow_ = false;
      if (now - since_ >= 2 * kProbationMost) probation_ = {};
      return;
    }
    if (std::exchange(was_fast_, false)) since_ = now;
    // A pause of either node delays the round trips that it covers. These end together.
    if (is_slow_ || (now - since_ < kSlowFor && round_trip < kCongested)) return;
    is_slow_ = true;
    probation_ = std::clamp(2 * probation_, kProbationLeast, kProbationMost);
  }

 private:
  static constexpr double kBusyBytesASecond = 1 << 20;
  static constexpr runtime::Duration kSlowFor = std::chrono::milliseconds(700);
  static constexpr runtime::Duration kCongested = std::chrono::seconds(2);
  static constexpr runtime::Duration kProbationLeast = std::chrono::seconds(2),
                                     kProbationMost = std::chrono::seconds(64);

  bool is_slow_ = false, was_fast_ = true;
  runtime::Instant since_;  // the round trips have been all fast, or all slow
  runtime::Duration probation_{};
  runtime::Instant noted_;
  uint64_t bytes_ = 0;
};

}  // namespace quorate::range
