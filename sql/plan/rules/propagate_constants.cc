// A column that is joined to a fixed column is fixed too:
//
//   a JOIN b ON b.k = a.k WHERE a.k = 5           WHERE also gets b.k = 5
//   a LEFT JOIN b ON b.k = a.k WHERE a.k = 5      ON also gets b.k = 5
//   a WHERE EXISTS (... b.k = a.k AND b.k = 5)    WHERE also gets a.k = 5
//
// The new condition can choose an index or a partition of b, or move into b if that is a view.
// Where a column is fixed to two different values, WHERE gets `false`, and nothing is read.
#include <map>

#include "base/stack.h"
#include "sql/plan/access_path.h"
#include "sql/plan/conditions.h"
#include "sql/plan/rules/rewrites.h"

namespace quorate::sql {
namespace {

void mark_propagation() { MARK("sql: rule propagate_constants"); }

class ConstantPropagation {
 public:
  explicit ConstantPropagation(const Query& q) : query_(q) {}

  // Notes the columns that these conditions fix. They hold for every row of the query.
  void learn(const std::vector<const Expr*>& conditions) {
    for (const Expr* e : conditions) {
      for (size_t side = 0; side < 2 && is_transitive_equality(*e); ++side) {
        const Expr* column = plain_column(*e->args[side]);
        const Expr& value = *e->args[1 - side];
        if (column != nullptr && relations_of(value).empty())
          fixed_.emplace(key_of(*column), &value);
      }
    }
  }
  bool knows_any() const { return !fixed_.empty(); }

  // Whether one of the equalities is false for the fixed values.
  bool contradicts(const std::vector<const Expr*>& conditions) const {
    return std::ranges::any_of(conditions, [this](const Expr* e) {
      if (!is_transitive_equality(*e)) return false;
      const Expr &left = value_of(*e->args[0]), &right = value_of(*e->args[1]);
      if (&left == &right || !is_stable(left) || !is_stable(right)) return false;
      const std::optional<Datum> equal = known_value(*equality_like(*e, left, right));
      return equal && !equal->is_null() && !equal->as_bool();
    });
  }

  // The conditions that follow for columns of `targets` from equalities among `conditions`.
  std::vector<ExprPtr> derive(const std::vector<const Expr*>& conditions,
                              const std::vector<uint32_t>& targets) {
    std::vector<ExprPtr> out;
    for (size_t before = SIZE_MAX; std::exchange(before, out.size()) != out.size();) {
      for (const Expr* e : conditions) {
        for (size_t side = 0; side < 2 && is_transitive_equality(*e); ++side)
          if (ExprPtr derived = derive_one(*e, side, targets)) out.push_back(std::move(derived));
      }
    }
    if (!out.empty()) mark_propagation();
    return out;
  }

  // Adds to the ON of outer, semi and anti joins. That takes matches only from rows whose fixed
  // column has another value, and WHERE removes these rows in any case.
  void enter_joins(FromNode& n) {
    check_stack();
    if (n.relation) return;
    enter_joins(*n.left);
    enter_joins(*n.right);
    if (n.join == JoinKind::kInner || n.join == JoinKind::kFull || !n.condition) return;
    std::vector<const Expr*> conditions;
    split_conjuncts(n.condition.get(), &conditions);
    const std::vector<uint32_t> matched =
        relations_in(n.join == JoinKind::kRight ? *n.left : *n.right);
    // What this join fixes does not hold for the rows that it leaves without a match.
    ConstantPropagation here = *this;
    here.learn(conditions);
    add_conditions(n.condition, nullptr, all_of(here.derive(conditions, matched)));
  }

 private:
  using ColumnKey = std::pair<uint32_t, uint32_t>;  // the relation, and its column
  static ColumnKey key_of(const Expr& column) { return {column.relation, column.index}; }

  // What the expression is fixed to, or else itself.
  const Expr& value_of(const Expr& e) const {
    const Expr* column = plain_column(e);
    if (column == nullptr || !fixed_.contains(key_of(*column))) return e;
    const Expr& value = *fixed_.at(key_of(*column));
    return can_stand_for(value, e) ? value : e;
  }
  static bool can_stand_for(const Expr& value, const Expr& e) {
    return value.type.oid == e.type.oid ||
           (is_integer_type(value.type.oid) && is_integer_type(e.type.oid));
  }

  ExprPtr derive_one(const Expr& equality, size_t side, const std::vector<uint32_t>& targets) {
    const Expr* source = plain_column(*equality.args[side]);
    const Expr* target = plain_column(*equality.args[1 - side]);
    if (source == nullptr || target == nullptr || !fixed_.contains(key_of(*source)) ||
        fixed_.contains(key_of(*target)) || !subset({target->relation}, targets))
      return nullptr;
    // A join from one row already looks up the other table by that value. But the best way to
    // the first rows in an order depends on how common the value is.
    const TablePtr& table = query_.relations[target->relation].table;
    const bool wants_first = query_.limit && !query_.order_by.empty();
    if (table && !table->partition_key && !wants_first && is_one_row(source->relation))
      return nullptr;

    const Expr& value = *fixed_.at(key_of(*source));
    if (!can_stand_for(value, *equality.args[side])) return nullptr;
    fixed_.emplace(key_of(*target), &value);
    return side == 0 ? equality_like(equality, value, *equality.args[1])
                     : equality_like(equality, *equality.args[0], value);
  }

  bool is_one_row(uint32_t relation) const {
    const TablePtr& table = query_.relations[relation].table;
    const auto is_fixed = [&](const IndexColumn& key) {
      const ColumnDescriptor* column = table->column(key.column);
      return column != nullptr &&
             fixed_.contains({relation, static_cast<uint32_t>(column - table->columns.data())});
    };
    return table && std::ranges::any_of(table->indexes, [&](const IndexDescriptor& index) {
             return index.unique && !index.partial() &&
                    std::ranges::all_of(index.columns, is_fixed);
           });
  }

  const Query& query_;
  std::map<ColumnKey, const Expr*> fixed_;  // to that value
};

void add_inner_join_conditions(const FromNode& n, std::vector<const Expr*>* out) {
  check_stack();
  if (n.relation || n.join != JoinKind::kInner) return;
  add_inner_join_conditions(*n.left, out);
  add_inner_join_conditions(*n.right, out);
  split_conjuncts(n.condition.get(), out);
}

// Each row that passes a semi join has a match, so what its ON fixes holds for that row's columns too.
void leave_semi_joins(Query& q) {
  for (const FromNode* n = q.from.get(); !n->relation && n->join == JoinKind::kSemi;
       n = n->left.get()) {
    std::vector<const Expr*> on, where;
    split_conjuncts(n->condition.get(), &on);
    split_conjuncts(q.where.get(), &where);
    ConstantPropagation propagation(q);
    propagation.learn(where);
    propagation.learn(on);
    add_conditions(q.where, nullptr, all_of(propagation.derive(on, relations_in(*n->left))));
  }
}

}  // namespace

void propagate_constants(Query& q, const PlanContext&) {
  if (!q.from) return;
  leave_semi_joins(q);
  std::vector<const Expr*> conditions;
  add_inner_join_conditions(*q.from, &conditions);
  split_conjuncts(q.where.get(), &conditions);
  ConstantPropagation propagation(q);
  propagation.learn(conditions);
  if (!propagation.knows_any()) return;
  const auto is_decided = [](const Expr* e) { return is_constant(*e); };
  if (std::ranges::none_of(conditions, is_decided) && propagation.contradicts(conditions)) {
    mark_propagation();
    return add_conditions(q.where, make_const({oid::kBool, -1}, Datum::of_bool(false)));
  }
  add_conditions(q.where, nullptr, all_of(propagation.derive(conditions, relations_in(*q.from))));
  propagation.enter_joins(*q.from);
}

}  // namespace quorate::sql
