// Keeps a node's clock offsets (base/clock_offsets.h) in the file `clock-offsets`, which exists only
// after the first change. On the node's executor.
#pragma once

#include "runtime/env.h"
#include "runtime/hlc.h"
#include "runtime/sync.h"

namespace quorate::range {

class ClockOffsetsFile {
 public:
  ClockOffsetsFile(runtime::Env& env, runtime::Hlc& clock)
      : env_(env), clock_(clock), writing_(*env.executor, 1) {}

  runtime::Task<Status> load();
  // Writes the clock's offsets if they have changed. False if that has failed, which is logged.
  runtime::Task<bool> save();
  runtime::Task<void> save_until_done();

 private:
  runtime::Env& env_;
  runtime::Hlc& clock_;
  runtime::Semaphore writing_;
  uint64_t saved_ = 0;  // a digest
  bool has_failed_ = false;
};

}  // namespace quorate::range
