// How the aggregation above a scan takes what leaseholders have aggregated (leaseholder_work.h).
#pragma once

#include <span>

#include "base/status.h"
#include "values/types/datum.h"

namespace quorate::sql {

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

}  // namespace quorate::sql
