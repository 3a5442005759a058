#include "sql/analyze/xmin_uses.h"

namespace quorate::sql {
namespace {

// Only a system column is cast to its own type.
bool is_xmin_value(const Expr& e) {
  const Expr* inner = &e;
  while (inner->kind == ExprKind::kCast && inner->args[0]->kind == ExprKind::kCast)
    inner = inner->args[0].get();
  return inner->kind == ExprKind::kCast && inner->type.oid == oid::kXid &&
         inner->args[0]->kind == ExprKind::kColumn && inner->args[0]->type.oid == oid::kXid;
}

bool names_own_transaction(const Expr& e) {
  bool found = false;
  walk(e, [&found](const Expr& x) {
    found |= x.function != nullptr && (x.function->name.starts_with("txid_current") ||
                                       x.function->name.starts_with("pg_current_xact_id"));
  });
  return found;
}

// Whether it compares xmin as the id of a transaction. Its order counts only where `filters`.
bool compares_as_id(const Expr& e, bool filters) {
  if (e.kind != ExprKind::kCall || e.op == nullptr || e.args.size() != 2) return false;
  const bool orders = e.op->name.starts_with('>') || e.op->name == "<" || e.op->name == "<=";
  for (const size_t side : {0, 1}) {
    if (!is_xmin_value(*e.args[side])) continue;
    const Expr& other = *e.args[1 - side];
    // Every xmin is above 0 here too.
    const bool zero = is_constant(other) && other.value.holds_int() && other.value.as_int() == 0;
    if ((filters && orders && !zero) || names_own_transaction(other)) return true;
  }
  return false;
}

bool is_extreme_xmin(const Expr& e) {
  return e.kind == ExprKind::kAggregate && e.args.size() == 1 && is_xmin_value(*e.args[0]) &&
         (e.aggregate->info->name == "max" || e.aggregate->info->name == "min");
}

bool filters_by_xmin(const Expr* condition) {
  bool found = false;
  if (condition != nullptr)
    walk(*condition, [&found](const Expr& x) { found |= compares_as_id(x, true); });
  return found;
}

bool joins_by_xmin(const FromNode* n) {
  return n != nullptr && (filters_by_xmin(n->condition.get()) || joins_by_xmin(n->left.get()) ||
                          joins_by_xmin(n->right.get()));
}

}  // namespace

Status check_xmin_uses(const Query& q) {
  bool found = filters_by_xmin(q.where.get()) || joins_by_xmin(q.from.get());
  for (const SortItem& item : q.order_by) found |= is_xmin_value(*q.targets[item.target].expr);
  for (const Target& t : q.targets)
    walk(*t.expr,
         [&found](const Expr& x) { found |= compares_as_id(x, false) || is_extreme_xmin(x); });
  if (!found) return {};
  return unimplemented("using xmin as an ordered transaction id")
      .with_detail("A row's xmin is a random number, which only tells its versions apart.")
      .with_hint("To find changed rows, use a publication or a timestamp column.");
}

}  // namespace quorate::sql
