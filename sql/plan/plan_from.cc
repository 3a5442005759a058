#include <cmath>

#include "sql/plan/planner_impl.h"

namespace quorate::sql {

// A small table may grow, and the plan be used again then.
constexpr double kLeastRows = 1000;

double QueryPlanner::table_rows(const TableDescriptor& table) const {
  return state_.context.rows ? std::max(kLeastRows, state_.context.rows(table)) : kLeastRows;
}

// Whether everything that `e` needs stands in `available` or further out.
bool QueryPlanner::computable(const Expr& e, const Layout* available, const Scope* outer) const {
  if (runs_subquery(e)) return false;
  bool ok = true;
  const ExprScope s = scope(available, outer);
  std::function<void(const Expr&)> visit = [&](const Expr& x) {
    if (x.kind == ExprKind::kColumn && !s.find(x)) ok = false;
    if (x.kind == ExprKind::kCall && x.function != nullptr &&
        x.function->volatility == Volatility::kVolatile)
      ok = false;
  };
  walk(e, visit);
  return ok;
}

Result<Planned> QueryPlanner::add_filter(Planned input, const std::vector<const Expr*>& conjuncts) {
  if (conjuncts.empty()) return input;
  RETURN_IF_ERROR(add_system_keys(&input, conjuncts));
  RETURN_IF_ERROR(plan_subqueries(conjuncts, &input));
  auto node = make_node(NodeKind::kFilter);
  std::vector<CompiledExpr> conditions;
  node->width = input.node->width;
  node->types = input.node->types;
  node->rows =
      std::max(1.0, input.node->rows * std::pow(0.3, static_cast<double>(conjuncts.size())));
  std::string note;
  for (const Expr* e : conjuncts) {
    note += (note.empty() ? "" : " AND ") + describe(query_, *e);
    ASSIGN_OR_RETURN(const bool listed, add_system_key_list(*e, input.layout, node.get()));
    if (listed) continue;
    ASSIGN_OR_RETURN(CompiledExpr c, compile(*e, input.layout));
    conditions.push_back(std::move(c));
  }
  node->exprs = std::move(conditions);  // all must hold
  node->notes.push_back("Filter: " + note);
  node->children.push_back(std::move(input.node));
  input.node = std::move(node);
  return input;
}

Result<Planned> QueryPlanner::plan_table(uint32_t relation,
                                         const std::vector<const Expr*>& conjuncts,
                                         const PathWish& base_wish,
                                         std::vector<const Expr*>* left_over) {
  const Relation& r = leaf_ != nullptr ? *leaf_ : query_.relations[relation];
  if (r.table->partition_key) return plan_partitions(relation, conjuncts, base_wish, left_over);
  auto codec = state_.context.codec(r.table);
  Planned out;
  PathWish wish = base_wish;
  const bool locked = relation == lock_relation_;
  if (locked) {
    for (uint32_t i = 0; i < r.table->columns.size(); ++i) wish.used.push_back(i);
    if (r.table->hidden_rowid) wish.used.push_back(static_cast<uint32_t>(r.table->columns.size()));
    wish.whole_rows = true;
  } else {
    for (uint32_t c : used_columns_[relation]) wish.used.push_back(c);
  }
  std::vector<ColumnCondition> conditions;
  for (const Expr* e : conjuncts) {
    auto c = column_condition(*e, relation, *r.table,
                              [&](const Expr& v) { return computable(v, nullptr, outer_); });
    if (c) conditions.push_back(*c);
  }
  AccessPath path = choose_path(*r.table, *codec, table_rows(*r.table), conditions, wish);
  if (!path.unique && std::ranges::any_of(r.table->indexes, &IndexDescriptor::has_expressions)) {
    const auto usable = [&](const Expr& v) { return computable(v, nullptr, outer_); };
    ASSIGN_OR_RETURN(IndexMatches found,
                     match_indexes(r.table, relation, conjuncts, usable, state_.context.catalog));
    conditions.insert(conditions.end(), found.conditions.begin(), found.conditions.end());
    wish.implied = std::move(found.implied);
    state_.decisive_params.merge(found.decisive_params);
    path = choose_path(*r.table, *codec, table_rows(*r.table), conditions, wish);
  }
  const ExprScope key_scope = scope(nullptr, outer_);
  auto node = make_node(NodeKind::kTableScan);
  node->table = r.table;
  node->codec = codec;
  node->label = r.alias;
  node->columns = wish.used;
  node->covered = path.covered;
  node->reverse = path.reverse;
  node->rows = path.rows;
  node->range.index = path.index;
  std::set<const Expr*> done;
  std::string note;
  const auto take = [&](const ColumnCondition& c) {
    done.insert(c.conjunct);
    note += (note.empty() ? "" : " AND ") + describe(query_, *c.conjunct);
  };
  for (const ColumnCondition* c : path.equal) {
    ASSIGN_OR_RETURN(CompiledExpr v, key_scope.compile(*c->value));
    node->range.equal.push_back(std::move(v));
    take(*c);
  }
  if (path.unique || path.in_list != nullptr) {
    node->kind = NodeKind::kPointGet;
    if (path.in_list == nullptr) {
      node->keys.push_back(node->range.equal);
    } else {
      take(*path.in_list);
      if (path.in_list->array != nullptr) {
        node->keys.push_back(node->range.equal);
        ASSIGN_OR_RETURN(node->key_array, key_scope.compile(*path.in_list->array));
      }
      for (const Expr* e : path.in_list->list) {
        std::vector<CompiledExpr> key = node->range.equal;
        ASSIGN_OR_RETURN(CompiledExpr v, key_scope.compile(*e));
        key.push_back(std::move(v));
        node->keys.push_back(std::move(key));
      }
    }
  } else {
    for (const auto* bound : {path.lower, path.upper}) {
      if (bound == nullptr) continue;
      ASSIGN_OR_RETURN(CompiledExpr v, key_scope.compile(*bound->value));
      KeyBound b{std::move(v), bound->kind == ComparisonKind::kGreaterEqual ||
                                   bound->kind == ComparisonKind::kLessEqual};
      (bound == path.lower ? node->range.lower : node->range.upper) = std::move(b);
      node->range.next_not_null = true;
      take(*bound);
    }
  }
  if (!note.empty()) node->notes.push_back("Index Cond: " + note);
  order_given_ = path.ordered;
  for (uint32_t i = 0; i < wish.used.size(); ++i) {
    const uint32_t c = wish.used[i];
    out.layout.add_column(relation, c, i);
    node->types.push_back(c < r.table->columns.size() ? r.table->columns[c].type
                                                      : Type{oid::kInt8, -1});
  }
  node->width = static_cast<uint32_t>(wish.used.size());
  for (uint32_t c : wish.used) {
    if (node->used == range::kAllColumns) node->used = 0;
    node->used |= range::column_bit(c);
  }
  for (const ColumnCondition& c : conditions) node->used |= range::column_bit(c.column);
  if (wish.used.empty() && conditions.empty()) node->used = range::kAllColumns;
  if (locked) {
    node->with_version = true;
    node->types.push_back({oid::kInt8, -1});
    ++node->width;
    node->used = range::kAllColumns;
  }
  out.node = std::move(node);
  // What the key does not decide is filtered here where it can be: cheap columns first.
  std::vector<CompiledExpr> filters;
  std::string filter_note;
  const ExprScope row_scope = scope(&out.layout, outer_);
  for (const Expr* e : conjuncts) {
    if (done.contains(e)) continue;
    if (runs_subquery(*e) || !computable(*e, &out.layout, outer_)) {
      left_over->push_back(e);
      continue;
    }
    ASSIGN_OR_RETURN(CompiledExpr c, row_scope.compile(*e));
    filters.push_back(std::move(c));
    filter_note += (filter_note.empty() ? "" : " AND ") + describe(query_, *e);
  }
  if (!filters.empty()) {
    auto filter = make_node(NodeKind::kFilter);
    filter->width = out.node->width;
    filter->types = out.node->types;
    filter->rows = std::max(1.0, out.node->rows * 0.3);
    filter->exprs = std::move(filters);
    filter->notes.push_back("Filter: " + filter_note);
    filter->children.push_back(std::move(out.node));
    out.node = std::move(filter);
  }
  return out;
}

// Rows of expressions; with sub-queries that must be run anew for a row, each row is a query of its
// own.
Result<Planned> QueryPlanner::plan_values(uint32_t relation) {
  const Relation& r = query_.relations[relation];
  Planned out;
  for (const auto& row : r.values) {
    Planned one;
    one.node = make_node(NodeKind::kResult);
    std::vector<const Expr*> exprs;
    for (const ExprPtr& e : row) exprs.push_back(e.get());
    RETURN_IF_ERROR(plan_subqueries(exprs, &one));
    const bool apart = one.node->kind == NodeKind::kApply;
    std::vector<CompiledExpr> compiled;
    for (const Expr* e : exprs) {
      ASSIGN_OR_RETURN(CompiledExpr c, compile(*e, one.layout));
      compiled.push_back(std::move(c));
    }
    PlanPtr node;
    if (!apart && out.node != nullptr && out.node->kind == NodeKind::kValues) {
      out.node->value_rows.push_back(std::move(compiled));
      continue;
    }
    if (apart) {
      node = make_node(NodeKind::kProject);
      node->exprs = std::move(compiled);
      node->children.push_back(std::move(one.node));
    } else {
      node = make_node(NodeKind::kValues);
      node->value_rows.push_back(std::move(compiled));
    }
    node->width = static_cast<uint32_t>(r.columns.size());
    for (const RelationColumn& c : r.columns) node->types.push_back(c.type);
    if (out.node != nullptr) {
      auto both = make_node(NodeKind::kSetOperation);
      both->set_operation = SetOperation::kUnion;
      both->set_all = true;
      both->width = node->width;
      both->types = node->types;
      both->children.push_back(std::move(out.node));
      both->children.push_back(std::move(node));
      node = std::move(both);
    }
    out.node = std::move(node);
  }
  for (uint32_t i = 0; i < r.columns.size(); ++i) out.layout.add_column(relation, i, i);
  out.node->label = r.alias;
  out.node->rows = static_cast<double>(r.values.size());
  return out;
}

Result<PlanPtr> QueryPlanner::plan_function(const Expr& function) {
  const ExprScope s = scope(nullptr, outer_);
  auto node = make_node(NodeKind::kFunctionScan);
  node->width = 1;
  PlanNode::SetCall call;
  call.function = function.function;
  call.result = function.type;
  call.collation = function.input_collation;
  for (const ExprPtr& e : function.args) {
    ASSIGN_OR_RETURN(CompiledExpr c, s.compile(*e));
    call.args.push_back(std::move(c));
    call.arg_types.push_back(e->type);
  }
  if (call.function == nullptr || !call.function->returns_set()) {
    ASSIGN_OR_RETURN(CompiledExpr value, s.compile(function));
    node->exprs.push_back(std::move(value));
  } else {
    node->width = std::max(1u, static_cast<uint32_t>(call.function->columns.size()));
    node->calls.push_back(std::move(call));
  }
  node->fields = function.fields;
  if (node->fields) node->width = static_cast<uint32_t>(node->fields->size());
  return node;
}

static void give_all_columns(const Relation& r, uint32_t relation, Planned* out) {
  for (uint32_t i = 0; i < r.columns.size(); ++i) {
    out->layout.add_column(relation, i, i);
    out->node->types.push_back(r.columns[i].type);
  }
  out->node->width = static_cast<uint32_t>(r.columns.size());
  out->node->label = r.alias;
}

Result<Planned> QueryPlanner::plan_functions(uint32_t relation) {
  const Relation& r = query_.relations[relation];
  Planned out;
  if (r.rows_from) {
    out.node = make_node(NodeKind::kFunctionScan);
    for (const ExprPtr& function : r.function->args) {
      ASSIGN_OR_RETURN(PlanPtr part, plan_function(*function));
      out.node->children.push_back(std::move(part));
    }
  } else {
    ASSIGN_OR_RETURN(out.node, plan_function(*r.function));
  }
  out.node->with_ordinality = r.with_ordinality;
  out.node->rows = 100;
  give_all_columns(r, relation, &out);
  return out;
}

// Everything that is not a table with paths to choose from.
Result<Planned> QueryPlanner::plan_relation(uint32_t relation) {
  const Relation& r = query_.relations[relation];
  Planned out;
  const auto all_columns = [&] { give_all_columns(r, relation, &out); };
  const ExprScope s = scope(nullptr, outer_);
  switch (r.kind) {
    case Relation::Kind::kSystemTable:
      return plan_system_scan(relation);
    case Relation::Kind::kSubquery:
    case Relation::Kind::kCte: {
      if (r.subquery->shared) {
        ASSIGN_OR_RETURN(out.node, plan_cte_scan(*r.subquery));
      } else {
        std::vector<const Query*> parents = parents_;
        parents.insert(parents.begin(), &query_);
        QueryPlanner planner(state_, *r.subquery, outer_, parents);
        ASSIGN_OR_RETURN(out.node, planner.plan_select());
      }
      for (uint32_t i = 0; i < r.columns.size(); ++i) out.layout.add_column(relation, i, i);
      return out;
    }
    case Relation::Kind::kWorkTable: {
      const std::optional<Slot> round = s.find(*r.function);
      CHECK(round.has_value());
      out.node = make_node(NodeKind::kWorkTableScan);
      out.node->recursion_level = round->level;
      all_columns();
      return out;
    }
    case Relation::Kind::kValues:
      return plan_values(relation);
    case Relation::Kind::kFunction:
      out.node = make_node(NodeKind::kResult);
      RETURN_IF_ERROR(plan_subqueries({r.function.get()}, &out));
      if (out.node->kind == NodeKind::kResult) return plan_functions(relation);
      return nested_loop(std::move(out), JoinKind::kInner,
                         [&] { return plan_functions(relation); });
    case Relation::Kind::kTable:
    case Relation::Kind::kJoin:
      break;
  }
  return internal_error("a relation without a plan");
}

Result<QueryPlanner::Item> QueryPlanner::make_item(uint32_t relation) {
  const Relation& r = query_.relations[relation];
  Item item;
  item.relations = {relation};
  if (r.kind == Relation::Kind::kTable) {
    item.relation = relation;
    item.rows = table_rows(*r.table);
    return item;
  }
  // What refers to relations beside it waits until these are there.
  std::set<uint32_t> needs;
  for_each_column(r, [&](uint32_t other, uint32_t) { needs.insert(other); });
  if (!subset({needs.begin(), needs.end()}, given_)) {
    item.relation = relation;
    item.needs.assign(needs.begin(), needs.end());
    return item;
  }
  ASSIGN_OR_RETURN(item.planned, plan_relation(relation));
  item.rows = item.planned.node->rows;
  return item;
}

Status QueryPlanner::flatten(const FromNode& node, FromParts* parts) {
  if (node.relation) {
    ASSIGN_OR_RETURN(Item item, make_item(*node.relation));
    parts->items.push_back(std::move(item));
    return Status();
  }
  switch (node.join) {
    case JoinKind::kInner:
      RETURN_IF_ERROR(flatten(*node.left, parts));
      RETURN_IF_ERROR(flatten(*node.right, parts));
      split_conjuncts(node.condition.get(), &parts->conjuncts);
      return Status();
    case JoinKind::kSemi:
    case JoinKind::kAnti:
      parts->reductions.push_back(&node);
      return flatten(*node.left, parts);
    case JoinKind::kLeft:
    case JoinKind::kRight:
    case JoinKind::kFull:
      break;
  }
  if (std::vector<uint32_t> needs = lateral_needs(node); !subset(needs, given_)) {
    parts->items.push_back(
        {.relations = relations_in(node), .needs = std::move(needs), .outer_join = &node});
    return Status();
  }
  ASSIGN_OR_RETURN(Item item, plan_outer_join(node));
  parts->items.push_back(std::move(item));
  return Status();
}

// LATERAL: the relations beside `side` that anything in it refers to.
std::vector<uint32_t> QueryPlanner::lateral_needs(const FromNode& side) const {
  const std::vector<uint32_t> inside = relations_in(side);
  std::set<uint32_t> used;
  for (uint32_t r : inside)
    for_each_column(query_.relations[r], [&](uint32_t other, uint32_t) { used.insert(other); });
  for (uint32_t r : inside) used.erase(r);
  return {used.begin(), used.end()};
}

Result<QueryPlanner::Item> QueryPlanner::plan_outer_join(const FromNode& node) {
  const bool mirrored = node.join == JoinKind::kRight;
  const FromNode& other_side = mirrored ? *node.left : *node.right;
  const JoinKind kind = node.join == JoinKind::kFull ? JoinKind::kFull : JoinKind::kLeft;
  std::vector<const Expr*> conditions;
  split_conjuncts(node.condition.get(), &conditions);
  // Whether the other side must be run for each row.
  const bool by_row =
      kind == JoinKind::kLeft && (!lateral_needs(other_side).empty() ||
                                  std::any_of(conditions.begin(), conditions.end(),
                                              [this](const Expr* e) { return runs_subquery(*e); }));
  // WHERE's conditions on the preserved side alone may be applied before the join; on the other
  // side they decide on its nulls too.
  std::vector<const Expr*> where = std::exchange(where_, {});
  FromParts other;
  if (!by_row) RETURN_IF_ERROR(flatten(other_side, &other));
  if (kind == JoinKind::kLeft) where_.swap(where);
  FromParts preserved;
  RETURN_IF_ERROR(flatten(mirrored ? *node.right : *node.left, &preserved));
  Item out;
  for (const Item& i : preserved.items) out.relations = merged(out.relations, i.relations);
  if (kind == JoinKind::kLeft) {
    for (const Expr* e : where_) {
      const std::vector<uint32_t> used = relations_of(*e);
      const bool here = !runs_subquery(*e) && !used.empty() && subset(used, out.relations);
      (here ? preserved.conjuncts : where).push_back(e);
    }
    where_.clear();
  }
  ASSIGN_OR_RETURN(Planned left, join_items(std::move(preserved)));
  const bool ordered = order_given_ && kind == JoinKind::kLeft;
  if (by_row) {
    RETURN_IF_ERROR(plan_system_key_subqueries(&left, other_side, conditions));
    ASSIGN_OR_RETURN(out.planned, nested_loop(std::move(left), kind, [&]() -> Result<Planned> {
                       RETURN_IF_ERROR(flatten(other_side, &other));
                       other.conjuncts.insert(other.conjuncts.end(), conditions.begin(),
                                              conditions.end());
                       return join_items(std::move(other));
                     }));
  } else {
    Item right;
    if (other.items.size() == 1 && other.conjuncts.empty() && other.reductions.empty()) {
      right = std::move(other.items[0]);
    } else {
      right.relations = relations_in(other_side);
      ASSIGN_OR_RETURN(right.planned, join_items(std::move(other)));
      right.rows = right.planned.node->rows;
    }
    ASSIGN_OR_RETURN(out.planned, join(std::move(left), std::move(right), kind, conditions));
  }
  where_ = std::move(where);
  out.relations = merged(out.relations, relations_in(other_side));
  out.rows = out.planned.node->rows;
  // One row may have become several: only an order by its own columns is kept.
  order_given_ = ordered && !wish_.order.empty();
  return out;
}

Result<Planned> QueryPlanner::plan_from(std::vector<const Expr*> conjuncts) {
  where_ = std::move(conjuncts);
  if (query_.from == nullptr) {
    Planned p;
    p.node = make_node(NodeKind::kResult);
    return add_filter(std::move(p), where_);
  }
  std::vector<const Expr*> conditions = where_;
  const std::function<void(const FromNode&)> collect = [&](const FromNode& n) {
    if (n.condition) conditions.push_back(n.condition.get());
    if (n.left) collect(*n.left);
    if (n.right) collect(*n.right);
  };
  collect(*query_.from);
  RETURN_IF_ERROR(plan_closed_subqueries(conditions));
  FromParts parts;
  RETURN_IF_ERROR(flatten(*query_.from, &parts));
  parts.conjuncts.insert(parts.conjuncts.end(), where_.begin(), where_.end());
  return join_items(std::move(parts));
}

}  // namespace quorate::sql
