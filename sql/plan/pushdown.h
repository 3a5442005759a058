// The parts of a filter and an aggregation that a scan's leaseholders can run as well
// (range/scan_program.h). The plan keeps its own nodes for the rows that come back.
#pragma once

#include "sql/plan/nodes/aggregate.h"
#include "sql/plan/nodes/scan.h"
#include "sql/plan/plan.h"
#include "sql/plan/scope.h"

namespace quorate::sql {

// Columns are named by id: the scan of a partition gets its final layout later.
struct Pushdown {
  struct Test {
    ColumnId column = 0;
    range::ValueForm form = range::ValueForm::kBytes;
    uint32_t accepts = 0;
    std::vector<CompiledExpr> values;
    bool is_array = false;  // the elements of values[0] are the values
  };
  struct Aggregate {
    range::PartialFunction function = range::PartialFunction::kCountRows;
    ColumnId column = 0;
    range::ValueForm form = range::ValueForm::kBytes;
  };
  std::vector<Test> tests;
  const PlanNode* whole_filter = nullptr;  // the filter above, if the tests are all of it
  std::vector<ColumnId> groups;
  std::vector<Aggregate> aggregates;
};

// Where the column stands in a row's value. Nothing if only the key has it.
std::optional<uint32_t> stored_slot(const RowCodec& codec, ColumnId column);

// How a leaseholder compares stored values of the type. Nothing if it can't.
std::optional<range::ValueForm> stored_form(Oid type);

// `filter` was made of `conjuncts`; its input reads `relation`.
void push_down_filter(PlanNode* filter, uint32_t relation,
                      const std::vector<const Expr*>& conjuncts, const ExprScope& scope);
void push_down_aggregates(AggregateNode* aggregate);

}  // namespace quorate::sql
