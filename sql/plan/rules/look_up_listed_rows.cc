// id IN (SELECT ... LIMIT 10 FOR UPDATE SKIP LOCKED): the few rows it names are looked up, so that
// the statement reads no others. As a condition it equals id = ANY (ARRAY(SELECT ...)).
#include "sql/analyze/collations.h"
#include "sql/analyze/ctid.h"
#include "sql/plan/access_path.h"
#include "sql/plan/rules/rewrites.h"

namespace quorate::sql {
namespace {

void name_rows(const Query& q, ExprPtr& condition) {
  Expr& e = *condition;
  if (e.kind != ExprKind::kInSubquery) return;
  const bool by_ctid = e.args.size() == 2 && e.subquery->targets[0].name == kKeyForCtid;
  if (e.negated || (e.args.size() != 1 && !by_ctid) ||
      (!e.subquery->limit && e.subquery->locks.empty()))
    return;
  if (plain_column(*e.args[0]) == nullptr) return;
  const Expr& id = *plain_column(*e.args[0]);
  const Oid array = array_type(id.type.oid);
  const OperatorInfo* equal = comparison_operator(ComparisonKind::kEqual, id.type.oid);
  if (id.type.oid != e.args[0]->type.oid || array == oid::kInvalid || equal == nullptr ||
      q.relations[id.relation].kind != Relation::Kind::kTable)
    return;
  const TableDescriptor& table = *q.relations[id.relation].table;
  const bool is_row_id =
      table.hidden_rowid && !table.partition_key && id.index == table.columns.size();
  const bool names =
      is_row_id ||
      std::any_of(table.indexes.begin(), table.indexes.end(), [&](const IndexDescriptor& i) {
        return i.unique && !i.partial() && i.state == SchemaState::kPublic &&
               i.columns.size() == 1 && id.index < table.columns.size() &&
               i.columns[0].column == table.columns[id.index].id;
      });
  bool closed = true;
  visit_query(*e.subquery, [&](Expr& x, uint32_t depth) {
    closed = closed && (x.kind != ExprKind::kColumn || x.levels_up <= depth);
  });
  if (!names || !closed) return;
  MARK("sql: rule look_up_listed_rows");
  if (by_ctid) e.subquery->targets[1].hidden = true;
  auto list = std::make_unique<Expr>();
  list->kind = ExprKind::kArraySubquery;
  list->type = Type{array, -1};
  list->subquery = std::move(e.subquery);
  auto any = make_comparison(equal, std::move(e.args[0]), std::move(list));
  any->kind = ExprKind::kAnyOf;
  set_input_collation(any.get(), compared_collation(e, 0));
  condition = std::move(any);
}

}  // namespace

void look_up_listed_rows(Query& q, const PlanContext&) {
  if (!q.from) return;
  std::vector<ExprPtr> conditions = take_conjuncts(q.where);
  for (ExprPtr& c : conditions) name_rows(q, c);
  q.where = all_of(std::move(conditions));
}

}  // namespace quorate::sql
