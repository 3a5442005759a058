// Statements on many rows at a time, at every isolation level (safety: packed-locks, streamed-writes).
//
// Updates and upserts move amounts between rows, whose sum stays zero. Above READ COMMITTED a lock
// shows the rows of the snapshot. Sorts, groups and joins give the same by ranks and integer keys as
// by arrays and texts, which have neither. Indexes are built meanwhile, for quorate.verify() to judge.
#pragma once

#include "check/sql_workload.h"

namespace quorate::check {

class SqlBulk : public SqlWorkload {
 public:
  explicit SqlBulk(runtime::Random random);
  std::string_view name() const override { return "sql-bulk"; }

 protected:
  std::vector<std::string> tables() const override;
  std::vector<std::string> splits() const override;
  std::vector<std::string> table_names() const override { return {"bins"}; }
  runtime::Task<void> step(SqlClient* client, runtime::Random* random) override;
  runtime::Task<Result<std::string>> judge(SqlClient* client) override;

 private:
  std::string draw_write(runtime::Random* random) const;
  // The first query and the last must give the same rows.
  std::vector<std::string> draw_twins(runtime::Random* random) const;

  const uint64_t pairs_;  // of rows
  int indexes_ = 0;       // that were asked for
};

}  // namespace quorate::check
