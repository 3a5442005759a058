// The nodes of WITH queries. Those that run once have numbers within their plan.
#pragma once

#include "sql/plan/plan.h"

namespace quorate::sql {

// Reads the rows of a WITH query that runs once.
struct CteScanNode : NodeOf<NodeKind::kCteScan> {
  uint32_t cte = 0;
  std::shared_ptr<PlanNode> cte_plan;
};

// Its children are a query, then the scans of its data-modifying WITH queries.
struct WithNode : NodeOf<NodeKind::kWith> {
  std::vector<uint32_t> ctes;  // those that run again at each start
};

// The right side runs one level further in, once a round.
struct RecursiveUnionNode : NodeOf<NodeKind::kRecursiveUnion> {
  bool set_all = false;
};

// Reads the rows of the last round.
struct WorkTableScanNode : NodeOf<NodeKind::kWorkTableScan> {
  uint32_t recursion_level = 0;  // how many frames out its RecursiveUnionNode is
};

}  // namespace quorate::sql
