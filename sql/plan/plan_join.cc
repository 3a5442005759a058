// The nodes of joins.
#include "sql/analyze/collations.h"
#include "sql/plan/cost.h"
#include "sql/plan/plan_depth.h"
#include "sql/plan/planner_impl.h"
#include "sql/plan/rules/query_edit.h"

namespace quorate::sql {
namespace {

bool gives_left_only(JoinKind kind) { return kind == JoinKind::kSemi || kind == JoinKind::kAnti; }

bool has_hashable_sides(const Expr& e) {
  return hashes_alike(e.args[0]->type, e.args[1]->type) && hash_fn(e.args[0]->type.oid) != nullptr;
}

bool is_hashable(const Expr& e) { return is_equality(e) && has_hashable_sides(e); }

// A hash join also takes an equality that a collation decides.
bool is_hash_key(const Expr& e) {
  return is_hashable(e) ||
         (e.kind == ExprKind::kCall && is_collated_equality(e) && has_hashable_sides(e));
}

// The column by which a node's rows ascend, apart from nulls.
struct Ascending {
  uint32_t slot = 0;
  bool unique = false;
};

std::optional<Ascending> ascending_column(const PlanNode& node) {
  if (node.kind == NodeKind::kFilter || node.kind == NodeKind::kLookupJoin ||
      node.kind == NodeKind::kMergeJoin)
    return ascending_column(*node.children[0]);
  if (node.kind != NodeKind::kTableScan) return std::nullopt;
  const auto& n = node.as<TableScanNode>();
  if (!n.covered) return std::nullopt;
  const IndexDescriptor& index = n.table->indexes[n.range.index];
  const size_t at = n.range.equal.size();
  if (at >= index.columns.size() || index.columns[at].descending != n.reverse ||
      !index.columns[at].order.is_bytewise())
    return std::nullopt;
  for (uint32_t slot = 0; slot < n.columns.size(); ++slot) {
    const uint32_t c = n.columns[slot];
    if (c < n.table->columns.size() && n.table->columns[c].id == index.columns[at].column)
      return Ascending{slot, index.unique && at + 1 == index.columns.size()};
  }
  return std::nullopt;
}

// The column that `e` equates with the one by which `side` ascends; or null.
const Expr* merge_partner(const Planned& side, const Expr& e) {
  const std::optional<Ascending> order = ascending_column(*side.node);
  for (size_t i = 0; i < 2 && order && is_hashable(e); ++i) {
    const Expr* c = plain_column(*e.args[i]);
    if (c != nullptr && side.layout.column(c->relation, c->index) == order->slot)
      return plain_column(*e.args[1 - i]);
  }
  return nullptr;
}

}  // namespace

std::vector<uint32_t> QueryPlanner::relations_with(const Layout& layout) const {
  std::vector<uint32_t> relations;
  for (const auto& [column, slot] : layout.columns()) relations.push_back(column.first);
  return merged(std::move(relations), given_);
}

// A semi join by equalities is an inner join with the distinct keys of its inner side, which may
// then come first. A table with at most one match for a row is simply joined. False: that is not possible, or does not pay.
Result<bool> QueryPlanner::semi_as_inner(const FromNode& node, FromParts* parts) {
  constexpr size_t kItemsMax = 32;  // choosing their order takes time in the cube of their number
  if (node.join != JoinKind::kSemi || parts->items.size() >= kItemsMax ||
      !enabled("semi_join_as_inner"))
    return false;
  const std::vector<uint32_t> inside = relations_in(*node.right);
  std::vector<const Expr*> conditions, own, links, keys;
  split_conjuncts(node.condition.get(), &conditions);
  for (const Expr* e : conditions) (subset(relations_of(*e), inside) ? own : links).push_back(e);
  const auto is_inside = [&](uint32_t r) { return std::ranges::binary_search(inside, r); };
  for (const Expr* e : links) {
    for (size_t i = 0; i < 2 && is_hashable(*e); ++i) {
      const Expr& key = *e->args[i];
      if (!relations_of(key).empty() && depends_only_on(key, inside) && !has_subquery(key) &&
          std::ranges::none_of(relations_of(*e->args[1 - i]), is_inside))
        keys.push_back(&key);
    }
  }
  const bool is_table =
      node.right->relation && query_.relations[inside[0]].kind == Relation::Kind::kTable;
  const bool by_keys = keys.size() == links.size();
  if (keys.empty() || (!by_keys && !(is_table && names_one_row(query_, inside[0], conditions))))
    return false;

  Item item{.relations = inside};
  Planned& p = item.planned;
  if (is_table) {
    ASSIGN_OR_RETURN(Item table, make_item(inside[0]));
    ASSIGN_OR_RETURN(const bool pays, inner_side_leads(*parts, table, conditions));
    if (!pays) return false;
    if (!by_keys) {
      parts->items.push_back(std::move(table));
      parts->conjuncts.insert(parts->conjuncts.end(), conditions.begin(), conditions.end());
      return true;
    }
    std::vector<const Expr*> left_over;
    ASSIGN_OR_RETURN(p, plan_table(inside[0], own, PathWish(), &left_over));
    ASSIGN_OR_RETURN(p, add_filter(std::move(p), left_over));
  } else {
    // Only its plan tells how many rows it has.
    const auto is_large = [this](const Item& i) {
      return i.nullable == nullptr &&
             (i.is_table() ? !is_small(*i.relation) : i.whole.rows_read > cost::kSmallTableRows);
    };
    if (std::ranges::none_of(parts->items, is_large) || !lateral_needs(*node.right).empty() ||
        !may_try_a_plan())
      return false;
    FromParts side;
    RETURN_IF_ERROR(flatten(*node.right, &side));
    side.conjuncts.insert(side.conjuncts.end(), own.begin(), own.end());
    ASSIGN_OR_RETURN(p, join_items(std::move(side)));
    item.rows = p.node->rows;
    item.whole = estimate_of(p.node.get());
    ASSIGN_OR_RETURN(const bool pays, inner_side_leads(*parts, item, links));
    if (!pays) return false;
  }
  ASSIGN_OR_RETURN(std::vector<uint32_t> slots, append_keys(keys, &p));
  auto& distinct = put_above<DistinctNode>(&p.node);
  distinct.distinct_slots = std::move(slots);
  for (const Expr* key : keys) distinct.distinct_types.push_back(key->type);
  item.rows = p.node->rows;
  parts->items.push_back(std::move(item));
  parts->conjuncts.insert(parts->conjuncts.end(), links.begin(), links.end());
  return true;
}

// Semi and anti joins take rows away: they come as soon as what they ask for is there, unless the
// next join takes most rows away at less cost.
Result<Planned> QueryPlanner::join_items(FromParts parts) {
  std::vector<Item>& items = parts.items;
  std::vector<const Expr*>& conjuncts = parts.conjuncts;
  for (const FromNode* node : std::exchange(parts.reductions, {})) {
    ASSIGN_OR_RETURN(const bool joined, semi_as_inner(*node, &parts));
    MARK_IF(joined, "sql: rule semi_join_as_inner");
    if (!joined) parts.reductions.push_back(node);
  }
  add_implied_equalities(&parts);
  ASSIGN_OR_RETURN(const JoinOrder order, choose_order(parts));
  const auto take_for = [&](const std::vector<uint32_t>& have) {
    const std::vector<uint32_t> known = merged(have, given_);
    std::vector<const Expr*> mine, rest;
    for (const Expr* e : conjuncts) {
      const std::vector<uint32_t> used = relations_of(*e);
      // random() < 0.5 is for each joined row to pass.
      const bool waits =
          runs_subquery(*e) || (used.empty() && items.size() > 1 && calls_volatile(*e));
      (subset(used, known) && !waits ? mine : rest).push_back(e);
    }
    conjuncts = rest;
    drop_redundant_equalities(&mine);
    return mine;
  };
  // The order of a subquery is kept only where that leaves the joins their choice of a first table.
  const auto must_follow = [&](size_t i) { return items[i].nullable || !items[i].needs.empty(); };
  const std::vector<uint32_t>& first = items[order.items[0]].relations;
  const bool sorted = first.size() == 1 && parts.reductions.empty() &&
                      is_sorted_as_wanted(first[0]) &&
                      std::all_of(order.items.begin() + 1, order.items.end(), must_follow);
  MARK_IF(sorted, "sql: rule order_from_subquery");
  Item start = std::move(items[order.items[0]]);
  Planned current;
  std::vector<uint32_t> have = start.relations;
  std::vector<const Expr*> mine = take_for(have);
  if (start.is_table()) {
    std::vector<const Expr*> left_over;
    const bool wished = order.ordered && wish_relation_ == start.relation;
    ASSIGN_OR_RETURN(current,
                     plan_table(*start.relation, mine, wished ? wish_ : PathWish(), &left_over));
    if (!wished) order_given_ = false;
    conjuncts.insert(conjuncts.begin(), left_over.begin(), left_over.end());
  } else {
    if (start.relation) {
      ASSIGN_OR_RETURN(current, plan_relation(*start.relation));
    } else if (start.full_join != nullptr) {
      ASSIGN_OR_RETURN(current, plan_full_join(*start.full_join));
    } else {
      current = std::move(start.planned);
    }
    order_given_ = false;
    ASSIGN_OR_RETURN(current, add_filter(std::move(current), mine));
  }
  // All of them keep the order of the rows that come from the left.
  // One row may become several, so only an order by its own columns is kept.
  const bool ordered =
      sorted || (order_given_ && order.ordered && (items.size() == 1 || !wish_.order.empty()));
  const auto reduce_by_ready = [&](size_t next) -> Status {
    if (!parts.reductions.empty() && next < items.size() &&
        items[order.items[next]].nullable == nullptr) {
      const Item& item = items[order.items[next]];
      const std::vector<uint32_t> known = merged(have, given_);
      const double rows = current.node->rows;
      ASSIGN_OR_RETURN(const JoinStep step, next_step(rows, known, item, JoinKind::kInner,
                                                      conditions_of(item, known, conjuncts)));
      if (4 * step.rows < rows && step.cost < rows * cost::kSeek) return Status();
    }
    std::vector<const FromNode*> later;
    for (const FromNode* node : parts.reductions) {
      std::vector<uint32_t> around;
      const std::vector<uint32_t> inside = relations_in(*node->right);
      if (node->condition) {
        for (uint32_t r : relations_of(*node->condition)) {
          if (!subset({r}, inside)) around.push_back(r);
        }
      }
      if (!subset(around, merged(have, given_))) {
        later.push_back(node);
        continue;
      }
      ASSIGN_OR_RETURN(current, reduce(std::move(current), *node, ordered));
    }
    parts.reductions = std::move(later);
    return Status();
  };
  RETURN_IF_ERROR(reduce_by_ready(1));
  for (size_t i = 1; i < items.size(); ++i) {
    Item next = std::move(items[order.items[i]]);
    if (next.nullable != nullptr) {
      next.keeps_order = ordered;
      ASSIGN_OR_RETURN(current, add_filter(std::move(current), take_for(have)));
      have = merged(have, next.relations);
      ASSIGN_OR_RETURN(current, join_nullable(std::move(current), std::move(next)));
      ASSIGN_OR_RETURN(current, add_filter(std::move(current), take_for(have)));
    } else {
      next.keeps_order = order.ordered || sorted;
      have = merged(have, next.relations);
      mine = take_for(have);
      ASSIGN_OR_RETURN(current, join(std::move(current), std::move(next), JoinKind::kInner, mine));
    }
    RETURN_IF_ERROR(reduce_by_ready(i + 1));
  }
  if (!parts.reductions.empty()) return internal_error("semi join refers to a missing relation");
  order_given_ = ordered;
  return add_filter(std::move(current), conjuncts);
}

// Whole keys of the right table can be computed from left rows: many rows are looked up at a time.
Result<bool> QueryPlanner::lookup_join(Planned* left, uint32_t relation, JoinKind kind,
                                       const std::vector<const Expr*>& conditions) {
  const Relation& r = query_.relations[relation];
  if (!late_policy(relation).empty() || !enabled("lookup_joins")) return false;
  ASSIGN_OR_RETURN(const TablePath found, best_path(relation, path_conditions(relation, conditions),
                                                    relations_with(left->layout)));
  const AccessPath& path = found.path;
  if (!path.unique || relation == lock_relation_ || r.table->partition_key) return false;
  MARK("sql: rule lookup_joins");
  auto node = make_node<LookupJoinNode>();
  node->join = kind;
  node->table = r.table;
  node->codec = state_.context.codec(r.table);
  node->label = r.alias;
  node->range.index = path.index;
  node->tests_policy = r.policy != nullptr;
  std::vector<const Expr*> keyed, rest;
  split_conjuncts(r.policy.get(), &rest);
  rest.insert(rest.end(), conditions.begin(), conditions.end());
  for (const ColumnCondition* c : path.equal) {
    ASSIGN_OR_RETURN(CompiledExpr v, compile(*c->value, left->layout));
    node->key.push_back(std::move(v));
    keyed.push_back(c->conjunct);
    std::erase(rest, c->conjunct);
  }
  add_note("Index Cond", keyed, node.get());
  const uint32_t base = left->node->width;
  Layout both = left->layout;
  std::vector<Type> types = left->node->types;
  node->used = 0;
  for (uint32_t c : used_columns_[relation]) {
    both.add_column(relation, c, base + static_cast<uint32_t>(node->columns.size()));
    node->columns.push_back(c);
    types.push_back(c < r.table->columns.size() ? r.table->columns[c].type
                                                : system_column_type(*r.table, c));
    node->used |= columns_behind(*r.table, c);
  }
  if (node->used == 0) node->used = range::kAllColumns;
  mark_skip_locked(relation, node.get());
  const std::vector<const Expr*> above =
      kind == JoinKind::kInner ? std::exchange(rest, {}) : std::vector<const Expr*>();
  for (const Expr* e : rest) {
    ASSIGN_OR_RETURN(CompiledExpr c, compile(*e, both));
    node->exprs.push_back(std::move(c));
  }
  add_note("Join Filter", rest, node.get());
  node->rows = left->node->rows;
  if (gives_left_only(kind)) {
    node->types = left->node->types;
  } else {
    node->types = std::move(types);
    left->layout = std::move(both);
  }
  node->width = static_cast<uint32_t>(node->types.size());
  node->children.push_back(std::move(left->node));
  left->node = std::move(node);
  ASSIGN_OR_RETURN(*left, add_filter(std::move(*left), above));
  return true;
}

// Whether both ascend by the sides of the first condition, and one right row a key is enough.
bool QueryPlanner::can_merge(const Planned& left, const Planned& right, JoinKind kind,
                             const std::vector<const Expr*>& conditions) const {
  return state_.context.merge_joins && kind != JoinKind::kFull && kind != JoinKind::kRight &&
         !conditions.empty() && merge_partner(left, *conditions[0]) != nullptr &&
         merge_partner(right, *conditions[0]) != nullptr &&
         (ascending_column(*right.node)->unique ||
          (gives_left_only(kind) && conditions.size() == 1));
}

// The order in which to read a table for a merge with `left`, if that costs nothing.
Result<PathWish> QueryPlanner::merge_wish(const Planned& left, uint32_t relation,
                                          const std::vector<const Expr*>& own,
                                          const std::vector<const Expr*>& links) const {
  const Expr* key = links.empty() ? nullptr : merge_partner(left, *links[0]);
  if (key == nullptr || key->relation != relation) return PathWish();
  PathWish wish;
  wish.order.push_back({key->index, false, false});
  ASSIGN_OR_RETURN(const TablePath any, best_path(relation, own, given_));
  ASSIGN_OR_RETURN(const TablePath sorted, best_path(relation, own, given_, wish));
  return sorted.path.cost <= any.path.cost ? wish : PathWish();
}

// By a merge where that is possible.
// Without an equality (or where hash joins are switched off) each left row meets all right ones.
Result<Planned> QueryPlanner::hash_join(Planned left, Planned right, JoinKind kind,
                                        const std::vector<const Expr*>& conditions) {
  const bool merges = can_merge(left, right, kind, conditions);
  std::unique_ptr<KeyedJoinNode> node;
  if (merges)
    node = make_node<MergeJoinNode>();
  else
    node = make_node<HashJoinNode>();
  std::vector<const Expr*> keys, rest;
  if (merges) {
    keys.push_back(conditions[0]);
    const Type type = node->key_types.emplace_back(keys[0]->args[0]->type);
    ASSIGN_OR_RETURN(node->left_keys.emplace_back(),
                     slot_expr(ascending_column(*left.node)->slot, type));
    ASSIGN_OR_RETURN(node->right_keys.emplace_back(),
                     slot_expr(ascending_column(*right.node)->slot, type));
  }
  for (const Expr* e : std::span(conditions).subspan(keys.size())) {
    bool keyed = false;
    const bool equality =
        !merges && state_.context.hash_joins && is_hash_key(*e) && !runs_subquery(*e);
    for (int side = 0; side < 2 && equality && !keyed; ++side) {
      const Expr &a = *e->args[side], &b = *e->args[1 - side];
      if (!computable(a, &left.layout, outer_) || !computable(b, &right.layout, outer_) ||
          relations_of(a).empty() || relations_of(b).empty()) {
        continue;
      }
      ASSIGN_OR_RETURN(CompiledExpr l, compile(a, left.layout));
      ASSIGN_OR_RETURN(CompiledExpr r, compile(b, right.layout));
      node->left_keys.push_back(std::move(l));
      node->right_keys.push_back(std::move(r));
      node->key_types.push_back(key_type_of(a.type, e->input_collation));
      keyed = true;
    }
    (keyed ? keys : rest).push_back(e);
  }
  add_note(merges ? "Merge Cond" : "Hash Cond", keys, node.get());
  node->join = kind;
  node->rows = left.node->rows * right.node->rows * estimator_.share(keys, given_);
  Planned out;
  out.layout = left.layout;
  out.layout.append(right.layout, left.node->width);
  const std::vector<const Expr*> above =
      kind == JoinKind::kInner ? std::exchange(rest, {}) : std::vector<const Expr*>();
  for (const Expr* e : rest) {
    ASSIGN_OR_RETURN(CompiledExpr c, compile(*e, out.layout));
    node->exprs.push_back(std::move(c));
  }
  add_note("Join Filter", rest, node.get());
  node->types = left.node->types;
  if (gives_left_only(kind)) {
    out.layout = std::move(left.layout);
    node->rows = std::max(1.0, left.node->rows / 2);
  } else {
    node->types.insert(node->types.end(), right.node->types.begin(), right.node->types.end());
  }
  node->width = static_cast<uint32_t>(node->types.size());
  node->children.push_back(std::move(left.node));
  node->children.push_back(std::move(right.node));
  out.node = std::move(node);
  return add_filter(std::move(out), above);
}

// The right side runs anew for each left row, which `plan_right` finds one level out.
Result<Planned> QueryPlanner::nested_loop(Planned left, JoinKind kind,
                                          const std::function<Result<Planned>()>& plan_right) {
  const RowScope row{&query_, &left.layout, outer_};
  const std::vector<uint32_t> given = std::exchange(given_, relations_with(left.layout));
  outer_ = &row;
  Result<Planned> right = plan_right();
  outer_ = row.outer;
  given_ = given;
  if (!right.ok()) return right.status();
  auto node = make_node<NestedLoopNode>();
  node->join = kind;
  node->types = left.node->types;
  node->rows = left.node->rows * std::max(1.0, right->node->rows);
  Planned out;
  out.layout = std::move(left.layout);
  if (gives_left_only(kind)) {
    node->rows = std::max(1.0, left.node->rows / 2);
  } else {
    out.layout.append(right->layout, left.node->width);
    node->types.insert(node->types.end(), right->node->types.begin(), right->node->types.end());
  }
  node->width = static_cast<uint32_t>(node->types.size());
  node->children.push_back(std::move(left.node));
  node->children.push_back(std::move(right->node));
  out.node = std::move(node);
  return out;
}

// Searches or computes the right side for each left row.
Result<Planned> QueryPlanner::join_by_row(Planned left, const Item& right, JoinKind kind,
                                          const std::vector<const Expr*>& conditions) {
  if (right.is_table() &&
      std::ranges::none_of(conditions, [this](const Expr* e) { return runs_subquery(*e); })) {
    ASSIGN_OR_RETURN(bool looked_up, lookup_join(&left, *right.relation, kind, conditions));
    if (looked_up) return left;
  }
  return nested_loop(std::move(left), kind, [&]() -> Result<Planned> {
    std::vector<const Expr*> rest = conditions;
    Planned inner;
    if (right.is_table()) {
      rest.clear();
      ASSIGN_OR_RETURN(inner, plan_table(*right.relation, conditions, PathWish(), &rest));
    } else if (right.full_join != nullptr) {
      ASSIGN_OR_RETURN(inner, plan_full_join(*right.full_join));
    } else if (right.subquery) {
      MARK("sql: rule push_join_keys");
      const KeyedQuery* keyed = keyed_query(right, given_, conditions);
      ASSIGN_OR_RETURN(
          inner, plan_inner_query(*right.subquery,
                                  keyed != nullptr ? *keyed->query
                                                   : *query_.relations[*right.subquery].subquery));
    } else {
      ASSIGN_OR_RETURN(inner, plan_relation(*right.relation));
    }
    return add_filter(std::move(inner), rest);
  });
}

// An inner join gives its rows in any order. So does a left join that is done as a right join.
bool QueryPlanner::hashes_left_side(const Planned& left, const Planned& right, JoinKind kind,
                                    bool keeps_order) const {
  const bool may_swap = kind == JoinKind::kInner || (kind == JoinKind::kLeft && !keeps_order);
  if (!may_swap || right.node->rows <= cost::kSmallTableRows ||
      2 * left.node->rows > right.node->rows || !enabled("hash_smaller_side"))
    return false;
  MARK("sql: rule hash_smaller_side");
  return true;
}

// Reads the right side once.
Result<Planned> QueryPlanner::join_whole(Planned left, Item right, JoinKind kind,
                                         const std::vector<const Expr*>& conditions) {
  std::vector<const Expr*> own, rest, left_over;
  const std::vector<uint32_t> known = merged(given_, right.relations);
  for (const Expr* e : conditions) {
    // A full join gives the rows too that its condition refuses.
    const bool alone = kind != JoinKind::kFull && subset(relations_of(*e), known);
    const bool early =
        right.is_table() || gives_left_only(kind) ||
        (right.subquery && !runs_subquery(*e) && !calls_volatile(*e) && fails_for_no_row(*e));
    (alone && early ? own : rest).push_back(e);
  }
  Planned inner;
  if (right.is_table()) {
    ASSIGN_OR_RETURN(const PathWish wish, merge_wish(left, *right.relation,
                                                     path_conditions(*right.relation, own), rest));
    ASSIGN_OR_RETURN(inner, plan_table(*right.relation, own, wish, &left_over));
  } else {
    ASSIGN_OR_RETURN(inner, add_filter(std::move(right.planned), own));
  }
  // Object mappers write ON false, or ON 1 = 0, for an empty list.
  const auto is_false = [](const Expr* e) {
    return is_constant(*e) && (e->value.is_null() || !e->value.as_bool());
  };
  if (const auto never = std::ranges::find_if(own, is_false); never != own.end()) {
    ASSIGN_OR_RETURN(inner, add_filter(std::move(inner), {*never}));
    inner.node->as<FilterNode>().once = true;
  }
  if (gives_left_only(kind)) {
    ASSIGN_OR_RETURN(inner, add_filter(std::move(inner), left_over));
  } else {
    rest.insert(rest.end(), left_over.begin(), left_over.end());
  }
  if (can_merge(left, inner, kind, rest))
    return hash_join(std::move(left), std::move(inner), kind, rest);
  const bool swaps = kind == JoinKind::kInner && right.is_table()
                         ? !is_small(*right.relation) && (can_merge(inner, left, kind, rest) ||
                                                          left.node->rows < inner.node->rows)
                         : hashes_left_side(left, inner, kind, right.keeps_order);
  if (!swaps) return hash_join(std::move(left), std::move(inner), kind, rest);
  return hash_join(std::move(inner), std::move(left),
                   kind == JoinKind::kLeft ? JoinKind::kRight : kind, rest);
}

Result<Planned> QueryPlanner::join_nullable(Planned left, Item right) {
  RETURN_IF_ERROR(check_plan_depth(*left.node));
  const FromNode& side = *right.nullable;
  std::vector<const Expr*> on = right.on;
  const auto plan_side = [&](const std::vector<const Expr*>& conditions) -> Result<Planned> {
    FromParts parts;
    RETURN_IF_ERROR(flatten(side, &parts));
    parts.conjuncts.insert(parts.conjuncts.end(), conditions.begin(), conditions.end());
    return join_items(std::move(parts));
  };
  if (!right.by_row && !side.relation) {
    double rows = left.node->rows;
    if (wish_.limit > 0 && (wish_.order.empty() || right.keeps_order))
      rows = std::min(rows, 2 * wish_.limit);
    ASSIGN_OR_RETURN(const JoinStep step, nullable_step(rows, relations_with(left.layout), right));
    MARK_IF(step.probes, "sql: rule search_nested_joins");
    right.by_row = step.probes;
  }
  if (right.by_row) {
    RETURN_IF_ERROR(plan_system_key_subqueries(&left, side, on));
    return nested_loop(std::move(left), JoinKind::kLeft, [&] { return plan_side(on); });
  }
  if (!side.relation) {
    std::vector<const Expr*> own;
    for (const Expr* e : std::exchange(on, {}))
      (depends_only_on(*e, right.relations) && fails_for_no_row(*e) ? own : on).push_back(e);
    ASSIGN_OR_RETURN(right.planned, plan_side(own));
    right.rows = right.planned.node->rows;
  }
  return join(std::move(left), std::move(right), JoinKind::kLeft, on);
}

Result<Planned> QueryPlanner::join(Planned left, Item right, JoinKind kind,
                                   const std::vector<const Expr*>& conditions) {
  RETURN_IF_ERROR(check_plan_depth(*left.node));
  const std::vector<uint32_t> have = relations_with(left.layout);
  // A full join is planned by itself, before what stands beside it in FROM is joined.
  if (kind != JoinKind::kInner && !subset(right.needs, have))
    return unimplemented("a LATERAL reference to a relation outside its outer join");
  const double rows = left.node->rows;
  ASSIGN_OR_RETURN(JoinStep step, next_step(rows, have, right, kind, conditions));
  if (gives_left_only(kind)) {
    ASSIGN_OR_RETURN(const JoinStep inner, first_step(right, conditions));
    const double matched = estimator_.matched_share(conditions, right.relations, inner.rows);
    step.rows = std::max(1.0, rows * (kind == JoinKind::kSemi ? matched : 1 - matched));
  } else if (kind != JoinKind::kInner) {
    step.rows = std::max({step.rows, rows, kind == JoinKind::kFull ? right.rows : 1});
  }
  // Under a LIMIT, rows that need no sort are only joined until there are enough.
  if (kind != JoinKind::kInner && !step.probes && wish_.limit > 0 && enabled("join_for_limit") &&
      (wish_.order.empty() || right.keeps_order)) {
    const double needed = 2 * wish_.limit * rows / step.rows;
    ASSIGN_OR_RETURN(const JoinStep few, next_step(needed, have, right, kind, conditions));
    step.probes = few.probes;
  }
  if (!right.needs.empty()) return join_by_row(std::move(left), right, kind, conditions);
  // Only an inner hash join may change the order.
  Result<Planned> out = step.probes || (right.keeps_order && kind == JoinKind::kInner)
                            ? join_by_row(std::move(left), right, kind, conditions)
                            : join_whole(std::move(left), std::move(right), kind, conditions);
  if (out.ok()) out->node->rows = step.rows;
  return out;
}

// A semi or anti join: `left` without the rows that have no match, or those that have one.
Result<Planned> QueryPlanner::reduce(Planned left, const FromNode& node, bool ordered) {
  RETURN_IF_ERROR(check_plan_depth(*left.node));
  std::vector<const Expr*> conditions;
  split_conjuncts(node.condition.get(), &conditions);
  const std::vector<uint32_t> inside = relations_in(*node.right),
                              have = relations_with(left.layout);
  bool probe = false;
  for (uint32_t relation : inside) {
    const Relation& r = query_.relations[relation];
    if (r.kind != Relation::Kind::kTable && !(node.right->relation && r.subquery)) continue;
    ASSIGN_OR_RETURN(Item item, make_item(relation));
    item.keeps_order = ordered;
    if (node.right->relation) return join(std::move(left), std::move(item), node.join, conditions);
    ASSIGN_OR_RETURN(const JoinStep step, next_step(left.node->rows, have, item, node.join,
                                                    conditions_of(item, have, conditions)));
    probe = probe || step.probes;
  }
  FromParts parts;
  if (probe) {
    return nested_loop(std::move(left), node.join, [&]() -> Result<Planned> {
      RETURN_IF_ERROR(flatten(*node.right, &parts));
      parts.conjuncts.insert(parts.conjuncts.end(), conditions.begin(), conditions.end());
      return join_items(std::move(parts));
    });
  }
  RETURN_IF_ERROR(flatten(*node.right, &parts));
  std::vector<const Expr*> rest;
  for (const Expr* e : conditions) {
    (subset(relations_of(*e), inside) ? parts.conjuncts : rest).push_back(e);
  }
  ASSIGN_OR_RETURN(Planned right, join_items(std::move(parts)));
  return hash_join(std::move(left), std::move(right), node.join, rest);
}

}  // namespace quorate::sql
