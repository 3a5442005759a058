#include "check/workload.h"

#include "runtime/sync.h"

namespace quorate::check {

using runtime::Random;
using runtime::Task;

Workload::Workload(Random& random) {
  if (random.chance(0.5)) return;
  think_chance_ = 0.02 + 0.01 * static_cast<double>(random.below(40));
  think_most_ = std::chrono::milliseconds(10 << random.below(8));
}

Task<void> Workload::think(runtime::Env& env, Random* random) {
  if (!random->chance(think_chance_)) co_return;
  const runtime::Duration pause(random->between(0, think_most_.count()));
  (void)co_await runtime::sleep_for(*env.executor, pause);
}

void Workload::count(runtime::Env& env, const Status& outcome, std::string_view what,
                     uint64_t number) {
  if (outcome.ok()) {
    ++counts_.committed;
    return;
  }
  ++(outcome.code() == StatusCode::kAmbiguous ? counts_.unknown : counts_.failed);
  env.log.info("{} {} fails: {}", what, number, outcome.to_string());
}

}  // namespace quorate::check
