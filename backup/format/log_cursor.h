// What one log says of each key of a span: its newest version in (after, upto].
#pragma once

#include "backup/format/layer_cursor.h"

namespace quorate::backup {

// The logs of a reader or a merge share this by their sizes. Each gets kAheadBytesMin at least.
inline constexpr size_t kLogsAheadBytes = 16u << 20;
size_t ahead_bytes_of(const Log& log, uint64_t row_bytes_of_all);

class LogCursor {
 public:
  // `versions` is from versions_span().
  LogCursor(format::Source source, const Log& log, KeySpan versions, bool reverse,
            size_t ahead_bytes, Timestamp after, Timestamp upto)
      : rows_(source, log.root, std::move(versions), reverse, ahead_bytes),
        reverse_(reverse),
        after_(after),
        upto_(upto) {}

  // Goes to the next key. False: rows() has ended, or must load before this is called again.
  Result<bool> next();
  LayerCursor& rows() { return rows_; }

  BytesView key() const { return key_; }
  Timestamp time() const { return time_; }
  const HeldValue& value() const { return value_; }

 private:
  Result<bool> next_above();
  Result<bool> next_below();
  Status take_row();

  LayerCursor rows_;
  const bool reverse_;
  const Timestamp after_, upto_;
  Bytes key_, target_;
  Timestamp time_;
  HeldValue value_;
  bool taken_ = false;  // in reverse: a version of `target_`, but a newer one may follow
};

}  // namespace quorate::backup
