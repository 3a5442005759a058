#include "sql/context/awaited_calls.h"

namespace quorate::sql {

using runtime::Task;

Result<Datum> AwaitedCalls::call(Key key, Work work) {
  if (is_recorded(key)) return results_[next_++].second;
  want(key, std::move(work));
  return Status(StatusCode::kUnavailable, sqlstate::kFeatureNotSupported,
                "a function that waits is not supported yet in this part of a query")
      .with_hint("Call it in a select list.");
}

void AwaitedCalls::want(Key key, Work work) {
  results_.resize(std::exchange(next_, 0));
  wanted_.emplace(key, std::move(work));
}

Datum AwaitedCalls::take() {
  Datum result = std::move(results_.back().second);
  clear();
  return result;
}

Task<Status> AwaitedCalls::finish() {
  CO_RETURN_IF_ERROR(refusal_);
  next_ = 0;
  if (!wanted_) co_return internal_error("nothing is missing");
  const Key key = wanted_->first;
  Work work = std::move(wanted_->second);
  wanted_.reset();
  CO_ASSIGN_OR_RETURN(Datum result, co_await work);
  results_.emplace_back(key, std::move(result));
  co_return Status();
}

}  // namespace quorate::sql
