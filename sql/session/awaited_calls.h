// Function calls that wait for the cluster and must take effect once.
//
// An expression can't wait: its call fails with kUnavailable, the executor awaits the work, and the
// whole expression is evaluated again. The calls that have been made then get their recorded
// results.
#pragma once

#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "values/types/type.h"

namespace quorate::sql {

class AwaitedCalls {
 public:
  struct Call {
    std::string_view function;  // static
    std::vector<int64_t> args;
    Bytes key = {};  // of a row
  };

  // The recorded result, or kUnavailable. A client sees that error where an operator can't wait.
  Result<Datum> call(std::string_view function, std::span<const Datum> integers, Bytes key = {}) {
    if (next_ < results_.size() && results_[next_].first == function)
      return results_[next_++].second;
    results_.resize(std::exchange(next_, 0));
    wanted_ = Call{function, {}, std::move(key)};
    for (const Datum& v : integers) wanted_->args.push_back(v.as_int());
    const Status refusal = unimplemented(std::string(function) + "() in this part of a query");
    return Status(StatusCode::kUnavailable, refusal.sqlstate(), refusal.message());
  }
  // Before each new evaluation: the call to make, if that is what the last one lacked.
  std::optional<Call> take_wanted() {
    next_ = 0;
    return std::exchange(wanted_, std::nullopt);
  }
  void record(const Call& call, Datum result) {
    results_.emplace_back(call.function, std::move(result));
  }
  // The expression has its value, or has failed.
  void clear() {
    results_.clear();
    wanted_.reset();
    next_ = 0;
  }

 private:
  std::vector<std::pair<std::string_view, Datum>> results_;
  size_t next_ = 0;
  std::optional<Call> wanted_;
};

}  // namespace quorate::sql
