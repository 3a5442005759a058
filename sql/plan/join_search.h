// Looks for a cheaper order of inner joins than the greedy search has found.
//
// It is a search for the shortest path over the sets of joined items, cheapest first. It gives up
// after a given number of steps, so that planning stays a small part of running the query.
#pragma once

#include <functional>
#include <optional>
#include <vector>

#include "base/status.h"

namespace quorate::sql {

inline constexpr size_t kSearchedItemsMax = 12;

struct PartialJoin {
  std::vector<size_t> items;  // in the order in which they are joined
  double cost = 0, rows = 1;
};

// Joins one more item. None: no condition links it with the others yet.
using JoinExtender =
    std::function<Result<std::optional<PartialJoin>>(const PartialJoin& joined, size_t item)>;

// `starts` have one item each. None: no order of all `items` was found that costs less than `bound`.
Result<std::optional<PartialJoin>> search_join_orders(size_t items, std::vector<PartialJoin> starts,
                                                      const JoinExtender& extend, double bound,
                                                      double steps_max);

}  // namespace quorate::sql
