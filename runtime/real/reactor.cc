#include "runtime/real/reactor.h"

#include <absl/cleanup/cleanup.h>

#include <algorithm>
#include <boost/asio/io_context.hpp>
#include <thread>

#include "base/check.h"
#include "base/work_meter.h"
#include "runtime/real/allocations.h"

namespace quorate::runtime {
namespace {

// The reactor of this thread while it keeps readers out of an open lock.
thread_local Reactor* excluding = nullptr;

// A number for this thread; its address is unique while the thread lives.
uint64_t this_thread_mark() {
  static thread_local char mark;
  return reinterpret_cast<uintptr_t>(&mark);
}

}  // namespace

Reactor::Reactor(Metrics& metrics, Logger log, ReactorOptions options)
    : log_(std::move(log)),
      options_(options),
      wakes_(metrics.counter("quorate_reactor_wakes_total", "Wakeups of event loops")),
      steps_(metrics.counter("quorate_reactor_steps_total",
                             "Event loop steps (ready tasks and timers)")),
      stalls_(metrics.counter("quorate_reactor_stalls_total", "Steps that took over 1 ms")),
      remote_posts_(metrics.counter("quorate_reactor_hops_total", "Tasks posted by other threads")),
      allocations_(metrics.counter("quorate_reactor_allocations_total",
                                   "Memory allocations on event loop threads")),
      long_steps_(metrics.counter("quorate_reactor_blocked_milliseconds_total",
                                  "CPU time of steps that held a thread for over 100 ms")),
      // Other threads may post to it; its sockets take no locks.
      context_(std::make_unique<boost::asio::io_context>(BOOST_ASIO_CONCURRENCY_HINT_UNSAFE_IO)),
      poller_(options.portable_poller ? make_portable_poller(*context_)
                                      : make_standing_poller(*context_)) {
  owner_ = this_thread_mark();
  if (!options.measures_lock) return;
  constexpr uint32_t kHoldsPerSample = 8;
  lock_meter_.emplace(metrics.counter("quorate_store_lock_microseconds_total",
                                      "CPU time for which the storage thread kept readers out"),
                      kHoldsPerSample);
}

Reactor::~Reactor() = default;

Instant Reactor::now() const { return {std::chrono::steady_clock::now().time_since_epoch()}; }

bool Reactor::owned_by_caller() const {
  return owner_.load(std::memory_order_relaxed) == this_thread_mark();
}

void Reactor::post(Callback work) {
  if (owned_by_caller()) {
    ready_.push_back({{}, std::move(work)});
    return;
  }
  {
    std::lock_guard lock(mutex_);
    remote_.push_back(std::move(work));
    has_remote_.store(true, std::memory_order_seq_cst);
  }
  remote_posts_.add();
  wake_outside_lock([this] { wake(); });
}

void Reactor::wake_outside_lock(Callback wake) {
  if (excluding == nullptr) return wake();
  excluding->wakes_due_.push_back(std::move(wake));
}

void Reactor::run_wakes() {
  for (Callback& wake : wakes_due_) wake();
  wakes_due_.clear();
}

void Reactor::hold() {
  if (holds_) return;
  keep_readers_out();
  holds_ = true;
  excluding = this;
  set_closed_gate(this);
}

void Reactor::let_go() {
  excluding = nullptr;
  set_closed_gate(nullptr);
  if (!lock_.is_open()) {
    if (lock_meter_) lock_meter_->end();
    return;
  }
  holds_ = false;
  let_readers_in();
}

void Reactor::keep_readers_out() {
  lock_.lock();
  if (lock_meter_) lock_meter_->begin();
}

void Reactor::let_readers_in() {
  if (lock_meter_) lock_meter_->end();
  lock_.unlock();
}

// The sleeper sets sleeping_ and then looks at has_remote_ and stopping_; we set those and then
// look at sleeping_. One of the two sees the other. Only the first waker pays for the system call.
void Reactor::wake() {
  if (!sleeping_.exchange(false, std::memory_order_seq_cst)) return;
  poller_->interrupt();
}

void Reactor::stop() {
  stopping_.store(true, std::memory_order_seq_cst);
  wake();
}

void Reactor::resume_soon(std::coroutine_handle<> handle) {
  DCHECK(owned_by_caller());
  ready_.push_back({handle, {}});
}

void Reactor::forget(std::coroutine_handle<> handle) {
  for (size_t i = running_at_; i < running_.size(); ++i) {
    if (running_[i].handle == handle) running_[i].handle = nullptr;
  }
  for (Step& step : ready_) {
    if (step.handle == handle) step.handle = nullptr;
  }
}

TimerId Reactor::schedule_at(Instant when, Callback work) {
  DCHECK(owned_by_caller());
  TimerId id = next_timer_++;
  heap_.push_back({when, id});
  std::push_heap(heap_.begin(), heap_.end());
  timers_.emplace(id, std::move(work));
  return id;
}

// A cancelled timer stays in the heap until its time; when those are the most, they are cleared.
void Reactor::cancel_timer(TimerId id) {
  auto found = timers_.find(id);
  if (found == timers_.end()) return;
  Callback dropped = std::move(found->second);
  timers_.erase(found);
  if (heap_.size() > 1'000 && heap_.size() > 2 * timers_.size()) {
    std::erase_if(heap_, [this](const HeapEntry& e) { return !timers_.contains(e.id); });
    std::make_heap(heap_.begin(), heap_.end());
  }
}

Task<Status> Reactor::next_turn(CancelToken token) {
  CO_RETURN_IF_ERROR(co_await turn_of_long_work_.acquire(1, token));
  const absl::Cleanup leave = [this] { turn_of_long_work_.release(1); };
  co_await yield(*this);
  co_return Status();
}

Status Reactor::compute(Callback work, Callback done) {
  return computers_.submit([this, work = std::move(work), done = std::move(done)]() mutable {
    std::exchange(work, nullptr)();
    charge_thread();
    post(std::move(done));
  });
}

Duration Reactor::charge_thread() const {
  return cpu_limit() != nullptr ? cpu_limit()->charge_thread(now()) : Duration::zero();
}

void Reactor::adopt() {
  owner_.store(this_thread_mark());
  allocations_counted_ = allocations_of_thread();
  cpu_read_ = cpu_time_of_thread();
}

void Reactor::run() {
  adopt();
  since_ = now();
  while (!stopping_.load(std::memory_order_acquire)) {
    turn();
    if (options_.cpu_limit != nullptr) std::this_thread::sleep_for(charge_thread());
    if (ready_.empty()) {
      wait_for_work();
    } else {
      poll(Duration::zero());
    }
  }
  // What the last steps sent still leaves.
  if (turn_end_) turn_end_();
  lock_.set_open(false);
  hold();
  let_go();
  run_wakes();
  stopping_ = false;
}

void Reactor::turn() {
  if (has_remote_.load(std::memory_order_acquire)) take_remote();
  run_timers();
  run_wakes();
  run_steps();
  if (turn_end_) turn_end_();
  const uint64_t allocations = allocations_of_thread();
  if (allocations != allocations_counted_) {
    allocations_.add(allocations - allocations_counted_);
    allocations_counted_ = allocations;
  }
}

void Reactor::wait_for_work() {
  if (options_.spin.count() > 0) {
    Instant until = now() + options_.spin;
    do {
      if (poll(Duration::zero()) || !ready_.empty() || has_remote_.load(std::memory_order_relaxed))
        return;
    } while (now() < until);
  }
  Duration timeout = until_next_timer();
  sleeping_.store(true, std::memory_order_seq_cst);
  if (has_remote_.load(std::memory_order_seq_cst) || stopping_.load(std::memory_order_seq_cst)) {
    timeout = Duration::zero();
  }
  poll(timeout);
  if (timeout.count() != 0) wakes_.add();
}

Duration Reactor::until_next_timer() {
  while (!heap_.empty() && !timers_.contains(heap_.front().id)) {
    std::pop_heap(heap_.begin(), heap_.end());
    heap_.pop_back();
  }
  if (heap_.empty()) return kSleepMax;
  return std::clamp(heap_.front().when - now(), Duration::zero(), kSleepMax);
}

bool Reactor::poll(Duration timeout) {
  poller_->wait(timeout);
  sleeping_.store(false, std::memory_order_relaxed);
  since_ = now();
  if (!poller_->has_events()) return false;
  hold();
  poller_->dispatch();
  let_go();
  check_stall("input from sockets");
  return true;
}

void Reactor::take_remote() {
  {
    std::lock_guard lock(mutex_);
    taken_.swap(remote_);
    has_remote_.store(false, std::memory_order_relaxed);
  }
  for (Callback& work : taken_) ready_.push_back({{}, std::move(work)});
  taken_.clear();
}

void Reactor::run_timers() {
  const Instant due = since_;
  while (!heap_.empty() && heap_.front().when <= due) {
    TimerId id = heap_.front().id;
    std::pop_heap(heap_.begin(), heap_.end());
    heap_.pop_back();
    auto found = timers_.find(id);
    if (found == timers_.end()) continue;
    Callback work = std::move(found->second);
    timers_.erase(found);
    hold();
    work();
    work = nullptr;
    let_go();
    steps_.add();
    check_stall("a timer");
  }
}

void Reactor::run_steps() {
  size_t steps = 0;
  const Instant end = since_ + kTurnMax;
  while (!ready_.empty() && steps < kStepsPerTurnMax && since_ < end &&
         !stopping_.load(std::memory_order_acquire)) {
    running_.swap(ready_);
    for (running_at_ = 0; running_at_ < running_.size();) {
      Step step = std::move(running_[running_at_++]);
      hold();
      if (step.handle) {
        step.handle.resume();
      } else if (step.work) {
        step.work();
        step.work = nullptr;
      }
      let_go();
      ++steps;
      check_stall("a step");
    }
    running_.clear();
    running_at_ = 0;
    run_wakes();
  }
  steps_.add(steps);
}

void Reactor::check_stall(const char* what) {
  const Instant end = now();
  const Duration took = end - std::exchange(since_, end);
  Duration computed{0};
  if (end - cpu_read_at_ >= kCpuReadInterval) {
    const Duration before = std::exchange(cpu_read_, cpu_time_of_thread());
    computed = std::min(took, cpu_read_ - before);
    cpu_read_at_ = end;
  }
  if (took < options_.stall_counted) return;
  stalls_.add();
  if (took < options_.stall_logged) return;
  const int64_t computed_ms = computed.count() / 1'000'000;
  if (computed >= options_.stall_logged) long_steps_.add(static_cast<uint64_t>(computed_ms));
  // On a starved machine nearly every step is one.
  constexpr Duration kWarningInterval = std::chrono::seconds(10);
  if (end < next_stall_warning_) {
    ++stalls_unlogged_;
    return;
  }
  next_stall_warning_ = end + kWarningInterval;
  const uint64_t unlogged = std::exchange(stalls_unlogged_, 0);
  log_.warning(
      "{} blocked the reactor for {} ms ({} ms of processor time){}", what,
      took.count() / 1'000'000, computed_ms,
      unlogged == 0 ? "" : fmt::format("; {} more stalls since the last warning", unlogged));
}

}  // namespace quorate::runtime
