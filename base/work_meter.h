// Lets a long computation yield its thread and notice that it was cancelled
// (docs/decisions/0027-long-statements.md).
//
// Any loop whose length depends on a client's input calls count_work(). From time to time, that
// call checks the running statement's meter (sql/session/slices.h), which may do one of two things:
//
//   - Pause the statement. Other sessions of the thread then run, so the caller must not hold a
//     pointer into state that sessions share.
//   - Throw a Refusal, if the statement was cancelled or is refused memory, and is inside an
//     Interruptible scope.
//
// Code that cannot count its work, such as a library call, runs on another thread through apart().
// If the thread has no meter, everything runs directly and without pauses.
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
  // Checks whether to pause or cancel. Returns the units of work until the next check.
  virtual int64_t look() = 0;
  virtual void run_apart(absl::AnyInvocable<void()> work) = 0;
  virtual void discard(absl::AnyInvocable<void()> owner) = 0;
  // Pauses the statement until it may allocate `bytes` more, if it can pause and has to.
  virtual void await_memory(size_t /*bytes*/) {}

  int64_t left = kWorkPerLook;  // saved here while another meter is installed
  bool interruptible = false;

 protected:
  ~WorkMeter() = default;
};

namespace work_internal {
inline thread_local constinit WorkMeter* meter = nullptr;
inline thread_local constinit int64_t left = 0;
void look();
void await_memory(size_t bytes);
void append_in_steps(BytesView bytes, Bytes* out);
}  // namespace work_internal

inline void count_work(size_t units) {
  if ((work_internal::left -= static_cast<int64_t>(units)) < 0) [[unlikely]]
    work_internal::look();
}

// A comparator that counts its work, for sorting.
struct CountedLess {
  template <class T>
  bool operator()(const T& a, const T& b) const {
    count_work(kByteWork);
    return a < b;
  }
};

// Installs a meter for the thread during a scope. The scope must not span a co_await.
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

// Sets whether count_work() may throw during a scope. Code that allows it must catch the Refusal,
// and all code in between must clean up through destructors alone.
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

// Runs `work` in an Interruptible scope. Returns its result, or the reason why it was interrupted.
template <class Work>
auto interruptibly(Work work) -> decltype(work()) {
  try {
    const Interruptible scope;
    return work();
  } catch (const Refusal& refusal) {
    return refusal.status();
  }
}

// Runs `work` on another thread while the statement pauses, and returns its result. An interrupted
// statement does not wait for `work` to finish, so `work` must own all data that it touches.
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

// Destroys `garbage` on another thread. It never pauses, so destructors may call it.
template <class T>
void discard_apart(T garbage) {
  if (work_internal::meter != nullptr) work_internal::meter->discard([own = std::move(garbage)] {});
}

// More bytes than this are copied in several steps.
inline constexpr size_t kCopyStepBytes = 1u << 20;

// Appends `bytes` to `*out`, and counts the work.
inline void append_counted(BytesView bytes, Bytes* out) {
  count_work(kByteWork + bytes.size());
  if (out->size() + bytes.size() > kCopyStepBytes)
    return work_internal::append_in_steps(bytes, out);
  out->append(bytes);
}
Bytes copy_counted(BytesView bytes);

}  // namespace quorate
