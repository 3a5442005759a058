// Goes through a store's replicas again and again, a piece at a time, so that a periodic task costs
// the same with any number of them. Where they fit into one piece, each piece is a whole round.
#pragma once

#include "range/store/store.h"

namespace quorate::range {

class ReplicaRound {
 public:
  struct Piece {
    std::vector<RangeId> ranges;  // ascending
    bool ends_round = false;
  };

  Piece next(const Store& store, size_t most) {
    Piece piece;
    const auto end = store.replicas().end();
    auto it = store.replicas().lower_bound(from_);
    for (; it != end && piece.ranges.size() < most; ++it) piece.ranges.push_back(it->first);
    piece.ends_round = it == end;
    from_ = piece.ends_round ? RangeId() : it->first;
    return piece;
  }

 private:
  RangeId from_;
};

}  // namespace quorate::range
