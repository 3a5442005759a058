// Routines and strings of statements that need many round trips, so that they are delegated. They move
// money and note each move, or take a doctor off duty if the other one of the pair is on duty. They
// run alone, or in a block with others. Now and then a table gets new storage.
//
// A balance is the sum of its notes, every confirmed move is noted and no refused one, and a pair always
// has a doctor on duty.
#pragma once

#include <set>

#include "check/sql_workload.h"

namespace quorate::check {

class SqlCalls : public SqlWorkload {
 public:
  explicit SqlCalls(runtime::Random random);
  std::string_view name() const override { return "sql-calls"; }

 protected:
  std::vector<std::string> tables() const override;
  std::vector<std::string> splits() const override;
  std::vector<std::string> definitions() const override;
  std::vector<std::string> table_names() const override { return {"purses", "doctors"}; }
  runtime::Task<void> step(SqlClient* client, runtime::Random* random) override;
  runtime::Task<Result<std::string>> judge(SqlClient* client) override;

 private:
  std::string draw_move(runtime::Random& random, int64_t number) const;
  runtime::Task<void> move_money(SqlClient* client, runtime::Random* random);
  runtime::Task<void> change_duty(SqlClient* client, runtime::Random* random);

  uint64_t purses_, pairs_;
  bool split_, rewrites_;
  int64_t last_move_ = 0;
  std::set<int64_t> confirmed_, refused_;
};

}  // namespace quorate::check
