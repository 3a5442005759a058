// How code that only computes lets its thread go (docs/decisions/0027-long-statements.md).
//
// A loop whose length a client decides calls count_work(). Now and then that looks at the meter of
// the running statement (sql/session/slices.h), which may
//
//   pause it: other sessions of the thread run, so hold no pointer into what sessions share;
//   end it with a Refusal, if it is cancelled and inside an Interruptible scope.
//
// What cannot count, such as a call of a library, runs apart(). Without a meter all runs in place.
#pragma once

#include <absl/functional/any_invocable.h>

#include <cstdint>
#include <memory>
#include <optional>
#include <utility>

#include "base/bytes.h"
#include "base/defect.h"

namespace quorate {

// A unit of work is about a nanosecond. Estimates may be off by a factor of a hundred.
inline constexpr size_t kByteWork = 4;    // to look at a character
inline constexpr size_t kItemWork = 32;   // to read, write or compare a value
inline constexpr size_t kCallWork = 128;  // to call a function, or make a node of a tree
inline constexpr size_t kWorkPerLook = 32'768;

class WorkMeter {
 public:
  // Gives the units until the next look.
  virtual int64_t look() = 0;
  virtual void run_apart(absl::AnyInvocable<void()> work) = 0;
  virtual void discard(absl::AnyInvocable<void()> owner) = 0;

  int64_t left = kWorkPerLook;  // while it is not the thread's meter
  bool interruptible = false;

 protected:
  ~WorkMeter() = default;
};

namespace work_internal {
inline thread_local constinit WorkMeter* meter = nullptr;
inline thread_local constinit int64_t left = 0;
void look();
void append_in_steps(BytesView bytes, Bytes* out);
}  // namespace work_internal

inline void count_work(size_t units) {
  if ((work_internal::left -= static_cast<int64_t>(units)) < 0) [[unlikely]]
    work_internal::look();
}

// For sorts.
struct CountedLess {
  template <class T>
  bool operator()(const T& a, const T& b) const {
    count_work(kByteWork);
    return a < b;
  }
};

// Makes it the thread's meter. Never kept across a wait.
class Metered {
 public:
  explicit Metered(WorkMeter* meter)
      : outer_(std::exchange(work_internal::meter, meter)),
        outer_left_(std::exchange(work_internal::left, meter->left)) {}
  ~Metered() {
    std::exchange(work_internal::meter, outer_)->left =
        std::exchange(work_internal::left, outer_left_);
  }
  Metered(const Metered&) = delete;

 private:
  WorkMeter* const outer_;
  const int64_t outer_left_;
};

// Says whether count_work() may throw. Whoever allows it catches the Refusal, and nothing in
// between may need to clean up other than by destructors.
class Interruptible {
 public:
  explicit Interruptible(bool allowed = true) : meter_(work_internal::meter) {
    if (meter_ != nullptr) before_ = std::exchange(meter_->interruptible, allowed);
  }
  ~Interruptible() {
    if (meter_ != nullptr) meter_->interruptible = before_;
  }
  Interruptible(const Interruptible&) = delete;

 private:
  WorkMeter* const meter_;
  bool before_ = false;
};

// The Status or Result of `work`, or why it was interrupted.
template <class Work>
auto interruptibly(Work work) -> decltype(work()) {
  try {
    const Interruptible scope;
    return work();
  } catch (const Refusal& refusal) {
    return refusal.status();
  }
}

// The result of `work`, computed on another thread while the statement pauses. An interrupted
// statement does not wait for its end, so `work` must own all that it touches.
template <class Work>
auto apart(Work work) -> decltype(work()) {
  if (work_internal::meter == nullptr) return work();
  const auto out = std::make_shared<std::optional<decltype(work())>>();
  work_internal::meter->run_apart([out, work = std::move(work)]() mutable {
    Work own = std::move(work);  // goes before the result, which may share memory with it
    out->emplace(own());
  });
  return std::move(**out);
}

// Destroys it on another thread, and does not pause. For destructors.
template <class T>
void discard_apart(T garbage) {
  if (work_internal::meter != nullptr) work_internal::meter->discard([own = std::move(garbage)] {});
}

// More bytes than this are copied in several steps.
inline constexpr size_t kCopyStepBytes = 1u << 20;

// `*out += bytes`, counted.
inline void append_counted(BytesView bytes, Bytes* out) {
  count_work(kByteWork + bytes.size());
  if (out->size() + bytes.size() > kCopyStepBytes)
    return work_internal::append_in_steps(bytes, out);
  out->append(bytes);
}
Bytes copy_counted(BytesView bytes);

}  // namespace quorate
