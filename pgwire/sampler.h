// Samples of clients' transactions, for the live page. While nobody asks for any, a transaction
// costs one relaxed load.
#pragma once

#include <atomic>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "base/shared.h"
#include "runtime/executor.h"

namespace quorate::pgwire {

struct TransactionSample {
  struct Step {
    runtime::Instant begin, end;
    std::string text, outcome;
  };
  static constexpr size_t kStepsMax = 16, kTextBytesMax = 200;

  // Beyond kStepsMax the newest step replaces the last.
  void add(Step step);

  runtime::Instant begin, end;
  std::vector<Step> steps;
  uint64_t steps_left_out = 0;
  std::string error;  // SQLSTATE and message of the last error
};

// One for a node, used from all its reactors.
class Sampler {
 public:
  bool wanted() const { return tickets_.load(std::memory_order_relaxed) > 0; }
  bool take_ticket() { return tickets_.fetch_sub(1, std::memory_order_relaxed) > 0; }
  void refill(int more, int most);
  void finish(TransactionSample sample);
  std::vector<TransactionSample> take_finished();

 private:
  std::atomic<int> tickets_{0};
  Guarded<std::vector<TransactionSample>> finished_;
};

}  // namespace quorate::pgwire
