// The references to large values (sql/catalog/large_value.h) in the rows that a transaction has locked
// exclusively. Whoever then writes such a row learns here which pieces it leaves behind.
#pragma once

#include <map>
#include <set>

#include "range/row_view.h"

namespace quorate::txn {

class ReplacedValues {
 public:
  using References = std::set<std::pair<uint32_t, Bytes>>;  // each with its slot

  void note(const range::RowSet& rows) {
    for (size_t i = 0; i < rows.size(); ++i) {
      if (!rows.present(i)) continue;
      range::for_each_reference(rows.value(i), [&](uint32_t slot, BytesView reference) {
        by_row_[Bytes(rows.key(i))].emplace(slot, reference);
      });
    }
  }
  bool empty() const { return by_row_.empty(); }
  // Those of all versions of the row that were read since the last call.
  References take(BytesView key) {
    const auto found = by_row_.find(key);
    return found == by_row_.end() ? References() : std::move(by_row_.extract(found).mapped());
  }

 private:
  std::map<Bytes, References, std::less<>> by_row_;
};

}  // namespace quorate::txn
