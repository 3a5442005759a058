// Checks one foreign key of a table.
//
// A row's parent is looked up by key, through the referenced index to the row itself. Only a lookup
// in a primary index proves that there is none: an index may lack the entry, and a partition may
// hold a row of another. Then the keys of both tables are sorted and compared. So they are where
// several keys of the parent can equal one of the child.
#pragma once

#include "sql/catalog/key_conversion.h"
#include "sql/verify/pass.h"

namespace quorate::sql::verify {

class ReferenceCheck {
 public:
  ReferenceCheck(Verification& v, const StoredTable& child, const ForeignKeyDescriptor& key)
      : v_(v), child_(child), key_(key) {}
  Status compile();
  Status add_row(BytesView key, std::span<const Datum> row);
  // After the last row. The pass refers to this object.
  Status finish(Passes* later);

 private:
  class OrphanPass;
  struct Column {
    uint32_t of_child = 0, of_parent = 0;  // positions
    KeyConversion conversion;
  };
  // Where a parent is expected, and who refers to it.
  struct Probe {
    const StoredTable* table = nullptr;
    size_t index = 0;
    std::vector<Bytes> children;
  };

  size_t nulls(std::span<const Datum> row) const;
  // For a child without nulls: a row of the parent with its values, and its key in the referenced
  // index. False: the parent can't have such a row.
  bool parent_for(std::span<const Datum> child, std::vector<Datum>* row, Bytes* key) const;
  Status look_up();
  void orphan(BytesView row_key, const std::string& values);

  Verification& v_;
  const StoredTable& child_;
  const ForeignKeyDescriptor& key_;
  const StoredTable* parent_ = nullptr;
  size_t index_ = 0;       // of the parent
  PartitionTreePtr tree_;  // null: the parent is not partitioned
  std::vector<Column> columns_;
  std::vector<uint32_t> positions_;  // in the child
  std::map<Bytes, Probe> probes_;
  size_t waiting_ = 0;     // children in probes_
  bool in_doubt_ = false;  // lookups prove nothing
};

}  // namespace quorate::sql::verify
