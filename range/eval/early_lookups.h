// A view that looks rows up before its caller takes the range's lock, and answers from these
// lookups under the lock. A view never changes, so the answers are the same as without it.
#pragma once

#include <absl/container/inlined_vector.h>

#include <algorithm>

#include "storage/engine.h"

namespace quorate::range {

class EarlyLookups final : public storage::ReadView {
 public:
  using Found = std::optional<storage::Version>;

  explicit EarlyLookups(storage::ReadView& view) : view_(view) {}

  // Keys must outlive this, and come in the order in which they will be asked for. A lookup that
  // fails is made again then.
  void look_up(BytesView key) {
    if (const Result<Found> found = view_.newest(key); found.ok()) rows_.push_back({key, *found});
  }

  Result<Found> newest(BytesView key) override {
    if (is_next(key)) return rows_[next_++].newest;
    return view_.newest(key);
  }
  Result<Found> newest_again(BytesView key, Timestamp seen) override {
    if (is_next(key)) return rows_[next_++].newest;
    return view_.newest_again(key, seen);
  }
  Result<Found> get(BytesView key, Timestamp ts) override { return view_.get(key, ts); }
  std::unique_ptr<storage::RowIterator> rows(const storage::RowIteratorOptions& options) override {
    return view_.rows(options);
  }
  Result<std::optional<BytesView>> plain(storage::Keyspace keyspace, BytesView key) override {
    return view_.plain(keyspace, key);
  }
  std::unique_ptr<storage::PlainIterator> plains(storage::Keyspace keyspace,
                                                 const KeySpan& span) override {
    return view_.plains(keyspace, span);
  }

 private:
  struct Row {
    BytesView key;
    Found newest;
  };
  // Passes over one row that was not asked for.
  bool is_next(BytesView key) {
    for (size_t at = next_; at < std::min(next_ + 2, rows_.size()); ++at) {
      if (rows_[at].key != key) continue;
      next_ = at;
      return true;
    }
    return false;
  }

  storage::ReadView& view_;
  absl::InlinedVector<Row, 16> rows_;
  size_t next_ = 0;
};

}  // namespace quorate::range
