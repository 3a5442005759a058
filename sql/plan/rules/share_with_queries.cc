// The analyzer gives each reference to a WITH query its own copy, so that conditions can move into
// it. One that groups its rows and is named more than once is computed once instead, unless it is
// declared NOT MATERIALIZED.
#include "sql/plan/rules/rewrites.h"

namespace quorate::sql {
namespace {

bool groups_rows(Query& top) {
  bool found = false;
  for_each_query(top, [&](Query& q) {
    found |= q.has_aggregates || q.has_windows || q.distinct || !q.distinct_on.empty() ||
             (q.set_operation != SetOperation::kNone && !q.set_all);
  });
  return found;
}

using CteCopies = std::map<const SharedCte*, std::vector<Query*>>;

void find_cte_copies(Query& q, CteCopies* copies) {
  if (q.may_share && groups_rows(q) && is_closed(q)) {
    std::vector<Query*>& known = (*copies)[q.may_share.get()];
    known.push_back(&q);
    if (known.size() > 1) return;  // only one copy will run, so what is inside counts once
  }
  for_each_inner_query(q, [&](Query& inner) { find_cte_copies(inner, copies); });
}

}  // namespace

void share_with_queries(Query& statement, const PlanContext&) {
  CteCopies copies;
  find_cte_copies(statement, &copies);
  std::erase_if(copies, [](const auto& entry) { return entry.second.size() < 2; });
  if (copies.empty()) return;
  MARK("sql: rule share_with_queries");
  for_each_query(statement, [&](Query& q) {
    if (copies.contains(q.may_share.get())) q.shared = q.may_share;
  });
}

}  // namespace quorate::sql
