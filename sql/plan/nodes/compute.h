// The nodes that compute rows from expressions, or work on one row of their input at a time.
#pragma once

#include "sql/plan/plan.h"

namespace quorate::sql {

// A call of a set-returning function.
struct SetCall {
  const FunctionInfo* function = nullptr;
  std::vector<CompiledExpr> args;
  std::vector<Type> arg_types;
  Type result;
  Oid collation = 0;  // see Expr::input_collation
  uint32_t slot = 0;  // ProjectSetNode: where its value goes in the input row, extended
};

// Gives one row without columns.
struct ResultNode : NodeOf<NodeKind::kResult> {};

struct ValuesNode : NodeOf<NodeKind::kValues> {
  std::vector<std::vector<CompiledExpr>> value_rows;
};

// A function in FROM. With children it gives their rows side by side.
struct FunctionScanNode : NodeOf<NodeKind::kFunctionScan> {
  std::vector<SetCall> calls;               // the call, if the function returns a set
  std::vector<CompiledExpr> exprs;          // otherwise, its one value
  std::shared_ptr<const RowFields> fields;  // the function gives records, which have these columns
  bool with_ordinality = false;
};

struct FilterNode : NodeOf<NodeKind::kFilter> {
  std::vector<CompiledExpr> exprs;  // all must hold; they are tested in this order
  bool once = false;                // they use no slot, and are tested before the input is opened
  // If there are `keys`, the values of `right_keys` must be one of them (plan_system.cc).
  std::vector<CompiledExpr> right_keys;
  std::vector<Type> key_types;
  std::vector<std::vector<CompiledExpr>> keys;
};

struct ProjectNode : NodeOf<NodeKind::kProject> {
  std::vector<CompiledExpr> exprs;
};

// A projection with set-returning functions among its expressions.
struct ProjectSetNode : NodeOf<NodeKind::kProjectSet> {
  std::vector<SetCall> calls;
  std::vector<CompiledExpr> exprs;
};

}  // namespace quorate::sql
