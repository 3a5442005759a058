// Window functions: one node for the calls that have the same PARTITION BY and ORDER BY, over a sort.
#include <algorithm>

#include "sql/plan/cost.h"
#include "sql/plan/planner_impl.h"
#include "values/types/text/collation.h"

namespace quorate::sql {
namespace {

// Each one makes the plan deeper.
constexpr size_t kWindowNodesMax = 200;

struct WindowKey {
  size_t expr = 0;  // position among the keys of all windows
  bool descending = false, nulls_first = false;
  auto operator<=>(const WindowKey&) const = default;
};

struct WindowGroup {
  std::vector<WindowKey> keys;
  size_t partition_keys = 0;
  std::vector<const Expr*> calls;
};

size_t number_window_key(const Expr& e, std::vector<const Expr*>* keys) {
  for (size_t i = 0; i < keys->size(); ++i)
    if (same_expr(*(*keys)[i], e)) return i;
  keys->push_back(&e);
  return keys->size() - 1;
}

// In the order in which they run: an order comes before its prefixes, which then need no sort, and
// the first window of the text comes last, so that rows leave in its order.
std::vector<WindowGroup> group_windows(const std::vector<const Expr*>& calls,
                                       std::vector<const Expr*>* keys) {
  std::vector<WindowGroup> groups;
  for (const Expr* e : calls) {
    const WindowCall& w = *e->window;
    WindowGroup group{std::vector<WindowKey>(w.partition_keys), w.partition_keys, {e}};
    for (size_t i = 0; i < w.order.size(); ++i)
      group.keys.push_back({number_window_key(*e->args[w.order_at() + i], keys),
                            w.order[i].descending, w.order[i].nulls_first});
    for (size_t i = 0; i < w.partition_keys; ++i)
      group.keys[i].expr = number_window_key(*e->args[w.partition_at() + i], keys);
    const auto same = std::find_if(groups.begin(), groups.end(), [&](const WindowGroup& g) {
      return g.keys == group.keys && g.partition_keys == group.partition_keys;
    });
    if (same != groups.end())
      same->calls.push_back(e);
    else
      groups.push_back(std::move(group));
  }
  std::stable_sort(groups.begin(), groups.end(),
                   [](const WindowGroup& a, const WindowGroup& b) { return a.keys > b.keys; });
  return groups;
}

Result<WindowStep> make_window_step(const Expr& e, const ExprScope& scope) {
  const WindowCall& w = *e.window;
  WindowStep step;
  step.call = e.window;
  step.result = e.type;
  step.collation = e.input_collation;
  for (size_t i = 0; i < w.arguments; ++i) {
    ASSIGN_OR_RETURN(CompiledExpr c, scope.compile(*e.args[i]));
    step.args.push_back(std::move(c));
    step.arg_types.push_back(e.args[i]->type);
  }
  if (w.has_filter) {
    ASSIGN_OR_RETURN(step.filter, scope.compile(*e.args[w.arguments]));
  }
  if (WindowFrame::has_offset(w.frame.start)) {
    ASSIGN_OR_RETURN(step.start_offset, scope.compile(*e.args[w.offsets_at()]));
  }
  if (WindowFrame::has_offset(w.frame.end)) {
    ASSIGN_OR_RETURN(step.end_offset, scope.compile(*e.args.back()));
  }
  return step;
}

}  // namespace

Status QueryPlanner::windows(Planned* p) {
  if (!query_.has_windows) return Status();
  order_given_ = false;
  std::vector<const Expr*> calls, keys;
  for (const Target& t : query_.targets) {
    walk(*t.expr, [&](const Expr& e) {
      if (e.kind == ExprKind::kWindow) calls.push_back(&e);
    });
  }
  // With the distance of lead() or of a frame, the input may stop at the limit (limit_windows.cc).
  for (const Expr* e : calls)
    if (query_.limit && p->node->rows > cost::kSmallTableRows)
      add_params(*e, &state_.estimated_params);
  const std::vector<WindowGroup> groups = group_windows(calls, &keys);
  if (groups.size() > kWindowNodesMax)
    return resource_exhausted("too many different windows in one query",
                              sqlstate::kStatementTooComplex);
  ASSIGN_OR_RETURN(std::vector<uint32_t> slots, append_keys(keys, p));
  std::vector<WindowKey> sorted;
  for (const WindowGroup& group : groups) {
    std::vector<SortKey> sort;
    std::string note;
    for (const WindowKey& key : group.keys) {
      const Expr& e = *keys[key.expr];
      if (compare_fn(e.type.oid) == nullptr)
        return unimplemented("a window over a type without an order");
      sort.push_back({slots[key.expr], e.type, key.descending, key.nulls_first,
                      order_of_collation(e.collation)});
      note += (note.empty() ? "" : ", ") + describe(query_, e) + (key.descending ? " DESC" : "");
    }
    if (sort.size() > sorted.size() ||
        !std::equal(group.keys.begin(), group.keys.end(), sorted.begin())) {
      put_above<SortNode>(&p->node).sort = sort;
      p->node->notes.push_back("Sort Key: " + note);
      sorted = group.keys;
    }
    auto& node = put_above<WindowNode>(&p->node);
    const auto order = sort.begin() + static_cast<std::ptrdiff_t>(group.partition_keys);
    node.partition.assign(sort.begin(), order);
    node.sort.assign(order, sort.end());
    for (const Expr* e : group.calls) {
      if (p->layout.computed(*e)) continue;
      ASSIGN_OR_RETURN(WindowStep step, make_window_step(*e, scope(&p->layout, outer_)));
      node.windows.push_back(std::move(step));
      node.types.push_back(e->type);
      p->layout.add_computed(e, node.width++);
    }
  }
  return Status();
}

}  // namespace quorate::sql
