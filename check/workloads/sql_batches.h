// Statements whose reads share round trips (sql/exec/look_ahead.h), beside writers of the same rows.
//
// Members of teams pass coins to each other, so every way to add the coins up gives one sum: by a
// sub-query, a lateral join or a function call for each team, by a list of teams, or over partitions. A
// transaction sees its own payment in that sum. A member takes a turn after such a statement has
// counted the turns of all, so no two turns follow the same count. Parties are cancelled several at a time, and no invitation is
// left that refers to one of them.
#pragma once

#include <set>

#include "check/sql_workload.h"

namespace quorate::check {

class SqlBatches : public SqlWorkload {
 public:
  explicit SqlBatches(runtime::Random random);
  std::string_view name() const override { return "sql-batches"; }

 protected:
  std::vector<std::string> tables() const override;
  std::vector<std::string> splits() const override;
  std::vector<std::string> definitions() const override;
  std::vector<std::string> table_names() const override {
    return {"members", "purses_0", "purses_1", "purses_2", "invitations"};
  }
  runtime::Task<void> step(SqlClient* client, runtime::Random* random) override;
  runtime::Task<Result<std::string>> judge(SqlClient* client) override;

 private:
  static constexpr uint64_t kWays = 8;
  // A query for the sum of a column of all members.
  std::string sum_of(std::string_view column, uint64_t way) const;
  uint64_t members() const { return teams_ * team_size_; }
  runtime::Task<void> pay(SqlClient* client, runtime::Random* random);
  runtime::Task<void> take_turn(SqlClient* client, runtime::Random* random);
  runtime::Task<void> look(SqlClient* client, runtime::Random* random);
  runtime::Task<void> party(SqlClient* client, runtime::Random* random);
  std::vector<std::string> questions(uint64_t way) const;
  std::string judge_answers(const std::vector<SqlAnswer>& answers) const;

  const uint64_t teams_, team_size_;
  std::set<int64_t> counts_;  // of the turns that were acknowledged
  uint64_t parties_ = 0;      // that somebody has tried to give
};

}  // namespace quorate::check
