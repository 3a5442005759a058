// Spans in which every row is deleted, so that a scan passes them with one seek: the head of a queue.
// Scans note them, and a write cuts the span that it falls in (safety: dead-spans).
//
// Readers under the store lock may call add() and next() at the same time, also while the store
// calls note_write(). The other calls are the store's.
#pragma once

#include <map>
#include <optional>

#include "base/bytes.h"
#include "base/shared.h"
#include "base/timestamp.h"

namespace quorate::storage {

struct DeadSpan {
  Bytes start, end;  // the end is never open
  Timestamp newest;  // no version in it is later
};

class DeadSpans {
 public:
  // Fewer tombstones than `least` are not worth a span.
  explicit DeadSpans(size_t least) : least_(least) {}
  size_t least() const { return least_; }

  // Only a view of the present state may use or add spans.
  bool describes(uint64_t sequence) const { return sequence == sequence_; }
  // Until advance(), add() does nothing: views do not show the rows that are being written.
  void begin_writes() { writing_ = true; }
  void note_write(BytesView key);
  void advance(uint64_t sequence) {
    sequence_ = sequence;
    writing_ = false;
  }
  void clear() { spans_.clear(); }

  // As far as it overlaps no other.
  void add(DeadSpan span);
  // The first that ends after `key`, with those that adjoin it; none that is newer than `ts`.
  std::optional<DeadSpan> next(BytesView key, Timestamp ts);

 private:
  struct Rest {
    Bytes start;
    Timestamp newest;
  };
  void cut(BytesView key);

  const size_t least_;
  uint64_t sequence_ = 0;
  bool writing_ = false;
  Mutex mutex_;
  std::map<Bytes, Rest, std::less<>> spans_;  // by end; disjoint
};

}  // namespace quorate::storage
