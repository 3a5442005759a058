// What the valid checks and NOT NULL constraints of a table prove about its rows, so that a schema
// change need not read them. An answer of false means only that there is no proof.
//
// The proof follows AND, OR and NOT down to comparisons with constants, IN lists and tests for null.
#pragma once

#include "sql/analyze/expr.h"
#include "sql/catalog/catalog.h"

namespace quorate::sql {

// All members need a TypeScope.
class CheckedValues {
 public:
  CheckedValues(CatalogPtr catalog, TablePtr table);

  // `column` is a position.
  bool are_not_null(size_t column) const;
  // Whether all rows fit the bounds of `partition` and of the tables above it.
  bool lie_within(const TablePtr& partition) const;
  // Whether no row fits the own bound of `partition`.
  bool lie_outside(const TablePtr& partition) const;

 private:
  // Whether no row has such a value in that column of the parent's partition key.
  bool excludes(const TableDescriptor& parent, size_t column, std::vector<KeySpan> values) const;
  bool fit_own_bound(const TablePtr& partition) const;

  const CatalogPtr catalog_;
  const TablePtr table_;
  std::vector<ExprPtr> checks_;
};

}  // namespace quorate::sql
