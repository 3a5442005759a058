// The nodes of aggregates and window functions.
#pragma once

#include "sql/plan/plan.h"

namespace quorate::sql {

struct Pushdown;  // sql/plan/pushdown.h

struct AggregateStep {
  const AggregateInfo* info = nullptr;
  std::vector<CompiledExpr> args;
  std::vector<Type> arg_types;
  Type result;
  Oid collation = 0;  // see Expr::input_collation
  CompiledExpr filter;
  bool distinct = false;
  std::vector<CompiledExpr> order_by;
  std::vector<SortKey> order_keys;  // slots into order_by, followed by args
  std::vector<int32_t> by_set;      // GROUPING(): its value for each grouping set
};

// Groups rows by hash; without groups it gives exactly one row. A row has the groups first, then
// the aggregates.
struct AggregateNode : NodeOf<NodeKind::kAggregate> {
  std::vector<CompiledExpr> groups;
  std::vector<Type> group_types;
  std::vector<AggregateStep> aggregates;
  // As in Query. If there are any, the last group is the number of the grouping set.
  std::vector<std::vector<uint32_t>> omitted_keys;
  // Slots of the input by which it is ordered, and in which the rows of a group are equal.
  std::vector<SortKey> presorted;
  std::shared_ptr<const Pushdown> pushdown;  // the scan below gives partial aggregates
};

struct WindowStep {
  std::shared_ptr<const WindowCall> call;
  std::vector<CompiledExpr> args;
  std::vector<Type> arg_types;
  Type result;
  Oid collation = 0;  // see Expr::input_collation
  CompiledExpr filter, start_offset, end_offset;
};

// Appends the values of window functions to sorted rows.
struct WindowNode : NodeOf<NodeKind::kWindow> {
  std::vector<SortKey> partition;
  std::vector<SortKey> sort;  // the order inside a partition
  std::vector<WindowStep> windows;
};

}  // namespace quorate::sql
