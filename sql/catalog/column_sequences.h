// The sequences that give a column its values. Whoever brings back old rows, or an old state of a
// sequence, has to keep the sequence ahead of the rows.
#pragma once

#include <vector>

#include "sql/catalog/catalog.h"

namespace quorate::sql {

struct ColumnSequence {
  SequencePtr sequence;
  // The column holds its values as they are, as integers. Otherwise the default computes with them.
  bool is_plain = false;
};

// The one that the column owns, and those that its default or its domain's names. None that cycles.
std::vector<ColumnSequence> sequences_of_column(const CatalogSnapshot& catalog,
                                                const ColumnDescriptor& column);

// Whether the sequence has to pass this value of a plain column. One at its very end is a marker,
// which must not exhaust it.
inline bool is_within_sequence(const SequenceDescriptor& s, int64_t value) {
  return value >= s.min && value <= s.max && value != (s.increment > 0 ? s.max : s.min);
}

}  // namespace quorate::sql
