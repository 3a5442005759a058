// Set-returning functions in a select list or in GROUP BY.
//
// As in PostgreSQL, calls are expanded level by level, the innermost first. The calls of one level
// give their rows side by side, and one that ends early is filled up with nulls:
//
//   SELECT f(g(x)), h(x)      first g and h, then f for each of their rows
#include "sql/plan/nodes/compute.h"
#include "sql/plan/planner_impl.h"

namespace quorate::sql {
namespace {

constexpr double kRowsOfSetGuess = 10;

// Appends the calls that lack a slot and whose arguments can be computed from `layout`. Tells
// whether `e` has any call that lacks a slot.
bool collect_next_sets(const Expr& e, const Layout& layout, std::vector<const Expr*>* out) {
  const bool is_set = e.kind == ExprKind::kSetReturning;
  const size_t before = out->size();
  bool nested = false;
  for (const ExprPtr& arg : e.args)
    if (arg) nested |= collect_next_sets(*arg, layout, out);
  if (!is_set && !nested) return false;
  if (layout.computed(e)) {  // by an earlier level, or as a key of GROUP BY
    out->resize(before);
    return false;
  }
  if (!nested) out->push_back(&e);
  return true;
}

}  // namespace

Status QueryPlanner::expand_sets(const std::vector<const Expr*>& exprs, Planned* p) {
  for (;;) {
    std::vector<const Expr*> sets;
    for (const Expr* e : exprs) collect_next_sets(*e, p->layout, &sets);
    if (sets.empty()) return Status();
    auto node = make_node<ProjectSetNode>();
    node->types = p->node->types;
    for (const Expr* e : sets) {
      SetCall& call = node->calls.emplace_back();
      call.function = e->function;
      call.result = e->type;
      call.collation = e->input_collation;
      call.slot = static_cast<uint32_t>(node->types.size());
      for (const ExprPtr& arg : e->args) {
        ASSIGN_OR_RETURN(CompiledExpr c, compile(*arg, p->layout));
        call.args.push_back(std::move(c));
        call.arg_types.push_back(arg->type);
      }
      compiled_so_far().add(*call.function);
      node->types.push_back(e->type);
    }
    for (size_t i = 0; i < sets.size(); ++i) p->layout.add_computed(sets[i], node->calls[i].slot);
    node->width = static_cast<uint32_t>(node->types.size());
    for (uint32_t slot = 0; slot < node->width; ++slot) {
      ASSIGN_OR_RETURN(CompiledExpr c, slot_expr(slot, node->types[slot]));
      node->exprs.push_back(std::move(c));
    }
    node->rows = p->node->rows * kRowsOfSetGuess;
    node->children.push_back(std::move(p->node));
    p->node = std::move(node);
  }
}

}  // namespace quorate::sql
