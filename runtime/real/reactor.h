// The real executor: one thread's loop over a Boost.Asio io_context of its own.
//
// A turn is: what the sockets have, what other threads posted, timers that are due, then ready work
// in the order it was handed in, until there is none or a bound is reached, of steps or of time;
// then the turn-end hook, in which the network sends what the turn gathered. Only then may the
// thread sleep.
//
// Asio waits and wakes; the ready queue and the timers are ours (docs/decisions/0005-asio.md).
//
// Made on any thread, which owns it until another adopts or runs it: only the owner uses it. post()
// and stop() may be called from any thread at any time, but not while the reactor changes hands.
#pragma once

#include <absl/container/flat_hash_map.h>

#include <atomic>
#include <mutex>
#include <optional>
#include <vector>

#include "base/log.h"
#include "base/metrics.h"
#include "runtime/beside_readers.h"
#include "runtime/executor.h"
#include "runtime/long_work.h"
#include "runtime/real/compute_pool.h"
#include "runtime/real/cpu_limit.h"
#include "runtime/real/hold_meter.h"
#include "runtime/real/poller.h"
#include "runtime/real/reader_lock.h"
#include "runtime/sync.h"

namespace quorate::runtime {

struct ReactorOptions {
  // A step that holds the reactor for longer counts as a stall, or is told in the log.
  Duration stall_counted = std::chrono::milliseconds(1);
  Duration stall_logged = std::chrono::milliseconds(100);
  // How long to poll before sleeping. Waking an idle core costs 30 us, but a spinning thread takes
  // the core from others: 0 unless a measurement says otherwise.
  Duration spin{0};
  bool portable_poller = false;   // also where the faster one exists: for tests
  CpuLimit* cpu_limit = nullptr;  // outlives the reactor
  bool measures_lock = false;     // counts the time for which it keeps readers out
};

class Reactor : public Executor, public LongWork, private ReaderGate {
 public:
  Reactor(Metrics& metrics, Logger log, ReactorOptions options = {});
  ~Reactor() override;
  Reactor(const Reactor&) = delete;

  void post(Callback work) override;
  void resume_soon(std::coroutine_handle<> handle) override;
  void forget(std::coroutine_handle<> handle) override;
  TimerId schedule_at(Instant when, Callback work) override;
  void cancel_timer(TimerId id) override;
  Instant now() const override;
  Task<Status> next_turn(CancelToken token) override;
  Status compute(Callback work, Callback done) override;

  void adopt();  // the calling thread becomes the owner, before run()
  void run();    // until stop(); adopts
  void stop();   // from any thread

  CpuLimit* cpu_limit() const { return options_.cpu_limit; }
  // For any thread that has worked for this reactor. Returns the pause that is due.
  Duration charge_thread() const;

  std::unique_ptr<IoWatch> watch(int fd, IoHandler* handler) { return poller_->watch(fd, handler); }
  // Its handlers run on this reactor between two turns. They should only wake a waiter.
  boost::asio::io_context& context() { return *context_; }
  // Runs at the end of each turn. One only.
  void at_turn_end(Callback hook) { turn_end_ = std::move(hook); }

  // Held during steps, timers and IoHandlers, and outside of run(). While it is open, others may
  // read this reactor's state in between: so Asio's handlers and the turn-end hook must not change
  // what they read.
  ReaderLock& lock() { return lock_; }
  // Wakes another thread now, or after the present steps where the caller keeps readers out.
  static void wake_outside_lock(Callback wake);

 private:
  struct Step {
    std::coroutine_handle<> handle;  // or
    Callback work;                   // or neither: forgotten
  };
  struct HeapEntry {
    Instant when;
    TimerId id;
    bool operator<(const HeapEntry& o) const {  // the earliest is the heap's greatest
      return when != o.when ? when > o.when : id > o.id;
    }
  };
  static constexpr size_t kStepsPerTurnMax = 1'000;
  // Of time too: who yields a thousand times after a millisecond each would keep sockets, syncs and
  // timers waiting for a second. Longer than a busy turn of short steps, which is sent as a whole.
  static constexpr Duration kTurnMax = std::chrono::milliseconds(2);
  static constexpr Duration kSleepMax = std::chrono::minutes(1);
  // A step's processor time is known to within this much.
  static constexpr Duration kCpuReadInterval = std::chrono::milliseconds(10);

  bool owned_by_caller() const;
  void turn();
  bool poll(Duration timeout);  // whether a socket had something
  void wait_for_work();
  Duration until_next_timer();
  void take_remote();
  void run_timers();
  void run_steps();
  void check_stall(const char* what);
  void wake();
  void hold();
  void let_go();
  void let_readers_in() override;
  void keep_readers_out() override;
  void run_wakes();

  Logger log_;
  const ReactorOptions options_;
  Counter &wakes_, &steps_, &stalls_, &remote_posts_, &allocations_, &long_steps_;
  Instant since_;  // the end of the last poll, timer or step: the clock is read once between two
  Instant cpu_read_at_;
  Duration cpu_read_{0};  // of this thread
  uint64_t allocations_counted_ = 0;
  Instant next_stall_warning_;
  uint64_t stalls_unlogged_ = 0;  // since the last warning

  const std::unique_ptr<boost::asio::io_context> context_;
  const std::unique_ptr<Poller> poller_;

  std::vector<Step> ready_, running_;
  size_t running_at_ = 0;
  std::vector<HeapEntry> heap_;
  absl::flat_hash_map<TimerId, Callback> timers_;
  TimerId next_timer_ = 1;
  Callback turn_end_;
  bool holds_ = true;
  std::optional<HoldMeter> lock_meter_;
  std::vector<Callback> wakes_due_, taken_;
  Semaphore turn_of_long_work_{*this, 1};

  // The only state that other threads touch.
  ReaderLock lock_;
  std::atomic<uint64_t> owner_{0};
  std::atomic<bool> stopping_{false};
  std::atomic<bool> sleeping_{false};
  std::atomic<bool> has_remote_{false};
  std::mutex mutex_;
  std::vector<Callback> remote_;  // under mutex_
  ComputePool computers_;         // the last: its threads post
};

}  // namespace quorate::runtime
