// Random schemas and queries for the planner's tests (sql/plan/random_plans_test.cc).
//
// Every query has exactly one correct result, whatever its plan, and raises no error. All tables,
// views and sub-queries have the same columns, so any of them can stand in any place:
//
//   id, a, b int    s text    n numeric    f bool    d date    ts timestamp    tz timestamptz
//
// The values are few, so that they collide. They include nulls, NaN, infinity, and the hours in
// which the clocks of kTimeZone change.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "runtime/random.h"

namespace quorate::sql {

// SQL whose constants can be written as literals or as parameters.
class QueryText {
 public:
  explicit QueryText(std::string marked) : marked_(std::move(marked)) {}
  std::string with_literals() const;
  // A PREPARE and an EXECUTE of it.
  std::pair<std::string, std::string> prepared(std::string_view name) const;

 private:
  std::string marked_;
};

class RandomQueries {
 public:
  static constexpr std::string_view kTimeZone = "America/New_York";

  explicit RandomQueries(runtime::Random& random) : random_(random) {}

  // Creates the tables t0 to t3 and some views twice, with the same rows: in the schema `keyed`
  // with keys, indexes and partitions, and in the schema `plain` without. The role `reader` may
  // read both, and a policy hides some rows of t2 from it.
  std::vector<std::string> schema();

  struct Query {
    QueryText text;
    bool ordered = false;  // its ORDER BY decides the place of every row
  };
  Query query();

  // Two queries that must return the same rows, in any order.
  using Pair = std::pair<QueryText, QueryText>;
  // A query, and its union under p, NOT p and p IS NULL (ternary logic partitioning).
  Pair partitioned();
  // The count of rows that pass WHERE p, and the same with p in the select list, where no index or
  // rewrite sees it (non-optimizing reference engine construction, NoREC).
  Pair unoptimized();

 private:
  // Replaces each {name} by one of its alternatives, and @ and ~ by two relations in scope.
  std::string expand(std::string_view pattern);
  std::string expand_name(std::string_view name);
  std::string pick(std::string_view alternatives);
  std::string from_clause();
  std::string select_list(std::vector<std::string>* columns);
  Query ordered_query(const std::string& from_where);
  Query grouped_query(const std::string& from_where);
  Query windowed_query(const std::string& from_where);
  Query with_order(std::string select, size_t columns);
  std::string rows(int table, int64_t count);
  std::string start();

  runtime::Random& random_;
  std::vector<std::string> scope_;  // the names of relations
  int names_ = 0, depth_ = 0;
};

}  // namespace quorate::sql
