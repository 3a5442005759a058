// Clients on all nodes draw from one sequence with CACHE 1: single values, the rows of a query, and
// the keys of inserted rows. Others lock the sequence with ALTER SEQUENCE, read its last value, and
// restart it at the next one or set it far ahead.
//
// A value that is requested after another one was returned is greater, and no value is returned
// twice. last_value is never below a value that was returned before it was read (safety:
// sequence-order, sequence-closed, sequence-locked).
#pragma once

#include <set>

#include "check/sql_workload.h"

namespace quorate::check {

class SqlSequence : public SqlWorkload {
 public:
  explicit SqlSequence(runtime::Random random);
  std::string_view name() const override { return "sql-sequence"; }

 protected:
  std::vector<std::string> tables() const override;
  std::vector<std::string> table_names() const override { return {"events"}; }
  runtime::Task<void> step(SqlClient* client, runtime::Random* random) override;
  runtime::Task<Result<std::string>> judge(SqlClient* client) override;

 private:
  class Move;
  runtime::Task<void> draw(SqlClient* client, std::string text);
  runtime::Task<void> read_last_value(SqlClient* client);
  // `floor` is the greatest value that had been returned when the statement was sent. Gives what is
  // wrong, or nothing.
  std::string note_values(const SqlAnswer& answer, int64_t floor);

  int64_t increment_;
  double move_chance_;
  int64_t greatest_ = 0;
  std::set<int64_t> returned_;
};

}  // namespace quorate::check
