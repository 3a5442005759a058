// The last commits of a range, so that a refresh need not read again: what was written since, and
// which columns of it.
//
// Complete above complete_from(): every commit of the range above it is in here, those in flight
// included (they are added before they are proposed; one that fails stays, which only makes a
// refresh compare needlessly). Bounded; the oldest go.
#pragma once

#include <deque>

#include "base/limits.h"
#include "range/api.h"

namespace quorate::range {

class RecentCommits {
 public:
  // Nothing is known of commits at or below `complete_from`.
  explicit RecentCommits(Timestamp complete_from, size_t size_max = limits::kRecentCommitsMax)
      : size_max_(size_max), complete_from_(complete_from) {}

  void add(BytesView key, Timestamp ts, ColumnSet changed, const TxnId& txn,
           NodeId coordinator = {});
  // Commits at or below `ts` were not all added.
  void forget_below(Timestamp ts) { complete_from_.forward(ts); }
  // A commit at `ts` whose rows are too many to be added.
  void add_unlisted(Timestamp ts);
  Timestamp complete_from() const { return complete_from_; }
  // Everything that is remembered covers (from, ...].
  bool covers(Timestamp from) const { return from >= complete_from_; }
  // A key of read.span that somebody else than `txn` changed in (read.from, to] in a column that
  // was used, and of which `counts(key)` says that it matters; nullptr: none. The same key may come
  // more than once.
  template <class Counts>
  const Bytes* conflict(const ReadSpan& read, Timestamp to, const TxnId& txn, Counts counts) const {
    const ColumnSet columns = used_columns(read.columns);
    const bool point = is_point(read.span);
    for (auto e = entries_.rbegin(); e != entries_.rend() && e->greatest > read.from; ++e) {
      if (e->ts > read.from && e->ts <= to && (e->changed & columns) != 0 &&
          (point ? e->key == read.span.start : read.span.contains(e->key)) &&
          !(txn && e->txn == txn) && counts(e->key))
        return &e->key;
    }
    return nullptr;
  }
  // Whether a version of `key` at `ts`, if there is one, is that of `txn`. A commit that failed leaves
  // its timestamp to the next writer, so only the last one counts.
  bool wrote(const TxnId& txn, BytesView key, Timestamp ts) const;
  // Whether a commit above `from` is known to have deleted the key's row or put another there.
  bool replaced(BytesView key, Timestamp from) const;
  void disown(const TxnId& txn);  // its versions were undone
  // Who else last changed one of these columns since `reader` began, and its coordinator; or zeros.
  std::pair<TxnId, NodeId> last_writer(BytesView key, ColumnSet columns,
                                       const TxnHeader& reader) const;
  // Moves the commits of keys from `at` on into the result.
  RecentCommits split_off(BytesView at);
  size_t size() const { return entries_.size(); }

 private:
  struct Entry {
    Timestamp ts;
    Timestamp greatest;  // of this entry and all before it: where it is low, a walk may stop
    ColumnSet changed;
    TxnId txn;
    NodeId coordinator;
    Bytes key;
  };
  size_t size_max_;
  Timestamp complete_from_;
  std::deque<Entry> entries_;  // in the order of evaluation, which is not that of timestamps
};

}  // namespace quorate::range
