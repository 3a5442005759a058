// Tables are made, renamed and dropped through one node, and looked up through another as soon as the
// change is acknowledged (safety: known-before-answer, whole-change-list). Between them, sessions hide
// a table behind temporary ones, and one query must always read the table that its name means.
#pragma once

#include "check/sql_workload.h"

namespace quorate::check {

class SqlCatalog : public SqlWorkload {
 public:
  explicit SqlCatalog(runtime::Random random) : SqlWorkload(random) {}
  std::string_view name() const override { return "sql-catalog"; }

 protected:
  std::vector<std::string> tables() const override;
  std::vector<std::string> table_names() const override { return {"tenants"}; }
  runtime::Task<void> step(SqlClient* client, runtime::Random* random) override;
  runtime::Task<Result<std::string>> judge(SqlClient* client) override;

 private:
  runtime::Task<Status> migrate(SqlClient* observer, runtime::Random* random);
  runtime::Task<Status> hide_table(runtime::Random* random);

  uint64_t tenants_ = 0;
};

}  // namespace quorate::check
