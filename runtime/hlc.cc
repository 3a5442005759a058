#include "runtime/hlc.h"

#include <algorithm>
#include <cstdlib>
#include <utility>

#include "base/mark.h"
#include "runtime/store_lock.h"

namespace quorate::runtime {
namespace {
// What the wall clock may gain or lose against the steady one between two looks without having
// jumped, as a part of the bound: it drifts, and the two are not read at one moment.
constexpr int64_t kJumpPart = 16;
// The two are read again where something came between.
constexpr int kReadsMax = 5;
constexpr int64_t kReadMicros = 100;
}  // namespace

Hlc::Hlc(const Clock& clock, int64_t max_offset_micros, Executor* steady)
    : clock_(clock), max_offset_micros_(max_offset_micros), steady_(steady) {
  if (steady_ != nullptr) ahead_ = adopted_ahead_ = wall_ahead_ = read_wall_ahead();
  set_offsets(ClockOffsets());
}

Timestamp Hlc::peek() const {
  Timestamp physical = Timestamp::from_micros(physical_micros());
  return std::max(physical, Timestamp(last_.load()));
}

Timestamp Hlc::now() {
  Timestamp physical = Timestamp::from_micros(physical_micros());
  for (uint64_t last = last_.load();;) {
    const uint64_t next = std::max(physical.packed, last + 1);
    if (last_.compare_exchange_weak(last, next)) return Timestamp(next);
  }
}

void Hlc::forward(Timestamp t) {
  uint64_t last = last_.load();
  while (last < t.packed && !last_.compare_exchange_weak(last, t.packed)) {
  }
}

Status Hlc::update(Timestamp t) {
  if (t.packed <= last_.load()) return Status();
  int64_t ahead = static_cast<int64_t>(t.micros()) - static_cast<int64_t>(physical_micros());
  if (ahead > max_offset_micros_) {
    const auto doubt = [this] {
      if (on_doubt) on_doubt(Doubt::kFar);
    };
    if (on_store_core())
      doubt();
    else
      steady_->post(doubt);
    return failed_precondition("a timestamp is " + std::to_string(ahead) +
                               " us ahead of this node's clock, more than max_clock_offset allows");
  }
  forward(t);
  return Status();
}

int64_t Hlc::adopted_wall_micros() const {
  const auto wall = static_cast<int64_t>(clock_.wall_micros());
  if (steady_ == nullptr) return wall;
  const int64_t adopted = steady_micros() + adopted_ahead_;
  return std::abs(wall - adopted) <= max_offset_micros_ / kJumpPart ? wall : adopted;
}

int64_t Hlc::read_wall_ahead() const {
  int64_t ahead = 0;
  for (int n = 0; n < kReadsMax; ++n) {
    const int64_t before = steady_micros();
    ahead = static_cast<int64_t>(clock_.wall_micros()) - before;
    if (steady_micros() - before <= kReadMicros) break;
  }
  return ahead;
}

void Hlc::look() {
  if (steady_ == nullptr) return;
  const int64_t ahead = read_wall_ahead();
  const int64_t moved = ahead - std::exchange(wall_ahead_, ahead);
  if (std::abs(moved) > max_offset_micros_ / kJumpPart) {
    MARK("runtime: the wall clock jumps");
    follows_ = false;
    if (on_doubt) on_doubt(Doubt::kJumped);
    return;
  }
  if (follows_) {
    ahead_ += moved;
    adopted_ahead_ = ahead;
  }
  // A node alone gets no message that would show this.
  const bool is_behind_its_log = last().micros() > physical_micros() + 2 * max_offset_micros_;
  if (is_behind_its_log && on_doubt) on_doubt(Doubt::kFar);
}

Status Hlc::standing() const {
  const auto verdict = verdict_.lock();
  return verdict->clients == Clients::kAreRefused ? verdict->why : Status();
}

void Hlc::distrust(Status why, Clients clients) {
  trusted_ = false;
  on_hold_ = false;
  *verdict_.lock() = {std::move(why), clients};
}

void Hlc::hold(Status why) {
  *verdict_.lock() = {std::move(why), Clients::kWait};
  on_hold_ = true;
  trusted_ = true;
}

void Hlc::trust(int64_t offset_micros) {
  set_ahead(wall_ahead_ + offset_micros);
  adopted_ahead_ = wall_ahead_;
  follows_ = true;
  *verdict_.lock() = Verdict();
  trusted_ = true;
  on_hold_ = false;
}

void Hlc::go_by(int64_t ahead_micros) {
  follows_ = false;
  set_ahead(ahead_micros);
}

void Hlc::set_offsets(ClockOffsets offsets) {
  auto shared = std::make_shared<const ClockOffsets>(std::move(offsets));
  offsets_.lock()->swap(shared);
}

void Hlc::set_ahead(int64_t micros) {
  const int64_t step = micros - ahead_.exchange(micros);
  if (std::abs(step) <= max_offset_micros_) return;
  MARK("runtime: a clock was wrong");
  ++era_;
  if (step > 0) leapt_at = steady_micros();
}

}  // namespace quorate::runtime
