// Expressions that a table's descriptor keeps as text: index keys and predicates, generated columns, checks. Bound, their columns are those of relation 0.
#pragma once

#include <set>

#include "sql/analyze/expr.h"
#include "sql/catalog/catalog.h"

namespace quorate::sql {

// Independent of any session's settings. `type`: cast to it by assignment.
Result<ExprPtr> bind_stored(std::string_view sql, TablePtr table, CatalogPtr catalog,
                            std::optional<Type> type = std::nullopt);
std::string stored_text(const Expr& e, const TableDescriptor& table);
// Whether the same row always gives the same value.
bool is_immutable(const Expr& e);
bool is_immutable_cast(Oid from, Oid to);
// Adds the positions of the columns that `e` reads.
void add_columns_read(const Expr& e, std::set<uint32_t>* positions);

// Compares expressions of a query, in which the table is `relation`, with stored ones. False means "not proved".
class ExprMatcher {
 public:
  // A further way to prove a predicate from one condition, neither of which is an AND or an OR.
  using Proof = bool (*)(const ExprMatcher&, const Expr& condition, const Expr& predicate);

  // With `assumed`, a parameter matches any constant and its number is added there: the answer then says what might be proved if its value were known.
  explicit ExprMatcher(uint32_t relation, std::set<uint32_t>* assumed = nullptr,
                       Proof proof = nullptr)
      : relation_(relation), assumed_(assumed), proof_(proof) {}

  bool same(const Expr& given, const Expr& stored) const;
  // Whether `predicate` is true for every row for which all `conditions` are.
  bool implies(const std::vector<const Expr*>& conditions, const Expr& predicate) const;

 private:
  bool equal(const Expr& given, const Expr& stored, std::set<uint32_t>* params) const;
  bool follows(const Expr& condition, const Expr& predicate) const;

  uint32_t relation_;
  std::set<uint32_t>* assumed_;
  Proof proof_;
};

}  // namespace quorate::sql
