#include "sql/analyze/expr.h"

#include "base/stack.h"
#include "base/work_meter.h"
#include "sql/analyze/query.h"

namespace quorate::sql {

Expr::Expr() { count_work(kCallWork); }
Expr::~Expr() = default;
Relation::Relation() = default;
Relation::~Relation() = default;
Relation::Relation(Relation&&) noexcept = default;
Relation& Relation::operator=(Relation&&) noexcept = default;
Query::Query() = default;
Query::~Query() = default;

ExprPtr make_const(Type type, Datum value) {
  auto e = std::make_unique<Expr>();
  e->kind = ExprKind::kConst;
  e->type = type;
  e->value = std::move(value).own();
  return e;
}

ExprPtr make_column(uint32_t relation, uint32_t index, Type type, uint32_t levels_up) {
  auto e = std::make_unique<Expr>();
  e->kind = ExprKind::kColumn;
  e->type = type;
  e->relation = relation;
  e->index = index;
  e->levels_up = levels_up;
  return e;
}

void copy_collation(const Expr& from, Expr* to) {
  to->collate = from.collate;
  to->collate_location = from.collate_location;
  to->collation = from.collation;
  to->declared_collation = from.declared_collation;
}

namespace {

// The functions below copy field by field. A structured binding compiles only with one name for each
// field, so whoever adds a field is sent here: copy it below, and then name it in its list.
[[maybe_unused]] void list_copied_fields(const Expr& e, const Query& q){
#define QUORATE_FIELDS_OF(object, ...)                   \
  {                                                      \
    [[maybe_unused]] const auto& [__VA_ARGS__] = object; \
  }
    QUORATE_FIELDS_OF(e, kind, type, location, collate, collate_location, collation,
                      input_collation, declared_collation, value, index, relation, levels_up,
                      function, op, cast, is_explicit, coerce_length, negated, untyped, whole_value,
                      fields, slice, args, aggregate, window,
                      subquery) QUORATE_FIELDS_OF(*e.aggregate, info, distinct, filter, order_by)
        QUORATE_FIELDS_OF(e.aggregate -> order_by[0], expr, descending, nulls_first)
            QUORATE_FIELDS_OF(q, command, relations, from, where, targets, group_by, omitted_keys,
                              has_aggregates, has_set_returning, has_windows, having, distinct,
                              distinct_on, order_by, limit, offset, with_ties, barrier, locks,
                              set_operation, set_all, left, right, recursive, shared, may_share,
                              correlated_ctes, writing_ctes, target, insert_columns, source,
                              assignments, defaults, checks, view_checks, policy_checks,
                              merge_actions, on_conflict, cursor)
                QUORATE_FIELDS_OF(q.relations[0], kind, alias, columns, table, system_table, view,
                                  access, subquery, function, rows_from, with_ordinality, lateral,
                                  values, policy) QUORATE_FIELDS_OF(*q.from, relation, join, left,
                                                                    right, condition, for_subquery)
                    QUORATE_FIELDS_OF(q.targets[0], expr, name, hidden, table_oid, column_number)
                        QUORATE_FIELDS_OF(q.assignments[0], column, expr)
                            QUORATE_FIELDS_OF(q.policy_checks[0], row, name, condition)
                                QUORATE_FIELDS_OF(q.merge_actions[0], matched, command, condition,
                                                  assignments, defaults)
                                    QUORATE_FIELDS_OF(*q.on_conflict, do_nothing, arbiters,
                                                      assignments, where, excluded, refusal)
#undef QUORATE_FIELDS_OF
}

ExprPtr clone_or_null(const ExprPtr& e) {
  return e ? clone(*e) : nullptr;
}

std::unique_ptr<AggregateCall> clone_aggregate(const AggregateCall& a) {
  auto out = std::make_unique<AggregateCall>();
  out->info = a.info;
  out->distinct = a.distinct;
  out->filter = clone_or_null(a.filter);
  for (const auto& o : a.order_by)
    out->order_by.push_back({clone(*o.expr), o.descending, o.nulls_first});
  return out;
}

std::unique_ptr<FromNode> clone_from(const FromNode& n) {
  auto out = std::make_unique<FromNode>();
  out->relation = n.relation;
  out->join = n.join;
  out->for_subquery = n.for_subquery;
  if (n.left) out->left = clone_from(*n.left);
  if (n.right) out->right = clone_from(*n.right);
  out->condition = clone_or_null(n.condition);
  return out;
}

Relation clone_relation(const Relation& r) {
  Relation out;
  out.kind = r.kind;
  out.alias = r.alias;
  out.columns = r.columns;
  out.table = r.table;
  out.system_table = r.system_table;
  out.view = r.view;
  if (r.subquery) out.subquery = clone_query(*r.subquery);
  out.function = clone_or_null(r.function);
  out.with_ordinality = r.with_ordinality;
  out.rows_from = r.rows_from;
  out.lateral = r.lateral;
  out.access = r.access;
  out.policy = clone_or_null(r.policy);
  for (const auto& row : r.values) {
    auto& copy = out.values.emplace_back();
    for (const auto& e : row) copy.push_back(clone(*e));
  }
  return out;
}

std::vector<Assignment> clone_assignments(const std::vector<Assignment>& list) {
  std::vector<Assignment> out;
  for (const auto& a : list) out.push_back({a.column, clone(*a.expr)});
  return out;
}

}  // namespace

std::unique_ptr<Query> clone_query(const Query& q) {
  check_stack();
  auto out = std::make_unique<Query>();
  out->command = q.command;
  for (const auto& r : q.relations) out->relations.push_back(clone_relation(r));
  if (q.from) out->from = clone_from(*q.from);
  out->where = clone_or_null(q.where);
  for (const auto& t : q.targets) {
    out->targets.push_back(Target{clone(*t.expr), t.name, t.hidden, t.table_oid, t.column_number});
  }
  for (const auto& g : q.group_by) out->group_by.push_back(clone(*g));
  out->has_aggregates = q.has_aggregates;
  out->has_set_returning = q.has_set_returning;
  out->has_windows = q.has_windows;
  out->having = clone_or_null(q.having);
  out->distinct = q.distinct;
  out->distinct_on = q.distinct_on;
  out->order_by = q.order_by;
  out->limit = clone_or_null(q.limit);
  out->offset = clone_or_null(q.offset);
  out->locks = q.locks;
  out->set_operation = q.set_operation;
  out->set_all = q.set_all;
  out->with_ties = q.with_ties;
  out->barrier = q.barrier;
  out->omitted_keys = q.omitted_keys;
  out->recursive = q.recursive;
  out->shared = q.shared;
  out->may_share = q.may_share;
  out->correlated_ctes = q.correlated_ctes;
  for (const auto& cte : q.writing_ctes) out->writing_ctes.push_back(clone_query(*cte));
  if (q.left) out->left = clone_query(*q.left);
  if (q.right) out->right = clone_query(*q.right);
  out->target = q.target;
  out->insert_columns = q.insert_columns;
  if (q.source) out->source = clone_query(*q.source);
  out->assignments = clone_assignments(q.assignments);
  out->defaults = clone_assignments(q.defaults);
  for (const auto& [name, e] : q.checks) out->checks.emplace_back(name, clone(*e));
  for (const auto& [name, e] : q.view_checks) out->view_checks.emplace_back(name, clone(*e));
  for (const PolicyCheck& c : q.policy_checks)
    out->policy_checks.push_back({c.row, c.name, clone(*c.condition)});
  for (const MergeAction& m : q.merge_actions)
    out->merge_actions.push_back({m.matched, m.command, clone_or_null(m.condition),
                                  clone_assignments(m.assignments), clone_assignments(m.defaults)});
  if (q.on_conflict) {
    out->on_conflict = std::make_unique<OnConflict>();
    out->on_conflict->do_nothing = q.on_conflict->do_nothing;
    out->on_conflict->refusal = q.on_conflict->refusal;
    out->on_conflict->arbiters = q.on_conflict->arbiters;
    out->on_conflict->assignments = clone_assignments(q.on_conflict->assignments);
    out->on_conflict->where = clone_or_null(q.on_conflict->where);
    out->on_conflict->excluded = q.on_conflict->excluded;
  }
  out->cursor = q.cursor;
  return out;
}

ExprPtr clone(const Expr& e) {
  check_stack();
  auto out = std::make_unique<Expr>();
  out->kind = e.kind;
  out->type = e.type;
  out->location = e.location;
  copy_collation(e, out.get());
  out->input_collation = e.input_collation;
  out->value = e.value;
  out->index = e.index;
  out->relation = e.relation;
  out->levels_up = e.levels_up;
  out->function = e.function;
  out->op = e.op;
  out->cast = e.cast;
  out->is_explicit = e.is_explicit;
  out->coerce_length = e.coerce_length;
  out->negated = e.negated;
  out->untyped = e.untyped;
  out->whole_value = e.whole_value;
  out->fields = e.fields;
  out->slice = e.slice;
  out->window = e.window;
  out->args.reserve(e.args.size());
  for (const auto& a : e.args) out->args.push_back(clone_or_null(a));
  if (e.aggregate) out->aggregate = clone_aggregate(*e.aggregate);
  if (e.subquery) out->subquery = clone_query(*e.subquery);
  return out;
}

namespace {

bool same_value(const Datum& a, const Datum& b) {
  if (a.is_null() || b.is_null()) return a.is_null() && b.is_null();
  if (a.holds_bytes() && b.holds_bytes()) return a.as_bytes() == b.as_bytes();
  if (a.holds_bool() && b.holds_bool()) return a.as_bool() == b.as_bool();
  if (a.holds_int() && b.holds_int()) return a.as_int() == b.as_int();
  // Bits, so that 0 and -0 stay two values.
  if (a.holds_double() && b.holds_double()) {
    double x = a.as_double(), y = b.as_double();
    return std::memcmp(&x, &y, sizeof x) == 0;
  }
  return false;
}

// `same_source` judges what else two nodes need: their index, volatile call or sub-query.
template <class F>
bool equal_trees(const Expr& a, const Expr& b, const F& same_source);

template <class F>
bool equal_aggregates(const AggregateCall& a, const AggregateCall& b, const F& same_source) {
  if (a.info != b.info || a.distinct != b.distinct || !a.filter != !b.filter ||
      a.order_by.size() != b.order_by.size())
    return false;
  if (a.filter && !equal_trees(*a.filter, *b.filter, same_source)) return false;
  for (size_t i = 0; i < a.order_by.size(); ++i)
    if (a.order_by[i].descending != b.order_by[i].descending ||
        a.order_by[i].nulls_first != b.order_by[i].nulls_first ||
        !equal_trees(*a.order_by[i].expr, *b.order_by[i].expr, same_source))
      return false;
  return true;
}

template <class F>
bool equal_trees(const Expr& a, const Expr& b, const F& same_source) {
  count_work(kItemWork);
  if (a.kind != b.kind || a.type != b.type || a.relation != b.relation ||
      a.levels_up != b.levels_up || a.function != b.function || a.op != b.op ||
      a.negated != b.negated || a.args.size() != b.args.size() || !a.aggregate != !b.aggregate ||
      a.coerce_length != b.coerce_length || a.cast.fn != b.cast.fn || a.collate != b.collate ||
      a.declared_collation != b.declared_collation || a.whole_value != b.whole_value ||
      !same_value(a.value, b.value) || !same_source(a, b))
    return false;
  if (a.window && *a.window != *b.window) return false;
  if (a.aggregate && !equal_aggregates(*a.aggregate, *b.aggregate, same_source)) return false;
  for (size_t i = 0; i < a.args.size(); ++i) {
    if (!a.args[i] != !b.args[i]) return false;
    if (a.args[i] && !equal_trees(*a.args[i], *b.args[i], same_source)) return false;
  }
  return true;
}

}  // namespace

bool same_expr(const Expr& a, const Expr& b) {
  return equal_trees(a, b, [](const Expr& x, const Expr& y) {
    if (x.index != y.index || (x.subquery && x.index == 0)) return false;
    // A volatile call equals only its own copy, such as the key of GROUP BY 1.
    return !is_volatile_call(x) || (x.location >= 0 && x.location == y.location);
  });
}

bool written_alike(const Expr& a, const Expr& b,
                   const std::function<bool(const Expr&, const Expr&)>& same_query) {
  return equal_trees(a, b, [&same_query](const Expr& x, const Expr& y) {
    if (x.subquery) return (x.index != 0 && x.index == y.index) || same_query(x, y);
    return x.kind == ExprKind::kCall || x.index == y.index;
  });
}

bool is_constant(const Expr& e) { return e.kind == ExprKind::kConst; }

void walk(const Expr& e, const std::function<void(const Expr&)>& visit) {
  count_work(kItemWork);
  visit(e);
  for (const auto& a : e.args)
    if (a) walk(*a, visit);
  if (e.aggregate) {
    if (e.aggregate->filter) walk(*e.aggregate->filter, visit);
    for (const auto& o : e.aggregate->order_by) walk(*o.expr, visit);
  }
}

bool is_stable(const Expr& e) {
  bool stable = true;
  walk(e, [&](const Expr& x) {
    switch (x.kind) {
      case ExprKind::kColumn:
      case ExprKind::kScalarSubquery:
      case ExprKind::kExists:
      case ExprKind::kInSubquery:
      case ExprKind::kArraySubquery:
      case ExprKind::kAggregate:
      case ExprKind::kWindow:
      case ExprKind::kSetReturning:
      case ExprKind::kDefault:
      case ExprKind::kCurrentOf:
        stable = false;
        break;
      default:
        if (is_volatile_call(x)) stable = false;
    }
  });
  return stable;
}

const Expr* find_kind(const Expr& e, ExprKind kind) {
  const Expr* found = nullptr;
  walk(e, [&](const Expr& x) {
    if (found == nullptr && x.kind == kind) found = &x;
  });
  return found;
}

bool calls_volatile(const Expr& e) {
  bool found = false;
  walk(e, [&](const Expr& x) { found |= is_volatile_call(x); });
  return found;
}

bool contains_aggregate(const Expr& e) { return find_kind(e, ExprKind::kAggregate) != nullptr; }

}  // namespace quorate::sql
