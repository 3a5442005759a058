// What the rewrites have in common: taking a bound query apart, asking about its parts, and putting
// it together again.
#pragma once

#include <set>

#include "sql/analyze/query.h"

namespace quorate::sql {

using FromPtr = std::unique_ptr<FromNode>;

// Each join is a level of the plan (plan_depth.h), so no rewrite adds joins beyond this.
inline constexpr size_t kJoinedRelationsMax = 1000;

// --- conditions ---

// Takes the conditions of an AND apart, and puts them together (null: none).
std::vector<ExprPtr> take_conjuncts(ExprPtr& e);
ExprPtr all_of(std::vector<ExprPtr> conditions);
// Takes the conditions of WHERE, and those of inner joins, which mean the same.
std::vector<ExprPtr> take_conditions(Query& q);
// Makes `to` the AND of `first`, itself and `then`, each of which may be null.
void add_conditions(ExprPtr& to, ExprPtr first, ExprPtr then = nullptr);

// --- expressions ---

// A boolean expression of one argument, such as IS NULL.
ExprPtr make_test(ExprKind kind, ExprPtr arg);
ExprPtr make_comparison(const OperatorInfo* op, ExprPtr left, ExprPtr right);
// CASE WHEN condition THEN value END
ExprPtr make_case(ExprPtr condition, ExprPtr value);
// Replaces a column, `depth` queries deep, with a copy of what it stands for. The column's
// collation stays.
void replace_column(ExprPtr& e, const Expr& meaning, uint32_t depth);
bool is_volatile(ExprPtr& e);
bool is_volatile(Query& q);
// Whether it raises no error for any row, so that it may be computed for rows nobody asked for.
bool never_fails(const Expr& e);
// The same, but a part without columns of the query itself counts as a given value: if that fails,
// no row is to blame.
bool fails_for_no_row(const Expr& e);
bool writes_or_locks(Query& q);  // at any depth
// Whether it has a volatile call, a row lock or a write at any depth, so that it matters how often
// it runs and for which rows.
bool has_effects(Query& q);
bool has_effects(ExprPtr& e);
// Whether an aggregate stands in a sub-query of the query that it belongs to.
bool has_outer_aggregates(Query& q);
// Whether it refers to no query around it.
bool is_closed(Query& q);
size_t count_nodes(const Expr& e);  // outside its sub-queries
// Of an equality between a sub-query's own row and the row around it: which argument is its own.
std::optional<size_t> inner_side(Expr& e);
// Whether the expression is surely not null in the rows of `q`.
bool never_null(const Query& q, const Expr& e);
// The relations of the query `level` queries further out that are referred to.
std::set<uint32_t> relations_at(ExprPtr& e, uint32_t level);
std::set<uint32_t> relations_at(Query& q, uint32_t level);

// --- keys ---

// Whether `key` is a column of a table, and an index finds the rows of one value of it. The
// conditions may fix the columns that come before it in the index.
bool is_indexed(const Query& q, const Expr& key, const std::vector<const Expr*>& conditions = {});
// Whether the column is a key of a B-tree at any position, so that an index might serve it.
bool is_in_a_btree(const Query& q, const Expr& column);
// Whether the relation is a table, and the conditions equate each column of one of its unique keys
// with a value that does not depend on its row.
bool names_one_row(const Query& q, uint32_t relation, const std::vector<const Expr*>& conditions);

// --- FROM ---

FromPtr make_leaf(uint32_t relation);
FromPtr make_join(JoinKind kind, FromPtr left, FromPtr right, ExprPtr condition);
// Appends the nodes from `n` down to the relation's leaf. False: it is not there.
bool find_leaf(FromPtr& n, uint32_t relation, std::vector<FromPtr*>* path);

// Where a relation stands among the joins.
struct Position {
  bool inner_only = true;  // nothing but inner joins above it
  bool nullable = false;   // an outer join may give nulls instead of its row
  // Where a condition on its rows can stand; null: nowhere.
  ExprPtr* condition = nullptr;
};

Position position_of(Query& q, const std::vector<FromPtr*>& path);

// For each relation of the query, how often its columns are named.
std::vector<size_t> count_uses(const Query& q);
// How often an outer join's condition, and the policy of the relation itself, name its columns.
size_t own_uses(const Query& q, const FromNode& join, uint32_t relation);

// --- queries ---

// Whether it is a plain SELECT or VALUES without LIMIT, row locks and volatile functions, whose
// rows are those that its FROM and WHERE give (each once, where DISTINCT asks for it).
bool chooses_rows(Query& q);
// Puts the relations of `inner`, a sub-query of `q`, behind those of `q`: all that is left in
// `inner` then belongs to `q` itself.
void absorb(Query& q, Query& inner);

}  // namespace quorate::sql
