#include "sql/plan/rules/query_edit.h"

#include "base/stack.h"
#include "sql/analyze/query_walk.h"
#include "sql/catalog/collation.h"
#include "sql/catalog/gin.h"
#include "sql/plan/access_path.h"
#include "sql/plan/conditions.h"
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

bool find_leaf(FromPtr& n, uint32_t relation, std::vector<FromPtr*>* path) {
  path->push_back(&n);
  if (n->relation ? *n->relation == relation
                  : find_leaf(n->left, relation, path) || find_leaf(n->right, relation, path))
    return true;
  path->pop_back();
  return false;
}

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

void replace_column(ExprPtr& e, const Expr& meaning, uint32_t depth) {
  ExprPtr out = clone(meaning);
  if (e->collate != 0 || (e->collation != 0 && e->collation != out->collation))
    copy_collation(*e, out.get());
  out->location = e->location;
  shift_levels(*out, depth);
  e = std::move(out);
}

void add_conditions(ExprPtr& to, ExprPtr first, ExprPtr then) {
  std::vector<ExprPtr> all;
  for (ExprPtr* e : {&first, &to, &then}) {
    for (ExprPtr& c : take_conjuncts(*e)) all.push_back(std::move(c));
  }
  to = all_of(std::move(all));
}

ExprPtr make_test(ExprKind kind, ExprPtr arg) {
  auto out = std::make_unique<Expr>();
  out->kind = kind;
  out->type = Type{oid::kBool, -1};
  out->args.push_back(std::move(arg));
  return out;
}

ExprPtr make_comparison(const OperatorInfo* op, ExprPtr left, ExprPtr right) {
  auto out = std::make_unique<Expr>();
  out->kind = ExprKind::kCall;
  out->type = Type{oid::kBool, -1};
  out->op = op;
  out->function = find_function(op->function);
  out->args.push_back(std::move(left));
  out->args.push_back(std::move(right));
  return out;
}

ExprPtr make_case(ExprPtr condition, ExprPtr value) {
  ExprPtr out = make_test(ExprKind::kCase, std::move(condition));
  out->type = value->type;
  copy_collation(*value, out.get());
  out->args.push_back(std::move(value));
  out->args.push_back(make_const(out->type, Datum::null()));
  return out;
}

FromPtr make_join(JoinKind kind, FromPtr left, FromPtr right, ExprPtr condition) {
  auto out = std::make_unique<FromNode>();
  out->join = kind;
  out->left = std::move(left);
  out->right = std::move(right);
  out->condition = std::move(condition);
  return out;
}

bool never_null(const Query& q, const Expr& e) {
  const Expr* x = &e;
  while (x->kind == ExprKind::kCast && x->cast.fn == nullptr) x = x->args[0].get();
  if (x->kind == ExprKind::kConst) return !x->value.is_null();
  if (x->kind != ExprKind::kColumn || x->levels_up != 0) return false;
  const Relation& r = q.relations[x->relation];
  if (r.kind != Relation::Kind::kTable) return false;
  if (x->index < r.table->columns.size() && !r.table->columns[x->index].not_null) return false;
  // An outer join gives nulls for rows that are missing.
  const std::function<bool(const FromNode&)> whole = [&](const FromNode& n) {
    if (n.relation) return true;
    const bool left = subset({x->relation}, relations_in(*n.left));
    const bool right = !left && subset({x->relation}, relations_in(*n.right));
    if (left && (n.join == JoinKind::kRight || n.join == JoinKind::kFull)) return false;
    if (right && (n.join == JoinKind::kLeft || n.join == JoinKind::kFull)) return false;
    return left ? whole(*n.left) : !right || whole(*n.right);
  };
  return q.from != nullptr && whole(*q.from);
}

bool never_fails(const Expr& e) {
  bool safe = true;
  walk(e, [&](const Expr& x) {
    safe = safe && (x.kind == ExprKind::kAggregate || node_cannot_fail(x));
  });
  return safe;
}

bool writes_or_locks(Query& top) {
  bool found = false;
  for_each_query(top, [&](Query& q) {
    found |= !q.locks.empty() || (q.command != Command::kSelect && q.command != Command::kValues);
  });
  return found;
}

bool fails_for_no_row(const Expr& e) {
  check_stack();
  const bool has_given_pattern = is_pattern_match(e) && relations_of(*e.args[1]).empty();
  if ((has_given_pattern || node_cannot_fail(e)) &&
      std::ranges::all_of(e.args, [](const ExprPtr& arg) { return fails_for_no_row(*arg); }))
    return true;
  return relations_of(e).empty();
}

bool has_effects(Query& q) { return is_volatile(q) || writes_or_locks(q); }

bool has_effects(ExprPtr& e) {
  bool found = false;
  visit_places(e, [&](ExprPtr& x, uint32_t depth) {
    if (depth == 0)
      found = found || is_volatile_call(*x) || (x->subquery && has_effects(*x->subquery));
    return depth == 0 && !found;
  });
  return found;
}

bool has_outer_aggregates(Query& q) {
  bool found = false;
  visit_query(
      q, [&](Expr& e, uint32_t) { found |= e.kind == ExprKind::kAggregate && e.levels_up > 0; });
  return found;
}

bool is_closed(Query& q) {
  bool closed = true;
  visit_query(q, [&](Expr& e, uint32_t depth) { closed = closed && e.levels_up <= depth; });
  return closed;
}

size_t count_nodes(const Expr& e) {
  size_t nodes = 0;
  walk(e, [&nodes](const Expr&) { ++nodes; });
  return nodes;
}

std::optional<size_t> inner_side(Expr& e) {
  if (e.kind != ExprKind::kCall || e.op == nullptr || e.args.size() != 2 ||
      e.op->comparison != ComparisonKind::kEqual || has_subquery(e) ||
      !hashes_alike(e.args[0]->type, e.args[1]->type))
    return std::nullopt;
  for (size_t side = 0; side < 2; ++side) {
    ExprPtr &mine = e.args[side], &other = e.args[1 - side];
    // It would be grouped by its own collation, and not as it is compared.
    if (equality_of_collation(mine->collation) != nullptr) continue;
    if (!relations_at(mine, 0).empty() && relations_at(mine, 1).empty() &&
        relations_at(other, 0).empty() && !relations_at(other, 1).empty())
      return side;
  }
  return std::nullopt;
}

namespace {

// The columns of a table that the conditions equate with values that do not depend on its row.
std::set<ColumnId> fixed_columns(const TableDescriptor& table, uint32_t relation,
                                 const std::vector<const Expr*>& conditions) {
  const auto is_value = [relation](const Expr& v) { return !subset({relation}, relations_of(v)); };
  std::set<ColumnId> fixed;
  for (const Expr* e : conditions) {
    const auto c = column_condition(*e, relation, table, is_value);
    if (c && !c->is_list() && c->kind == ComparisonKind::kEqual)
      fixed.insert(table.columns[c->column].id);
  }
  return fixed;
}

}  // namespace

bool is_indexed(const Query& q, const Expr& key, const std::vector<const Expr*>& conditions) {
  if (key.kind != ExprKind::kColumn || q.relations[key.relation].kind != Relation::Kind::kTable)
    return false;
  const TableDescriptor& table = *q.relations[key.relation].table;
  if (key.index >= table.columns.size()) return false;
  const ColumnId column = table.columns[key.index].id;
  const std::set<ColumnId> fixed = fixed_columns(table, key.relation, conditions);
  return std::ranges::any_of(table.indexes, [&](const IndexDescriptor& i) {
    const auto first = std::ranges::find_if(i.columns, [&](const IndexColumn& c) {
      return c.column == column || !fixed.contains(c.column);
    });
    return i.state == SchemaState::kPublic && !i.partial() && is_btree(i) &&
           first != i.columns.end() && first->column == column;
  });
}

bool is_in_a_btree(const Query& q, const Expr& column) {
  if (q.relations[column.relation].kind != Relation::Kind::kTable) return false;
  const TableDescriptor& table = *q.relations[column.relation].table;
  return column.index < table.columns.size() &&
         std::ranges::any_of(
             table.indexes,
             [&](const IndexDescriptor& index) {
               return is_btree(index) &&
                      std::ranges::count(index.columns, table.columns[column.index].id,
                                         &IndexColumn::column) > 0;
             });
}

bool names_one_row(const Query& q, uint32_t relation, const std::vector<const Expr*>& conditions) {
  if (q.relations[relation].kind != Relation::Kind::kTable) return false;
  const TableDescriptor& table = *q.relations[relation].table;
  const std::set<ColumnId> fixed = fixed_columns(table, relation, conditions);
  return std::ranges::any_of(table.indexes, [&](const IndexDescriptor& i) {
    return i.unique && !i.partial() && i.state == SchemaState::kPublic &&
           std::ranges::all_of(i.columns,
                               [&](const IndexColumn& c) { return fixed.contains(c.column); });
  });
}

FromPtr make_leaf(uint32_t relation) {
  auto leaf = std::make_unique<FromNode>();
  leaf->relation = relation;
  return leaf;
}

std::vector<size_t> count_uses(const Query& q) {
  std::vector<size_t> uses(q.relations.size());
  for_each_column(q, [&](uint32_t relation, uint32_t) { ++uses[relation]; });
  return uses;
}

size_t own_uses(const Query& q, const FromNode& join, uint32_t relation) {
  size_t uses = 0;
  const auto count = [&](uint32_t r, uint32_t) { uses += r == relation ? 1 : 0; };
  if (join.condition) for_each_column(*join.condition, 0, count);
  for_each_column(q.relations[relation], count);
  return uses;
}

}  // namespace quorate::sql
