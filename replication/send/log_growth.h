// How much this node has written to its log since a time, which is what max_slot_wal_keep_size limits.
//
// It never reports too much. It misses what was written before the node started, and between that time
// and the next sample.
#pragma once

#include <vector>

#include "base/timestamp.h"

namespace quorate::replication {

class LogGrowth {
 public:
  // Beyond this, every other sample is dropped.
  static constexpr size_t kSamplesMax = 4096;

  // The log has taken `total` bytes by the time `at`. Neither ever falls.
  void sample(Timestamp at, uint64_t total);
  // Up to the last sample.
  uint64_t bytes_since(Timestamp at) const;
  // No earlier time will be asked for.
  void forget_before(Timestamp at);

 private:
  struct Sample {
    Timestamp at;
    uint64_t total = 0;
  };
  std::vector<Sample> samples_;
};

}  // namespace quorate::replication
