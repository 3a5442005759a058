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
// Replaces a column, `depth` queries deep, with a copy of what it stands for. A COLLATE clause
// behind the column stays.
void replace_column(ExprPtr& e, const Expr& meaning, uint32_t depth);
bool is_volatile(ExprPtr& e);
bool is_volatile(Query& q);
// Whether it raises no error for any row, so that it may be computed for rows nobody asked for.
bool never_fails(const Expr& e);
// Whether the expression is surely not null in the rows of `q`.
bool never_null(const Query& q, const Expr& e);
// The relations of the query `level` queries further out that are referred to.
std::set<uint32_t> relations_at(ExprPtr& e, uint32_t level);
std::set<uint32_t> relations_at(Query& q, uint32_t level);

// --- FROM ---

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

// --- queries ---

// Visits the queries that stand directly in `q`, in FROM, in expressions or elsewhere.
void for_each_inner_query(Query& q, const std::function<void(Query&)>& visit);
// Visits all queries inside `q` at any depth, inner ones first, and then `q` itself.
void for_each_query(Query& q, const std::function<void(Query&)>& visit);
// Whether it is a plain SELECT or VALUES without LIMIT, row locks and volatile functions, whose
// rows are those that its FROM and WHERE give (each once, where DISTINCT asks for it).
bool chooses_rows(Query& q);
// Puts the relations of `inner`, a sub-query of `q`, behind those of `q`: all that is left in
// `inner` then belongs to `q` itself.
void absorb(Query& q, Query& inner);

}  // namespace quorate::sql
