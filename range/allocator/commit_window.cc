#include "range/allocator/commit_window.h"

namespace quorate::range {

void CommitWindow::add(CommitSample sample, NodeId gateway) {
  for (SampledCommit& commit : sample.commits) {
    if (entries_.size() == kEntriesMax) entries_.pop_front();
    entries_.push_back({std::move(commit), gateway, static_cast<double>(sample.weight), now_});
  }
}

void CommitWindow::age(runtime::Duration elapsed) {
  now_ += elapsed;
  while (!entries_.empty() && now_ - entries_.front().taken > kRounds * options_.round)
    entries_.pop_front();
}

double CommitWindow::rate(double weight) const {
  if (entries_.empty()) return 0;
  const runtime::Duration seen = std::max(now_ - entries_.front().taken, options_.round);
  return weight / std::chrono::duration<double>(seen).count();
}

bool CommitWindow::is_frequent(double weight) const {
  // Of a node's capacity, at the cost of a request each.
  constexpr double kShareOfNode = 0.005;
  return rate(weight) * std::chrono::duration<double>(options_.request_cost).count() >=
         kShareOfNode * options_.cores;
}

bool CommitWindow::is_young() const {
  return !entries_.empty() && entries_.size() < kEntriesMax &&
         now_ - entries_.front().taken < kRoundsToLearn * options_.round;
}

}  // namespace quorate::range
