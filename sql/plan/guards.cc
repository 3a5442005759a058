#include "sql/plan/guards.h"

#include <algorithm>

#include "sql/analyze/window.h"

namespace quorate::sql {
namespace {

// What both have in common.
const Guard* common_guard(const Guard* a, const Guard* b) {
  while (a != b && a != nullptr && b != nullptr) {
    if (a->length < b->length) std::swap(a, b);
    a = a->before;
  }
  return a == b ? a : nullptr;
}

// Whether it gives the same when the expression comes to it. set_config() may run in between.
bool is_repeatable(const Expr& e) {
  bool reads_setting = false;
  walk(e, [&](const Expr& x) {
    reads_setting |= x.function != nullptr && x.function->name == "current_setting";
  });
  return !reads_setting && !calls_volatile(e);
}

}  // namespace

std::vector<const Guard*> nearest_conditions(const Guard* guard) {
  constexpr size_t kConditionsMax = 16;
  std::vector<const Guard*> out;
  for (; guard != nullptr && out.size() < kConditionsMax; guard = guard->before)
    out.push_back(guard);
  std::ranges::reverse(out);
  return out;
}

Result<CompiledExpr> compile_guard(const Guard* guard, const ExprScope& scope) {
  BorrowingExpr all(ExprKind::kAnd, oid::kBool);
  for (const Guard* condition : nearest_conditions(guard)) {
    const Expr& operand = *condition->operand;
    if ((is_repeatable(operand) || scope.layout->computed(operand)) && scope.compile(operand).ok())
      all.borrow_tested(condition->test, operand);
  }
  if (all.get().args.empty()) return CompiledExpr();
  return scope.compile(all.get());
}

SubqueryList::SubqueryList(const std::vector<const Expr*>& exprs, const Layout& have)
    : have_(have) {
  for (const Expr* e : exprs) add(*e, nullptr);
}

const Guard* SubqueryList::narrow(const Guard* guard, ExprKind test, const Expr& operand) {
  return &guards_.emplace_back(
      Guard{test, &operand, guard, guard != nullptr ? guard->length + 1 : 1});
}

void SubqueryList::add(const Expr& e, const Guard* guard) {
  if (have_.computed(e) || (e.kind == ExprKind::kAggregate && e.levels_up > 0)) return;
  if (e.subquery != nullptr) return add_subquery(e, guard);
  if (e.kind == ExprKind::kAggregate) {
    std::vector<const Expr*> parts;
    for (const ExprPtr& arg : e.args) parts.push_back(arg.get());
    for (const AggregateCall::Order& o : e.aggregate->order_by) parts.push_back(o.expr.get());
    return add_filtered(e.aggregate->filter.get(), parts, guard);
  }
  size_t i = 0;
  if (e.kind == ExprKind::kWindow && e.window->has_filter) {
    std::vector<const Expr*> parts;
    for (; i < e.window->arguments; ++i) parts.push_back(e.args[i].get());
    add_filtered(e.args[i++].get(), parts, guard);
  }
  for (; e.kind == ExprKind::kCase && i + 1 < e.args.size(); i += 2) {
    add_filtered(e.args[i].get(), {e.args[i + 1].get()}, guard);
    guard = narrow(guard, ExprKind::kIsNotTrue, *e.args[i]);
  }
  for (; i < e.args.size(); ++i) {
    if (e.args[i] == nullptr) continue;
    add(*e.args[i], guard);
    if (e.kind == ExprKind::kCoalesce) guard = narrow(guard, ExprKind::kIsNull, *e.args[i]);
  }
}

void SubqueryList::add_filtered(const Expr* filter, const std::vector<const Expr*>& parts,
                                const Guard* guard) {
  if (filter != nullptr) {
    add(*filter, guard);
    guard = narrow(guard, ExprKind::kIsTrue, *filter);
  }
  for (const Expr* part : parts) add(*part, guard);
}

void SubqueryList::add_subquery(const Expr& e, const Guard* guard) {
  // A numbered one runs once for all its copies.
  for (size_t i = 0; e.index != 0 && i < entries_.size(); ++i)
    if (same_expr(*entries_[i].expr, e)) entries_[i].guard = common_guard(entries_[i].guard, guard);
  entries_.push_back({&e, guard});
}

BorrowingExpr::~BorrowingExpr() {
  for (const auto& [parent, at] : borrowed_) std::ignore = parent->args[at].release();
}

void BorrowingExpr::borrow_tested(ExprKind test, const Expr& e) {
  add(make_expr(test, oid::kBool));
  root_->args.back()->whole_value = true;
  borrow_into(root_->args.back().get(), e);
}

void BorrowingExpr::borrow_into(Expr* parent, const Expr& e) {
  // Whatever can run out of memory comes first.
  parent->args.emplace_back();
  borrowed_.emplace_back(parent, parent->args.size() - 1);
  parent->args.back().reset(const_cast<Expr*>(&e));
}

}  // namespace quorate::sql
