#include "sql/plan/leakproof.h"

#include "sql/analyze/routines.h"
#include "sql/plan/conditions.h"
#include "sql/plan/scope.h"

namespace quorate::sql {
namespace {

bool compares_values(const Expr& e) {
  return e.op != nullptr && e.op->comparison >= ComparisonKind::kEqual &&
         e.op->comparison <= ComparisonKind::kGreaterEqual;
}

// As in PostgreSQL, conversions, patterns and comparisons across date types are not trusted.
bool is_silent_node(const Expr& e, const CatalogSnapshot& catalog) {
  if (const RoutinePtr r =
          e.kind == ExprKind::kCall ? find_routine(catalog, called_routine(e)) : nullptr)
    return r->leakproof;
  if (!node_cannot_fail(e)) return false;
  if (e.kind == ExprKind::kCast) return e.cast.fn == nullptr;
  return e.op == nullptr || (compares_values(e) &&
                             (e.op->left == e.op->right || type_info(e.op->left).category != 'D'));
}

}  // namespace

bool is_silent(const Expr& e, const CatalogSnapshot& catalog) {
  bool silent = true;
  walk(e, [&](const Expr& x) { silent = silent && is_silent_node(x, catalog); });
  return silent;
}

bool is_leakproof(const Expr& e, uint32_t relation, const CatalogSnapshot& catalog) {
  if (!compares_values(e) || !is_silent_node(e, catalog)) return is_silent(e, catalog);
  return std::ranges::all_of(e.args, [&](const ExprPtr& arg) {
    return is_silent(*arg, catalog) || !subset({relation}, relations_of(*arg));
  });
}

}  // namespace quorate::sql
