// The rules that simplify a condition, for one condition at a time. The planner applies them to the
// predicates of partial indexes too, so that these still match the conditions that repeat them.
#pragma once

#include <functional>

#include "sql/analyze/query.h"

namespace quorate::sql {

// Each returns whether it has changed the condition, which is then true for the same rows as before.
// It may be false where it was null, and the other way around.
bool fold_condition(ExprPtr& condition);    // fold_conditions.cc
bool factor_condition(ExprPtr& condition);  // factor_or.cc

// Calls `edit` for the query's WHERE and for each ON, where there is one.
inline void for_each_condition(Query& q, const std::function<void(ExprPtr&)>& edit) {
  std::vector<FromNode*> pending;
  if (q.from) pending.push_back(q.from.get());
  while (!pending.empty()) {
    FromNode& n = *pending.back();
    pending.pop_back();
    if (n.condition) edit(n.condition);
    if (!n.relation) pending.insert(pending.end(), {n.left.get(), n.right.get()});
  }
  if (q.where) edit(q.where);
}

}  // namespace quorate::sql
