// A condition on a view or sub-query that can't be pulled up moves inside it, where it can use an
// index and spares the work on all other rows:
//
//   SELECT * FROM (SELECT k, count(*) FROM t GROUP BY k) s WHERE k = 7
//   SELECT * FROM (SELECT k, count(*) FROM t WHERE k = 7 GROUP BY k) s
//
// It passes GROUP BY, DISTINCT, DISTINCT ON and windows if it keeps or drops each group, or each
// partition, as a whole. It goes into every branch of a set operation. A condition in HAVING moves
// to WHERE in the same way.
//
// As in PostgreSQL it also passes FOR UPDATE, which then locks only the rows that satisfy it.
//
// Nothing passes LIMIT, OFFSET or grouping sets, or enters a WITH query that runs once. Only silent
// conditions pass a security barrier (safety: row-security). A condition that can fail goes only
// where it meets no row that it would not have met outside.
//
// A query that calls a volatile function shows by its effects which rows it has computed, so there
// the rules are PostgreSQL's: a condition moves unless it names a volatile column or meets EXCEPT.
// It may fail, it may go to HAVING, and it may be volatile itself if it still runs once for each row.
#include "base/stack.h"
#include "sql/catalog/collation.h"
#include "sql/catalog/inheritance.h"
#include "sql/plan/access_path.h"
#include "sql/plan/conditions.h"
#include "sql/plan/leakproof.h"
#include "sql/plan/rewrite.h"
#include "sql/plan/rules/rewrites.h"

namespace quorate::sql {
namespace {

// Each reference to a column gets a copy of its expression.
constexpr size_t kPushedTargetNodesMax = 64;

// The rules run again on each query that gets a condition, so the time to move the conditions of
// a stack of views grows with the cube of its height.
constexpr size_t kPushedLevelsMax = 32;

bool is_higher_than(const Query& q, size_t levels) {
  check_stack();
  if (q.left) return is_higher_than(*q.left, levels) || is_higher_than(*q.right, levels);
  return std::ranges::any_of(q.relations, [levels](const Relation& r) {
    return r.subquery && (levels == 0 || is_higher_than(*r.subquery, levels - 1));
  });
}

// Whether equal values of the type are the same in every respect, which 1.0 and 1.00 are not.
bool equal_means_same(Oid type) {
  constexpr Oid kExact[] = {oid::kBool,      oid::kInt2,       oid::kInt4,    oid::kInt8,
                            oid::kOid,       oid::kText,       oid::kVarchar, oid::kName,
                            oid::kBytea,     oid::kUuid,       oid::kDate,    oid::kTime,
                            oid::kTimestamp, oid::kTimestamptz};
  return is_enum(type) || std::ranges::count(kExact, type) > 0;
}

// Whether the node treats equal values of that argument alike, because it only compares them.
bool only_compares(const Expr& e, size_t arg) {
  const Oid type = e.args[arg]->type.oid;
  if (e.kind == ExprKind::kIsNull || e.kind == ExprKind::kIsNotNull) return true;
  return e.op != nullptr && e.op->comparison >= ComparisonKind::kEqual &&
         e.op->comparison <= ComparisonKind::kGreaterEqual &&
         (arg == 0 ? e.op->left : e.op->right) == type;
}

// Rows with equal keys, of which a query makes one or which it looks at together.
struct Grouping {
  std::vector<const Expr*> keys;
  // GROUP BY of a primary key: a column that is no key has one value in each group.
  bool other_columns_depend = false;

  // Whether the expression has the same value for all rows of a group.
  bool decides(const Expr& e, bool only_compared = false) const {
    check_stack();
    if (relations_of(e).empty()) return true;
    // Texts that a collation finds equal differ for a function, and for any other collation.
    const auto is_collated = [](const Expr* k) {
      return equality_of_collation(k->collation) != nullptr;
    };
    if ((is_collatable(e.type.oid) || holds_rows(e.type.oid)) &&
        std::ranges::any_of(keys, is_collated))
      return false;
    if (std::ranges::any_of(keys, [&](const Expr* key) { return same_expr(*key, e); }))
      return only_compared || equal_means_same(e.type.oid);
    if (e.kind == ExprKind::kColumn) return other_columns_depend;
    for (size_t i = 0; i < e.args.size(); ++i) {
      if (e.args[i] && !decides(*e.args[i], only_compares(e, i))) return false;
    }
    return true;
  }
};

bool passes_group_by(const Expr& condition, const Query& q) {
  if (q.group_by.empty() || !q.omitted_keys.empty()) return false;
  Grouping groups{.other_columns_depend = true};
  for (const ExprPtr& key : q.group_by) groups.keys.push_back(key.get());
  return groups.decides(condition);
}

// `condition` is one of `q` itself.
bool passes_groupings(const Expr& condition, const Query& q) {
  if (q.has_aggregates && !passes_group_by(condition, q)) return false;
  std::vector<Grouping> all;
  const bool compares_rows = q.set_operation != SetOperation::kNone &&
                             (q.set_operation != SetOperation::kUnion || !q.set_all);
  if (!q.distinct_on.empty()) {
    all.emplace_back();
    for (uint32_t target : q.distinct_on) all.back().keys.push_back(q.targets[target].expr.get());
  } else if (q.distinct || compares_rows) {
    all.emplace_back();
    for (const Target& t : q.targets) all.back().keys.push_back(t.expr.get());
  }
  for (const Target& t : q.targets) {
    walk(*t.expr, [&](const Expr& e) {
      if (e.kind != ExprKind::kWindow) return;
      all.emplace_back();
      for (size_t i = e.window->partition_at(); i < e.window->order_at(); ++i)
        all.back().keys.push_back(e.args[i].get());
    });
  }
  return std::ranges::all_of(all, [&](const Grouping& g) { return g.decides(condition); });
}

bool is_computed_from_one_row(const Expr& e) {
  bool plain = true;
  walk(e, [&](const Expr& x) {
    plain = plain && !x.subquery && x.kind != ExprKind::kAggregate && x.kind != ExprKind::kWindow &&
            x.kind != ExprKind::kSetReturning;
  });
  return plain;
}

bool combines_rows(const Query& q) {
  return q.has_aggregates || q.has_windows || q.distinct || !q.distinct_on.empty() ||
         (q.set_operation != SetOperation::kNone &&
          (q.set_operation != SetOperation::kUnion || !q.set_all));
}

// Whether a condition on that column may have a copy of its expression.
bool can_copy(const Expr& target, const Query& inner, bool calls_volatile_function) {
  if (count_nodes(target) > kPushedTargetNodesMax) return false;
  if (!calls_volatile_function) return is_computed_from_one_row(target);
  ExprPtr copy = clone(target);
  return !has_effects(copy) && find_kind(target, ExprKind::kWindow) == nullptr &&
         find_kind(target, ExprKind::kSetReturning) == nullptr &&
         !(has_subquery(target) && combines_rows(inner));
}

bool has_and_as_key(const Query& q) {
  return std::ranges::any_of(q.group_by,
                             [](const ExprPtr& g) { return g->kind == ExprKind::kAnd; });
}

// Whether HAVING is the last step that chooses rows, and can have a condition's parts.
bool having_comes_last(const Query& q) {
  return q.has_aggregates && q.omitted_keys.empty() && !q.has_windows && !q.distinct &&
         q.distinct_on.empty() && !has_and_as_key(q);
}

// The condition as one of `inner`, which is the query of `relation`; or null.
ExprPtr moved_inside(const Expr& condition, uint32_t relation, const Query& inner,
                     bool calls_volatile_function) {
  ExprPtr out = clone(condition);
  bool fits = true;
  visit_places(out, [&](ExprPtr& e, uint32_t depth) {
    if (e->kind != ExprKind::kColumn || e->levels_up < depth) return fits;
    if (e->levels_up > depth || e->relation != relation) {
      ++e->levels_up;
      return false;
    }
    const Expr& target = *inner.targets[e->index].expr;
    fits = fits && depth == 0 && can_copy(target, inner, calls_volatile_function);
    if (fits) replace_column(e, target, 0);
    return false;
  });
  return fits ? std::move(out) : nullptr;
}

// Whether all of the query would take a volatile condition, and test it once for each of its rows.
bool takes_volatile_condition(const Expr& condition, uint32_t relation, const Query& inner) {
  check_stack();
  // A barrier's OFFSET skips nothing. But some of its branches might refuse the condition.
  const bool limited = inner.limit || (inner.offset && (!inner.barrier || inner.left));
  if (inner.shared || inner.recursive || limited || combines_rows(inner) || inner.has_set_returning)
    return false;
  const ExprPtr moved = moved_inside(condition, relation, inner, true);
  return moved && (!inner.left || (takes_volatile_condition(*moved, 0, *inner.left) &&
                                   takes_volatile_condition(*moved, 0, *inner.right)));
}

// Whether each row that passes the last condition of WHERE leaves a trace in the result.
bool where_decides_alone(const Query& q) {
  return (!q.from || q.from->relation) && !q.having && !q.has_set_returning &&
         (!q.where || !has_subquery(*q.where));
}

// The condition in a form that runs only for the rows that the barrier shows; or null. It is for
// comparisons such as `id = f()`, which PostgreSQL lets pass because the call gets no column. Even
// that call would tell by its effects that a hidden row exists.
ExprPtr for_visible_rows(ExprPtr condition, Query& barrier, const CatalogSnapshot& catalog) {
  if (!barrier.from || !where_decides_alone(barrier) || combines_rows(barrier)) return nullptr;
  const uint32_t table = *barrier.from->relation;
  if (barrier.relations[table].kind != Relation::Kind::kTable ||
      !is_leakproof(*condition, table, catalog))
    return nullptr;
  if (!barrier.where) return condition;
  if (is_volatile(barrier.where) || count_nodes(*barrier.where) > kPushedTargetNodesMax)
    return nullptr;
  return make_case(clone(*barrier.where), std::move(condition));
}

// The columns of other relations count as given values.
bool fails_for_no_row_of(const Expr& condition, uint32_t relation) {
  const ExprPtr copy = clone(condition);
  visit_expr(*copy, [relation](Expr& e, uint32_t depth) {
    if (e.kind == ExprKind::kColumn && e.levels_up == depth && e.relation != relation)
      ++e.levels_up;
  });
  return fails_for_no_row(*copy);
}

// Whether the condition of `q` compares a given value with the expression of a whole index. The index
// has computed that expression for every row, so it fails for none.
bool compares_indexed_expression(const Expr& condition, Query& q, const CatalogPtr& catalog) {
  const std::vector<uint32_t> used = relations_of(condition);
  std::vector<FromPtr*> path;
  if (used.size() != 1 || q.relations[used[0]].kind != Relation::Kind::kTable ||
      !find_leaf(q.from, used[0], &path) || position_of(q, path).nullable)
    return false;
  const TablePtr& table = q.relations[used[0]].table;
  if (is_family(*table) || table->partition_key) return false;  // a child may lack the index
  const auto is_given = [](const Expr& value) { return relations_of(value).empty(); };
  const Result<IndexMatches> found =
      match_indexes(table, used[0], {&condition}, is_given, catalog, false);
  return found.ok() && found->partial.empty() && found->decisive_params.empty() &&
         (node_cannot_fail(condition) || is_pattern_match(condition)) &&
         std::ranges::any_of(found->conditions, [](const ColumnCondition& c) { return !c.search; });
}

// Of any query.
size_t count_columns(const Expr& e) {
  size_t columns = 0;
  walk(e, [&columns](const Expr& x) { columns += x.kind == ExprKind::kColumn ? 1 : 0; });
  return columns;
}

bool uses_outer_rows(ExprPtr& e) {
  bool found = false;
  visit_expr(*e, [&](Expr& x, uint32_t depth) { found |= x.levels_up > depth; });
  return found;
}

class ConditionPusher {
 public:
  // What holds on the way down to a query.
  struct Way {
    bool may_fail = false;  // the condition would meet all of that query's rows outside too
    bool calls_volatile_function = false;  // of the query at which the way began
    bool behind_barrier = false;
  };

  ConditionPusher(const PlanContext& context, bool correlated)
      : context_(context), correlated_(correlated) {}

  // True: all rows of `inner` meet the condition now. Otherwise some branches may have it.
  bool push(const Expr& condition, uint32_t relation, Query& inner, Way way) {
    check_stack();
    const bool limited = inner.limit || (inner.offset && !inner.barrier);
    if (inner.shared || inner.recursive ||
        (limited && !context_.planted.has<"condition_past_limit">()))
      return false;
    const bool as_postgres = way.calls_volatile_function;
    if (as_postgres && inner.set_operation == SetOperation::kExcept) return false;
    ExprPtr moved = moved_inside(condition, relation, inner, as_postgres);
    if (!moved) return false;
    const bool before_groups =
        !(as_postgres && contains_aggregate(*moved)) && passes_groupings(*moved, inner);
    if (!before_groups && !(as_postgres && having_comes_last(inner))) return false;
    const bool is_first_barrier = !way.behind_barrier;
    way.behind_barrier |= inner.barrier && !context_.planted.has<"condition_past_policy">();
    if (inner.set_operation != SetOperation::kNone) {
      way.may_fail = way.may_fail && inner.set_operation == SetOperation::kUnion;
      const bool left = push(*moved, 0, *inner.left, way);
      return push(*moved, 0, *inner.right, way) && left;
    }
    if (way.behind_barrier && !is_silent(*moved, *context_.catalog)) {
      if (!as_postgres || !is_first_barrier) return false;
      moved = for_visible_rows(std::move(moved), inner, *context_.catalog);
      if (!moved) return false;
    }
    // A constant of the select list is a row's value too, and that row may never come out.
    const bool is_safe = fails_for_no_row_of(condition, relation) && fails_for_no_row(*moved);
    if (!as_postgres && !is_safe && !(way.may_fail && where_decides_alone(inner)) &&
        !(count_columns(condition) == count_columns(*moved) &&
          compares_indexed_expression(*moved, inner, context_.catalog)))
      return false;
    ExprPtr& place = before_groups ? inner.where : inner.having;
    std::vector<const Expr*> present;
    split_conjuncts(place.get(), &present);
    const bool is_repeatable = !is_volatile(moved);
    if (is_repeatable &&
        std::ranges::any_of(present, [&](const Expr* e) { return same_expr(*e, *moved); }))
      return true;
    // PostgreSQL tests the cheap conditions first, which spares the calls for the other rows.
    if (is_safe && is_repeatable && is_volatile(place))
      add_conditions(place, std::move(moved));
    else
      add_conditions(place, nullptr, std::move(moved));
    if (std::ranges::count(changed_, &inner) == 0) changed_.push_back(&inner);
    return true;
  }

  // Lets the new conditions work in their queries. False: there are none.
  bool finish() {
    for (Query* q : changed_) {
      apply_rules(*q, context_);
      if (correlated_ && context_.rules.enabled("push_conditions"))
        push_correlated_conditions(*q, context_);
    }
    return !changed_.empty();
  }

 private:
  const PlanContext& context_;
  const bool correlated_;  // the conditions refer to outer rows
  std::vector<Query*> changed_;
};

// The places whose conditions on the relation alone decide whether its rows count, from the inside
// out. They end where an outer join may give nulls in place of its row.
std::vector<ExprPtr*> filters_of(Query& q, uint32_t relation) {
  std::vector<FromPtr*> path;
  std::vector<ExprPtr*> out;
  if (!find_leaf(q.from, relation, &path)) return out;
  for (size_t i = path.size() - 1; i-- > 0;) {
    FromNode& join = **path[i];
    if (join.join == JoinKind::kFull) return out;
    const bool leads = path[i + 1] == (join.join == JoinKind::kRight ? &join.right : &join.left);
    if (join.join == JoinKind::kInner || (join.join == JoinKind::kSemi && leads)) {
      out.push_back(&join.condition);
    } else if (!leads) {
      out.push_back(&join.condition);
      return out;
    }
  }
  out.push_back(&q.where);
  return out;
}

void push_into_relation(Query& q, uint32_t relation, bool correlated, const PlanContext& context) {
  Query& inner = *q.relations[relation].subquery;
  ConditionPusher pusher(context, correlated);
  std::optional<bool> is_open;
  bool calls_volatile_function = false;
  // A condition that stays outside may be what keeps a later one from failing.
  bool all_moved = true;
  for (ExprPtr* place : filters_of(q, relation)) {
    std::vector<ExprPtr> kept;
    for (ExprPtr& c : take_conjuncts(*place)) {
      const bool is_own =
          relations_of(*c) == std::vector<uint32_t>{relation} && uses_outer_rows(c) == correlated;
      if (is_own && !is_open) {
        // With a condition on an outer row, it would lock its rows once for each of those.
        is_open =
            !is_higher_than(inner, kPushedLevelsMax) && !(correlated && writes_or_locks(inner));
        calls_volatile_function = *is_open && is_volatile(inner);
      }
      const bool may_move = is_own && *is_open &&
                            (!has_effects(c) || (calls_volatile_function && q.from->relation &&
                                                 takes_volatile_condition(*c, relation, inner)));
      if (may_move && pusher.push(*c, relation, inner, {all_moved, calls_volatile_function}))
        continue;
      // So may a join.
      all_moved = false;
      kept.push_back(std::move(c));
    }
    *place = all_of(std::move(kept));
  }
  if (pusher.finish()) MARK("sql: rule push_conditions");
}

void move_having_to_where(Query& q, const CatalogPtr& catalog) {
  if (!q.having) return;
  // The parts of a key that is an AND are not known after the aggregation.
  if (has_and_as_key(q)) return;
  std::vector<ExprPtr> kept;
  for (ExprPtr& c : take_conjuncts(q.having)) {
    if (is_computed_from_one_row(*c) && !is_volatile(c) && passes_group_by(*c, q) &&
        (fails_for_no_row(*c) || compares_indexed_expression(*c, q, catalog)))
      add_conditions(q.where, nullptr, std::move(c));
    else
      kept.push_back(std::move(c));
  }
  q.having = all_of(std::move(kept));
}

bool is_guarded_case(const Expr& e) {
  if (e.kind != ExprKind::kCase || e.args.size() != 3 || !e.args[2]) return false;
  const Expr& otherwise = *e.args[2];
  return is_constant(otherwise) && (otherwise.value.is_null() || !otherwise.value.as_bool());
}

// A write through a security barrier tests its own conditions only after those of the view, in one of
// two forms: CASE WHEN first THEN later ELSE false END, or (SELECT later WHERE first). This finds the
// silent parts of `later`, which may be tested before all others. `depth` counts the sub-queries.
void copy_silent_parts(const Expr& e, uint32_t depth, const CatalogSnapshot& catalog,
                       std::vector<ExprPtr>* out) {
  check_stack();
  if (e.kind == ExprKind::kAnd) {
    for (const ExprPtr& arg : e.args) copy_silent_parts(*arg, depth, catalog, out);
  } else if (is_guarded_case(e)) {
    copy_silent_parts(*e.args[1], depth, catalog, out);
  } else if (e.kind == ExprKind::kScalarSubquery) {
    const Query& q = *e.subquery;
    if (!q.from && !q.left && !combines_rows(q))
      copy_silent_parts(*q.targets[0].expr, depth + 1, catalog, out);
  } else if (ExprPtr copy = clone(e);
             !has_subquery(e) && is_silent(e, catalog) && !is_volatile(copy)) {
    bool is_outside = true;
    visit_expr(*copy, [&](Expr& x, uint32_t) {
      if (x.kind != ExprKind::kColumn) return;
      is_outside = is_outside && x.levels_up == depth;
      x.levels_up = 0;
    });
    if (is_outside) out->push_back(std::move(copy));
  }
}

void pass_barrier_of_target(Query& q, const CatalogSnapshot& catalog) {
  if (!q.where || !(is_guarded_case(*q.where) || q.where->kind == ExprKind::kScalarSubquery))
    return;
  std::vector<ExprPtr> silent;
  copy_silent_parts(*q.where, 0, catalog, &silent);
  add_conditions(q.where, all_of(std::move(silent)));
}

}  // namespace

void push_conditions(Query& q, const PlanContext& context) {
  if (!q.from) return;
  if (q.command != Command::kSelect) pass_barrier_of_target(q, *context.catalog);
  move_having_to_where(q, context.catalog);
  for (uint32_t r = 0; r < q.relations.size(); ++r) {
    if (q.relations[r].subquery) push_into_relation(q, r, false, context);
  }
}

// Until the end, a condition on an outer row stays where it can become the condition of a join.
void push_correlated_conditions(Query& q, const PlanContext& context) {
  const bool reads = q.command == Command::kSelect && q.from;
  for (uint32_t r = 0; reads && r < q.relations.size(); ++r) {
    if (q.relations[r].subquery) push_into_relation(q, r, true, context);
  }
}

std::unique_ptr<Query> with_conditions(const Query& inner, uint32_t relation,
                                       const std::vector<const Expr*>& conditions,
                                       const PlanContext& context) {
  std::unique_ptr<Query> out = clone_query(inner);
  // It would run once for each row of a join, and not once in all.
  if (is_higher_than(*out, kPushedLevelsMax) || has_effects(*out) || has_outer_aggregates(*out))
    return nullptr;
  ConditionPusher pusher(context, true);
  for (const Expr* e : conditions) pusher.push(*e, relation, *out, {});
  return pusher.finish() ? std::move(out) : nullptr;
}

}  // namespace quorate::sql
