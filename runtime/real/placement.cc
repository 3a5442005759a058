#include "runtime/real/placement.h"

#include <algorithm>
#include <bit>
#include <utility>

namespace quorate::runtime {
namespace {

constexpr double kBusyThread = 0.75, kIdleCoresLeast = 0.15;
// More threads stay from the first ratio of rates on. From the second on it was not luck.
constexpr double kGain = 1.15, kClearGain = 1.4;
// Rates that differ by less than the first are steady; by more than the second, another load.
constexpr double kSteady = 1.3, kOtherLoad = 2;
constexpr std::chrono::seconds kPauseLeast{3}, kUpPauseFirst{10}, kClearPause{30};
constexpr std::chrono::minutes kUpPauseMost{10}, kDownPauseMost{2};

bool rates_within(double ratio, double a, double b) { return a < b * ratio && b < a * ratio; }

}  // namespace

void Placement::Pause::lengthen(Instant now, Duration least, Duration most) {
  length = std::clamp(2 * length, least, most);
  until = now + length;
}

void Placement::begin_trial(uint32_t reactors, double rate) {
  before_trial_ = std::exchange(reactors_, reactors);
  judged_rate_ = rate;
}

const char* Placement::decide(const Window& w) {
  if (before_trial_) return judge(w);
  const double last_rate = std::exchange(last_rate_, w.rate);
  if (!rates_within(kOtherLoad, w.rate, judged_rate_) &&
      !rates_within(kOtherLoad, last_rate, judged_rate_))
    up_ = down_ = Pause{judged_at_ + kPauseLeast};
  const uint32_t fewer = reactors_ <= 2 ? 0 : std::bit_floor(reactors_ - 1);
  const double busy_with_fewer =
      fewer == 0 ? w.store_busy + w.sessions_busy : w.sessions_busy / fewer;
  if (reactors_ > 0 && (busy_with_fewer < kRoomy || w.clients < 2)) {
    reactors_ = fewer;
    return "the load has fallen";
  }
  const double busy = reactors_ == 0 ? w.store_busy : w.sessions_busy / reactors_;
  if (reactors_ < limit_ && w.clients > std::max(reactors_, 1u) && busy >= kBusyThread &&
      w.idle >= kIdleCoresLeast && w.end >= up_.until && rates_within(kSteady, w.rate, last_rate)) {
    begin_trial(std::clamp(2 * reactors_, 2u, limit_), std::max(w.rate, last_rate));
    return "trying more threads";
  }
  if (reactors_ > 0 && w.end >= down_.until) {
    begin_trial(fewer, (w.rate + last_rate) / 2);
    return "trying fewer threads";
  }
  return nullptr;
}

const char* Placement::judge(const Window& w) {
  const uint32_t before = *std::exchange(before_trial_, std::nullopt);
  const bool went_up = reactors_ > before;
  const double with_more = went_up ? w.rate : judged_rate_;
  const double with_fewer = went_up ? judged_rate_ : w.rate;
  const bool more_win = with_more > kGain * with_fewer;
  judged_at_ = w.end;
  last_rate_ = judged_rate_ = more_win ? with_more : with_fewer;
  if (more_win) {
    if (went_up) down_ = {};
    down_.lengthen(w.end, with_more > kClearGain * with_fewer ? kClearPause : kPauseLeast,
                   kDownPauseMost);
  } else {
    up_.lengthen(w.end, kUpPauseFirst, kUpPauseMost);
  }
  if (more_win == went_up) return nullptr;
  reactors_ = before;
  return went_up ? "more threads finished no more work" : "fewer threads finished less work";
}

}  // namespace quorate::runtime
