// Function calls that wait for the cluster and must take effect once.
//
// Off a fiber an expression can't wait: its call fails with kUnavailable, the executor awaits the
// work, and the whole expression is evaluated again. The calls that have been made then get their
// recorded results.
#pragma once

#include <optional>
#include <utility>
#include <vector>

#include "runtime/task.h"
#include "values/types/type.h"

namespace quorate::sql {

// Tells the calls of one expression apart.
struct AwaitedKey {
  std::string_view function;  // static
  uint64_t object = 0;
  friend bool operator==(const AwaitedKey&, const AwaitedKey&) = default;
};

class AwaitedCalls {
 public:
  // Not started yet, and perhaps never. It owns its arguments.
  using Work = runtime::Task<Result<Datum>>;
  using Key = AwaitedKey;

  // The recorded result, or kUnavailable. A client sees that error where an operator can't wait.
  Result<Datum> call(Key key, Work work);
  // Whether call() would give a recorded result.
  bool is_recorded(Key key) const {
    return next_ < results_.size() && results_[next_].first == key;
  }
  // Does the work that the last evaluation lacked.
  runtime::Task<Status> finish();

  // --- for a call that waits in place: want(), finish(), then take() or refuse() ---
  void want(Key key, Work work);
  Datum take();
  // Until clear(), finish() fails so and does no work.
  void refuse(Status error) { refusal_ = std::move(error); }

  // The expression has its value, or has failed.
  void clear() {
    results_.clear();
    wanted_.reset();
    next_ = 0;
    refusal_ = Status();
  }

 private:
  std::vector<std::pair<Key, Datum>> results_;
  size_t next_ = 0;
  std::optional<std::pair<Key, Work>> wanted_;
  Status refusal_;
};

}  // namespace quorate::sql
