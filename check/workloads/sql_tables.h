// Table locks, and schema changes side by side (safety: answer-stands, side-by-side).
//
// Numbers are drawn under LOCK TABLE, with no key to stop a second of each. A table that is locked
// against writers stays as it is. Blocks add labels to one type, take the same names, and drop types
// that others are about to use: each acknowledged change is there, and nothing names what is gone. A
// cycle of a row lock and a table lock ends.
#pragma once

#include <map>
#include <set>

#include "check/sql_workload.h"

namespace quorate::check {

class SqlTables : public SqlWorkload {
 public:
  explicit SqlTables(runtime::Random random);
  std::string_view name() const override { return "sql-tables"; }

 protected:
  std::vector<std::string> tables() const override;
  std::vector<std::string> table_names() const override { return {"tickets", "visits"}; }
  runtime::Task<void> step(SqlClient* client, runtime::Random* random) override;
  runtime::Task<Result<std::string>> judge(SqlClient* client) override;

 private:
  runtime::Task<void> draw_ticket(SqlClient* client, runtime::Random* random);
  runtime::Task<void> count_twice(SqlClient* client, runtime::Random* random);
  runtime::Task<void> change_schema(SqlClient* client, runtime::Random* random);

  const double change_chance_;
  uint64_t changes_ = 0;
  std::set<std::string> labels_;       // acknowledged
  std::map<uint64_t, int> creations_;  // acknowledged, by the number in the table's name
};

}  // namespace quorate::check
