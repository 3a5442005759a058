#include "runtime/real/placement.h"

#include <algorithm>
#include <bit>
#include <cmath>
#include <utility>

namespace quorate::runtime {
namespace {

constexpr double kBusyThread = 0.6;
// More threads are tried from the first number of free cores on. They go at once when fewer than the
// second are free, and they spend the given share of their busy time waiting for one.
constexpr double kFreeCoresLeast = 0.6, kFreeCoresOfFullMachine = 0.25, kWaitingShareMost = 0.35;
constexpr double kShareOfNewWindow = 0.2;
// More threads stay from this ratio of rates on. Work that stays on the store's thread then costs
// wakes, so leaving that thread must gain at least the second number times the share of such work.
constexpr double kGain = 1.03, kGainPerStoreShare = 0.4;
// A gain that is off the required one by this factor is clear.
constexpr double kClear = 1.2;
// Rates that differ by less than the first are steady; by more than the second, another load.
constexpr double kSteady = 1.3, kOtherLoad = 2;
// A trial's rate is rising if it grows by this factor from one window to the next.
constexpr double kRising = 1.05;
constexpr int kTrialWindowsMax = 8;
constexpr Duration kPauseLeast = std::chrono::milliseconds(500),
                   kPauseMost = std::chrono::minutes(2);

bool rates_within(double ratio, double a, double b) { return a < b * ratio && b < a * ratio; }

}  // namespace

bool Placement::Step::pays() const { return gain.value_or(0) > 1; }

void Placement::Step::record(double measured, Instant now) {
  // A stall in one window must not outweigh the next trials.
  measured = std::clamp(measured, 1 / kOtherLoad, kOtherLoad);
  const bool agrees = !gain || pays() == (measured > 1);
  gain = gain ? std::sqrt(*gain * measured) : measured;
  const int factor = rates_within(kClear, *gain, 1) ? 2 : 4;
  pause = agrees ? std::min(factor * std::max(pause, kPauseLeast), kPauseMost) : kPauseLeast;
  next_trial = now + pause;
}

void Placement::begin_trial(uint32_t reactors, double rate) {
  before_trial_ = std::exchange(reactors_, reactors);
  judged_rate_ = rate;
  trial_windows_ = 0;
  last_rate_ = 0;
}

bool Placement::is_warming_up(const Window& w, double rate_to_stay) {
  const double before = std::exchange(last_rate_, w.rate);
  return w.rate < kClear * rate_to_stay && w.rate > kRising * before &&
         ++trial_windows_ < kTrialWindowsMax;
}

const char* Placement::decide(const Window& w) {
  if (reactors_ > 0 && w.store_busy + w.sessions_busy > 0)
    store_share_ = w.store_busy / (w.store_busy + w.sessions_busy);
  if (before_trial_) return judge(w);
  const double all_busy = w.store_busy + w.sessions_busy;
  free_cores_ += kShareOfNewWindow * (w.free_cores - free_cores_);
  waiting_share_ +=
      kShareOfNewWindow * ((all_busy > 0 ? w.waiting / all_busy : 0) - waiting_share_);
  const double last_rate = std::exchange(last_rate_, w.rate);
  if (!rates_within(kOtherLoad, w.rate, judged_rate_) &&
      !rates_within(kOtherLoad, last_rate, judged_rate_))
    steps_.clear();
  const uint32_t fewer = reactors_ <= 2 ? 0 : std::bit_floor(reactors_ - 1);
  const double busy_with_fewer =
      fewer == 0 ? w.store_busy + w.sessions_busy : w.sessions_busy / fewer;
  const bool roomy = busy_with_fewer < kRoomy || w.clients < 2;
  if (std::exchange(was_roomy_, roomy) && roomy && reactors_ > 0) {
    reactors_ = fewer;
    steps_.erase(fewer);
    return "the load has fallen";
  }
  if (reactors_ > 0 && free_cores_ < kFreeCoresOfFullMachine &&
      waiting_share_ > kWaitingShareMost) {
    reactors_ = fewer;
    steps_[fewer].record(1 / kOtherLoad, w.end);
    waiting_share_ = 0;
    return "the threads wait for a processor";
  }
  if (roomy || !rates_within(kSteady, w.rate, last_rate)) return nullptr;
  const double rate = (w.rate + last_rate) / 2;
  const double busy = reactors_ == 0 ? w.store_busy : w.sessions_busy / reactors_;
  if (reactors_ < limit_ && w.clients > std::max(reactors_, 1u) && busy >= kBusyThread &&
      free_cores_ >= kFreeCoresLeast && w.end >= steps_[reactors_].next_trial) {
    begin_trial(std::clamp(2 * reactors_, 2u, limit_), rate);
    return "trying more threads";
  }
  if (reactors_ > 0 && w.end >= steps_[fewer].next_trial) {
    begin_trial(fewer, rate);
    return "trying fewer threads";
  }
  return nullptr;
}

const char* Placement::judge(const Window& w) {
  const uint32_t before = *before_trial_;
  const bool went_up = reactors_ > before;
  const double with_more = went_up ? w.rate : judged_rate_;
  const double with_fewer = went_up ? judged_rate_ : w.rate;
  const uint32_t fewer = std::min(before, reactors_);
  const double required = std::max(kGain, fewer == 0 ? 1 + kGainPerStoreShare * store_share_ : 0);
  if (is_warming_up(w, went_up ? judged_rate_ * required : judged_rate_ / required)) return nullptr;
  before_trial_.reset();
  Step& step = steps_[fewer];
  step.record(with_fewer > 0 ? with_more / with_fewer / required : kOtherLoad, w.end);
  last_rate_ = judged_rate_ = step.pays() ? with_more : with_fewer;
  if (step.pays() == went_up) return nullptr;
  reactors_ = before;
  return went_up ? "more threads gained too little" : "fewer threads finished less work";
}

}  // namespace quorate::runtime
