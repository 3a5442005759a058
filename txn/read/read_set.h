// What a transaction has read, so that it can be proved unchanged up to a later timestamp:
// spans with the columns that were used and the timestamp up to which each is known to hold.
//
// Bounded by limits::kTxnReadSpansMax and kTxnReadBytesMax: when full, equal and adjacent spans are
// merged, and when that is not enough, neighbours are joined over their gap, the nearest first:
// what lies between two tables is always changed by somebody. That a wider span holds proves the
// narrow ones, so coarsening costs needless conflicts and nothing else.
#pragma once

#include <absl/functional/function_ref.h>

#include <vector>

#include "base/archive.h"
#include "base/span.h"
#include "range/api.h"

namespace quorate::txn {

class ReadSet {
 public:
  explicit ReadSet(size_t spans_max, size_t bytes_max)
      : spans_max_(spans_max), bytes_max_(bytes_max) {}

  // `stored`: see range::ReadSpan.
  void add_point(BytesView key, range::ColumnSet columns, range::ColumnSet stored, Timestamp at);
  void add_span(KeySpan span, range::ColumnSet columns, range::ColumnSet stored, Timestamp at);
  void add(range::ReadSpan read);
  // All of it is proved up to `to`.
  void advance(Timestamp to);
  // Forgets what was read at `from` or later.
  void forget_from(Timestamp from);
  void clear();

  bool empty() const { return reads_.empty() && points_.empty(); }
  size_t size() const { return reads_.size() + points_.size(); }
  // Changes with every addition: tells whether a proof under way covers everything.
  uint64_t additions() const { return additions_; }
  std::vector<range::ReadSpan> reads();  // sorted by start
  // The same, and the set is empty afterwards. Without points that are proved otherwise (a row that
  // the transaction writes, whose version the commit compares).
  using Covered = absl::FunctionRef<bool(BytesView key)>;
  std::vector<range::ReadSpan> take(Covered covered);
  size_t bytes() const { return bytes_ + point_keys_.size() + points_.size() * sizeof(Point); }

  void serialize(Encoder& out);
  void serialize(Decoder& in);

 private:
  // Most reads of one row are never proved, so they become spans only when they must.
  struct Point {
    uint32_t offset, size;  // in `point_keys_`
    Timestamp from;
    range::ColumnSet columns, stored;
  };
  BytesView key_of(const Point& p) const { return {point_keys_.data() + p.offset, p.size}; }
  void points_to_spans();
  void keep_bounds();
  void sort();
  void compact();  // sorts, and merges what overlaps with equal columns
  void coarsen();

  size_t spans_max_, bytes_max_;
  std::vector<range::ReadSpan> reads_;
  std::vector<Point> points_;
  Bytes point_keys_;
  size_t bytes_ = 0;  // of `reads_`
  uint64_t additions_ = 0;
  size_t sorted_ = 0;  // so many at the front are in order
};

}  // namespace quorate::txn
