// The spans of a scan that has no condition on some columns of its index, but on later ones. It finds each
// value of the skipped columns by one short read, and so needs only a narrow span for each.
#pragma once

#include "sql/exec/execution.h"
#include "sql/plan/nodes/scan.h"

namespace quorate::sql {

class SkipScan {
 public:
  SkipScan(const ScanNode& node, ExecContext& context) : node_(node), context_(context) {}

  // Ascending. If there are far more values than the planner expected, the last span has all the rest.
  runtime::Task<Result<std::vector<KeySpan>>> spans(const Frame* frame);

 private:
  runtime::Task<Status> find_groups(Bytes prefix);
  Result<Bytes> group_of(BytesView key, size_t prefix_bytes) const;

  const ScanNode& node_;
  ExecContext& context_;
  // A statement reads one snapshot, so these hold for all its scans with this prefix.
  std::optional<Bytes> prefix_;
  std::vector<Bytes> groups_;  // what keys begin with, up to the last skipped column
  KeySpan rest_;
};

}  // namespace quorate::sql
