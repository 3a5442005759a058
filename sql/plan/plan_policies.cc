// Row-level security (safety: row-security). A policy belongs to its relation and not to a WHERE,
// so no rewrite can move anything ahead of it. Only plan_table() and lookup_join() read a table.
#include "sql/plan/leakproof.h"
#include "sql/plan/planner_impl.h"

namespace quorate::sql {

bool QueryPlanner::scan_can_test(uint32_t relation, const Expr& e) const {
  const TableDescriptor& table = *query_.relations[relation].table;
  bool reads_address = false;
  for_each_column(e, 0, [&](uint32_t, uint32_t column) {
    reads_address |= table.partition_key && column >= table.columns.size();
  });
  return !reads_address && depends_only_on(e, {relation});
}

std::vector<const Expr*> QueryPlanner::late_policy(uint32_t relation) const {
  std::vector<const Expr*> out;
  split_conjuncts(query_.relations[relation].policy.get(), &out);
  std::erase_if(out, [&](const Expr* e) { return scan_can_test(relation, *e); });
  return out;
}

std::vector<const Expr*> QueryPlanner::path_conditions(
    uint32_t relation, const std::vector<const Expr*>& conjuncts) const {
  if (!query_.relations[relation].policy) return conjuncts;
  std::vector<const Expr*> out;
  split_conjuncts(query_.relations[relation].policy.get(), &out);
  std::erase_if(out, [&](const Expr* e) { return !scan_can_test(relation, *e); });
  for (const Expr* e : conjuncts)
    if (is_leakproof(*e, relation, *state_.context.catalog)) out.push_back(e);
  return out;
}

// A filter tests its conditions in their order.
Result<Planned> QueryPlanner::plan_table(uint32_t relation,
                                         const std::vector<const Expr*>& conjuncts,
                                         const PathWish& wish,
                                         std::vector<const Expr*>* left_over) {
  if (!query_.relations[relation].policy) return plan_scans(relation, conjuncts, wish, left_over);
  const CatalogSnapshot& catalog = *state_.context.catalog;
  const std::vector<uint32_t> known = merged(given_, {relation});
  const std::vector<const Expr*> late = late_policy(relation);
  if (state_.context.planted.has<"condition_past_policy">() && !late.empty()) {
    ASSIGN_OR_RETURN(Planned all, plan_scans(relation, conjuncts, wish, left_over));
    std::vector<const Expr*> policy;
    split_conjuncts(query_.relations[relation].policy.get(), &policy);
    return add_filter(std::move(all), policy);
  }
  std::vector<const Expr*> mine, above;
  for (const Expr* e : conjuncts) (depends_only_on(*e, known) ? mine : *left_over).push_back(e);
  for (const Expr* e : mine)
    if (late.empty() ? !is_leakproof(*e, relation, catalog) : !is_silent(*e, catalog))
      above.push_back(e);

  keys_only_ = above;
  ASSIGN_OR_RETURN(Planned rows,
                   plan_scans(relation, path_conditions(relation, mine), wish, &above));
  keys_only_.clear();
  ASSIGN_OR_RETURN(rows, add_filter(std::move(rows), late));
  rows.node->tests_policy |= !late.empty();
  return add_filter(std::move(rows), above);
}

Status QueryPlanner::add_policy_checks(TableWrite* write) {
  if (query_.policy_checks.empty()) return {};
  const TableDescriptor& table = *write->table;
  Layout row;
  for (uint32_t i = 0; i < table.columns.size() + table.hidden_rowid; ++i)
    row.add_column(query_.target, i, i);
  for (const PolicyCheck& check : query_.policy_checks) {
    ASSIGN_OR_RETURN(CompiledExpr condition, compile(*check.condition, row));
    write->policies.push_back({check.row, check.name, std::move(condition)});
  }
  return {};
}

}  // namespace quorate::sql
