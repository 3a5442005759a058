#include "runtime/hlc.h"

#include <algorithm>
#include <cstdlib>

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
  if (steady_ != nullptr) ahead_ = wall_ahead_ = wall_ahead_micros();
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

int64_t Hlc::wall_ahead_micros() const {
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
  const int64_t ahead = wall_ahead_micros();
  const int64_t moved = ahead - wall_ahead_;
  wall_ahead_ = ahead;
  if (std::abs(moved) <= max_offset_micros_ / kJumpPart) {
    if (follows_) ahead_ = ahead;
    return;
  }
  MARK("runtime: the wall clock jumps");
  follows_ = false;
  if (on_doubt) on_doubt(Doubt::kJumped);
}

void Hlc::distrust(Status why) {
  trusted_ = false;
  *standing_.lock() = std::move(why);
}

void Hlc::trust() {
  wall_ahead_ = wall_ahead_micros();
  set_ahead(wall_ahead_);
  follows_ = true;
  trusted_ = true;
  *standing_.lock() = Status();
}

void Hlc::go_by(int64_t ahead_micros) {
  follows_ = false;
  if (std::abs(ahead_micros - ahead_) > max_offset_micros_) set_ahead(ahead_micros);
}

void Hlc::set_ahead(int64_t micros) {
  if (std::abs(micros - ahead_.exchange(micros)) > max_offset_micros_) {
    MARK("runtime: a clock was wrong");
    ++era_;
  }
}

}  // namespace quorate::runtime
