// Notes at a leader when each replica acknowledges a traced proposal. The slowest replicas answer
// after the client's commit, so reports are kept here and asked for later.
#pragma once

#include <deque>

#include "raft/core/raft.h"
#include "range/descriptor.h"
#include "range/trace_reports.h"
#include "runtime/executor.h"

namespace quorate::range {

class ProposalWatch {
 public:
  explicit ProposalWatch(runtime::Executor& executor) : executor_(executor) {}

  void expect(uint64_t id);
  // False: it was not expected, or was refused.
  bool proposed(uint64_t id, const raft::Proposed& entry, const RangeDescriptor& range);
  // After each input to the group. False: no answer is awaited any more.
  bool update(const raft::Raft& core, const RangeDescriptor& range);
  // Null: unknown or forgotten.
  const ProposalReport* find(uint64_t id) const;

 private:
  struct Watched {
    ProposalReport report;
    runtime::Instant began;
    size_t answers = 0;
    bool open = false;
  };
  runtime::Executor& executor_;
  std::deque<Watched> watched_;
};

}  // namespace quorate::range
