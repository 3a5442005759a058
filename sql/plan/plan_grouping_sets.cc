// Grouping sets: each input row is repeated with the number of each set, which is one more key.
#include <algorithm>

#include "sql/plan/planner_impl.h"

namespace quorate::sql {

// Once for a row, and not for each of its repetitions.
Status QueryPlanner::compute_keys_of_sets(Planned* input) {
  std::vector<const Expr*> keys;
  for (const ExprPtr& key : query_.group_by)
    if (!query_.omitted_keys.empty() && !key->args.empty()) keys.push_back(key.get());
  if (keys.empty()) return Status();
  ASSIGN_OR_RETURN(const std::vector<uint32_t> slots, append_keys(keys, input));
  for (size_t i = 0; i < keys.size(); ++i) input->layout.add_computed(keys[i], slots[i]);
  return Status();
}

// After the keys are in `aggregate`; `layout` is that of its output.
Status QueryPlanner::add_grouping_sets(Planned* input, AggregateNode* aggregate, Layout* layout) {
  if (query_.omitted_keys.empty()) return Status();
  const Type type{oid::kInt4, -1};
  Planned sets;
  sets.node = make_node<ValuesNode>();
  sets.node->label = "grouping sets";
  sets.node->width = 1;
  sets.node->types.push_back(type);
  for (uint32_t i = 0; i < query_.omitted_keys.size(); ++i) {
    ASSIGN_OR_RETURN(CompiledExpr number,
                     compile(*make_const(type, Datum::of_int(i)), sets.layout));
    sets.node->as<ValuesNode>().value_rows.push_back({number});
  }
  ASSIGN_OR_RETURN(CompiledExpr number, slot_expr(input->node->width, type));
  ASSIGN_OR_RETURN(*input, hash_join(std::move(*input), std::move(sets), JoinKind::kInner, {}));
  aggregate->omitted_keys = query_.omitted_keys;
  aggregate->groups.push_back(std::move(number));
  aggregate->group_types.push_back(type);
  aggregate->types.push_back(type);
  ++aggregate->width;
  // A constant key becomes null too.
  for (const Target& t : query_.targets)
    for (uint32_t key = 0; key < query_.group_by.size(); ++key)
      if (same_expr(*t.expr, *query_.group_by[key])) layout->add_computed(t.expr.get(), key);
  return Status();
}

std::vector<int32_t> QueryPlanner::grouping_values(const Expr& call) const {
  std::vector<int32_t> out;
  for (const std::vector<uint32_t>& omitted : query_.omitted_keys) {
    int32_t bits = 0;
    for (const ExprPtr& arg : call.args) {
      const auto is_arg = [&](uint32_t key) { return same_expr(*query_.group_by[key], *arg); };
      bits = 2 * bits + (std::any_of(omitted.begin(), omitted.end(), is_arg) ? 1 : 0);
    }
    out.push_back(bits);
  }
  if (out.empty()) out.push_back(0);
  return out;
}

}  // namespace quorate::sql
