// Where a defect ends that a statement, or a background job above txn/, has met (base/defect.h).
#pragma once

#include <string>
#include <string_view>

#include "base/status.h"
#include "runtime/env.h"
#include "runtime/task.h"

namespace quorate::runtime {

// The metric that counts defects; whoever may contain one makes sure that it is there from the
// start.
Counter& defect_counter(Env& env);

// For a catch clause: logs the present exception with its place, its stack and what was worked on,
// counts it, and gives the error to tell, XX000. A Refusal or a lack of memory is no defect, and keeps
// its SQLSTATE.
Status contain(Env& env, std::string_view work);

// A background job of a Status or Result: one that meets a defect has failed, and whoever runs it
// tries again later.
template <class T>
Task<T> contained(Env* env, std::string work, Task<T> job) {
  try {
    co_return co_await job;
  } catch (...) {
    co_return contain(*env, work);
  }
}

}  // namespace quorate::runtime
