// Two tenants work on their documents under row-level security, at every isolation level, while a
// superuser hands documents over and adds policies (safety: row-security).
//
// A tenant never gets or changes a document of the other, nor one that an acknowledged policy hides.
#pragma once

#include <set>

#include "check/sql_workload.h"

namespace quorate::check {

class SqlTenants : public SqlWorkload {
 public:
  explicit SqlTenants(runtime::Random random);
  std::string_view name() const override { return "sql-tenants"; }

 protected:
  std::vector<std::string> tables() const override;
  std::vector<std::string> splits() const override;
  std::vector<std::string> definitions() const override;
  std::vector<std::string> table_names() const override { return {"documents", "members"}; }
  runtime::Task<void> step(SqlClient* client, runtime::Random* random) override;
  runtime::Task<Result<std::string>> judge(SqlClient* client) override;

 private:
  runtime::Task<void> hand_over(SqlClient* client, runtime::Random* random);
  runtime::Task<void> hide_one(SqlClient* client);
  runtime::Task<void> work(SqlClient* client, runtime::Random* random);

  const bool indexed_;
  int64_t next_hidden_;
  std::set<int64_t> hidden_;
};

}  // namespace quorate::check
