// Which relation comes next, and how it is joined.
#include "sql/plan/planner_impl.h"

namespace quorate::sql {
namespace {

bool gives_left_only(JoinKind kind) { return kind == JoinKind::kSemi || kind == JoinKind::kAnti; }

}  // namespace

// How many rows of the item the conditions leave, given the rows of `have`. *by_key: an index finds
// them.
double QueryPlanner::path_rows(const Item& item, const std::vector<const Expr*>& conjuncts,
                               const Layout* have, bool* by_key) const {
  *by_key = false;
  if (!item.relation || !item.needs.empty()) return item.rows;
  const Relation& r = query_.relations[*item.relation];
  Scope probe{&query_, have, outer_};
  std::vector<ColumnCondition> conditions;
  for (const Expr* e : conjuncts) {
    auto c = column_condition(*e, *item.relation, *r.table, [&](const Expr& v) {
      return computable(v, nullptr, have != nullptr ? &probe : outer_);
    });
    if (c) conditions.push_back(*c);
  }
  PathWish wish;
  wish.whole_rows = true;
  auto codec = state_.context.codec(r.table);
  AccessPath path = choose_path(*r.table, *codec, table_rows(*r.table), conditions, wish);
  *by_key = !path.equal.empty() || path.in_list != nullptr;
  return path.rows;
}

// Greedy: the cheapest first, then whatever can be looked up by key, then whatever has an equality,
// smallest first. Semi and anti joins take rows away: they come as soon as what they ask for is
// there.
Result<Planned> QueryPlanner::join_items(FromParts parts) {
  std::vector<Item>& items = parts.items;
  std::vector<const Expr*>& conjuncts = parts.conjuncts;
  const auto ready = [&](const Item& item, const std::vector<uint32_t>& have) {
    return item.needs.empty() || subset(item.needs, merged(have, given_));
  };
  size_t first = 0;
  double fewest = -1;
  for (size_t i = 0; i < items.size(); ++i) {
    bool by_key = false;
    if (!ready(items[i], {})) continue;
    double rows = path_rows(items[i], conjuncts, nullptr, &by_key);
    if (fewest < 0 || rows < fewest) {
      fewest = rows;
      first = i;
    }
  }
  if (fewest < 0) return unimplemented("a LATERAL reference to a relation outside its outer join");
  const auto take_for = [&](const std::vector<uint32_t>& have) {
    const std::vector<uint32_t> known = merged(have, given_);
    std::vector<const Expr*> mine, rest;
    for (const Expr* e : conjuncts) {
      (subset(relations_of(*e), known) && !runs_subquery(*e) ? mine : rest).push_back(e);
    }
    conjuncts = rest;
    return mine;
  };
  Item start = std::move(items[first]);
  items.erase(items.begin() + static_cast<std::ptrdiff_t>(first));
  const bool alone = items.empty();
  Planned current;
  std::vector<uint32_t> have = start.relations;
  std::vector<const Expr*> mine = take_for(have);
  if (start.relation && start.needs.empty()) {
    std::vector<const Expr*> left_over;
    const bool wished = alone && wish_relation_ == start.relation;
    ASSIGN_OR_RETURN(current,
                     plan_table(*start.relation, mine, wished ? wish_ : PathWish(), &left_over));
    if (!wished) order_given_ = false;
    conjuncts.insert(conjuncts.begin(), left_over.begin(), left_over.end());
  } else {
    if (start.relation) {
      ASSIGN_OR_RETURN(current, plan_relation(*start.relation));
      order_given_ = false;
    } else {
      current = std::move(start.planned);
    }
    ASSIGN_OR_RETURN(current, add_filter(std::move(current), mine));
  }
  // All of them keep the order of the rows that come from the left.
  bool ordered = order_given_ && alone;
  const auto reduce_by_ready = [&]() -> Status {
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
      ASSIGN_OR_RETURN(current, reduce(std::move(current), *node));
    }
    parts.reductions = std::move(later);
    return Status();
  };
  RETURN_IF_ERROR(reduce_by_ready());
  while (!items.empty()) {
    size_t best = items.size();
    double best_cost = 0;
    for (size_t i = 0; i < items.size(); ++i) {
      if (!ready(items[i], have)) continue;
      bool by_key = false;
      double rows = path_rows(items[i], conjuncts, &current.layout, &by_key);
      bool linked = false;
      const std::vector<uint32_t> with = merged(have, items[i].relations);
      for (const Expr* e : conjuncts) {
        auto needs = relations_of(*e);
        linked = linked || (subset(needs, with) && !subset(needs, have) &&
                            !subset(needs, items[i].relations));
      }
      double cost = by_key ? rows : linked ? items[i].rows + 100 : (items[i].rows + 100) * 1000;
      if (best == items.size() || cost < best_cost) {
        best = i;
        best_cost = cost;
      }
    }
    if (best == items.size())
      return internal_error("a lateral relation refers to one that is never joined");
    Item next = std::move(items[best]);
    items.erase(items.begin() + static_cast<std::ptrdiff_t>(best));
    have = merged(have, next.relations);
    mine = take_for(have);
    ASSIGN_OR_RETURN(current, join(std::move(current), std::move(next), JoinKind::kInner, mine));
    RETURN_IF_ERROR(reduce_by_ready());
  }
  if (!parts.reductions.empty()) return internal_error("semi join refers to a missing relation");
  order_given_ = ordered;
  return add_filter(std::move(current), conjuncts);
}

// Whole keys of the right table can be computed from left rows: many rows are looked up at a time.
Result<bool> QueryPlanner::lookup_join(Planned* left, uint32_t relation, JoinKind kind,
                                       const std::vector<const Expr*>& conditions) {
  const Relation& r = query_.relations[relation];
  std::vector<ColumnCondition> found;
  for (const Expr* e : conditions) {
    auto c = column_condition(*e, relation, *r.table,
                              [&](const Expr& v) { return computable(v, &left->layout, outer_); });
    if (c) found.push_back(*c);
  }
  PathWish wish;
  wish.whole_rows = true;
  auto codec = state_.context.codec(r.table);
  AccessPath path = choose_path(*r.table, *codec, table_rows(*r.table), found, wish);
  if (!path.unique || relation == lock_relation_ || r.table->partition_key) return false;
  auto node = make_node(NodeKind::kLookupJoin);
  node->join = kind;
  node->table = r.table;
  node->codec = codec;
  node->label = r.alias;
  node->range.index = path.index;
  node->keys.emplace_back();
  std::set<const Expr*> done;
  std::string note;
  for (const ColumnCondition* c : path.equal) {
    ASSIGN_OR_RETURN(CompiledExpr v, compile(*c->value, left->layout));
    node->keys[0].push_back(std::move(v));
    done.insert(c->conjunct);
    note += (note.empty() ? "" : " AND ") + describe(query_, *c->conjunct);
  }
  node->notes.push_back("Index Cond: " + note);
  const uint32_t base = left->node->width;
  Layout both = left->layout;
  std::vector<Type> types = left->node->types;
  node->used = 0;
  for (uint32_t c : used_columns_[relation]) {
    both.add_column(relation, c, base + static_cast<uint32_t>(node->columns.size()));
    node->columns.push_back(c);
    types.push_back(c < r.table->columns.size() ? r.table->columns[c].type : Type{oid::kInt8, -1});
    node->used |= range::column_bit(c);
  }
  if (node->used == 0) node->used = range::kAllColumns;
  std::vector<const Expr*> rest;
  for (const Expr* e : conditions) {
    if (!done.contains(e)) rest.push_back(e);
  }
  const std::vector<const Expr*> above =
      kind == JoinKind::kInner ? std::exchange(rest, {}) : std::vector<const Expr*>();
  for (const Expr* e : rest) {
    ASSIGN_OR_RETURN(CompiledExpr c, compile(*e, both));
    node->exprs.push_back(std::move(c));
    node->notes.push_back("Join Filter: " + describe(query_, *e));
  }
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

// Without an equality (or where hash joins are switched off) each left row meets all right ones.
Result<Planned> QueryPlanner::hash_join(Planned left, Planned right, JoinKind kind,
                                        const std::vector<const Expr*>& conditions) {
  auto node = make_node(NodeKind::kHashJoin);
  std::vector<const Expr*> rest;
  std::string note;
  for (const Expr* e : conditions) {
    bool keyed = false;
    const bool equality = state_.context.hash_joins && e->kind == ExprKind::kCall &&
                          e->op != nullptr && e->args.size() == 2 &&
                          e->op->comparison == ComparisonKind::kEqual && !runs_subquery(*e) &&
                          hashes_alike(e->args[0]->type, e->args[1]->type) &&
                          hash_fn(e->args[0]->type.oid) != nullptr;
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
      node->key_types.push_back(a.type);
      note += (note.empty() ? "" : " AND ") + describe(query_, *e);
      keyed = true;
    }
    if (!keyed) rest.push_back(e);
  }
  if (!note.empty()) node->notes.push_back("Hash Cond: " + note);
  node->join = kind;
  node->rows = node->left_keys.empty() ? left.node->rows * right.node->rows
                                       : std::max(left.node->rows, right.node->rows);
  Planned out;
  out.layout = left.layout;
  out.layout.append(right.layout, left.node->width);
  const std::vector<const Expr*> above =
      kind == JoinKind::kInner ? std::exchange(rest, {}) : std::vector<const Expr*>();
  for (const Expr* e : rest) {
    if (runs_subquery(*e)) return unimplemented("a sub-query in this outer join's condition");
    ASSIGN_OR_RETURN(CompiledExpr c, compile(*e, out.layout));
    node->exprs.push_back(std::move(c));
    node->notes.push_back("Join Filter: " + describe(query_, *e));
  }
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
  std::vector<uint32_t> relations;
  for (const auto& [column, slot] : left.layout.columns()) {
    if (relations.empty() || relations.back() != column.first) relations.push_back(column.first);
  }
  const Scope row{&query_, &left.layout, outer_};
  const std::vector<uint32_t> given = std::exchange(given_, merged(given_, relations));
  outer_ = &row;
  Result<Planned> right = plan_right();
  outer_ = row.outer;
  given_ = given;
  if (!right.ok()) return right.status();
  auto node = make_node(NodeKind::kNestedLoop);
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

// Whether an index whose leading columns come from the left row is worth a search for each of them.
bool QueryPlanner::probing_pays(const Planned& left, uint32_t relation,
                                const std::vector<const Expr*>& conditions) const {
  const Relation& r = query_.relations[relation];
  const Scope probe{&query_, &left.layout, outer_};
  std::vector<ColumnCondition> found;
  for (const Expr* e : conditions) {
    auto c = column_condition(*e, relation, *r.table,
                              [&](const Expr& v) { return computable(v, nullptr, &probe); });
    if (c) found.push_back(*c);
  }
  PathWish wish;
  wish.whole_rows = true;
  auto codec = state_.context.codec(r.table);
  const double rows = table_rows(*r.table);
  const AccessPath path = choose_path(*r.table, *codec, rows, found, wish);
  const bool keyed =
      std::any_of(path.equal.begin(), path.equal.end(), [](const ColumnCondition* c) {
        return c->value != nullptr && !relations_of(*c->value).empty();
      });
  return keyed && left.node->rows * (path.rows + 20) < rows + left.node->rows;
}

Result<Planned> QueryPlanner::join(Planned left, Item right, JoinKind kind,
                                   const std::vector<const Expr*>& conditions) {
  if (kind != JoinKind::kInner) {
    // An outer join is planned by itself, before what stands beside it in FROM is joined.
    std::vector<uint32_t> there = given_;
    for (const auto& [column, slot] : left.layout.columns()) there = merged(there, {column.first});
    if (!subset(right.needs, there))
      return unimplemented("a LATERAL reference to a relation outside its outer join");
  }
  const bool table = right.relation && right.needs.empty();
  const bool probes = table && kind != JoinKind::kFull;
  if (probes) {
    ASSIGN_OR_RETURN(bool looked_up, lookup_join(&left, *right.relation, kind, conditions));
    if (looked_up) return left;
  }
  if (!right.needs.empty() || (probes && probing_pays(left, *right.relation, conditions))) {
    return nested_loop(std::move(left), kind, [&]() -> Result<Planned> {
      std::vector<const Expr*> rest = conditions;
      Planned inner;
      if (table) {
        rest.clear();
        ASSIGN_OR_RETURN(inner, plan_table(*right.relation, conditions, PathWish(), &rest));
      } else if (right.outer_join != nullptr) {
        std::vector<const Expr*> where = std::exchange(where_, {});
        ASSIGN_OR_RETURN(Item joined, plan_outer_join(*right.outer_join));
        where_ = std::move(where);
        inner = std::move(joined.planned);
      } else {
        ASSIGN_OR_RETURN(inner, plan_relation(*right.relation));
      }
      return add_filter(std::move(inner), rest);
    });
  }
  if (!table) return hash_join(std::move(left), std::move(right.planned), kind, conditions);
  std::vector<const Expr*> own, rest, left_over;
  for (const Expr* e : conditions) {
    (subset(relations_of(*e), right.relations) && !runs_subquery(*e) ? own : rest).push_back(e);
  }
  // A full join gives the rows too that its condition refuses.
  if (kind == JoinKind::kFull) {
    own.clear();
    rest = conditions;
  }
  ASSIGN_OR_RETURN(Planned inner, plan_table(*right.relation, own, PathWish(), &left_over));
  rest.insert(rest.end(), left_over.begin(), left_over.end());
  return hash_join(std::move(left), std::move(inner), kind, rest);
}

// A semi or anti join: `left` without the rows that have no match, or those that have one.
Result<Planned> QueryPlanner::reduce(Planned left, const FromNode& node) {
  std::vector<const Expr*> conditions;
  split_conjuncts(node.condition.get(), &conditions);
  const auto is_table = [&](uint32_t relation) {
    return query_.relations[relation].kind == Relation::Kind::kTable;
  };
  const std::vector<uint32_t> inside = relations_in(*node.right);
  const bool probe = std::any_of(inside.begin(), inside.end(), [&](uint32_t relation) {
    return is_table(relation) && probing_pays(left, relation, conditions);
  });
  if (probe && node.right->relation) {
    ASSIGN_OR_RETURN(bool looked_up,
                     lookup_join(&left, *node.right->relation, node.join, conditions));
    if (looked_up) return left;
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
