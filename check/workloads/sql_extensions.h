// Members whose names are citext, spelled in any case; and hstore, which is installed, given to a column
// and dropped by racing clients.
//
// No two names differ only in case, a name is found in any spelling and comes back as it was last
// written, and no column outlives the extension of its type.
#pragma once

#include "check/sql_workload.h"

namespace quorate::check {

class SqlExtensions : public SqlWorkload {
 public:
  explicit SqlExtensions(runtime::Random random) : SqlWorkload(random) {}
  std::string_view name() const override { return "sql-extensions"; }

 protected:
  std::vector<std::string> tables() const override;
  std::vector<std::string> definitions() const override;
  std::vector<std::string> table_names() const override { return {"club_members"}; }
  runtime::Task<void> step(SqlClient* client, runtime::Random* random) override;
  runtime::Task<Result<std::string>> judge(SqlClient* client) override;
};

}  // namespace quorate::check
