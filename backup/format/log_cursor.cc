#include "backup/format/log_cursor.h"

#include "backup/format/version_key.h"

namespace quorate::backup {

size_t ahead_bytes_of(const Log& log, uint64_t row_bytes_of_all) {
  const uint64_t share = log.root.totals.row_bytes / (row_bytes_of_all / kLogsAheadBytes + 1);
  return std::clamp<uint64_t>(share, kAheadBytesMin, kAheadBytesMax);
}

Result<bool> LogCursor::next() { return reverse_ ? next_below() : next_above(); }

Status LogCursor::take_row() {
  if (!format::key_of_version(rows_.key(), key_)) return rows_.damaged("a row is no version");
  time_ = format::version_time(rows_.key());
  value_ = rows_.hold();
  return Status();
}

// It searches, so the many versions of a busy key are not fetched.
Result<bool> LogCursor::next_above() {
  bool found = false;
  while (!found && rows_.at_row()) {
    const Timestamp time = format::version_time(rows_.key());
    found = after_ < time && time <= upto_;
    if (found) RETURN_IF_ERROR(take_row());
    target_ = format::version_prefix(rows_.key());
    if (time > upto_)
      format::put_version_time(upto_, target_);
    else
      target_.append(format::kVersionTimeBytes + 1, '\xff');
    rows_.skip_to(target_);
  }
  return found;
}

// The versions of a key come oldest first.
Result<bool> LogCursor::next_below() {
  while (rows_.at_row()) {
    const BytesView prefix = format::version_prefix(rows_.key());
    if (taken_ && prefix != target_) return std::exchange(taken_, false);
    target_ = prefix;
    const Timestamp time = format::version_time(rows_.key());
    if (time > upto_) {
      rows_.skip_to(target_);
      continue;
    }
    if (time > after_) {
      RETURN_IF_ERROR(take_row());
      taken_ = true;
    }
    rows_.next();
  }
  return rows_.ended() && std::exchange(taken_, false);
}

}  // namespace quorate::backup
