#include "txn/savepoint_log.h"

#include "base/limits.h"

namespace quorate::txn {

void SavepointLog::add_lock(uint64_t sequence, KeySpan span) {
  if (locks_.size() >= limits::kTxnSavepointLogMax) flush();
  locks_.emplace_back(sequence, std::move(span));
}

void SavepointLog::add_check(uint64_t sequence, range::ReadSpan read) {
  // The next chunk of a scan. Its tests may be large.
  if (!checks_.empty() && checks_.back().first == sequence && !read.tests.empty()) {
    range::ReadSpan& last = checks_.back().second;
    if (!last.span.end.empty() && last.span.end == read.span.start && last.from == read.from &&
        last.columns == read.columns && last.stored == read.stored && last.tests == read.tests) {
      last.span.end = std::move(read.span.end);
      return;
    }
  }
  if (checks_.size() >= limits::kTxnSavepointLogMax) flush();
  checks_.emplace_back(sequence, std::move(read));
}

void SavepointLog::forget_checks_from(Timestamp from) {
  std::erase_if(checks_, [from](const auto& check) { return check.second.from >= from; });
}

std::vector<KeySpan> SavepointLog::rollback_to(uint64_t savepoint) {
  while (!checks_.empty() && checks_.back().first >= savepoint) checks_.pop_back();
  std::vector<KeySpan> spans;
  for (; !locks_.empty() && locks_.back().first >= savepoint; locks_.pop_back())
    spans.push_back(std::move(locks_.back().second));
  return spans;
}

void SavepointLog::flush() {
  for (auto& [sequence, read] : checks_) lasting_.add(std::move(read));
  checks_.clear();
  locks_.clear();
}

}  // namespace quorate::txn
