// The stores that this store's replicas name. A change costs the same with any number of ranges.
#pragma once

#include <map>
#include <set>
#include <vector>

#include "base/ids.h"

namespace quorate::range {

class PeerStores {
 public:
  // What the range's replica names from now on; nothing, if it is gone.
  void set(RangeId range, const std::set<StoreId>& stores) {
    for (StoreId store : stores) ++ranges_naming_[store];
    for (StoreId store : named_[range]) {
      if (--ranges_naming_[store] == 0) ranges_naming_.erase(store);
    }
    named_[range].assign(stores.begin(), stores.end());
    if (stores.empty()) named_.erase(range);
  }

  std::set<StoreId> all() const {
    std::set<StoreId> out;
    for (const auto& [store, ranges] : ranges_naming_) out.insert(store);
    return out;
  }

 private:
  std::map<RangeId, std::vector<StoreId>> named_;
  std::map<StoreId, size_t> ranges_naming_;
};

}  // namespace quorate::range
