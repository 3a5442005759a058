// Which versions may be dropped: a threshold for each part of the key space (safety: gc-threshold).
// Only ever raised, or forgotten. Given anew by the ranges after a restart; until then nothing is dropped.
#pragma once

#include <map>
#include <set>
#include <vector>

#include "base/span.h"
#include "base/timestamp.h"

namespace quorate::storage {

class GcThresholds {
 public:
  void raise(const KeySpan& span, Timestamp threshold);
  void forget(const KeySpan& span);
  Timestamp at(BytesView key) const;

  // What is left to sweep of a part whose threshold has risen.
  struct Sweep {
    KeySpan span;
    Timestamp threshold;
    Bytes until;  // how far the sweep came; empty: to the end
  };
  // In turn, from where the last sweep stopped, so that every key is reached however often
  // thresholds rise.
  std::vector<Sweep> due_sweeps(size_t most = SIZE_MAX) const;
  bool is_sweep_due() const { return !due_.empty(); }
  void swept(const Sweep& sweep);

 private:
  struct Part {
    Bytes end;  // empty: no upper bound
    Timestamp threshold;
    Timestamp swept;    // all of the part was swept with this threshold or a higher one
    Timestamp begun;    // the same for the keys below swept_until
    Bytes swept_until;  // empty: no sweep is under way
  };
  void cut(const Bytes& key);
  void note(const Bytes& start, const Part& part);
  std::map<Bytes, Part, std::less<>> parts_;  // by start; disjoint
  std::set<Bytes> due_;                       // the starts of those that are to be swept
  Bytes turn_;                                // the part that starts here or next is swept first
};

}  // namespace quorate::storage
