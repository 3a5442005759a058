// Rows with a large value that follows from their small columns. Clients rewrite the value, change only
// a small column, move, delete and insert rows, and read them, at every isolation level.
//
// Whoever gets a row gets the value that belongs to it. No piece of a value stays behind.
#pragma once

#include "check/sql_workload.h"

namespace quorate::check {

class SqlDocuments : public SqlWorkload {
 public:
  explicit SqlDocuments(runtime::Random random);
  std::string_view name() const override { return "sql-documents"; }

 protected:
  std::vector<std::string> tables() const override;
  std::vector<std::string> splits() const override;
  std::vector<std::string> table_names() const override { return {"documents"}; }
  runtime::Task<void> step(SqlClient* client, runtime::Random* random) override;
  runtime::Task<Result<std::string>> judge(SqlClient* client) override;

 private:
  std::string draw_statement(runtime::Random& random) const;

  uint64_t documents_;
};

}  // namespace quorate::check
