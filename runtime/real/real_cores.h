// Session reactors as threads, each started when it is first needed, and the measuring on which
// runtime/real/placement.h decides.
#pragma once

#include <memory>
#include <optional>
#include <vector>

#include "runtime/cores.h"
#include "runtime/real/helper_pool.h"
#include "runtime/real/placement.h"
#include "runtime/real/real_env.h"
#include "runtime/real/thread_load.h"

namespace quorate::runtime {

class RealCores final : public Cores {
 public:
  RealCores(Env& env, Reactor& store, HelperPool& helpers, HelperPool& background,
            RealEnvOptions options);
  ~RealCores() override;

  uint32_t limit() const override { return options_.cores; }
  Result<Core> start() override;
  void stop(CoreId core, Callback last) override;
  StoreLock& store_lock() override { return store_.lock(); }
  Task<Spread> next_spread(std::function<ClientLoad()> load) override;

 private:
  struct Thread;
  // Totals; times in seconds.
  struct Reading {
    Instant at;
    ClientLoad load;
    double store = 0, sessions = 0, waited = 0;
    double process = 0;  // the processor time of all its threads
  };
  Reading read(ClientLoad load) const;
  Task<Placement::Window> measure(const std::function<ClientLoad()>* load);

  Env& env_;
  Reactor& store_;
  HelperPool &helpers_, &background_;
  const RealEnvOptions options_;
  const std::vector<int> cpus_;  // see Spread
  const std::vector<int> allowed_cpus_;
  const uint32_t quota_;  // of cores
  Placement placement_;
  bool was_busy_ = false;                 // in the last window
  std::optional<ThreadLoad> store_load_;  // made on the store's thread
  std::vector<std::unique_ptr<Thread>> threads_;
};

}  // namespace quorate::runtime
