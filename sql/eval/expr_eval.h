// Bound expressions compiled for evaluation: columns resolved to slots, constants folded, one small
// node an operation. Immutable and shared by all executions of a plan; evaluation allocates nothing
// itself.
//
// eval() gives false and sets frame.error on an error. Datums it gives may be views of the row, of
// the parameters or of the expression's constants: they live as long as these.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "sql/analyze/expr.h"
#include "sql/eval/frame.h"

namespace quorate::sql {

// Where an expression finds what it refers to. Levels: 0 is the frame's row, n the row n frames
// out.
struct Slot {
  uint32_t level = 0;
  uint32_t index = 0;
};
using SlotFinder = std::function<std::optional<Slot>(const Expr&)>;
// Plans a sub-query, and gives its number for Subqueries::evaluate().
using SubqueryPlanner = std::function<Result<uint32_t>(const Expr&)>;

class CompiledExpr {
 public:
  CompiledExpr() = default;
  // `find` is asked for each kColumn, kAggregate, kWindow, kSetReturning and sub-query (and first
  // for any node, so that a computed expression can be replaced by its slot); what it does not know
  // is an error, except that sub-queries go to `plan_subquery`.
  static Result<CompiledExpr> compile(const Expr& e, const SlotFinder& find,
                                      const SubqueryPlanner& plan_subquery = nullptr);

  bool valid() const { return root_ != nullptr; }
  Type type() const;
  bool eval(const Frame& frame, Datum* out) const;
  // The value over one row, for an expression outside a plan. It is no view.
  Result<Datum> value_for(std::span<const Datum> row, EvalContext* context) const;
  // For conditions: true only where the value is true. False with frame.error set on an error.
  bool holds(const Frame& frame) const;
  // Whether it calls a volatile function or a routine, and so must be evaluated only once for a row.
  bool has_effects() const { return has_effects_; }
  // Whether it calls a volatile routine, which must see what the statement did for earlier rows.
  bool needs_single_rows() const { return needs_single_rows_; }
  bool has_subquery() const { return has_subquery_; }
  bool calls_volatile() const { return calls_volatile_; }  // outside its subqueries
  // Through a subquery or a stable routine.
  bool reads_snapshot() const { return has_subquery_ || calls_stable_routine_; }
  // Whether it has an effect on the expressions beside it, or shows theirs: it calls set_config(), or a
  // volatile function in a subquery.
  bool keeps_its_turn() const { return keeps_its_turn_; }
  // The slot where the expression is nothing but a column of the frame's own row.
  std::optional<uint32_t> plain_slot() const;
  std::optional<uint32_t> plain_parameter() const;  // the same for a parameter
  // Whether it may use that slot of the frame's own row.
  bool may_read(uint32_t slot) const { return (slots_read_ >> (slot % 64) & 1) != 0; }
  bool is_constant() const;
  // Nothing but constants, parameters and casts of them: evaluating it again changes nothing.
  bool is_plain_input() const;
  const Datum* constant() const;

  struct Node;

 private:
  std::shared_ptr<const Node> root_;
  uint64_t slots_read_ = 0;  // modulo 64
  bool has_effects_ = false;
  bool needs_single_rows_ = false;
  bool has_subquery_ = false;
  bool calls_volatile_ = false, calls_stable_routine_ = false, keeps_its_turn_ = false;
};

// What this thread has compiled. Expressions come into a plan on many ways: the planner compares
// the counts before and after its work to know whether the plan can reach a routine.
struct CompiledCounts {
  uint64_t routine_calls = 0, user_type_values = 0;
  // quorate.verify() also counts as a routine, but not as volatile.
  uint64_t verify_calls = 0, volatile_calls = 0;
  uint64_t waiting_calls = 0, seldom_waiting_calls = 0;  // FunctionInfo::waits, waits_seldom
  void add(const FunctionInfo& function);
};
CompiledCounts& compiled_so_far();

}  // namespace quorate::sql
