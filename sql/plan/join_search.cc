#include "sql/plan/join_search.h"

#include <map>

namespace quorate::sql {

Result<std::optional<PartialJoin>> search_join_orders(size_t items, std::vector<PartialJoin> starts,
                                                      const JoinExtender& extend, double bound,
                                                      double steps_max) {
  std::multimap<double, PartialJoin> open;  // by cost
  for (PartialJoin& start : starts) open.emplace(start.cost, std::move(start));
  std::vector<bool> reached(size_t{1} << items);
  std::optional<PartialJoin> best;
  for (double steps = 0; !open.empty() && open.begin()->first < bound && steps < steps_max;) {
    const PartialJoin joined = std::move(open.extract(open.begin()).mapped());
    size_t set = 0;
    for (const size_t item : joined.items) set |= size_t{1} << item;
    if (reached[set]) continue;
    reached[set] = true;
    for (size_t item = 0; item < items; ++item) {
      if (reached[set | size_t{1} << item]) continue;
      ASSIGN_OR_RETURN(std::optional<PartialJoin> next, extend(joined, item));
      steps += next ? 1 : 0;
      if (!next || next->cost >= bound) continue;
      if (next->items.size() < items) {
        open.emplace(next->cost, std::move(*next));
      } else {
        bound = next->cost;
        best = std::move(next);
      }
    }
  }
  return best;
}

}  // namespace quorate::sql
