// An outer join whose rows of nulls a later condition refuses is an inner join, which may be done
// in any order and by any index:
//
//   a LEFT JOIN b ON b.k = a.k WHERE b.x = 5
#include "sql/plan/rules/rewrites.h"

namespace quorate::sql {
namespace {

using Relations = std::vector<uint32_t>;  // sorted

Relations common(const Relations& a, const Relations& b) {
  Relations out;
  std::set_intersection(a.begin(), a.end(), b.begin(), b.end(), std::back_inserter(out));
  return out;
}

bool meet(const Relations& a, const Relations& b) { return !common(a, b).empty(); }

// Relations, of the query `level` queries further out, whose row of nulls makes the value null.
Relations null_with(const Expr& e, uint32_t level) {
  switch (e.kind) {
    case ExprKind::kColumn:
      return e.levels_up == level ? Relations{e.relation} : Relations();
    case ExprKind::kCall: {
      if (e.function == nullptr || !e.function->strict) return {};
      Relations out;
      for (const ExprPtr& arg : e.args) out = merged(std::move(out), null_with(*arg, level));
      return out;
    }
    case ExprKind::kCast:
    case ExprKind::kNot:
    case ExprKind::kInList:  // x [NOT] IN (1, 2)
      return null_with(*e.args[0], level);
    default:
      return {};
  }
}

// Relations whose row of nulls the condition refuses.
Relations refused_by(const Expr& e, uint32_t level = 0) {
  switch (e.kind) {
    case ExprKind::kAnd: {
      Relations out;
      for (const ExprPtr& arg : e.args) out = merged(std::move(out), refused_by(*arg, level));
      return out;
    }
    case ExprKind::kOr: {
      Relations out = refused_by(*e.args[0], level);
      for (const ExprPtr& arg : e.args) out = common(out, refused_by(*arg, level));
      return out;
    }
    case ExprKind::kIsNotNull:
      return is_row_type(e.args[0]->type.oid) ? Relations() : null_with(*e.args[0], level);
    case ExprKind::kIsTrue:
      return refused_by(*e.args[0], level);
    case ExprKind::kAnyOf:
      return null_with(*e.args[0], level);
    case ExprKind::kInSubquery:  // null NOT IN (no rows) is true
      return e.negated || e.args.size() != 1 ? Relations() : null_with(*e.args[0], level);
    case ExprKind::kExists: {  // an aggregate gives a row even if WHERE lets none through
      const Query& inner = *e.subquery;
      return inner.where && !inner.has_aggregates ? refused_by(*inner.where, level + 1)
                                                  : Relations();
    }
    default:
      return null_with(e, level);
  }
}

void strengthen(FromNode& n, Relations refused) {
  if (n.relation) return;
  const Relations left = relations_in(*n.left), right = relations_in(*n.right);
  // Whether the join may still give a row of nulls for that side.
  const bool misses_left =
      (n.join == JoinKind::kRight || n.join == JoinKind::kFull) && !meet(refused, left);
  const bool misses_right =
      (n.join == JoinKind::kLeft || n.join == JoinKind::kFull) && !meet(refused, right);
  if (n.join != JoinKind::kSemi && n.join != JoinKind::kAnti) {
    const JoinKind written = n.join;
    n.join = misses_left ? (misses_right ? JoinKind::kFull : JoinKind::kRight)
                         : (misses_right ? JoinKind::kLeft : JoinKind::kInner);
    MARK_IF(n.join != written, "sql: rule reduce_outer_joins");
  }
  const Relations here = n.condition ? refused_by(*n.condition) : Relations();
  Relations for_left = refused, for_right = refused;
  switch (n.join) {
    case JoinKind::kInner:
      for_left = for_right = merged(refused, here);
      break;
    case JoinKind::kSemi:
      for_left = merged(refused, here);
      for_right = here;
      break;
    case JoinKind::kLeft:
    case JoinKind::kAnti:
      for_right = here;
      break;
    case JoinKind::kRight:
      for_left = here;
      break;
    case JoinKind::kFull:
      for_left.clear();
      for_right.clear();
      break;
  }
  strengthen(*n.left, std::move(for_left));
  strengthen(*n.right, std::move(for_right));
}

}  // namespace

void reduce_outer_joins(Query& q, const PlanContext&) {
  if (q.from) strengthen(*q.from, q.where ? refused_by(*q.where) : Relations());
}

}  // namespace quorate::sql
