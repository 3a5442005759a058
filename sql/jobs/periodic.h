// Work that every node repeats in the background.
#pragma once

#include <functional>
#include <string>

#include "base/status.h"
#include "runtime/env.h"
#include "runtime/task.h"

namespace quorate::sql {

struct PeriodicWork {
  std::string name;             // for the log: "removing dropped tables"
  runtime::Duration interval;   // from the end of one round to the next
  runtime::Duration jitter{0};  // at most this much longer, so that nodes don't meet
  bool at_once = false;         // the first round does not wait
  bool until_done = false;      // the first round that succeeds is the last
  std::function<runtime::Task<Status>()> round;
};

// Runs until its task is destroyed. A round that fails or meets a defect is logged and counted in
// quorate_background_failures_total, and the next one tries again.
runtime::Task<void> run_periodically(runtime::Env* env, PeriodicWork work);

}  // namespace quorate::sql
