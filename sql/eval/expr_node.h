// One operation of a compiled expression. Only the files of sql/eval/ use this header.
#pragma once

#include "sql/eval/expr_eval.h"
#include "values/types/compare.h"
#include "values/types/text/collation.h"

namespace quorate::sql {

struct CompiledExpr::Node {
  using Run = bool (*)(const Node&, const Frame&, Datum*);
  Run run = nullptr;
  Run run_unchecked = nullptr;   // where `run` checks the stack first
  Run run_one_by_one = nullptr;  // where `run` tries to search a list as a sorted set
  Type type;
  ExprKind kind = ExprKind::kConst;
  Slot slot;
  Datum value;
  const FunctionInfo* function = nullptr;
  CollationId collation;             // Expr::input_collation where it isn't the default one
  const Collation* order = nullptr;  // kGreatest, kLeast
  ComparisonKind comparison = ComparisonKind::kNone;
  uint32_t shared = 0;  // Expr::index of a volatile call
  CastInfo cast;
  bool is_explicit = false, coerce_length = false, negated = false, all_strict_ok = false;
  Type source_type;
  std::shared_ptr<const RowFields> fields;
  bool whole_value = false;
  std::vector<std::unique_ptr<Node>> args;
  std::vector<Type> arg_types;
  std::vector<std::string> names;  // kRow: of its fields, where it is a table's row
  std::vector<Datum> set;          // kInList of constants: sorted
  CompareFn set_compare = nullptr;
  bool set_has_null = false;
  bool stable = false;  // it has one value for all rows of an execution
  bool given = false;   // it is a constant or a parameter, perhaps relabelled as another type
};

// Computes the node's value. Returns false, and sets `f.error`, if that fails.
inline bool run(const CompiledExpr::Node& n, const Frame& f, Datum* out) {
  return n.run(n, f, out);
}

}  // namespace quorate::sql
