// The parts of a filter and an aggregation that a scan's leaseholders can run as well
// (range/scan_program.h). The plan keeps its own nodes for the rows that come back.
#pragma once

#include "sql/plan/nodes/aggregate.h"
#include "sql/plan/nodes/scan.h"
#include "sql/plan/plan.h"
#include "sql/plan/pushed_expr.h"

namespace quorate::sql {

struct Pushdown {
  struct Group {
    PushedExpr value;
    Oid type = 0;
  };
  struct Aggregate {
    range::PartialFunction function = range::PartialFunction::kCountRows;
    PushedExpr argument = {};
    Oid type = 0;  // of the argument
  };
  std::vector<PushedExpr> tests;
  const PlanNode* whole_filter = nullptr;  // the filter above, if the tests are all of it
  bool has_filter = false;
  // The conditions that the index answers, if the rows are fetched behind it.
  std::vector<PushedExpr> key_tests;
  bool aggregates_rows = false;
  std::vector<Group> groups;
  std::vector<Aggregate> aggregates;
  const PlanNode* append = nullptr;  // between the aggregation and the scan of a partition
};

// Where the column stands in a row's value. Nothing if only the key has it.
std::optional<uint32_t> stored_slot(const RowCodec& codec, ColumnId column);

// How a leaseholder of any release compares stored values of the type. Nothing if it can't.
std::optional<range::ValueForm> stored_form(Oid type);

// `top` is a scan of `relation` that answers `keyed`, or the filter of `conjuncts` above it.
void push_down_filter(PlanNode* top, uint32_t relation, const std::vector<const Expr*>& keyed,
                      const std::vector<const Expr*>& conjuncts, const ExprScope& scope);
// The node was made of `groups` and `calls`. `input` is the layout of its child, and `scope` has none.
void push_down_aggregates(AggregateNode* aggregate, const std::vector<const Expr*>& groups,
                          const std::vector<const Expr*>& calls, const Layout& input,
                          const ExprScope& scope);

}  // namespace quorate::sql
