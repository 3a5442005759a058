#include "sql/plan/rewrite.h"

#include "base/stack.h"
#include "sql/analyze/query_walk.h"
#include "sql/plan/leakproof.h"
#include "sql/plan/planner.h"
#include "sql/plan/scope.h"

namespace quorate::sql {

std::vector<ExprPtr> take_conjuncts(ExprPtr& e) {
  std::vector<ExprPtr> out;
  if (e == nullptr) return out;
  if (e->kind != ExprKind::kAnd) {
    out.push_back(std::move(e));
    return out;
  }
  for (ExprPtr& arg : e->args) {
    for (ExprPtr& part : take_conjuncts(arg)) out.push_back(std::move(part));
  }
  e.reset();
  return out;
}

ExprPtr all_of(std::vector<ExprPtr> conditions) {
  if (conditions.empty()) return nullptr;
  if (conditions.size() == 1) return std::move(conditions[0]);
  auto out = std::make_unique<Expr>();
  out->kind = ExprKind::kAnd;
  out->type = Type{oid::kBool, -1};
  out->args = std::move(conditions);
  return out;
}

std::vector<ExprPtr> take_conditions(Query& q) {
  std::vector<ExprPtr> out;
  const std::function<void(FromNode&)> take = [&](FromNode& n) {
    if (n.relation || n.join != JoinKind::kInner) return;
    take(*n.left);
    take(*n.right);
    for (ExprPtr& c : take_conjuncts(n.condition)) out.push_back(std::move(c));
  };
  if (q.from) take(*q.from);
  for (ExprPtr& c : take_conjuncts(q.where)) out.push_back(std::move(c));
  return out;
}

namespace {

PlaceVisitor note_volatile(bool* found) {
  return [found](ExprPtr& e, uint32_t) {
    *found = *found || is_volatile_call(*e);
    return !*found;
  };
}

PlaceVisitor note_relations(uint32_t level, std::set<uint32_t>* out) {
  return [level, out](ExprPtr& e, uint32_t depth) {
    if (e->kind == ExprKind::kColumn && e->levels_up == depth + level) out->insert(e->relation);
    return true;
  };
}

}  // namespace

bool is_volatile(ExprPtr& e) {
  bool found = false;
  visit_places(e, note_volatile(&found));
  return found;
}

bool is_volatile(Query& q) {
  bool found = false;
  visit_places(q, note_volatile(&found));
  return found;
}

std::set<uint32_t> relations_at(ExprPtr& e, uint32_t level) {
  std::set<uint32_t> out;
  visit_places(e, note_relations(level, &out));
  return out;
}

std::set<uint32_t> relations_at(Query& q, uint32_t level) {
  std::set<uint32_t> out;
  visit_places(q, note_relations(level, &out));
  return out;
}

bool chooses_rows(Query& q) {
  return (q.command == Command::kSelect || q.command == Command::kValues) &&
         q.set_operation == SetOperation::kNone && !q.has_aggregates && !q.has_windows &&
         !q.has_set_returning && !q.limit && !q.offset && q.locks.empty() && !q.shared &&
         q.correlated_ctes.empty() && q.writing_ctes.empty() && !is_volatile(q);
}

namespace {

void move_leaves(FromNode& n, uint32_t offset) {
  if (n.relation) *n.relation += offset;
  if (n.left) move_leaves(*n.left, offset);
  if (n.right) move_leaves(*n.right, offset);
}

}  // namespace

void absorb(Query& q, Query& inner) {
  const auto offset = static_cast<uint32_t>(q.relations.size());
  visit_query(inner, [offset](Expr& e, uint32_t depth) {
    if (e.kind != ExprKind::kColumn) return;
    if (e.levels_up == depth)
      e.relation += offset;
    else if (e.levels_up > depth)
      --e.levels_up;
  });
  if (inner.from) move_leaves(*inner.from, offset);
  for (Relation& r : inner.relations) q.relations.push_back(std::move(r));
  inner.relations.clear();
}

namespace {

using FromPtr = std::unique_ptr<FromNode>;

// From the root of FROM down to the relation's leaf.
bool find_leaf(FromPtr& n, uint32_t relation, std::vector<FromPtr*>* path) {
  path->push_back(&n);
  if (n->relation ? *n->relation == relation
                  : find_leaf(n->left, relation, path) || find_leaf(n->right, relation, path))
    return true;
  path->pop_back();
  return false;
}

// Where a relation stands among the joins.
struct Position {
  bool inner_only = true;  // nothing but inner joins above it
  bool nullable = false;   // an outer join may give nulls instead of its row
  // Where a condition on its rows can stand; null: nowhere.
  ExprPtr* condition = nullptr;
};

Position position_of(Query& q, const std::vector<FromPtr*>& path) {
  Position out;
  bool placed = false;
  for (size_t i = path.size() - 1; i-- > 0;) {
    FromNode& join = **path[i];
    const bool left = path[i + 1] == &join.left;
    bool here = join.join == JoinKind::kInner;  // whether its condition decides on our rows alone
    if (join.join != JoinKind::kInner) out.inner_only = false;
    switch (join.join) {
      case JoinKind::kInner:
        break;
      case JoinKind::kLeft:
      case JoinKind::kRight:
        here = left == (join.join == JoinKind::kRight);
        out.nullable = out.nullable || here;
        break;
      case JoinKind::kFull:
        out.nullable = true;
        placed = true;  // conditions can't pass, and have no place here
        break;
      case JoinKind::kSemi:
      case JoinKind::kAnti:
        here = !left;
        break;
    }
    if (here && !placed) {
      out.condition = &join.condition;
      placed = true;
    }
  }
  if (!placed) out.condition = &q.where;
  return out;
}

bool only_inner_joins(const FromNode& n) {
  return n.relation ||
         (n.join == JoinKind::kInner && only_inner_joins(*n.left) && only_inner_joins(*n.right));
}

// What a column stands for takes its place; a COLLATE clause behind the column stays.
void replace_column(ExprPtr& e, const Expr& meaning, uint32_t depth) {
  ExprPtr out = clone(meaning);
  if (e->collate != 0) copy_collation(*e, out.get());
  out->location = e->location;
  shift_levels(*out, depth);
  e = std::move(out);
}

// One row of VALUES is a SELECT without FROM.
void open_single_values(Query& q) {
  if (q.relations.size() != 1 || q.relations[0].kind != Relation::Kind::kValues ||
      q.relations[0].values.size() != 1 || !q.from || !q.from->relation)
    return;
  Relation values = std::move(q.relations[0]);
  q.relations.clear();
  q.from.reset();
  visit_places(q, [&](ExprPtr& e, uint32_t depth) {
    if (e->kind != ExprKind::kColumn || e->levels_up != depth) return true;
    replace_column(e, *values.values[0][e->index], depth);
    return false;
  });
}

bool can_pull_up(Query& inner, const std::vector<FromPtr*>& path, const Position& at) {
  if (!chooses_rows(inner) || inner.distinct || !inner.distinct_on.empty() ||
      !inner.order_by.empty() || (inner.where && at.condition == nullptr))
    return false;
  if (!inner.from && !at.inner_only) return false;
  for (const Target& t : inner.targets) {
    if (has_subquery(*t.expr)) return false;
    // Each reference gets a copy, so stacked sub-queries could double an expression at every level.
    constexpr size_t kCopiedNodesMax = 64;
    size_t nodes = 0;
    walk(*t.expr, [&nodes](const Expr&) { ++nodes; });
    if (nodes > kCopiedNodesMax) return false;
    // Nulls for a missing row must come out as nulls.
    const bool plain = t.expr->kind == ExprKind::kColumn && t.expr->levels_up == 0;
    if (at.nullable && !plain) return false;
  }
  if (relations_at(inner, 1).empty()) return true;
  // LATERAL: what it refers to must be there where its conditions and columns will stand.
  if (at.inner_only) return !inner.from || only_inner_joins(*inner.from);
  const FromNode& join = **path[path.size() - 2];
  if (join.join != JoinKind::kLeft || path.back() != &join.right) return false;
  ExprPtr where = std::move(inner.where);
  const std::vector<uint32_t> left = relations_in(*join.left);
  const std::set<uint32_t> used = relations_at(where, 1);
  const bool elsewhere = !relations_at(inner, 1).empty();
  inner.where = std::move(where);
  return !elsewhere && std::includes(left.begin(), left.end(), used.begin(), used.end());
}

void add_conditions(ExprPtr& to, ExprPtr first, ExprPtr then = nullptr) {
  std::vector<ExprPtr> all;
  for (ExprPtr* e : {&first, &to, &then}) {
    for (ExprPtr& c : take_conjuncts(*e)) all.push_back(std::move(c));
  }
  to = all_of(std::move(all));
}

// Sub-queries of FROM that choose, join and compute rows become part of the query.
void pull_up_relation(Query& q, uint32_t r) {
  std::vector<FromPtr*> path;
  if (!q.from || !q.relations[r].subquery || !find_leaf(q.from, r, &path)) return;
  // FROM is no deeper than it has relations.
  if (q.relations.size() + q.relations[r].subquery->relations.size() > kTreeDepthMax) return;
  open_single_values(*q.relations[r].subquery);
  const Position at = position_of(q, path);
  if (!can_pull_up(*q.relations[r].subquery, path, at)) return;
  const std::unique_ptr<Query> inner = std::move(q.relations[r].subquery);
  absorb(q, *inner);
  if (at.condition != nullptr) add_conditions(*at.condition, std::move(inner->where));
  if (inner->from) {
    *path.back() = std::move(inner->from);
  } else if (path.size() == 1) {
    q.from.reset();
  } else {
    FromPtr& join = *path[path.size() - 2];
    add_conditions(q.where, nullptr, std::move(join->condition));
    FromPtr other = std::move(path.back() == &join->left ? join->right : join->left);
    join = std::move(other);
  }
  visit_places(q, [&](ExprPtr& e, uint32_t depth) {
    if (e->kind != ExprKind::kColumn || e->levels_up != depth || e->relation != r) return true;
    replace_column(e, *inner->targets[e->index].expr, depth);
    return false;
  });
}

void pull_up(Query& q) {
  if (!q.omitted_keys.empty()) return;  // two keys could become the same expression
  if (!q.locks.empty()) return;
  const size_t count = q.relations.size();
  for (uint32_t r = 0; r < count; ++r) pull_up_relation(q, r);
}

// A condition on plain columns of relation `r` alone, as one of its query; or null.
ExprPtr moved_inside(const Expr& condition, uint32_t r, const Query& inner) {
  ExprPtr out = clone(condition);
  bool fits = true;
  visit_places(out, [&](ExprPtr& e, uint32_t) {
    if (e->kind != ExprKind::kColumn) return true;
    fits = fits && e->levels_up == 0 && e->relation == r &&
           inner.targets[e->index].expr->kind == ExprKind::kColumn;
    if (fits) replace_column(e, *inner.targets[e->index].expr, 0);
    return false;
  });
  return fits ? std::move(out) : nullptr;
}

// Repeats WHERE's silent conditions inside views with a security barrier, where they can use indexes.
void pass_barriers(Query& q, const PlanContext& context) {
  for (uint32_t r = 0; r < q.relations.size() && q.from; ++r) {
    Query* const inner = q.relations[r].subquery.get();
    if (inner == nullptr || !inner->barrier || !inner->distinct_on.empty()) continue;
    ExprPtr offset = std::move(inner->offset);
    const bool plain = chooses_rows(*inner);
    inner->offset = std::move(offset);
    std::vector<FromPtr*> path;
    if (!plain || !find_leaf(q.from, r, &path) || position_of(q, path).nullable) continue;
    std::vector<const Expr*> conditions;
    split_conjuncts(q.where.get(), &conditions);
    std::vector<ExprPtr> passed;
    for (const Expr* e : conditions)
      if (ExprPtr moved = is_silent(*e, *context.catalog) ? moved_inside(*e, r, *inner) : nullptr)
        passed.push_back(std::move(moved));
    if (passed.empty()) continue;
    add_conditions(inner->where, nullptr, all_of(std::move(passed)));
    pass_barriers(*inner, context);
  }
}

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

// EXISTS asks for a row, not for what is in it.
void simplify_exists(Query& q) {
  const bool any_limit = q.limit && !(q.limit->kind == ExprKind::kConst &&
                                      q.limit->value.holds_int() && q.limit->value.as_int() > 0);
  if ((q.command != Command::kSelect && q.command != Command::kValues) ||
      q.set_operation != SetOperation::kNone || q.has_aggregates || q.has_windows ||
      q.has_set_returning || q.offset || any_limit || !q.locks.empty())
    return;
  q.limit.reset();
  q.distinct = false;
  q.distinct_on.clear();
  q.order_by.clear();
  q.targets.clear();
  Target one;
  one.expr = make_const({oid::kInt4, -1}, Datum::of_int(1));
  q.targets.push_back(std::move(one));
}

void rewrite_in_place(Query& q, const PlanContext& context) {
  lock_subqueries(q);
  if (has_late_targets(q)) postpone_late_targets(q);
  // Inner ones first: what they have become can move out with them.
  for (auto& cte : q.writing_ctes) rewrite_in_place(*cte, context);
  for (Relation& r : q.relations) {
    if (r.subquery) rewrite_in_place(*r.subquery, context);
  }
  for (auto* part : {&q.left, &q.right, &q.source}) {
    if (*part) rewrite_in_place(**part, context);
  }
  visit_places(q, [&](ExprPtr& e, uint32_t depth) {
    if (depth > 0) return false;
    if (e->subquery) {
      if (e->kind == ExprKind::kExists) simplify_exists(*e->subquery);
      rewrite_in_place(*e->subquery, context);
    }
    return true;
  });
  const bool reads = q.command == Command::kSelect || q.command == Command::kUpdate ||
                     q.command == Command::kDelete;
  if (!reads || q.set_operation != SetOperation::kNone) return;
  // The view of an INSTEAD OF trigger stays whole.
  if (q.command != Command::kSelect && q.relations[q.target].subquery) return;
  strengthen_joins(q);  // what no outer join can null is pulled up whatever it computes
  pull_up(q);
  strengthen_joins(q);
  pass_barriers(q, context);
  if (q.from) join_subqueries(q, context);
  drop_unused_relations(q);
}

// Whether there is anything that a rewrite could change.
bool is_rewritable(const Query& q) {
  if (!q.writing_ctes.empty() || has_late_targets(q)) return true;
  for (const auto* part : {&q.left, &q.right, &q.source}) {
    if (*part && is_rewritable(**part)) return true;
  }
  const auto in = [](const ExprPtr& e) { return e && has_subquery(*e); };
  for (const Relation& r : q.relations) {
    if (r.subquery || in(r.function) || in(r.policy)) return true;
  }
  const std::function<bool(const FromNode&)> in_joins = [&](const FromNode& n) {
    if (!n.relation && n.join != JoinKind::kInner && q.where != nullptr) return true;
    return in(n.condition) || (n.left && in_joins(*n.left)) || (n.right && in_joins(*n.right));
  };
  if ((q.from && in_joins(*q.from)) || in(q.where) || in(q.having)) return true;
  for (const Target& t : q.targets) {
    if (in(t.expr)) return true;
  }
  for (const PolicyCheck& c : q.policy_checks) {
    if (in(c.condition)) return true;
  }
  for (const Assignment& a : q.assignments) {
    if (in(a.expr)) return true;
  }
  return false;
}

}  // namespace

std::unique_ptr<Query> rewrite(const Query& query, const PlanContext& context) {
  if (!is_rewritable(query)) return nullptr;
  std::unique_ptr<Query> out = clone_query(query);
  // The rewrites don't keep an aggregate of an outer query with that query.
  bool outer_aggregates = false;
  visit_query(*out, [&](Expr& e, uint32_t) {
    outer_aggregates |= e.kind == ExprKind::kAggregate && e.levels_up > 0;
  });
  if (outer_aggregates) return nullptr;
  rewrite_in_place(*out, context);
  return out;
}

}  // namespace quorate::sql
