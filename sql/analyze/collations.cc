#include "sql/analyze/collations.h"

#include <algorithm>

#include "base/stack.h"
#include "values/search/fingerprints.h"
#include "values/types/collation.h"

namespace quorate::sql {
namespace {

// In the order in which one outdoes another.
enum class Strength : uint8_t { kNone, kImplicit, kConflict, kExplicit };

struct Found {
  Strength strength = Strength::kNone;
  Oid collation = 0;
  int32_t location = -1;
  Oid other = 0;  // kConflict: what `collation` clashed with, and where that stands
  int32_t other_location = -1;

  Oid settled() const {
    return strength == Strength::kConflict ? kConflictingCollation : collation;
  }
};

std::string name_of(Oid collation) {
  const Collation* c = find_collation(collation);
  return c == nullptr ? "default" : c->name();
}

class Assigner {
 public:
  explicit Assigner(bool ascii_letters) : ascii_letters_(ascii_letters) {}

  // False where a mismatch was found.
  bool query(Query& q);
  bool expr_of(Query& q, Expr& e) {
    queries_.push_back(&q);
    const bool ok = root(e);
    queries_.pop_back();
    return ok;
  }
  std::optional<CollationMismatch> mismatch;

 private:
  bool fail(const char* kind, Oid a, Oid b, int32_t location) {
    mismatch = {std::string("collation mismatch between ") + kind + " collations \"" + name_of(a) +
                    "\" and \"" + name_of(b) + "\"",
                location, kind[0] == 'e'};
    return false;
  }

  bool merge(const Found& f, Found* into) {
    if (f.strength != into->strength) {
      if (f.strength > into->strength) *into = f;
      return true;
    }
    if (f.collation == into->collation) return true;
    if (f.strength == Strength::kExplicit)
      return fail("explicit", into->collation, f.collation, f.location);
    if (f.strength != Strength::kImplicit) return true;
    if (into->collation == kDefaultCollation) {
      *into = f;
    } else if (f.collation != kDefaultCollation) {
      into->strength = Strength::kConflict;
      into->other = f.collation;
      into->other_location = f.location;
    }
    return true;
  }

  // For what stands by itself: nothing around it has a say.
  bool root(Expr& e) {
    Found ignored;
    return expr(e, &ignored);
  }
  bool root(ExprPtr& e) { return !e || root(*e); }

  bool expr(Expr& e, Found* around);
  bool inputs(Expr& e, Found* inner);
  bool aggregate(AggregateCall& a);
  bool from(FromNode& n);
  bool relation(Relation& r);
  bool values(Relation& r);
  bool set_operation(Query& q);
  bool sorted(Query& q, uint32_t target, const Found& f);
  Oid column(const Expr& e) const;

  const bool ascii_letters_;
  std::vector<Query*> queries_;  // outermost first
};

Oid Assigner::column(const Expr& e) const {
  if (e.levels_up >= queries_.size()) return 0;
  const Query& q = *queries_[queries_.size() - 1 - e.levels_up];
  if (e.relation >= q.relations.size()) return 0;
  const Relation& r = q.relations[e.relation];
  if (r.kind == Relation::Kind::kTable && r.table != nullptr) {
    if (e.index >= r.table->columns.size() || r.table->columns[e.index].collation.empty()) return 0;
    const Collation* c = find_collation(r.table->columns[e.index].collation);
    return c == nullptr ? 0 : c->oid();
  }
  return e.index < r.columns.size() ? r.columns[e.index].collation : 0;
}

// What the parts of an expression bring along.
bool Assigner::inputs(Expr& e, Found* inner) {
  switch (e.kind) {
    case ExprKind::kRow:
      return std::all_of(e.args.begin(), e.args.end(), [&](ExprPtr& a) { return root(a); });
    case ExprKind::kWindow:
      for (size_t i = 0; i < e.args.size(); ++i)
        if (!(i < e.window->arguments ? expr(*e.args[i], inner) : root(*e.args[i]))) return false;
      return true;
    case ExprKind::kCase:
      for (size_t i = 0; i < e.args.size(); ++i) {
        const bool condition = i % 2 == 0 && i + 1 < e.args.size();
        if (e.args[i] && !(condition ? root(*e.args[i]) : expr(*e.args[i], inner))) return false;
      }
      return true;
    case ExprKind::kInSubquery:
    case ExprKind::kExists:
    case ExprKind::kScalarSubquery:
    case ExprKind::kArraySubquery:
      if (!query(*e.subquery)) return false;
      break;
    default:
      break;
  }
  for (ExprPtr& a : e.args)
    if (a && !expr(*a, inner)) return false;
  if (e.aggregate && !aggregate(*e.aggregate)) return false;
  if (e.kind == ExprKind::kScalarSubquery || e.kind == ExprKind::kArraySubquery) {
    const Oid c = e.subquery->targets[0].expr->collation;
    if (c != 0) return merge({Strength::kImplicit, c, e.location}, inner);
  }
  return true;
}

bool Assigner::aggregate(AggregateCall& a) {
  if (a.filter && !root(*a.filter)) return false;
  return std::all_of(a.order_by.begin(), a.order_by.end(),
                     [&](AggregateCall::Order& o) { return root(*o.expr); });
}

bool Assigner::expr(Expr& e, Found* around) {
  check_stack();
  Found inner;
  if (!inputs(e, &inner)) return false;
  e.input_collation = inner.settled();
  if (ascii_letters_ && e.input_collation == kDefaultCollation && e.function != nullptr &&
      uses_letters(*e.function))
    e.input_collation = kCCollation;
  const TypeInfo* type = find_type(e.type.oid);
  Found result;
  if (type != nullptr && type->collation != 0) {
    result = inner;
    if (inner.strength == Strength::kNone)
      result = {Strength::kImplicit, type->collation, e.location};
    if (const Oid c = e.kind == ExprKind::kColumn ? column(e) : 0; c != 0) result.collation = c;
    if (result.collation == kConflictingCollation) result.strength = Strength::kConflict;
  }
  if (e.collate != 0) result = {Strength::kExplicit, e.collate, e.collate_location};
  e.collation = result.settled();
  return merge(result, around);
}

bool Assigner::from(FromNode& n) {
  return root(n.condition) && (!n.left || from(*n.left)) && (!n.right || from(*n.right));
}

// Each column of VALUES has one collation for all rows.
bool Assigner::values(Relation& r) {
  std::vector<Found> columns(r.columns.size());
  for (std::vector<ExprPtr>& row : r.values)
    for (size_t i = 0; i < row.size(); ++i)
      if (row[i] && !expr(*row[i], &columns[i])) return false;
  for (size_t i = 0; i < columns.size(); ++i) r.columns[i].collation = columns[i].settled();
  return true;
}

bool Assigner::relation(Relation& r) {
  if (r.kind == Relation::Kind::kWorkTable) {
    const Query& first = *queries_[queries_.size() - 1 - r.function->levels_up]->left;
    for (size_t i = 0; i < r.columns.size(); ++i)
      r.columns[i].collation = first.targets[i].expr->collation;
    return true;
  }
  if (r.subquery) {
    if (!query(*r.subquery)) return false;
    size_t i = 0;
    for (const Target& t : r.subquery->targets)
      if (!t.hidden && i < r.columns.size()) r.columns[i++].collation = t.expr->collation;
  }
  if (r.function) {
    if (!root(*r.function)) return false;
    for (RelationColumn& c : r.columns)
      if (type_info(c.type.oid).collation != 0 && c.type == r.function->type)
        c.collation = r.function->collation;
  }
  return r.values.empty() || values(r);
}

// The result's columns stand in relation 0.
bool Assigner::set_operation(Query& q) {
  if (!query(*q.left) || !query(*q.right)) return false;
  const bool compares = q.set_operation != SetOperation::kUnion || !q.set_all;
  std::vector<Found> columns(q.relations[0].columns.size());
  for (const Query* side : {q.left.get(), q.right.get()}) {
    size_t i = 0;
    for (const Target& t : side->targets) {
      if (t.hidden || i >= columns.size()) continue;
      const Expr& e = *t.expr;
      Found f;
      if (e.collation != 0) f = {Strength::kImplicit, e.collation, e.location};
      if (e.collate != 0) f = {Strength::kExplicit, e.collate, e.collate_location};
      if (!merge(f, &columns[i++])) return false;
    }
  }
  for (size_t i = 0; i < columns.size(); ++i) {
    const Found& f = columns[i];
    if (compares && f.strength == Strength::kConflict)
      return fail("implicit", f.collation, f.other, f.other_location);
    q.relations[0].columns[i].collation = f.settled();
  }
  return true;
}

// Whether a target is what rows are grouped, sorted or told apart by.
bool compared(const Query& q, uint32_t target) {
  if (q.distinct && !q.targets[target].hidden) return true;
  const auto& on = q.distinct_on;
  return std::find(on.begin(), on.end(), target) != on.end() ||
         std::any_of(q.order_by.begin(), q.order_by.end(),
                     [&](const SortItem& s) { return s.target == target; });
}

bool Assigner::sorted(Query& q, uint32_t target, const Found& f) {
  if (f.strength != Strength::kConflict || !compared(q, target)) return true;
  return fail("implicit", f.collation, f.other, f.other_location);
}

bool Assigner::query(Query& q) {
  queries_.push_back(&q);
  const bool combined = q.set_operation != SetOperation::kNone;
  bool ok = combined ? set_operation(q) : true;
  for (size_t i = combined ? 1 : 0; i < q.relations.size() && ok; ++i)
    ok = relation(q.relations[i]);
  ok = ok && (!q.from || from(*q.from)) && root(q.where);
  for (uint32_t i = 0; i < q.targets.size() && ok; ++i) {
    Found f;
    ok = expr(*q.targets[i].expr, &f) && sorted(q, i, f);
  }
  for (ExprPtr& g : q.group_by) {
    Found f;
    ok = ok && expr(*g, &f) &&
         (f.strength != Strength::kConflict ||
          fail("implicit", f.collation, f.other, f.other_location));
  }
  ok = ok && root(q.having) && root(q.limit) && root(q.offset);
  for (auto& cte : q.writing_ctes) ok = ok && query(*cte);
  ok = ok && (!q.source || query(*q.source));
  const auto assigned = [&](std::vector<Assignment>& list) {
    for (Assignment& a : list) ok = ok && root(a.expr);
  };
  assigned(q.assignments);
  assigned(q.defaults);
  for (auto& [name, check] : q.checks) ok = ok && root(check);
  for (auto& [name, check] : q.view_checks) ok = ok && root(check);
  for (MergeAction& m : q.merge_actions) {
    ok = ok && root(m.condition);
    assigned(m.assignments);
    assigned(m.defaults);
  }
  if (q.on_conflict) {
    assigned(q.on_conflict->assignments);
    ok = ok && root(q.on_conflict->where);
  }
  queries_.pop_back();
  return ok;
}

}  // namespace

std::string column_collation(const Expr& e) {
  const Collation* collation = find_collation(e.collation);
  if (collation == nullptr || collation->oid() == kDefaultCollation) return {};
  return std::string(collation->name());
}

std::optional<CollationMismatch> assign_collations(Query& q, bool ascii_letters) {
  Assigner a(ascii_letters);
  a.query(q);
  return a.mismatch;
}

std::optional<CollationMismatch> assign_collations(Expr& e, Query& q, bool ascii_letters) {
  Assigner a(ascii_letters);
  a.expr_of(q, e);
  return a.mismatch;
}

}  // namespace quorate::sql
