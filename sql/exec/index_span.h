// The keys that an IndexRange covers.
#pragma once

#include "sql/plan/nodes/scan.h"

namespace quorate::sql {

// nullopt: nothing can match (a null among the values).
Result<std::optional<KeySpan>> index_span(const IndexRange& range, const RowCodec& codec,
                                          const Frame& frame);
// The same where the range is not plain: ascending, and disjoint.
Result<std::vector<KeySpan>> index_spans(const IndexRange& range, const RowCodec& codec,
                                         const Frame& frame);
// The same where it skips columns.
struct SkippingSpan {
  Bytes prefix;   // of all keys
  KeySpan after;  // of what follows the skipped columns
  // `group` is the beginning of a key, up to the last skipped column.
  std::optional<KeySpan> within(const Bytes& group) const;
};
Result<std::optional<SkippingSpan>> skipping_span(const IndexRange& range, const RowCodec& codec,
                                                  const Frame& frame);
// The span of a whole index.
KeySpan whole_index(const TableDescriptor& table, size_t index);

}  // namespace quorate::sql
