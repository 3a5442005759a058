#include "sql/schema/checked_values.h"

#include "base/stack.h"
#include "base/work_meter.h"
#include "sql/analyze/stored_expr.h"
#include "sql/catalog/partition.h"
#include "sql/plan/access_path.h"
#include "sql/plan/table_expressions.h"
#include "values/types/array.h"
#include "values/types/key_encoding.h"

namespace quorate::sql {
namespace {

// Values of a key, as spans of their encodings (values/types/key_encoding.h).
using ValueSet = std::vector<KeySpan>;

KeySpan non_null_values() { return {"\1", "\2"}; }
KeySpan null_value() { return {"\2", "\3"}; }

ValueSet values_outside(ValueSet set) {
  count_work(set.size());
  std::ranges::sort(set, {}, &KeySpan::start);
  ValueSet out;
  Bytes from = non_null_values().start;
  for (const KeySpan& span : set) {
    if (span.start >= span.end) continue;
    if (span.start > from) out.push_back({from, span.start});
    from = std::max(from, span.end);
  }
  if (from < null_value().end) out.push_back({from, null_value().end});
  return out;
}

ValueSet values_in_either(ValueSet a, const ValueSet& b) {
  a.insert(a.end(), b.begin(), b.end());
  return a;
}

ValueSet values_in_both(ValueSet a, ValueSet b) {
  return values_outside(
      values_in_either(values_outside(std::move(a)), values_outside(std::move(b))));
}

ValueSet values_of_bound(const PartitionKey& key, const TablePtr& partition) {
  const TablePtr current = with_current_bound(key, partition);
  const PartitionBound& bound = current->bound;
  ValueSet out;
  if (!bound.lower.empty())
    out.push_back({range_bound_key(bound.lower), range_bound_key(bound.upper)});
  for (const BoundValue& v : bound.values) out.push_back(KeySpan::prefix(v.key));
  return out;
}

std::optional<Datum> immutable_value(const Expr& e) {
  const Result<CompiledExpr> compiled = compile_over_row(e);
  if (!compiled.ok() || compiled->has_effects()) return std::nullopt;
  EvalContext plain;
  Frame frame;
  frame.context = &plain;
  Datum value;
  return compiled->eval(frame, &value) ? std::optional(value.own()) : std::nullopt;
}

// Finds the values of one key for which a condition has an outcome, whatever else the row holds.
class Outcomes {
 public:
  Outcomes(const Expr& key, Type type) : key_(key), type_(type) {}

  ValueSet where(const Expr& e, bool outcome) const {
    check_stack();
    if (e.kind == ExprKind::kNot) return where(*e.args[0], !outcome);
    if (e.kind == ExprKind::kIsNull || e.kind == ExprKind::kIsNotNull)
      return where_null_is(*e.args[0], (e.kind == ExprKind::kIsNull) == outcome);
    if (e.kind != ExprKind::kAnd && e.kind != ExprKind::kOr) return where_compared(e, outcome);
    const bool one_decides = (e.kind == ExprKind::kOr) == outcome;
    ValueSet out = where(*e.args[0], outcome);
    for (const ExprPtr& arg : std::span(e.args).subspan(1))
      out = one_decides ? values_in_either(std::move(out), where(*arg, outcome))
                        : values_in_both(std::move(out), where(*arg, outcome));
    return out;
  }

 private:
  bool is_key(const Expr& e) const {
    const Expr* column = plain_column(e);
    if (column != nullptr && key_.kind == ExprKind::kColumn) return column->index == key_.index;
    return ExprMatcher(0).same(e, key_);
  }

  ValueSet where_null_is(const Expr& operand, bool is_null) const {
    // The test of a row also looks at its fields.
    if (!is_key(operand) || (!is_null && is_row_type(stored_as(type_.oid)))) return {};
    return {is_null ? null_value() : non_null_values()};
  }

  // <>, NOT IN and <> ALL are read as the negation of their counterparts.
  ValueSet where_compared(const Expr& written, bool outcome) const {
    if (written.subquery != nullptr || !can_be_key(type_.oid) || !is_immutable(written)) return {};
    const ExprPtr e = clone(written);
    std::optional<OperatorInfo> equality;
    if (e->op != nullptr && e->op->comparison == ComparisonKind::kNotEqual &&
        (e->kind == ExprKind::kCall || e->kind == ExprKind::kAllOf)) {
      e->op = &equality.emplace(*e->op);
      equality->comparison = ComparisonKind::kEqual;
      if (e->kind == ExprKind::kAllOf) e->kind = ExprKind::kAnyOf;
      outcome = !outcome;
    } else if (e->kind == ExprKind::kInList && std::exchange(e->negated, false)) {
      outcome = !outcome;
    }
    const std::optional<ValueSet> holds = where_true(*e);
    if (!holds) return {};
    return outcome ? *holds : values_outside(values_in_either(*holds, {null_value()}));
  }

  // Exact. None unless it compares the key with constants that are not null.
  std::optional<ValueSet> where_true(const Expr& e) const {
    const auto key_of = [this](const Expr& x) {
      return is_key(x) ? std::optional<uint32_t>(0) : std::nullopt;
    };
    const auto c = key_condition(e, key_of, [](const Expr& x) { return is_stable(x); }, true);
    if (!c || !fits_order(*c, type_.order) ||
        (c->kind != ComparisonKind::kEqual && !c->is_lower() && !c->is_upper()))
      return std::nullopt;
    const std::optional<std::vector<Datum>> constants = constants_of(*c);
    if (!constants) return std::nullopt;
    ValueSet out;
    for (const Datum& constant : *constants) {
      if (constant.is_null()) return std::nullopt;
      Bytes encoded;
      encode_key(type_, constant, false, false, encoded);
      out.push_back(compared_with(c->kind, KeySpan::prefix(encoded)));
    }
    return out;
  }

  static std::optional<std::vector<Datum>> constants_of(const ColumnCondition& c) {
    std::vector<const Expr*> list = c.list;
    if (list.empty()) list.push_back(c.array != nullptr ? c.array : c.value);
    std::vector<Datum> out;
    for (const Expr* e : list) {
      const std::optional<Datum> value = immutable_value(*e);
      if (!value) return std::nullopt;
      if (c.array == nullptr || value->is_null()) {
        out.push_back(*value);
        continue;
      }
      const Array array = Array::open(*value);
      for (const Datum& element : array.values) out.push_back(element.own());
    }
    return out;
  }

  static KeySpan compared_with(ComparisonKind kind, const KeySpan& equal) {
    using enum ComparisonKind;
    const KeySpan all = non_null_values();
    if (kind == kLess || kind == kLessEqual)
      return {all.start, kind == kLess ? equal.start : equal.end};
    if (kind == kGreater || kind == kGreaterEqual)
      return {kind == kGreater ? equal.end : equal.start, all.end};
    return equal;
  }

  const Expr& key_;
  const Type type_;
};

// A check lets a row pass unless it is false.
bool are_excluded(const TableDescriptor& table, const std::vector<ExprPtr>& checks, const Expr& key,
                  Type type, ValueSet values) {
  ValueSet excluded;
  if (key.kind == ExprKind::kColumn && table.columns[key.index].not_null)
    excluded.push_back(null_value());
  for (const ExprPtr& check : checks)
    excluded = values_in_either(std::move(excluded), Outcomes(key, type).where(*check, false));
  return values_in_both(std::move(values), values_outside(std::move(excluded))).empty();
}

}  // namespace

CheckedValues::CheckedValues(CatalogPtr catalog, TablePtr table)
    : catalog_(std::move(catalog)), table_(std::move(table)) {
  for (const CheckDescriptor& check : table_->checks) {
    if (!check.validated) continue;
    if (Result<ExprPtr> e = bind_stored(check.expression_sql, table_, catalog_); e.ok())
      checks_.push_back(std::move(*e));
  }
}

bool CheckedValues::are_not_null(size_t column) const {
  const Type type = table_->columns[column].type;
  const ExprPtr key = make_column(0, static_cast<uint32_t>(column), type);
  return are_excluded(*table_, checks_, *key, type, {null_value()});
}

bool CheckedValues::excludes(const TableDescriptor& parent, size_t column, ValueSet values) const {
  const PartitionColumn& by = parent.partition_key->columns[column];
  const Result<ExprPtr> key = bind_stored(by.expression_sql, table_, catalog_);
  return key.ok() &&
         are_excluded(*table_, checks_, **key, partition_key_type(by), std::move(values));
}

bool CheckedValues::fit_own_bound(const TablePtr& partition) const {
  const TablePtr parent = catalog_->table(partition->partition_of);
  if (partition->bound.is_default)
    return std::ranges::all_of(parent->partitions, [&](Oid other) {
      return other == partition->oid || lie_outside(catalog_->table(other));
    });
  const PartitionKey& key = *parent->partition_key;
  if (key.strategy == PartitionStrategy::kHash) return false;
  for (size_t later = 1; later < key.columns.size(); ++later)
    if (!excludes(*parent, later, {null_value()})) return false;
  return excludes(*parent, 0, values_outside(values_of_bound(key, partition)));
}

bool CheckedValues::lie_within(const TablePtr& partition) const {
  return std::ranges::all_of(with_ancestors(*catalog_, partition), [this](const TablePtr& t) {
    return t->partition_of == 0 || fit_own_bound(t);
  });
}

bool CheckedValues::lie_outside(const TablePtr& partition) const {
  const TablePtr parent = catalog_->table(partition->partition_of);
  const PartitionKey& key = *parent->partition_key;
  return key.strategy != PartitionStrategy::kHash && !partition->bound.is_default &&
         excludes(*parent, 0, values_of_bound(key, partition));
}

}  // namespace quorate::sql
