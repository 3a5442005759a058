// Documents whose edits are counted, and made under optimistic locking: by three access paths, at
// every isolation level (safety: row-version).
//
// An edit has one xmin for its writer and all readers. An UPDATE that names it makes the next edit,
// or changes nothing.
#pragma once

#include <map>

#include "check/sql_workload.h"

namespace quorate::check {

class SqlXmin : public SqlWorkload {
 public:
  explicit SqlXmin(runtime::Random random);
  std::string_view name() const override { return "sql-xmin"; }

 protected:
  std::vector<std::string> tables() const override;
  std::vector<std::string> table_names() const override { return {"documents"}; }
  runtime::Task<void> step(SqlClient* client, runtime::Random* random) override;
  runtime::Task<Result<std::string>> judge(SqlClient* client) override;

 private:
  // Takes committed rows of id, edits and xmin. Gives what is wrong, or nothing.
  std::string note(const SqlAnswer& answer);

  std::vector<std::map<int64_t, int64_t>> xmins_;  // of each document, by edit
};

}  // namespace quorate::check
