// One task at a time that runs beside its owner, who looks for the result when it suits.
#pragma once

#include <optional>

#include "runtime/contain.h"

namespace quorate::backup {

// T is a Status or a Result.
template <class T>
class Chore {
 public:
  explicit Chore(runtime::Env& env) : env_(env), scope_(*env.executor) {}

  // From start() until take().
  bool busy() const { return busy_; }
  bool done() const { return result_.has_value(); }

  void start(runtime::Task<T> task) {
    CHECK(!busy_);
    busy_ = true;
    scope_.spawn(run(runtime::contained(&env_, "a continuous backup", std::move(task))));
  }
  T take() {
    CHECK(done());
    busy_ = false;
    return *std::exchange(result_, std::nullopt);
  }

 private:
  runtime::Task<void> run(runtime::Task<T> task) {
    T result = co_await task;
    result_.emplace(std::move(result));
  }

  runtime::Env& env_;
  bool busy_ = false;
  std::optional<T> result_;
  runtime::TaskScope scope_;
};

}  // namespace quorate::backup
