#include "range/concurrency/recent_commits.h"

#include <algorithm>

#include "base/mark.h"

namespace quorate::range {

constexpr size_t kReusedKeyBytesMax = 64;

void RecentCommits::add(BytesView key, Timestamp ts, ColumnSet changed, const TxnId& txn,
                        NodeId coordinator) {
  Bytes copy;
  if (entries_.size() >= size_max_) {
    MARK("range: recent commits are forgotten");
    complete_from_.forward(entries_.front().ts);
    if (entries_.front().key.capacity() <= kReusedKeyBytesMax)
      copy = std::move(entries_.front().key);
    entries_.pop_front();
  }
  Timestamp greatest = ts;
  if (!entries_.empty()) greatest.forward(entries_.back().greatest);
  entries_.push_back({ts, greatest, changed, txn, coordinator, std::move(copy.assign(key))});
}

std::pair<TxnId, NodeId> RecentCommits::last_writer(BytesView key, ColumnSet columns,
                                                    const TxnHeader& reader) const {
  for (auto e = entries_.rbegin(); e != entries_.rend() && e->greatest > reader.began; ++e) {
    if (e->ts > reader.began && (e->changed & columns) != 0 && e->key == key && e->txn != reader.id)
      return {e->txn, e->coordinator};
  }
  return {};
}

void RecentCommits::add_unlisted(Timestamp ts) {
  forget_below(ts);
  for (auto e = entries_.rbegin(); e != entries_.rend() && e->greatest >= ts; ++e) {
    if (e->ts == ts) e->txn = TxnId();
  }
}

// An entry's `greatest` stays an upper bound.
RecentCommits RecentCommits::split_off(BytesView at) {
  RecentCommits right(complete_from_, size_max_);
  const auto moves = [at](const Entry& e) { return BytesView(e.key) >= at; };
  std::ranges::copy_if(entries_, std::back_inserter(right.entries_), moves);
  std::erase_if(entries_, moves);
  return right;
}

void RecentCommits::disown(const TxnId& txn) {
  for (Entry& e : entries_) {
    if (e.txn == txn) e.txn = TxnId();
  }
}

bool RecentCommits::replaced(BytesView key, Timestamp from) const {
  for (auto e = entries_.rbegin(); e != entries_.rend() && e->greatest > from; ++e) {
    if (e->ts > from && e->changed == kAllColumns && e->key == key) return true;
  }
  return false;
}

bool RecentCommits::wrote(const TxnId& txn, BytesView key, Timestamp ts) const {
  for (auto e = entries_.rbegin(); e != entries_.rend() && e->greatest >= ts; ++e) {
    if (e->ts == ts && e->key == key) return txn && e->txn == txn;
  }
  return false;
}

}  // namespace quorate::range
