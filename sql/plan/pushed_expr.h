// Translates SQL expressions into the steps that a leaseholder can run (range/scan_program.h). A step
// gives exactly what SQL would, or else "unknown", also wherever SQL would raise an error.
#pragma once

#include "range/api.h"
#include "sql/catalog/descriptor.h"
#include "sql/plan/scope.h"

namespace quorate::sql {

// What is still open until the execution: where an index has a column, and the values of parameters.
struct PushedStep {
  range::ScanStep step;
  // Of kSlot. By id, since the scan of a partition gets its final layout later.
  ColumnId column = 0;
  // Of kConstant. Of kLike the pattern, and of kCompare perhaps an array with further operands.
  CompiledExpr value = {};
  bool trims = false;  // that value's trailing blanks don't count
};
using PushedExpr = std::vector<PushedStep>;

// Types of one family can be compared with each other by a leaseholder.
struct StoredFamily {
  Oid type;
  range::ValueForm form;
};
std::optional<StoredFamily> stored_family(Oid type);

class ExprPusher {
 public:
  // Gives the scan's column for an expression of the kind kColumn, or null.
  using ColumnFinder = std::function<const ColumnDescriptor*(const Expr&)>;
  // `scope` compiles what is the same for all rows of the scan.
  ExprPusher(ColumnFinder find_column, const ExprScope& scope)
      : find_column_(std::move(find_column)), scope_(scope) {}

  // These give nothing where a leaseholder can't compute the expression.
  std::optional<PushedExpr> condition(const Expr& e);
  // A plain column of any type is given as its stored bytes, unless it `is_compared`.
  // With a `filter` the value is null where that does not hold. `e` may be null then: any value.
  std::optional<PushedExpr> value(const Expr* e, bool is_compared, const Expr* filter = nullptr);

 private:
  // These append to `out_`, and give false where the expression can't be pushed.
  bool add_condition(const Expr& e);
  bool add_connective(const Expr& e);
  bool add_truth_test(const Expr& e, bool wanted);
  bool add_comparison(const Expr& e);
  bool add_operand(const Expr& e, Oid family);
  bool add_like(const Expr& e);
  bool add_stored(const Expr& e);
  bool add_value(const Expr& e);
  bool add_constant(const Expr& e, range::ScanStep step, bool trims = false);
  bool add_cast(const Expr& e);
  bool add_arithmetic(const Expr& e);
  bool add_choice(const Expr& e, size_t from);
  bool add(range::ScanStep step);
  bool add_number(int64_t number);
  bool is_same_for_all_rows(const Expr& e) const;
  std::optional<PushedExpr> finish(bool pushed);

  const ColumnFinder find_column_;
  const ExprScope& scope_;
  PushedExpr out_;
  size_t visits_ = 0;
};

}  // namespace quorate::sql
