#include "runtime/sim/sim_cores.h"

#include <fmt/format.h>

#include "runtime/sim/sim_temporary.h"
#include "runtime/sync.h"

namespace quorate::runtime {

struct SimCores::Simulated {
  Simulated(SimCores& cores, CoreId core)
      : executor(cores.store_.world(), fmt::format("{}/{}", cores.store_.name(), core), core),
        env(cores.env_),
        files_env(cores.env_),
        files(files_env) {
    env.executor = files_env.executor = &executor;
    env.metrics = &env.metrics->add_part();
    env.network = nullptr;
    env.disk = nullptr;
  }
  SimExecutor executor;
  Env env, files_env;
  SimTemporarySpace files;
};

SimCores::SimCores(Env& env, uint32_t limit, Random random)
    : env_(env), store_(static_cast<SimExecutor&>(*env.executor)), limit_(limit), random_(random) {
  store_.on_death = [this] {
    for (const auto& core : cores_) core->executor.die();
  };
}

SimCores::~SimCores() { store_.on_death = nullptr; }

Result<Cores::Core> SimCores::start() {
  CHECK(cores_.size() < limit_);
  cores_.push_back(std::make_unique<Simulated>(*this, static_cast<CoreId>(cores_.size() + 1)));
  return Core{&cores_.back()->env, &cores_.back()->files};
}

void SimCores::stop(CoreId core, Callback last) {
  cores_[core - 1]->executor.die();
  const RunningOn running(core);
  last();
}

Task<Spread> SimCores::next_spread(std::function<ClientLoad()>) {
  for (uint64_t n = cores_.empty() ? 0 : 1 + random_.below(8); n > 0; --n) {
    const Duration pause = std::chrono::milliseconds(random_.below(500));
    (void)co_await sleep_for(store_, pause);
    const Duration preempted = std::chrono::microseconds(random_.below(20'000));
    cores_[random_.below(cores_.size())]->executor.hold_until(store_.now() + preempted);
  }
  refusal_chance_ = random_.chance(0.2) ? random_.uniform() : 0.03;
  Spread spread;
  spread.reactors = random_.chance(0.6) ? limit_ : static_cast<uint32_t>(random_.below(limit_));
  spread.shuffle = random_.chance(0.15);
  co_return spread;
}

}  // namespace quorate::runtime
