// The nodes of joins. A joined row is the left row followed by the right one. Semi and anti joins
// give the left row alone.
#pragma once

#include "sql/plan/nodes/scan.h"

namespace quorate::sql {

// The base of the joins of two children.
struct JoinNode : PlanNode {
  using PlanNode::PlanNode;
  static constexpr bool includes(NodeKind k) {
    return k == NodeKind::kNestedLoop || k == NodeKind::kHashJoin || k == NodeKind::kMergeJoin;
  }

  JoinKind join = JoinKind::kInner;
  std::vector<CompiledExpr> exprs;  // conditions on the joined row; all must hold
};

// Runs the right side once for each left row, which that side sees one level out.
struct NestedLoopNode : NodeOf<NodeKind::kNestedLoop, JoinNode> {};

// The base of the joins that pair rows with equal keys.
struct KeyedJoinNode : JoinNode {
  using JoinNode::JoinNode;
  static constexpr bool includes(NodeKind k) {
    return k == NodeKind::kHashJoin || k == NodeKind::kMergeJoin;
  }

  std::vector<CompiledExpr> left_keys, right_keys;
  std::vector<Type> key_types;
};

// The right side becomes the hash table. Without keys, each left row meets all right ones.
struct HashJoinNode : NodeOf<NodeKind::kHashJoin, KeyedJoinNode> {};

// Both sides ascend by one key, and a left row has at most one match that counts.
struct MergeJoinNode : NodeOf<NodeKind::kMergeJoin, KeyedJoinNode> {};

// Looks up rows of a table by whole keys, which it computes from many rows of its child at a time.
struct LookupJoinNode : NodeOf<NodeKind::kLookupJoin, ScanNode> {
  JoinKind join = JoinKind::kInner;
  std::vector<CompiledExpr> key;    // over the left row
  std::vector<CompiledExpr> exprs;  // conditions on the joined row; all must hold
};

}  // namespace quorate::sql
