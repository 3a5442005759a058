// The nodes that write a table. Their child gives the rows.
#pragma once

#include "sql/plan/plan.h"

namespace quorate::sql {

struct WriteNode : PlanNode {
  using PlanNode::PlanNode;
  static constexpr bool includes(NodeKind k) {
    return k == NodeKind::kInsert || k == NodeKind::kUpdate || k == NodeKind::kDelete ||
           k == NodeKind::kMerge;
  }

  std::unique_ptr<TableWrite> write;
  bool counted = false;  // its rows are what the statement's command tag counts
  bool returning = false;
  bool returns_xmin = false;  // that of the new row follows the input row
  // Over the new row (DELETE: the old one), then the input row.
  std::vector<CompiledExpr> returning_exprs;
};

// Null: the node writes no table itself.
inline const TableWrite* written_by(const PlanNode& node) {
  const auto* writes = node.get_if<WriteNode>();
  return writes != nullptr ? writes->write.get() : nullptr;
}

struct InsertNode : NodeOf<NodeKind::kInsert, WriteNode> {
  struct Conflict {
    bool do_nothing = false;
    std::vector<uint32_t> arbiters;                              // empty: any unique index
    std::vector<std::pair<uint32_t, CompiledExpr>> assignments;  // over existing row + excluded row
    CompiledExpr where;
    Status refusal;                                      // see OnConflict
    range::LockMode lock = range::LockMode::kExclusive;  // of the existing row
  };

  std::vector<std::optional<uint32_t>> insert_slots;  // for each table column: slot of the input
  std::vector<CompiledExpr> column_defaults;          // where there is no slot; invalid: null
  std::unique_ptr<Conflict> conflict;
  // Each unique key has a column whose default is a value of a sequence or a random UUID.
  bool draws_keys = false;
  CompiledExpr condition;  // the WHERE clause of COPY, over the new row
};

// The base of the nodes that write rows which their input has found.
struct ChangeNode : WriteNode {
  using WriteNode::WriteNode;
  static constexpr bool includes(NodeKind k) {
    return k == NodeKind::kUpdate || k == NodeKind::kDelete || k == NodeKind::kMerge;
  }

  std::vector<uint32_t> target_slots;  // where the table's columns stand in the input row
  uint32_t version_slot = 0;
  CursorPosition cursor;
};

struct UpdateNode : NodeOf<NodeKind::kUpdate, ChangeNode> {
  std::vector<std::pair<uint32_t, CompiledExpr>> assignments;  // table column, over the input row
};

struct DeleteNode : NodeOf<NodeKind::kDelete, ChangeNode> {};

// A row is matched where its version is not null.
struct MergeNode : NodeOf<NodeKind::kMerge, ChangeNode> {
  struct Step {
    bool matched = false;
    std::optional<Command> command;  // none: DO NOTHING
    CompiledExpr condition;
    std::vector<std::pair<uint32_t, CompiledExpr>> assignments;
  };
  std::vector<Step> merge_steps;
};

}  // namespace quorate::sql
