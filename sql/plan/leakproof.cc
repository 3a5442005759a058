#include "sql/plan/leakproof.h"

#include "sql/analyze/routines.h"
#include "sql/plan/scope.h"
#include "values/types/collation.h"
#include "values/types/user_oid.h"

namespace quorate::sql {
namespace {

bool compares_silently(const Expr& e) {
  if (e.op == nullptr || e.op->comparison < ComparisonKind::kEqual ||
      e.op->comparison > ComparisonKind::kGreaterEqual ||
      e.input_collation == kConflictingCollation)
    return false;
  // An element or a field may lack an order, and a date may not fit a timestamp.
  const Oid type = e.args[0]->type.oid;
  return !is_row_type(type) && element_type(type) == 0 &&
         (e.op->left == e.op->right || type_info(e.op->left).category != 'D');
}

bool is_silent_node(const Expr& e, const CatalogSnapshot& catalog) {
  switch (e.kind) {
    case ExprKind::kConst:
    case ExprKind::kParam:
    case ExprKind::kColumn:
    case ExprKind::kAnd:
    case ExprKind::kOr:
    case ExprKind::kNot:
    case ExprKind::kIsNull:
    case ExprKind::kIsNotNull:
    case ExprKind::kIsTrue:
    case ExprKind::kIsNotTrue:
    case ExprKind::kIsFalse:
    case ExprKind::kIsNotFalse:
      return true;
    case ExprKind::kCast:
      return e.cast.fn == nullptr && !e.coerce_length && !is_domain(e.type.oid) &&
             element_type(e.type.oid) == 0;
    case ExprKind::kCall:
      if (const RoutinePtr r = find_routine(catalog, called_routine(e))) return r->leakproof;
      return compares_silently(e);
    case ExprKind::kInList:
    case ExprKind::kAnyOf:
      return compares_silently(e);
    default:
      return false;
  }
}

}  // namespace

bool is_silent(const Expr& e, const CatalogSnapshot& catalog) {
  bool silent = true;
  walk(e, [&](const Expr& x) { silent = silent && is_silent_node(x, catalog); });
  return silent;
}

bool is_leakproof(const Expr& e, uint32_t relation, const CatalogSnapshot& catalog) {
  if (!compares_silently(e)) return is_silent(e, catalog);
  return std::ranges::all_of(e.args, [&](const ExprPtr& arg) {
    return is_silent(*arg, catalog) || !subset({relation}, relations_of(*arg));
  });
}

}  // namespace quorate::sql
