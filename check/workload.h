// A workload: clients of a cluster whose answers can be judged.
//
//   setup (once, before any fault)  ->  sessions on every node, again after each restart
//     -> stop, heal  ->  check: what the sessions saw against what is there in the end
//
// What sessions learn is kept here, outside of the nodes that die: an operation whose session died
// with its node may or may not have happened.
//
// check/sql_workload.h has the clients that speak SQL; the simulator adds clients inside its nodes.
#pragma once

#include <algorithm>
#include <memory>
#include <string>
#include <string_view>

#include "check/recorder.h"
#include "runtime/env.h"
#include "runtime/random.h"
#include "runtime/task.h"

namespace quorate::check {

class Workload {
 public:
  struct Counts {
    uint64_t committed = 0, failed = 0, unknown = 0;
  };
  // Draws how its clients pace themselves.
  explicit Workload(runtime::Random& random);
  virtual ~Workload() = default;
  virtual std::string_view name() const = 0;
  // A key at which a split hurts.
  virtual Bytes split_key(runtime::Random& random) const = 0;

  // Transactions are recorded in `log` from now on.
  void listen(Recorder* log) { log_ = log; }
  void stop() { stopped_ = true; }
  size_t sessions() const { return sessions_; }
  // Set when clocks were beyond their bound: real-time order is then not promised.
  void forgive_real_time() { real_time_ = false; }
  const Counts& counts() const { return counts_; }
  // The first thing wrong that a session saw; empty: nothing.
  const std::string& violation() const { return violation_; }

 protected:
  // Counts a session while it runs.
  class Running {
   public:
    explicit Running(Workload& workload) : sessions_(workload.sessions_) { ++sessions_; }
    Running(const Running&) = delete;
    ~Running() { --sessions_; }

   private:
    size_t& sessions_;
  };

  bool stopped() const { return stopped_; }
  void violated(std::string how) {
    if (violation_.empty()) violation_ = std::move(how);
  }
  // Failures go into the trace of `env`.
  void count(runtime::Env& env, const Status& outcome, std::string_view what, uint64_t number);
  // Between a transaction's statements a client may take its time, so that faults, lease moves and
  // other transactions come in between.
  runtime::Task<void> think(runtime::Env& env, runtime::Random* random);
  void think_at_most(runtime::Duration most) { think_most_ = std::min(think_most_, most); }
  bool real_time() const { return real_time_; }
  Recorder* log() { return log_; }  // null: nobody listens
  // A transaction of a client at `address`.
  template <class F>
  Trail trail(std::string_view address, F&& label) {
    if (log_ == nullptr) return {};
    return Trail(log_, log_->begin_transaction(log_->host(host_of(address)), label()));
  }
  static std::string host_of(std::string_view address) {
    return std::string(address.substr(0, address.rfind(':')));
  }
  Counts counts_;

 private:
  Recorder* log_ = nullptr;
  bool stopped_ = false;
  bool real_time_ = true;
  std::string violation_;
  size_t sessions_ = 0;
  double think_chance_ = 0;
  runtime::Duration think_most_{0};
};

struct WorkloadKind {
  std::string_view name;
  // Sizes and mixes are drawn from `random`.
  std::unique_ptr<Workload> (*make)(runtime::Random random);
};

template <class W>
std::unique_ptr<Workload> make_workload(runtime::Random random) {
  return std::make_unique<W>(std::move(random));
}

}  // namespace quorate::check
