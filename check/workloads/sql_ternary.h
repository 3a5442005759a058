// Ternary logic partitioning: for any condition p, the rows WHERE p, WHERE NOT p and WHERE p IS NULL
// are together all rows. The three get different plans, so a wrong one shows without a model.
// Other clients change rows and statistics meanwhile.
#pragma once

#include "check/sql_workload.h"

namespace quorate::check {

class SqlTernary : public SqlWorkload {
 public:
  explicit SqlTernary(runtime::Random random) : SqlWorkload(random) {}
  std::string_view name() const override { return "sql-ternary"; }

 protected:
  std::vector<std::string> tables() const override;
  std::vector<std::string> splits() const override;
  std::vector<std::string> table_names() const override { return {"ternary0", "ternary1"}; }
  runtime::Task<void> step(SqlClient* client, runtime::Random* random) override;
  runtime::Task<Result<std::string>> judge(SqlClient* client) override;
};

}  // namespace quorate::check
