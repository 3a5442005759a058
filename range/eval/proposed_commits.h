// The commits of a range that have released their locks early: they are in the leader's log, and
// their rows are still latched (docs/decisions/0011-early-lock-release.md). Bounded by the batches in
// flight.
#pragma once

#include <memory>
#include <optional>
#include <vector>

#include "range/api.h"
#include "storage/engine.h"

namespace quorate::range {

class ProposedCommits {
 public:
  // `batch` is one commit, whose versions have the timestamp `ts`.
  void add(std::shared_ptr<const BatchRequest> batch, Timestamp ts);
  void remove(const BatchRequest& batch);
  // Replaces `*version`, the newest one in storage, if a commit has a later one. True if so. The value
  // points into that commit.
  bool overlay(BytesView key, std::optional<storage::Version>* version) const;

 private:
  struct Commit {
    std::shared_ptr<const BatchRequest> batch;
    Timestamp ts;
  };
  std::vector<Commit> commits_;  // in log order
};

}  // namespace quorate::range
