// How many rows the tables of a query have, and what share of rows its conditions let through.
// From statistics where there are any, else from fixed guesses. Columns count as independent,
// unless they are those of a unique key or of a statistics object.
#pragma once

#include "sql/plan/access_path.h"
#include "sql/plan/planner.h"

namespace quorate::sql {

class Estimator {
 public:
  Estimator(const Query& query, const PlanContext& context) : query_(query), context_(context) {}

  // Until the next call, this partition stands for the relation. Null: its own table again.
  void use_partition(uint32_t relation, TablePtr partition);

  // Of a relation that is a table.
  const TablePtr& table(uint32_t relation) const { return facts(relation).table; }
  double rows(uint32_t relation) const { return facts(relation).rows; }
  bool analyzed(uint32_t relation) const { return facts(relation).statistics != nullptr; }
  // Replaces the condition's guess by what statistics say.
  void weigh(uint32_t relation, ColumnCondition* condition) const;

  // By which factor more rows pass all these weighed conditions than if they were independent.
  double correlation(uint32_t relation, std::vector<const ColumnCondition*> conditions) const;

  // `given`: relations whose columns are unknown constants, sorted.
  double share(const std::vector<const Expr*>& conjuncts, const std::vector<uint32_t>& given) const;
  // The share of rows that have a match among `rows` rows of the relations `inner`.
  double matched_share(const std::vector<const Expr*>& conjuncts,
                       const std::vector<uint32_t>& inner, double rows) const;
  double groups(const std::vector<const Expr*>& keys, double rows) const;
  std::optional<double> distinct(uint32_t relation, uint32_t column) const;
  const ColumnStatistics* statistics_of(uint32_t relation, uint32_t column) const;  // or null
  bool joins_fixed_columns(const Expr& e) const;

 private:
  struct Facts {
    TablePtr table;
    double rows = 1;
    StatisticsPtr statistics;
    // Those of statistics->expressions, bound at their first use. Null: it no longer fits the table.
    mutable std::vector<std::shared_ptr<const Expr>> expressions;
  };
  Facts find_facts(TablePtr of) const;
  const Facts& facts(uint32_t relation) const;
  // A column of a table, or an expression with statistics. That is numbered by its id in these, or
  // as an expression_column().
  struct Subject {
    uint32_t relation = 0, column = 0;
  };
  std::optional<Subject> subject_of(const Expr& e) const;
  const Expr* sampled_expression(uint32_t relation, size_t position) const;
  const Expr* table_column(const Expr& e) const;  // null: it is none
  std::optional<double> distinct(const Expr& e) const;
  double take_key_joins(std::vector<const Expr*>* conjuncts,
                        const std::vector<uint32_t>& given) const;
  double equality_share(const Expr& a, const Expr& b) const;
  double pattern_share(const Expr& e, const ColumnStatistics& column) const;
  double other_share(const Expr& e, const std::vector<uint32_t>& given) const;

  // joint_estimates.cc
  std::vector<const ColumnStatistics*> keys_of(uint32_t relation,
                                               const GroupStatistics& group) const;
  // Removes the most columns whose number of combinations is known, and returns that number.
  std::optional<double> take_combinations(uint32_t relation, std::vector<uint32_t>* columns) const;

  const Query& query_;
  const PlanContext& context_;
  mutable std::map<uint32_t, Facts> facts_;
  std::map<uint32_t, Facts> partitions_;
  // The columns, by relation and position, that a condition equates with a constant.
  mutable std::optional<std::set<std::pair<uint32_t, uint32_t>>> fixed_;
  mutable std::map<std::tuple<const ColumnStatistics*, const FunctionInfo*, Bytes>, double>
      pattern_shares_;
};

}  // namespace quorate::sql
