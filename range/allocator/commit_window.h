// The sampled commits of all nodes in the last half minute.
#pragma once

#include <deque>

#include "range/allocator/options.h"
#include "range/wire/commit_sample.h"

namespace quorate::range {

class CommitWindow {
 public:
  static constexpr int kRounds = 15;
  // Conclusions from fewer rounds would be taken back.
  static constexpr int kRoundsToLearn = 10;
  static constexpr size_t kEntriesMax = 8'192;

  struct Entry {
    SampledCommit commit;
    NodeId gateway;
    double weight = 0;
    runtime::Duration taken{};  // since the window was made
  };

  explicit CommitWindow(const PlacementOptions& options) : options_(options) {}

  void add(CommitSample sample, NodeId gateway);
  void age(runtime::Duration elapsed);

  const std::deque<Entry>& entries() const { return entries_; }  // the oldest first
  // Of commits a second, for the sum of some entries' weights.
  double rate(double weight) const;
  // Whether so many commits are worth placing ranges for: 100 a second, or fewer on small nodes.
  bool is_frequent(double weight) const;
  // True until it has seen enough rounds.
  bool is_young() const;

 private:
  const PlacementOptions& options_;
  runtime::Duration now_{};
  std::deque<Entry> entries_;
};

}  // namespace quorate::range
