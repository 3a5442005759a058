// Turns a scan's Pushdown (sql/plan/pushdown.h) into the leaseholder's program, and reads its
// results.
#pragma once

#include "sql/plan/nodes/scan.h"

namespace quorate::sql {

// The aggregation above a scan.
class PartialSink {
 public:
  struct Value {
    int64_t count = 0;
    Datum result;
  };
  virtual ~PartialSink() = default;
  // False while it has no memory for more groups.
  virtual bool takes_partials() const = 0;
  virtual Status add_partial(std::span<const Datum> group, std::span<const Value> values) = 0;
};

// For a rehearsal (sql/exec/look_ahead.h) of a scan below an aggregation.
class IgnoredPartials final : public PartialSink {
 public:
  bool takes_partials() const override { return true; }
  Status add_partial(std::span<const Datum>, std::span<const Value>) override { return Status(); }
};

// Nothing if the values are too many or one fails. The plan's filter then does all the work.
std::optional<range::ScanProgram> scan_program(const TableScanNode& scan, const Frame& frame,
                                               bool with_aggregates);
// Fails for rows of the primary index that come after `last`. Nothing if a leaseholder can't tell.
std::optional<range::ColumnTest> test_up_to(const TableScanNode& scan, const SortKey& key,
                                            const Datum& last);
Status deliver_partial(const TableScanNode& scan, const range::PartialGroup& group,
                       PartialSink* sink);

}  // namespace quorate::sql
