// Session reactors of a simulated node. The seed decides when sessions move, when the store lock is
// refused and when a reactor loses its processor for a while. They die with the node's executor,
// but run on while it is paused, as threads may.
#pragma once

#include <memory>
#include <vector>

#include "runtime/cores.h"
#include "runtime/sim/sim_executor.h"

namespace quorate::runtime {

class SimCores final : public Cores, private StoreLock {
 public:
  // `env` is a SimNodeEnv's.
  SimCores(Env& env, uint32_t limit, Random random);
  ~SimCores() override;

  uint32_t limit() const override { return limit_; }
  Result<Core> start() override;
  void stop(CoreId core, Callback last) override;
  StoreLock& store_lock() override { return *this; }
  Task<Spread> next_spread(std::function<ClientLoad()> load) override;

 private:
  struct Simulated;
  bool enter(Patience) override { return !random_.chance(refusal_chance_); }
  void leave() override {}

  Env& env_;
  SimExecutor& store_;
  const uint32_t limit_;
  Random random_;
  double refusal_chance_ = 0;
  std::vector<std::unique_ptr<Simulated>> cores_;
};

}  // namespace quorate::runtime
