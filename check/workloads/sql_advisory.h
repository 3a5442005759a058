// Counters that only advisory locks protect: a client takes a counter's lock, reads the counter,
// and writes the next value in a later statement at READ COMMITTED. Some hold the lock for longer
// than its lease, and some hold it shared and read twice.
//
// In half of the runs, holders of another lock raise a value in two tables at once, and may rewrite
// the first table before. Waiters read one table before their wait and the other after it.
//
// No value is written twice, a counter does not change under a shared lock, and the two tables agree.
#pragma once

#include "check/sql_workload.h"

namespace quorate::check {

class SqlAdvisory : public SqlWorkload {
 public:
  explicit SqlAdvisory(runtime::Random random);
  std::string_view name() const override { return "sql-advisory"; }

 protected:
  std::vector<std::string> tables() const override;
  std::vector<std::string> splits() const override;
  std::vector<std::string> table_names() const override { return {"turns"}; }
  runtime::Task<void> step(SqlClient* client, runtime::Random* random) override;
  runtime::Task<Result<std::string>> judge(SqlClient* client) override;

 private:
  runtime::Task<Status> take_turn(SqlClient* client, runtime::Random* random);
  runtime::Task<Status> raise_pair(SqlClient* client, runtime::Random* random);
  runtime::Task<Status> compare_pair(SqlClient* client, runtime::Random* random);

  uint64_t counters_;
  double pair_chance_;
};

}  // namespace quorate::check
