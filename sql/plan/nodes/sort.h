// The nodes that order rows, limit them, or compare whole rows.
#pragma once

#include "sql/plan/plan.h"

namespace quorate::sql {

struct SortNode : NodeOf<NodeKind::kSort> {
  std::vector<SortKey> sort;
  std::optional<uint64_t> bound;   // only the first so many rows are wanted
  std::vector<SortKey> presorted;  // the first of `sort`, by which its input is ordered already
};

struct LimitNode : NodeOf<NodeKind::kLimit> {
  CompiledExpr limit, offset;
  std::vector<SortKey> sort;  // of WITH TIES
  bool scan_skips = false;    // the scan below skips the offset: see Operator::skip()
};

// Keeps the first row of each key, in the order of its input.
struct DistinctNode : NodeOf<NodeKind::kDistinct> {
  std::vector<uint32_t> distinct_slots;
  std::vector<Type> distinct_types;
};

// UNION, INTERSECT or EXCEPT of its two children.
struct SetOperationNode : NodeOf<NodeKind::kSetOperation> {
  SetOperation set_operation = SetOperation::kUnion;
  bool set_all = false;
};

}  // namespace quorate::sql
