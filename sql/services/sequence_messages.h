// What nodes ask each other about sequences with CACHE 1 (node/node.proto,
// sql/services/sequence_server.h).
#pragma once

#include <cstdint>

#include "base/timestamp.h"

namespace quorate::sql {

// The options of a sequence that determine its values.
struct SequenceSteps {
  int64_t increment = 0, min = 0, max = 0;
  bool cycle = false;
  friend bool operator==(const SequenceSteps&, const SequenceSteps&) = default;
  template <class A>
  void serialize(A& a) {
    a(increment, min, max, cycle);
  }
};

// Consecutive values from one block. It is also the answer to each request.
struct SequenceValues {
  Timestamp version;  // of the row that reserved the block; zero: the node has no such block
  int64_t last = 0;
  int64_t count = 0;  // how many values end with `last`
  template <class A>
  void serialize(A& a) {
    a(version, last, count);
  }
};

struct SequenceRequest {
  // The numbers are frozen.
  enum class Kind : uint8_t {
    kDraw,      // hand out `values.count` values, or fewer at the end of the sequence
    kGiveBack,  // `values` were handed out and not used
    kInspect,   // report the last value handed out from the block `values.version`
    kClose,     // the same, and hand out no more from that block
  };
  Kind kind = Kind::kDraw;
  uint32_t sequence = 0;
  SequenceSteps steps;  // of kDraw
  SequenceValues values;
  template <class A>
  void serialize(A& a) {
    a(kind, sequence, steps, values);
  }
};
constexpr SequenceRequest::Kind last_value(SequenceRequest::Kind) {
  return SequenceRequest::Kind::kClose;
}

}  // namespace quorate::sql
