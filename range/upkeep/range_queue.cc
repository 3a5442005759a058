#include "range/upkeep/range_queue.h"

#include "base/mark.h"

namespace quorate::range {

void RangeQueue::add(RangeId range) {
  Entry& entry = entries_[range];
  if (std::exchange(entry.wanted, true) || entry.running || entry.began_in == step_) return;
  ready_.push_back(range);
  start_runs();
}

void RangeQueue::next_step() {
  std::erase_if(entries_, [](const auto& e) { return !e.second.wanted && !e.second.running; });
  for (const auto& [range, entry] : entries_) {
    if (!entry.running && entry.began_in == step_) ready_.push_back(range);
  }
  MARK_IF(slots_used_ > 0, "range: upkeep of a range outlasts its step");
  ++step_;
  slots_used_ = 0;
  start_runs();
}

void RangeQueue::start_runs() {
  for (; slots_used_ < kRunsMax && !ready_.empty(); ready_.pop_front()) {
    Entry& entry = entries_.at(ready_.front());
    CHECK(entry.wanted && !entry.running);
    entry = {.wanted = false, .running = true, .began_in = step_};
    ++slots_used_;
    runs_.spawn(run(ready_.front()));
  }
}

runtime::Task<void> RangeQueue::run(RangeId range) {
  co_await work_(range);
  Entry& entry = entries_.at(range);
  entry.running = false;
  if (entry.began_in == step_) {
    --slots_used_;
  } else if (entry.wanted) {
    ready_.push_back(range);
  }
  start_runs();
}

}  // namespace quorate::range
