// Conditions on a column that follow from a conjunct of another form, so that an index can serve it:
//
//   flag, NOT flag, flag IS FALSE          flag = true, flag = false
//   a IS NOT NULL                          the part of an index on `a` that has values
//   created_at >= current_date - 7         a bound of the column's own type
//   (a, b) < (x, y), or the same with OR   a <= x, and b <= y where a = x
//   (a, b) IN ((1, 2), (3, 4))             a IN (1, 3), or the two whole keys
//   s ~ '^abc', starts_with(s, 'abc')      s LIKE 'abc%'
//
// They only choose what a scan reads. The query keeps the conjunct as it was written, and the scan
// tests it unless ColumnCondition::exact says that there is no need.
#pragma once

#include "sql/plan/access_path.h"
#include "sql/plan/rules.h"

namespace quorate::sql {

// The conditions on columns that hold in one branch of an OR.
struct KeyBranch {
  std::vector<ColumnCondition> conditions;
  bool complete = true;  // the branch asks for nothing else
};

// Appends what `conjunct` says about columns of the relation, as written or by implication.
// `usable` is as for column_condition().
void add_column_conditions(const Expr& conjunct, uint32_t relation, const TableDescriptor& table,
                           const std::function<bool(const Expr&)>& usable,
                           const RuleSwitches& rules, std::vector<ColumnCondition>* out);

// An inclusive bound on `column` that holds in all these branches, or nullopt. Its own `branches`
// are those in which the column may equal the bound.
std::optional<ColumnCondition> common_bound(const std::vector<KeyBranch>& branches, uint32_t column,
                                            const Collation* order, bool lower);

// The equality on `column` in that branch, or null.
const ColumnCondition* equality_in(const KeyBranch& branch, const IndexKey& key);

}  // namespace quorate::sql
