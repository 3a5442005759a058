// Finds the entries of an index of extents (sql/catalog/extent_index.h).
//
// Most levels have no entries, so a scan runs on past its window, and the next one skips ahead. The
// reads carry the probe's tests: only an entry that would have been found conflicts with them.
#pragma once

#include "sql/catalog/extent_index.h"
#include "sql/plan/nodes/scan.h"
#include "txn/transaction.h"

namespace quorate::sql {

class ExtentSearch {
 public:
  ExtentSearch(const TableDescriptor& table, ExtentIndex layout, std::vector<ExtentProbe> probes);
  // For the conditions of a table scan.
  static Result<std::unique_ptr<ExtentSearch>> open(const TableScanNode& node, const Frame& frame,
                                                    txn::LookedRows* look);

  bool done() const { return windows_.empty() && probes_.empty(); }
  // The next primary keys, perhaps none.
  runtime::Task<Result<std::vector<Bytes>>> next(txn::Transaction* txn);

 private:
  void begin_probe();
  void skip_to_window();
  bool passes(BytesView value) const;

  const ExtentIndex layout_;
  const Bytes primary_;
  std::vector<ExtentProbe> probes_;  // the next one last, as below
  std::vector<KeySpan> windows_;
  range::ScanProgram program_;
  txn::ScanOptions scan_;
};

}  // namespace quorate::sql
