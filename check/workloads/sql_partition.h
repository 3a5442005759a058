// Rows move between partitions while these are detached and attached again.
//
// Each row is in exactly one table, and a row of an attached partition is within its bound.
#pragma once

#include "check/sql_workload.h"

namespace quorate::check {

class SqlPartition : public SqlWorkload {
 public:
  explicit SqlPartition(runtime::Random random) : SqlWorkload(random) {}
  std::string_view name() const override { return "sql-partition"; }

 protected:
  std::vector<std::string> tables() const override;
  std::vector<std::string> table_names() const override { return {"part0", "part1", "part2"}; }
  runtime::Task<void> step(SqlClient* client, runtime::Random* random) override;
  runtime::Task<Result<std::string>> judge(SqlClient* client) override;
};

}  // namespace quorate::check
