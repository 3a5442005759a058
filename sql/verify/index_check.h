// Compares a table's secondary indexes with its rows.
//
// Each row's entries are computed and looked up. Then each index is counted: only if it has more
// entries than were found is each followed to its row. A unique index in which every row has its
// entry holds no duplicate; the keys of other unique indexes, and of deferrable ones, are sorted.
// An index that is still being built may lack entries.
#pragma once

#include "sql/plan/table_expressions.h"
#include "sql/verify/pass.h"

namespace quorate::sql::verify {

class IndexCheck {
 public:
  IndexCheck(Verification& v, const StoredTable& table)
      : v_(v), table_(table), tallies_(table.table->indexes.size()) {}
  Status compile();
  Status add_row(BytesView key, std::span<const Datum> row);
  // After the last row. The passes refer to this object.
  Status finish(Passes* later);

 private:
  class ExtraPass;
  class DuplicatePass;
  class ExclusionPass;
  struct Entry {
    Bytes key, value;
    bool unique = false;  // no other row may have its key
  };
  struct Expected {
    size_t index = 0;
    Bytes value, row_key;
  };
  struct Tally {
    uint64_t found = 0;  // entries that belong to a row
    Bytes last_missing;  // the key of the last row that lacks one
  };

  const IndexDescriptor& descriptor(size_t index) const { return table_.table->indexes[index]; }
  // Gives each of the row's entries.
  Status entries(size_t index, BytesView row_key, std::span<const Datum> row,
                 const std::function<Status(Entry&)>& visit) const;
  // "The entry (a)=(1)"
  std::string entry_text(size_t index, BytesView key) const;
  Status look_up();
  void compare(const Expected& expected, BytesView key, const BytesView* value);
  void missing(size_t index, BytesView row_key, std::string detail);

  Verification& v_;
  const StoredTable& table_;
  TableExpressions expressions_;
  std::vector<Tally> tallies_;  // by index
  std::vector<Bytes> keys_;     // to be looked up
  std::vector<Expected> expected_;
  size_t expected_bytes_ = 0;
};

}  // namespace quorate::sql::verify
