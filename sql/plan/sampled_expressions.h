// Which expressions of a table's indexes and statistics objects get statistics of their own.
//
// A sample may be taken without a session, on a thread that other work waits for. So these are only
// the expressions that are made of built-in functions whose time is bounded by their input.
#pragma once

#include "sql/catalog/catalog.h"
#include "sql/statistics/row_sample.h"

namespace quorate::sql {

std::vector<SampledExpression> sampled_expressions(const TablePtr& table,
                                                   const CatalogPtr& catalog);

}  // namespace quorate::sql
