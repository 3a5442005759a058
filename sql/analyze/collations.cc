#include "sql/analyze/collations.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/stack.h"
#include "sql/analyze/routines.h"
#include "values/functions/extension.h"
#include "values/functions/special_calls.h"
#include "values/search/fingerprints.h"
#include "values/search/functions.h"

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

Found implicit(Oid collation, int32_t location) {
  if (collation == kConflictingCollation) return {Strength::kConflict, collation, location};
  return {Strength::kImplicit, without_ascii_letters(collation), location};
}

// Of a field of a row with this collation; 0: that of the field's type.
Oid field_collation(Oid row, size_t position) {
  const Collation* of_row = row != 0 ? find_collation(row) : nullptr;
  const Collation* field = of_row && of_row->is_of_row() ? of_row->field(position) : nullptr;
  return field != nullptr ? field->id() : 0;
}

// Its arguments are the values, then what they are compared with, then the directions.
bool is_hypothetical(const Expr& e) {
  return e.aggregate && e.aggregate->info == hypothetical_aggregate(e.aggregate->info->name);
}

class Assigner {
 public:
  explicit Assigner(const Collations& collations)
      : collations_(collations), default_(collations.database_default()) {}

  // False where a mismatch was found. `targets` gets what the visible targets have.
  bool query(Query& q, std::vector<Found>* targets = nullptr);
  bool expr_of(Query& q, Expr& e) {
    queries_.push_back(&q);
    const bool ok = root(e);
    queries_.pop_back();
    return ok;
  }
  std::optional<CollationMismatch> mismatch;

 private:
  bool fail(const char* kind, Oid a, Oid b, int32_t location) {
    const CatalogSnapshot* catalog = collations_.catalog();
    mismatch = {fmt::format(R"(collation mismatch between {} collations "{}" and "{}")", kind,
                            collation_name(catalog, a), collation_name(catalog, b)),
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
    if (into->collation == default_) {
      *into = f;
    } else if (f.collation != default_) {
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
  bool compared_pairs(Expr& e, std::span<Expr* const> left, std::span<Expr* const> right,
                      std::span<const Found> of_right, std::vector<Oid>* out);
  bool in_subquery(Expr& e);
  bool hypothetical(Expr& e);
  bool aggregate(AggregateCall& a);
  bool from(FromNode& n);
  bool relation(Relation& r);
  void function_columns(Relation& r) const;
  bool values(Relation& r);
  bool set_operation(Query& q);
  bool sorted(Query& q, uint32_t target, const Found& f);
  Expr* aggregated_row(const Expr& call) const;
  Oid column(const Expr& e) const;
  Oid own_collation(const Expr& e) const;
  Oid of_rows(const Expr& e) const;
  Oid of_outputs(const Expr& call) const;
  Oid for_call(const Expr& e, Oid of_inputs) const;

  const Collations& collations_;
  const Oid default_;
  std::vector<Query*> queries_;  // outermost first
};

Oid Assigner::column(const Expr& e) const {
  if (e.levels_up >= queries_.size()) return 0;
  const Query& q = *queries_[queries_.size() - 1 - e.levels_up];
  if (e.relation >= q.relations.size()) return 0;
  const Relation& r = q.relations[e.relation];
  if (r.kind == Relation::Kind::kTable && r.table != nullptr)
    return e.index < r.table->columns.size()
               ? collations_.of_name(r.table->columns[e.index].collation)
               : 0;
  return e.index < r.columns.size() ? r.columns[e.index].collation.id() : 0;
}

// What an expression has whatever its arguments have; 0: nothing.
Oid Assigner::own_collation(const Expr& e) const {
  switch (e.kind) {
    case ExprKind::kColumn:
      return column(e);
    case ExprKind::kConst:
    case ExprKind::kParam:
      return e.declared_collation;
    case ExprKind::kField:
      // In (f(x)).y, PostgreSQL takes the field before it knows the collation of x.
      if (called_routine(*e.args[0]) != 0 && !is_user_type(e.args[0]->type.oid)) return 0;
      return field_collation(e.args[0]->collation, e.index);
    case ExprKind::kScalarSubquery:
    case ExprKind::kArraySubquery:
      return e.subquery->targets[0].expr->collation;
    case ExprKind::kCast: {
      const Oid of_domain = is_domain(e.type.oid) ? collations_.of_type(e.type.oid) : default_;
      return of_domain != default_ ? of_domain : 0;
    }
    default:
      return 0;
  }
}

// The collation of the first argument that holds rows with one.
Oid rows_among(const std::vector<ExprPtr>& args) {
  for (const ExprPtr& a : args)
    if (a && a->collation != 0 && holds_rows(a->type.oid)) return a->collation;
  return 0;
}

// Of the record that a function gives. A polymorphic output goes by the inputs.
Oid Assigner::of_outputs(const Expr& call) const {
  const RoutinePtr routine = called_routine(call) != 0 && collations_.catalog() != nullptr
                                 ? find_routine(*collations_.catalog(), called_routine(call))
                                 : nullptr;
  std::vector<bool> polymorphic;
  for (size_t i = 0; routine && i < routine->parameters.size(); ++i)
    if (routine->parameters[i].is_output())
      polymorphic.push_back(is_polymorphic(routine->parameters[i].type));
  polymorphic.resize(call.fields->size());
  std::vector<CollationId> fields;
  for (const RowField& f : *call.fields) {
    Oid own = f.collation == kDefaultCollation ? default_ : f.collation.id();
    if (polymorphic[fields.size()] && is_collatable(f.type.oid)) own = call.input_collation;
    fields.push_back(
        collations_.for_type(own != 0 ? own : collations_.of_type(f.type.oid), f.type.oid));
  }
  return row_collation(fields);
}

// Of an expression that gives rows, or an array of them.
Oid Assigner::of_rows(const Expr& e) const {
  if (is_user_type(e.type.oid)) return collations_.of_type(e.type.oid);
  if (e.kind == ExprKind::kRow) {
    std::vector<CollationId> fields;
    for (const ExprPtr& a : e.args) fields.push_back(a->collation);
    return row_collation(fields);
  }
  if (e.fields && e.function != nullptr) return of_outputs(e);
  if (const Oid own = own_collation(e); own != 0) return own;
  if (const Oid given = e.kind == ExprKind::kField ? 0 : rows_among(e.args)) return given;
  // Nothing is known of the fields, so all have the default.
  return default_ != kDefaultCollation && !(is_constant(e) && e.value.is_null()) ? default_ : 0;
}

// What a function or an operator goes by.
Oid Assigner::for_call(const Expr& e, Oid of_inputs) const {
  if (e.function == nullptr && e.kind != ExprKind::kAggregate && e.kind != ExprKind::kWindow)
    return of_inputs;
  if (called_routine(e) != 0) return of_inputs;
  if (e.function != nullptr && (collations_.ascii_letters() || of_inputs > kDefaultCollation) &&
      search::uses_database_ctype(*e.function))
    return collations_.ascii_letters() ? kCCollation : 0;
  // Its like_regex goes by the default collation, and its other arguments have none.
  if (e.function != nullptr && of_inputs == 0 && e.function->name.starts_with("jsonb_path"))
    of_inputs = default_ != kDefaultCollation || collations_.ascii_letters() ? default_ : 0;
  if (e.function != nullptr && collations_.ascii_letters() && of_inputs == kDefaultCollation &&
      uses_letters(*e.function))
    return kCCollation;
  if (of_inputs == 0) return rows_among(e.args);
  return e.args.empty() || !e.args[0] ? of_inputs
                                      : collations_.for_type(of_inputs, e.args[0]->type.oid);
}

// Each value on the left meets one on the right. Gives the collation of each pair.
bool Assigner::compared_pairs(Expr& e, std::span<Expr* const> left, std::span<Expr* const> right,
                              std::span<const Found> of_right, std::vector<Oid>* out) {
  for (size_t i = 0; i < left.size(); ++i) {
    Found both;
    if (!expr(*left[i], &both) || !merge(of_right[i], &both)) return false;
    Oid collation = collations_.for_type(both.settled(), left[i]->type.oid);
    if (holds_rows(left[i]->type.oid))
      collation = left[i]->collation != 0 ? left[i]->collation : right[i]->collation;
    // Deterministic collations agree on what is equal.
    if (both.strength == Strength::kConflict &&
        (e.kind != ExprKind::kInSubquery || equality_of_collation(left[i]->collation) != nullptr ||
         equality_of_collation(right[i]->collation) != nullptr))
      return fail("implicit", both.collation, both.other, both.other_location);
    out->push_back(collation);
  }
  return true;
}

// Its input_collation is that of a row of the compared columns, and 0 if bytes decide all of them.
bool Assigner::in_subquery(Expr& e) {
  if (!query(*e.subquery)) return false;
  std::vector<Expr*> left, right;
  std::vector<Found> of_right;
  for (size_t i = 0; i < e.args.size(); ++i) {
    left.push_back(e.args[i].get());
    Expr* const column = right.emplace_back(e.subquery->targets[i].expr.get());
    of_right.push_back(is_collatable(column->type.oid) ? implicit(column->collation, e.location)
                                                       : Found());
  }
  std::vector<Oid> columns;
  if (!compared_pairs(e, left, right, of_right, &columns)) return false;
  std::vector<CollationId> fields;
  for (const Oid c : columns) fields.emplace_back(equality_of_collation(c) != nullptr ? c : 0);
  e.input_collation = row_collation(fields);
  return true;
}

// Both arguments of a pair get its collation.
bool Assigner::hypothetical(Expr& e) {
  const size_t pairs = e.args.size() / 2;
  std::vector<Expr*> left, right;
  std::vector<Found> of_right(pairs);
  for (size_t i = 0; i < pairs; ++i) {
    left.push_back(e.args[i].get());
    if (!expr(*right.emplace_back(e.args[pairs + i].get()), &of_right[i])) return false;
  }
  std::vector<Oid> columns;
  if (!compared_pairs(e, left, right, of_right, &columns)) return false;
  for (size_t i = 0; i < pairs; ++i) left[i]->collation = right[i]->collation = columns[i];
  return aggregate(*e.aggregate);
}

// The arguments of a user's aggregate stand in the row that array_agg() gathers for it.
Expr* Assigner::aggregated_row(const Expr& call) const {
  if (call.args.size() < 2 || collations_.catalog() == nullptr ||
      (call.args[0]->kind != ExprKind::kAggregate && call.args[0]->kind != ExprKind::kWindow))
    return nullptr;
  const RoutinePtr routine = find_routine(*collations_.catalog(), called_routine(call));
  return routine && routine->is_aggregate() ? call.args[0]->args[0].get() : nullptr;
}

// What the parts of an expression bring along.
bool Assigner::inputs(Expr& e, Found* inner) {
  switch (e.kind) {
    case ExprKind::kRow:
      return std::all_of(e.args.begin(), e.args.end(), [&](ExprPtr& a) { return root(a); });
    case ExprKind::kCall:
      if (Expr* const row = aggregated_row(e)) {
        for (ExprPtr& a : row->args)
          if (!expr(*a, inner)) return false;
        return root(e.args[0]);
      }
      break;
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
  return !e.aggregate || aggregate(*e.aggregate);
}

bool Assigner::aggregate(AggregateCall& a) {
  if (a.filter && !root(*a.filter)) return false;
  return std::all_of(a.order_by.begin(), a.order_by.end(),
                     [&](AggregateCall::Order& o) { return root(*o.expr); });
}

bool Assigner::expr(Expr& e, Found* around) {
  check_stack();
  if (e.kind == ExprKind::kInSubquery) return in_subquery(e);
  if (is_hypothetical(e)) return hypothetical(e);
  Found inner;
  if (!inputs(e, &inner)) return false;
  set_input_collation(&e, for_call(e, inner.settled()));
  if (holds_rows(e.type.oid)) {
    e.collation = of_rows(e);
    return true;
  }
  Found result;
  if (e.collate != 0) {
    result = {Strength::kExplicit, e.collate == kDefaultCollation ? default_ : e.collate.id(),
              e.collate_location};
  } else if (is_collatable(e.type.oid)) {
    const Oid own = own_collation(e);
    result = own != 0 ? implicit(own, e.location)
             : inner.strength != Strength::kNone
                 ? inner
                 : implicit(collations_.of_type(e.type.oid), e.location);
  }
  e.collation = collations_.for_type(result.settled(), e.type.oid);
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
  for (size_t i = 0; i < columns.size(); ++i) {
    const ExprPtr& first = r.values[0][i];
    r.columns[i].collation =
        first && holds_rows(first->type.oid) ? first->collation.id() : columns[i].settled();
  }
  return true;
}

// A call gives one column, or one for each field or output.
void Assigner::function_columns(Relation& r) const {
  std::vector<const Expr*> calls{r.function.get()};
  if (r.rows_from) calls.clear();
  for (size_t i = 0; r.rows_from && i < r.function->args.size(); ++i)
    calls.push_back(r.function->args[i].get());
  size_t at = 0;
  for (const Expr* call : calls) {
    if (call->fields) {
      for (size_t i = 0; i < call->fields->size() && at < r.columns.size(); ++i)
        r.columns[at++].collation = field_collation(call->collation, i);
    } else if (call->kind == ExprKind::kSetReturning && !call->function->columns.empty()) {
      at += call->function->columns.size();
    } else if (at < r.columns.size()) {
      r.columns[at++].collation = call->collation;
    }
  }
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
    function_columns(r);
  }
  return r.values.empty() || values(r);
}

// The result's columns stand in relation 0.
bool Assigner::set_operation(Query& q) {
  const bool compares = q.set_operation != SetOperation::kUnion || !q.set_all;
  std::vector<Found> columns(q.relations[0].columns.size());
  for (Query* side : {q.left.get(), q.right.get()}) {
    std::vector<Found> targets;
    if (!query(*side, &targets)) return false;
    for (size_t i = 0; i < std::min(targets.size(), columns.size()); ++i)
      if (!merge(targets[i], &columns[i])) return false;
  }
  for (size_t i = 0; i < columns.size(); ++i) {
    const Found& f = columns[i];
    if (compares && f.strength == Strength::kConflict)
      return fail("implicit", f.collation, f.other, f.other_location);
    const Expr& first = *q.left->targets[i].expr;
    q.relations[0].columns[i].collation =
        holds_rows(first.type.oid) ? first.collation.id() : f.settled();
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

bool Assigner::query(Query& q, std::vector<Found>* targets) {
  queries_.push_back(&q);
  const bool combined = q.set_operation != SetOperation::kNone;
  bool ok = combined ? set_operation(q) : true;
  for (size_t i = combined ? 1 : 0; i < q.relations.size() && ok; ++i)
    ok = relation(q.relations[i]);
  ok = ok && (!q.from || from(*q.from)) && root(q.where);
  for (uint32_t i = 0; i < q.targets.size() && ok; ++i) {
    Found f;
    ok = expr(*q.targets[i].expr, &f) && sorted(q, i, f);
    if (targets != nullptr && !q.targets[i].hidden) targets->push_back(f);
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

std::optional<CollationMismatch> assign_collations(Query& q, const Collations& collations) {
  Assigner a(collations);
  a.query(q);
  return a.mismatch;
}

std::optional<CollationMismatch> assign_collations(Expr& e, Query& q,
                                                   const Collations& collations) {
  Assigner a(collations);
  a.expr_of(q, e);
  return a.mismatch;
}

void set_input_collation(Expr* call, Oid collation) {
  static const auto* const kOpaque = [] {
    auto* copies = new std::map<Oid, OperatorInfo>();
    const auto add = [copies](std::span<const OperatorInfo> operators) {
      for (const OperatorInfo& op : operators)
        copies->emplace(op.oid, op).first->second.comparison = ComparisonKind::kNone;
    };
    add(all_operators());
    for (const ExtensionInfo& extension : available_extensions()) add(extension.operators);
    return copies;
  }();
  const bool was_opaque = equality_of_collation(call->input_collation) != nullptr;
  call->input_collation = collation;
  if (call->op == nullptr) return;
  if (was_opaque) call->op = find_operator(call->op->oid);
  const ComparisonKind kind = call->op->comparison;
  const bool orders = kind >= ComparisonKind::kLess && kind <= ComparisonKind::kGreaterEqual;
  if (kind != ComparisonKind::kNone && !orders && equality_of_collation(collation) != nullptr)
    call->op = &kOpaque->at(call->op->oid);
}

Oid compared_collation(const Expr& in, size_t column) {
  return field_collation(in.input_collation, column);
}

bool is_collated_equality(const Expr& e) {
  return e.op != nullptr && e.kind != ExprKind::kInSubquery &&
         equality_of_collation(e.input_collation) != nullptr &&
         find_operator(e.op->oid)->comparison == ComparisonKind::kEqual;
}

}  // namespace quorate::sql
