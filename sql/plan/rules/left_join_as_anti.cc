// A left join of which only the rows without a match are wanted is an anti join, which stops at the
// first match of each row:
//
//   SELECT p.id FROM products p LEFT JOIN items i ON i.product = p.id WHERE i.id IS NULL
//   SELECT p.id FROM products p WHERE NOT EXISTS (SELECT FROM items i WHERE i.product = p.id)
#include "sql/plan/access_path.h"
#include "sql/plan/rules/rewrites.h"

namespace quorate::sql {
namespace {

// Whether the column of a table has a value in each row that meets the join's condition.
bool is_set_in_matches(const Query& q, const FromNode& join, const Expr& column) {
  const TableDescriptor& table = *q.relations[column.relation].table;
  if (column.index >= table.columns.size() || is_row_type(stored_as(column.type.oid))) return false;
  if (table.columns[column.index].not_null) return true;
  std::vector<const Expr*> conditions;
  split_conjuncts(join.condition.get(), &conditions);
  return std::ranges::any_of(conditions, [&](const Expr* e) {
    return is_equality(*e) && std::ranges::any_of(e->args, [&](const ExprPtr& arg) {
             const Expr* c = plain_column(*arg);
             return c != nullptr && c->relation == column.relation && c->index == column.index;
           });
  });
}

// True: the join says now what `test`, a condition of WHERE, says.
bool make_anti_join(Query& q, const Expr& test) {
  const Expr* column = test.kind == ExprKind::kIsNull ? plain_column(*test.args[0]) : nullptr;
  std::vector<FromPtr*> path;
  if (column == nullptr || q.relations[column->relation].kind != Relation::Kind::kTable ||
      !find_leaf(q.from, column->relation, &path) || path.size() < 2)
    return false;
  const FromPtr* leaf = path.back();
  path.pop_back();
  FromNode& join = **path.back();
  const bool mirrored = join.join == JoinKind::kRight;
  if ((join.join != JoinKind::kLeft && !mirrored) ||
      leaf != (mirrored ? &join.left : &join.right) || position_of(q, path).nullable ||
      !join.condition || has_subquery(*join.condition) || is_volatile(join.condition) ||
      !is_set_in_matches(q, join, *column) ||
      count_uses(q)[column->relation] != own_uses(q, join, column->relation) + 1)
    return false;
  MARK("sql: rule left_join_as_anti");
  if (mirrored) join.left.swap(join.right);
  join.join = JoinKind::kAnti;
  return true;
}

}  // namespace

void left_join_as_anti(Query& q, const PlanContext&) {
  // A row that changes under a lock stays with its match in a left join, but not in an anti join.
  if (!q.from || q.command != Command::kSelect || !q.locks.empty()) return;
  std::vector<const Expr*> tests, done;
  split_conjuncts(q.where.get(), &tests);
  for (const Expr* test : tests) {
    if (make_anti_join(q, *test)) done.push_back(test);
  }
  if (done.empty()) return;
  std::vector<ExprPtr> rest = take_conjuncts(q.where);
  std::erase_if(rest, [&](const ExprPtr& e) { return std::ranges::count(done, e.get()) > 0; });
  q.where = all_of(std::move(rest));
}

}  // namespace quorate::sql
