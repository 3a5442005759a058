// Splits a query in two: its FROM and WHERE go into a sub-query, and its select list stays and reads
// that sub-query's columns. Rules use it to do something between the two, such as a LIMIT.
#pragma once

#include <string>

#include "sql/analyze/query.h"

namespace quorate::sql {

class InnerRows {
 public:
  explicit InnerRows(std::string alias);

  // Further clauses may be moved into it as they are.
  Query& query() { return *rows_.subquery; }
  // Makes `e` a target of the sub-query, and puts that column in its place. `e` stands `depth`
  // queries inside the outer one, and is a column unless that is 0.
  void move(ExprPtr& e, uint32_t depth, std::string name);
  // The same for a column of `q`, under its own name.
  void move_column(const Query& q, ExprPtr& column, uint32_t depth);
  // The same for each column of `q` that `e` names.
  void move_columns(const Query& q, ExprPtr& e);
  // Moves GROUP BY, HAVING and the windows too. All that reads their results has been moved.
  void move_groups(Query& q);
  // Moves FROM and WHERE, and makes the sub-query the only relation of `q`.
  void finish(Query& q);

 private:
  Relation rows_;
};

}  // namespace quorate::sql
