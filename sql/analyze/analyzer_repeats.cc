// An expression that is written like a key stands for the key's value, as in PostgreSQL:
//
//   SELECT floor(random() * 10)::int, count(*) FROM t GROUP BY floor(random() * 10)
//
// That needs work only for volatile calls and sub-queries, which equal nothing but their own copies
// (same_expr). So a repetition is replaced by a copy of the key, and the planner computes it once.
extern "C" {
#include <pg_query/pg_query.pb-c.h>
}

#include "sql/analyze/analyzer.h"
#include "sql/parse/same_tree.h"

namespace quorate::sql {
namespace {

bool equals_only_copies(const Expr& e) {
  bool found = false;
  walk(e, [&found](const Expr& x) { found |= x.subquery != nullptr || is_volatile_call(x); });
  return found;
}

}  // namespace

bool Analyzer::repeats(const Expr& a, const Expr& b) const {
  return written_alike(a, b, [this](const Expr& x, const Expr& y) {
    const auto first = scope_->sublinks.find(x.location),
               second = scope_->sublinks.find(y.location);
    return first != scope_->sublinks.end() && second != scope_->sublinks.end() &&
           same_tree(&first->second->base, &second->second->base);
  });
}

ExprPtr Analyzer::shared_copy(Expr& e) {
  // A numbered sub-query equals its copy.
  visit_expr(e, [this](Expr& x, uint32_t depth) {
    if (depth == 0 && x.subquery && x.index == 0) x.index = ++shared_calls_;
  });
  return clone(e);
}

void Analyzer::replace_repeats(const std::vector<ExprPtr>& all_keys) {
  std::vector<const Expr*> keys;
  for (const ExprPtr& key : all_keys)
    if (equals_only_copies(*key)) keys.push_back(key.get());
  if (keys.empty()) return;
  const PlaceVisitor replace = [&](ExprPtr& e, uint32_t depth) {
    if (depth > 0) return false;
    if (std::ranges::any_of(keys, [&e](const Expr* key) { return same_expr(*key, *e); }))
      return false;
    const auto key = std::ranges::find_if(keys, [&](const Expr* k) {
      // A COLLATE clause may follow the repetition.
      const Oid collate = std::exchange(e->collate, e->collate != 0 ? k->collate.id() : 0);
      const bool alike = repeats(*k, *e);
      e->collate = collate;
      return alike;
    });
    if (key == keys.end()) return true;
    ExprPtr copy = clone(**key);
    if (e->collate != 0) copy_collation(*e, copy.get());
    e = std::move(copy);
    return false;
  };
  Query& q = *scope_->query;
  for (Target& t : q.targets) visit_places(t.expr, replace);
  if (q.having) visit_places(q.having, replace);
}

void Analyzer::share_keys() {
  Query& q = *scope_->query;
  replace_repeats(q.group_by);
  if (!q.has_windows) return;
  std::vector<ExprPtr> keys;
  const ExprVisitor add_keys = [&](Expr& call, uint32_t depth) {
    if (depth > 0 || call.kind != ExprKind::kWindow) return;
    for (size_t i = call.window->partition_at(); i < call.window->offsets_at(); ++i) {
      Expr& key = *call.args[i];
      if (equals_only_copies(key) &&
          std::ranges::none_of(keys, [&](const ExprPtr& known) { return repeats(*known, key); }))
        keys.push_back(shared_copy(key));
    }
  };
  for (Target& t : q.targets) visit_expr(*t.expr, add_keys);
  replace_repeats(keys);
}

}  // namespace quorate::sql
