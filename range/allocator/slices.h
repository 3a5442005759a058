// Divides the tenants of one family into slices: intervals of the leading value that are placed as
// wholes. A slice is cut only where both halves have enough sampled commits, and these stay in their
// halves. So values that only rise, such as the numbers of orders, are never cut.
#pragma once

#include <map>
#include <span>

#include "base/bytes.h"
#include "base/ids.h"
#include "runtime/executor.h"

namespace quorate::range {

class Slices {
 public:
  // A sampled commit.
  struct Visit {
    BytesView tenant;
    NodeId gateway;
    bool is_recent = false;  // it is in the later half of the family's samples
  };
  // By tenant. Those of one tenant are in an order that does not depend on their age.
  using Visits = std::span<const Visit>;
  struct Slice {
    NodeId home;  // the node that nearly all its commits come through; none: there is no such node
    runtime::Duration idle{};
  };
  using Map = std::map<Bytes, Slice, std::less<>>;  // by the least tenant, which is empty at first

  const Map& map() const { return slices_; }
  // A slice that has had no commit for `idle_most` joins the one before it.
  void age(Visits visits, runtime::Duration elapsed, runtime::Duration idle_most);

  // These three leave at most `most` slices.
  void cut(Visits visits, BytesView tenant, size_t most);
  // Between tenants whose commits come through different nodes.
  void cut_between_clients(Visits visits, size_t most);
  // Cuts each slice without a home that has twice the commits of one of `count` equal slices.
  void cut_evenly(Visits visits, size_t count, size_t most);

  void choose_homes(Visits visits);

 private:
  Visits visits_of(Map::const_iterator slice, Visits visits) const;

  Map slices_{{Bytes(), Slice()}};
};

}  // namespace quorate::range
