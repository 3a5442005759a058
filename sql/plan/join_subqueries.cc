// Sub-queries in conditions and expressions as joins: see rewrite.h.
#include "sql/analyze/ctid.h"
#include "sql/analyze/query_walk.h"
#include "sql/catalog/gin.h"
#include "sql/plan/access_path.h"
#include "sql/plan/planner.h"
#include "sql/plan/rewrite.h"
#include "sql/plan/scope.h"

namespace quorate::sql {
namespace {

// Each join is a level of the plan (plan_depth.h). Further sub-queries stay side by side.
constexpr size_t kJoinedRelationsMax = 1000;

using FromPtr = std::unique_ptr<FromNode>;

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

FromPtr make_join(JoinKind kind, FromPtr left, FromPtr right, ExprPtr condition) {
  auto out = std::make_unique<FromNode>();
  out->join = kind;
  out->left = std::move(left);
  out->right = std::move(right);
  out->condition = std::move(condition);
  return out;
}

// Whether the expression is surely not null in the rows of `q`.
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

// A condition that is EXISTS, IN, or one of them negated.
struct Sublink {
  Expr* e = nullptr;
  bool negated = false;
};

Sublink sublink_of(ExprPtr& condition) {
  Sublink out{condition.get(), false};
  for (; out.e->kind == ExprKind::kNot; out.e = out.e->args[0].get()) out.negated = !out.negated;
  if (out.e->kind == ExprKind::kInSubquery) {
    out.negated = out.negated != out.e->negated;
  } else if (out.e->kind != ExprKind::kExists) {
    out.e = nullptr;
  }
  return out;
}

// Makes the condition, which stands above `from`, a semi or anti join of `from`. `more` gets what
// the sub-query says about rows of `from` alone.
bool join_sublink(Query& q, FromPtr& from, ExprPtr& condition, std::vector<ExprPtr>* more,
                  bool planted = false) {
  if (q.relations.size() >= kJoinedRelationsMax) return false;
  const Sublink link = sublink_of(condition);
  if (link.e == nullptr) return false;
  Query& inner = *link.e->subquery;
  const bool in = link.e->kind == ExprKind::kInSubquery;
  if (!inner.from || !chooses_rows(inner) || (in && !inner.distinct_on.empty())) return false;
  bool joinable = true;
  // NOT IN over nulls: a comparison that is unknown excludes the row as an equal one does.
  bool unknown = false;
  std::set<uint32_t> linked;  // relations around the sub-query that it is compared with
  for (size_t i = 0; i < link.e->args.size(); ++i) {
    ExprPtr& left = link.e->args[i];
    const Expr& right = *inner.targets[i].expr;
    joinable = joinable && !has_subquery(*left) && !is_volatile(left) && !has_subquery(right) &&
               comparison_operator(ComparisonKind::kEqual, left->type.oid) != nullptr &&
               right.type.oid == left->type.oid;
    unknown = unknown || (link.negated && !(never_null(q, *left) && never_null(inner, right)));
    linked.merge(relations_at(left, 0));
  }
  if (planted) unknown = false;
  std::vector<ExprPtr> conditions = take_conditions(inner);
  bool correlated = false;
  for (ExprPtr& c : conditions) {
    std::set<uint32_t> around = relations_at(c, 1);
    // A condition on the outer row alone moves out to it, sub-queries included.
    const bool moves_out = !link.negated && relations_at(c, 0).empty();
    joinable = joinable && (around.empty() || moves_out || !has_subquery(*c));
    correlated = correlated || !around.empty();
    linked.merge(around);
  }
  const std::vector<uint32_t> available = relations_in(*from);
  joinable = joinable && relations_at(inner, 1).empty() && !linked.empty() &&
             (correlated || !unknown) &&
             std::includes(available.begin(), available.end(), linked.begin(), linked.end());
  inner.where = all_of(std::move(conditions));
  if (!joinable) return false;
  absorb(q, inner);
  const std::vector<uint32_t> right = relations_in(*inner.from);
  std::vector<ExprPtr> pairs;
  for (size_t i = 0; i < link.e->args.size(); ++i) {
    const OperatorInfo* equal =
        comparison_operator(ComparisonKind::kEqual, link.e->args[i]->type.oid);
    ExprPtr same =
        make_comparison(equal, std::move(link.e->args[i]), std::move(inner.targets[i].expr));
    pairs.push_back(unknown ? make_test(ExprKind::kIsNotFalse, std::move(same)) : std::move(same));
  }
  for (ExprPtr& c : take_conjuncts(inner.where)) {
    const std::set<uint32_t> used = relations_at(c, 0);
    const bool left_only = !used.empty() && std::none_of(used.begin(), used.end(), [&](uint32_t r) {
      return subset({r}, right);
    });
    (left_only && !link.negated ? *more : pairs).push_back(std::move(c));
  }
  from = make_join(link.negated ? JoinKind::kAnti : JoinKind::kSemi, std::move(from),
                   std::move(inner.from), all_of(std::move(pairs)));
  return true;
}

// Conditions of joins: an outer join's belong to its nullable side, if they are about that alone.
void join_sublinks(Query& q, FromPtr& n) {
  if (n->relation) return;
  join_sublinks(q, n->left);
  join_sublinks(q, n->right);
  FromNode& join = *n;
  FromPtr* side = join.join == JoinKind::kInner   ? &n
                  : join.join == JoinKind::kLeft  ? &join.right
                  : join.join == JoinKind::kRight ? &join.left
                                                  : nullptr;
  if (side == nullptr || !join.condition || !has_subquery(*join.condition)) return;
  std::vector<ExprPtr> rest;
  for (ExprPtr& c : take_conjuncts(join.condition)) {
    if (!join_sublink(q, *side, c, &rest)) rest.push_back(std::move(c));
  }
  join.condition = all_of(std::move(rest));
}

// --- sub-queries whose value is wanted ---

// What can't fail: a group that no row asks for is computed all the same.
bool never_fails(const Expr& e) {
  bool safe = true;
  walk(e, [&](const Expr& x) {
    switch (x.kind) {
      case ExprKind::kConst:
      case ExprKind::kParam:
      case ExprKind::kColumn:
      case ExprKind::kAnd:
      case ExprKind::kOr:
      case ExprKind::kNot:
      case ExprKind::kIsNull:
      case ExprKind::kIsNotNull:
      case ExprKind::kCase:
      case ExprKind::kCoalesce:
      case ExprKind::kAggregate:
        break;
      case ExprKind::kCall:
        safe = safe && x.op != nullptr && x.op->comparison >= ComparisonKind::kEqual &&
               x.op->comparison <= ComparisonKind::kGreaterEqual;
        break;
      case ExprKind::kCast:
        safe = safe && !x.coerce_length &&
               (x.cast.fn == nullptr ||
                (x.args[0]->type.oid == oid::kName && x.type.oid == oid::kText));
        break;
      default:
        safe = false;
    }
  });
  return safe;
}

// The value over no rows at all.
ExprPtr over_nothing(const Expr& e) {
  ExprPtr out = clone(e);
  visit_places(out, [](ExprPtr& x, uint32_t) {
    if (x->kind != ExprKind::kAggregate) return true;
    const std::string_view name = x->aggregate->info->name;
    const bool counts = name == "count" || name == "regr_count";
    x = make_const(x->type, counts ? Datum::of_int(0) : Datum::null());
    return false;
  });
  return out;
}

// inner = outer, either way around.
struct Link {
  ExprPtr condition;
  size_t inner_side = 0;
};

std::optional<size_t> inner_side(Expr& e) {
  if (e.kind != ExprKind::kCall || e.op == nullptr || e.args.size() != 2 ||
      e.op->comparison != ComparisonKind::kEqual || has_subquery(e) ||
      !hashes_alike(e.args[0]->type, e.args[1]->type))
    return std::nullopt;
  for (size_t side = 0; side < 2; ++side) {
    ExprPtr &mine = e.args[side], &other = e.args[1 - side];
    if (!relations_at(mine, 0).empty() && relations_at(mine, 1).empty() &&
        relations_at(other, 0).empty() && !relations_at(other, 1).empty())
      return side;
  }
  return std::nullopt;
}

// Whether an index finds the rows of one key: running for each row then costs little.
bool is_indexed(const Query& q, const Expr& key) {
  if (key.kind != ExprKind::kColumn || q.relations[key.relation].kind != Relation::Kind::kTable)
    return false;
  const TableDescriptor& table = *q.relations[key.relation].table;
  return std::any_of(table.indexes.begin(), table.indexes.end(), [&](const IndexDescriptor& i) {
    return i.state == SchemaState::kPublic && !i.partial() && is_btree(i) &&
           key.index < table.columns.size() && i.columns[0].column == table.columns[key.index].id;
  });
}

bool is_plain_aggregate(const Query& q) {
  return q.command == Command::kSelect && q.set_operation == SetOperation::kNone &&
         q.has_aggregates && q.group_by.empty() && q.omitted_keys.empty() && !q.having &&
         !q.has_windows && !q.has_set_returning && !q.limit && !q.offset && !q.distinct &&
         q.distinct_on.empty() && q.order_by.empty() && q.locks.empty() && q.targets.size() == 1;
}

// The value of the sub-query `e` as an expression over an outer join of q's rows with the
// sub-query's groups; null: it stays a sub-query.
ExprPtr join_groups(Query& q, Expr& e) {
  if (q.relations.size() >= kJoinedRelationsMax) return nullptr;
  const bool exists = e.kind == ExprKind::kExists;
  if ((!exists && e.kind != ExprKind::kScalarSubquery) || !e.subquery->from) return nullptr;
  Query& inner = *e.subquery;
  if (exists ? !chooses_rows(inner) : !is_plain_aggregate(inner) || is_volatile(inner))
    return nullptr;
  std::vector<ExprPtr> conditions = take_conditions(inner);
  std::vector<Link> links;
  bool joinable = exists || never_fails(*inner.targets[0].expr);
  for (ExprPtr& c : conditions) {
    const std::optional<size_t> side = inner_side(*c);
    joinable = joinable && (side ? !is_indexed(inner, *c->args[*side])
                                 : relations_at(c, 1).empty() && never_fails(*c));
  }
  joinable = joinable && relations_at(inner, 1).empty();
  std::vector<ExprPtr> own;
  for (ExprPtr& c : conditions) {
    const std::optional<size_t> side = joinable ? inner_side(*c) : std::nullopt;
    if (side)
      links.push_back({std::move(c), *side});
    else
      own.push_back(std::move(c));
  }
  inner.where = all_of(std::move(own));
  if (links.empty()) return nullptr;

  const auto relation = static_cast<uint32_t>(q.relations.size());
  Relation groups;
  groups.kind = Relation::Kind::kSubquery;
  groups.alias = "groups";
  std::vector<Target> targets;
  std::vector<ExprPtr> on;
  ExprPtr first_key;
  for (Link& link : links) {
    ExprPtr& key = link.condition->args[link.inner_side];
    const Type type = key->type;
    const auto column = static_cast<uint32_t>(groups.columns.size());
    groups.columns.push_back({"key" + std::to_string(column + 1), type});
    inner.group_by.push_back(clone(*key));
    Target target;
    target.expr = std::move(key);
    targets.push_back(std::move(target));
    key = make_column(relation, column, type);
    if (!first_key) first_key = clone(*key);
    // The other side comes out of the sub-query.
    visit_expr(*link.condition->args[1 - link.inner_side], [](Expr& x, uint32_t depth) {
      if (x.kind == ExprKind::kColumn && x.levels_up > depth) --x.levels_up;
    });
    on.push_back(std::move(link.condition));
  }
  ExprPtr value;
  if (exists) {
    value = make_test(ExprKind::kIsNotNull, std::move(first_key));
  } else {
    ExprPtr nothing = over_nothing(*inner.targets[0].expr);
    const auto column = static_cast<uint32_t>(groups.columns.size());
    groups.columns.push_back({"value", e.type});
    targets.push_back(std::move(inner.targets[0]));
    value = make_column(relation, column, e.type);
    if (nothing->kind != ExprKind::kConst || !nothing->value.is_null()) {
      ExprPtr choice =
          make_test(ExprKind::kCase, make_test(ExprKind::kIsNull, std::move(first_key)));
      choice->type = e.type;
      choice->args.push_back(std::move(nothing));
      choice->args.push_back(std::move(value));
      value = std::move(choice);
    }
  }
  inner.targets = std::move(targets);
  inner.has_aggregates = true;
  inner.distinct = false;
  groups.subquery = std::move(e.subquery);
  q.relations.push_back(std::move(groups));
  auto leaf = std::make_unique<FromNode>();
  leaf->relation = relation;
  q.from = make_join(JoinKind::kLeft, std::move(q.from), std::move(leaf), all_of(std::move(on)));
  q.from->for_subquery = true;
  copy_collation(e, value.get());
  return value;
}

// Whether WHERE names one row of the only table by a unique key: then nothing is worth a table of
// groups.
bool is_point(Query& q) {
  if (!q.from || !q.from->relation) return false;
  const uint32_t relation = *q.from->relation;
  if (q.relations[relation].kind != Relation::Kind::kTable) return false;
  const TableDescriptor& table = *q.relations[relation].table;
  std::vector<const Expr*> conditions;
  split_conjuncts(q.where.get(), &conditions);
  std::set<ColumnId> fixed;
  for (const Expr* e : conditions) {
    auto c = column_condition(*e, relation, table,
                              [](const Expr& v) { return relations_of(v).empty(); });
    if (c && !c->is_list() && c->kind == ComparisonKind::kEqual)
      fixed.insert(table.columns[c->column].id);
  }
  return std::any_of(table.indexes.begin(), table.indexes.end(), [&](const IndexDescriptor& i) {
    return i.unique && !i.partial() &&
           std::all_of(i.columns.begin(), i.columns.end(),
                       [&](const IndexColumn& c) { return fixed.contains(c.column); });
  });
}

// id IN (SELECT ... LIMIT 10 FOR UPDATE SKIP LOCKED): the few rows it names are looked up, so that
// the statement reads no others. As a condition it equals id = ANY (ARRAY(SELECT ...)).
void name_rows(const Query& q, ExprPtr& condition) {
  Expr& e = *condition;
  if (e.kind != ExprKind::kInSubquery) return;
  const bool by_ctid = e.args.size() == 2 && e.subquery->targets[0].name == kKeyForCtid;
  if (e.negated || (e.args.size() != 1 && !by_ctid) ||
      (!e.subquery->limit && e.subquery->locks.empty()))
    return;
  const Expr& id = *e.args[0];
  const Oid array = array_type(id.type.oid);
  const OperatorInfo* equal = comparison_operator(ComparisonKind::kEqual, id.type.oid);
  if (id.kind != ExprKind::kColumn || id.levels_up != 0 || array == oid::kInvalid ||
      equal == nullptr || q.relations[id.relation].kind != Relation::Kind::kTable)
    return;
  const TableDescriptor& table = *q.relations[id.relation].table;
  const bool names =
      std::any_of(table.indexes.begin(), table.indexes.end(), [&](const IndexDescriptor& i) {
        return i.unique && !i.partial() && i.state == SchemaState::kPublic &&
               i.columns.size() == 1 && id.index < table.columns.size() &&
               i.columns[0].column == table.columns[id.index].id;
      });
  bool closed = true;
  visit_query(*e.subquery, [&](Expr& x, uint32_t depth) {
    closed = closed && (x.kind != ExprKind::kColumn || x.levels_up <= depth);
  });
  if (!names || !closed) return;
  if (by_ctid) e.subquery->targets[1].hidden = true;
  auto list = std::make_unique<Expr>();
  list->kind = ExprKind::kArraySubquery;
  list->type = Type{array, -1};
  list->subquery = std::move(e.subquery);
  auto any = make_comparison(equal, std::move(e.args[0]), std::move(list));
  any->kind = ExprKind::kAnyOf;
  condition = std::move(any);
}

}  // namespace

void join_subqueries(Query& q, const PlanContext& context) {
  join_sublinks(q, q.from);
  std::vector<ExprPtr> rest;
  std::vector<ExprPtr> conditions = take_conjuncts(q.where);
  for (size_t i = 0; i < conditions.size(); ++i) {
    ExprPtr c = std::move(conditions[i]);
    if (join_sublink(q, q.from, c, &conditions, context.not_in_ignores_null)) continue;
    name_rows(q, c);
    rest.push_back(std::move(c));
  }
  q.where = all_of(std::move(rest));
  if (is_point(q)) return;
  const PlaceVisitor join = [&](ExprPtr& e, uint32_t depth) {
    if (depth > 0) return false;
    if (!e->subquery) return true;
    ExprPtr value = join_groups(q, *e);
    if (!value) return true;
    value->location = e->location;
    e = std::move(value);
    return false;
  };
  visit_places(q.where, join);
  // Above an aggregation only its groups are there to be joined.
  if (q.command != Command::kSelect || q.has_aggregates) return;
  for (Target& t : q.targets) visit_places(t.expr, join);
}

}  // namespace quorate::sql
