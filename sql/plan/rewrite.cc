#include "sql/plan/rewrite.h"

#include "sql/plan/rules/rewrites.h"

namespace quorate::sql {
namespace {

// A lock on a view or sub-query is one on its tables. Where it can be pulled up, only the rows that
// the whole query chooses are locked.
void lock_subqueries(Query& q) {
  for (uint32_t r = 0; r < q.relations.size(); ++r) {
    if (!q.relations[r].subquery) continue;
    std::vector<RowLock*> locks;
    for (RowLock& lock : q.locks)
      if (std::erase(lock.relations, r) > 0) locks.push_back(&lock);
    if (locks.empty()) continue;
    const auto count = static_cast<uint32_t>(q.relations.size());
    pull_up_relation(q, r);
    Query* const inner = q.relations[r].subquery.get();
    const std::vector<Relation>& relations = inner != nullptr ? inner->relations : q.relations;
    for (RowLock* lock : locks) {
      if (inner != nullptr) lock = &inner->locks.emplace_back(RowLock{lock->mode, lock->wait, {}});
      for (uint32_t i = inner != nullptr ? 0 : count; i < relations.size(); ++i)
        if (relations[i].lockable()) lock->relations.push_back(i);
    }
  }
}

// Leaves out relations that nothing stands for any more.
void drop_unused_relations(Query& q) {
  if (q.command != Command::kSelect || !q.locks.empty() || !q.from) return;
  const std::vector<uint32_t> live = relations_in(*q.from);
  if (live.size() == q.relations.size()) return;
  std::vector<uint32_t> number(q.relations.size());
  std::vector<Relation> kept;
  for (uint32_t r : live) {
    number[r] = static_cast<uint32_t>(kept.size());
    kept.push_back(std::move(q.relations[r]));
  }
  q.relations = std::move(kept);
  visit_query(q, [&](Expr& e, uint32_t depth) {
    if (e.kind == ExprKind::kColumn && e.levels_up == depth) e.relation = number[e.relation];
  });
  const std::function<void(FromNode&)> renumber = [&](FromNode& n) {
    if (n.relation) n.relation = number[*n.relation];
    if (n.left) renumber(*n.left);
    if (n.right) renumber(*n.right);
  };
  renumber(*q.from);
}

void run_rules(Rule::Stage stage, Query& q, const PlanContext& context) {
  for (const Rule& rule : all_rules()) {
    if (rule.rewrite != nullptr && rule.stage == stage && context.rules.enabled(rule.name))
      rule.rewrite(q, context);
  }
}

void rewrite_in_place(Query& q, const PlanContext& context) {
  lock_subqueries(q);
  if (has_late_targets(q)) postpone_late_targets(q);
  run_rules(Rule::kBeforeInnerQueries, q, context);
  // Inner ones first: what they have become can move out with them.
  for_each_inner_query(q, [&](Query& inner) { rewrite_in_place(inner, context); });
  apply_rules(q, context);
}

// The rows of a bulk INSERT are not worth a copy.
bool is_plain_insert(const Query& q) {
  return q.command == Command::kInsert && q.writing_ctes.empty() &&
         (!q.source || q.source->command == Command::kValues) &&
         std::ranges::none_of(q.targets, [](const Target& t) { return has_subquery(*t.expr); }) &&
         std::ranges::none_of(q.policy_checks,
                              [](const PolicyCheck& c) { return has_subquery(*c.condition); });
}

}  // namespace

void apply_rules(Query& q, const PlanContext& context) {
  const bool writes = q.command == Command::kUpdate || q.command == Command::kDelete;
  // The source of a MERGE and the view of an INSTEAD OF trigger keep their columns and their places.
  if (q.command == Command::kMerge || (writes && q.relations[q.target].subquery != nullptr)) {
    if (context.rules.enabled("push_conditions")) push_conditions(q, context);
    return;
  }
  if (!writes && q.command != Command::kSelect) return;
  run_rules(Rule::kAfterInnerQueries, q, context);
  drop_unused_relations(q);
}

std::unique_ptr<Query> rewrite(const Query& query, const PlanContext& context) {
  if (is_plain_insert(query)) return nullptr;
  std::unique_ptr<Query> out = clone_query(query);
  // The rewrites don't keep an aggregate of an outer query with that query.
  if (has_outer_aggregates(*out)) return nullptr;
  run_rules(Rule::kFirst, *out, context);
  rewrite_in_place(*out, context);
  for_each_query(*out, [&](Query& q) { run_rules(Rule::kLast, q, context); });
  return out;
}

}  // namespace quorate::sql
