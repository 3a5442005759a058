// When CASE, COALESCE and FILTER come to a part of an expression.
//
// Sub-queries run before the expression that holds them. Each gets a guard, so that it does not run,
// fail or write for a row that never asks for its value.
#pragma once

#include <deque>

#include "sql/plan/scope.h"

namespace quorate::sql {

// `test` holds for `operand`, and so does all that is `before`. Null stands for no condition.
struct Guard {
  ExprKind test = ExprKind::kIsTrue;  // or kIsNotTrue, kIsNull
  const Expr* operand = nullptr;
  const Guard* before = nullptr;
  size_t length = 1;
};

// The last few of its conditions, in their order. Leaving one out only lets the sub-query run more.
std::vector<const Guard*> nearest_conditions(const Guard* guard);
// Of those that can be tested beforehand in this scope. Not valid if there are none.
Result<CompiledExpr> compile_guard(const Guard* guard, const ExprScope& scope);

// The outermost sub-queries of expressions, in the order of evaluation. What is computed already,
// such as an aggregate or a group, needs nothing more.
class SubqueryList {
 public:
  struct Entry {
    const Expr* expr;
    const Guard* guard;
  };
  SubqueryList(const std::vector<const Expr*>& exprs, const Layout& have);
  SubqueryList(const SubqueryList&) = delete;

  const std::vector<Entry>& entries() const { return entries_; }

 private:
  void add(const Expr& e, const Guard* guard);
  void add_subquery(const Expr& e, const Guard* guard);
  void add_filtered(const Expr* filter, const std::vector<const Expr*>& parts, const Guard* guard);
  const Guard* narrow(const Guard* guard, ExprKind test, const Expr& operand);

  const Layout& have_;
  std::deque<Guard> guards_;
  std::vector<Entry> entries_;
};

// An expression over parts of others, for compiling. Layouts know sub-queries by their addresses,
// so copies would not do.
class BorrowingExpr {
 public:
  BorrowingExpr(ExprKind kind, Oid type) : root_(make_expr(kind, type)) {}
  ~BorrowingExpr();
  BorrowingExpr(const BorrowingExpr&) = delete;

  void add(ExprPtr own) { root_->args.push_back(std::move(own)); }
  void borrow(const Expr& e) { borrow_into(root_.get(), e); }
  void borrow_tested(ExprKind test, const Expr& e);
  const Expr& get() const { return *root_; }

 private:
  void borrow_into(Expr* parent, const Expr& e);

  ExprPtr root_;
  std::vector<std::pair<Expr*, size_t>> borrowed_;  // the parent, and which of its arguments
};

}  // namespace quorate::sql
