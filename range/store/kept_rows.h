// The rows of frozen replicas that a store has removed (safety: absorbed-rows-stay).
//
// The tombstone of an absorbed range is written at once. But the left range may have to apply the
// merge again after a crash, or has yet to. So the rows stay until the checkpoint has the left range
// past the freeze, or that is gone. A start finds them again: a tombstone beside a frozen record.
#pragma once

#include <map>
#include <vector>

#include "range/command.h"

namespace quorate::range {

class Store;

class KeptRows {
 public:
  explicit KeptRows(Store& store) : store_(store) {}

  void keep(const RangeDescriptor& right, const Freeze& freeze) {
    kept_[right.id] = {right, freeze};
  }
  void release(RangeId range) { kept_.erase(range); }
  bool contains(RangeId range) const { return kept_.contains(range); }
  bool empty() const { return kept_.empty(); }
  // Those that no left range will absorb any more. They may go after the next checkpoint.
  std::vector<RangeDescriptor> decided() const;
  std::vector<RangeDescriptor> awaited() const;  // the others
  // Whether a later range's rows lie in this one's span.
  bool has_later(const RangeDescriptor& removed) const;
  // Only the left range may take a snapshot over them.
  Status check_free(RangeId range, const KeySpan& span) const;
  // What such a snapshot replaces. It may end within them, after another split.
  KeySpan replaced_by(KeySpan span) const;

 private:
  struct Kept {
    RangeDescriptor right;
    Freeze freeze;
  };
  bool is_awaited(const Kept& kept) const;

  Store& store_;
  std::map<RangeId, Kept> kept_;
};

}  // namespace quorate::range
