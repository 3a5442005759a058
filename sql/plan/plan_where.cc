// What is decided about WHERE as a whole, before its conjuncts are given to scans and joins.
#include "base/stack.h"
#include "sql/plan/cost.h"
#include "sql/plan/planner_impl.h"

namespace quorate::sql {

void add_params(const Expr& e, std::set<uint32_t>* out) {
  walk(e, [out](const Expr& x) {
    if (x.kind == ExprKind::kParam) out->insert(x.index);
  });
}

static void add_params_of_joins(const FromNode& n, std::set<uint32_t>* out) {
  check_stack();
  if (n.condition) add_params(*n.condition, out);
  if (n.relation) return;
  add_params_of_joins(*n.left, out);
  add_params_of_joins(*n.right, out);
}

// Any value may change the order of a join. Of a single table, note_params() knows better.
void QueryPlanner::note_join_params() {
  bool large = false;
  for (uint32_t r = 0; r < query_.relations.size(); ++r)
    large |= query_.relations[r].kind == Relation::Kind::kTable && !is_small(r);
  if (!large || !query_.from || query_.from->relation) return;
  add_params_of_joins(*query_.from, &state_.estimated_params);
  if (query_.where) add_params(*query_.where, &state_.estimated_params);
}

// The rows of FROM that pass the conjuncts. Those that use no column of this query are tested once,
// and if one is false nothing is read.
Result<Planned> QueryPlanner::plan_where(std::vector<const Expr*> conjuncts) {
  note_join_params();
  std::vector<const Expr*> once;
  if (query_.from && enabled("one_time_filters")) {
    const auto for_each_row = [](const Expr* e) {
      return calls_volatile(*e) || !relations_of(*e).empty();
    };
    const auto rest = std::ranges::stable_partition(conjuncts, for_each_row);
    once.assign(rest.begin(), rest.end());
    conjuncts.erase(rest.begin(), rest.end());
  }
  ASSIGN_OR_RETURN(Planned p, plan_from(std::move(conjuncts)));
  if (once.empty()) return p;
  MARK("sql: rule one_time_filters");
  auto& filter = put_above<FilterNode>(&p.node);
  filter.once = true;
  for (const Expr* e : once) {
    ASSIGN_OR_RETURN(filter.exprs.emplace_back(), compile(*e, Layout()));
    // With its value the filter goes, and a scan can then aggregate at the leaseholder.
    if (filter.rows > cost::kSmallTableRows) add_params(*e, &state_.estimated_params);
  }
  add_note("One-Time Filter", once, &filter);
  show_subplans_under(&filter);
  return p;
}

}  // namespace quorate::sql
