// Locks that are released early, or not taken at all (safety: savepoint-locks, taken-key).
//
// A counter is read under a lock, touched in savepoints that are rolled back, and then written: no
// number is drawn twice. A tag is made sure of by ON CONFLICT DO NOTHING, while others delete it with
// its uses: at SERIALIZABLE no use lacks its tag. A cycle of row and advisory locks ends.
#pragma once

#include "check/sql_workload.h"

namespace quorate::check {

class SqlLocks : public SqlWorkload {
 public:
  explicit SqlLocks(runtime::Random random);
  std::string_view name() const override { return "sql-locks"; }

 protected:
  std::vector<std::string> tables() const override;
  std::vector<std::string> table_names() const override {
    return {"dials", "draws", "tags", "uses"};
  }
  runtime::Task<void> step(SqlClient* client, runtime::Random* random) override;
  runtime::Task<Result<std::string>> judge(SqlClient* client) override;

 private:
  std::vector<std::string> draw_number(runtime::Random& random) const;
  runtime::Task<void> use_tag(SqlClient* client, runtime::Random* random);

  const uint64_t rows_;
  const bool tags_by_primary_key_;
};

}  // namespace quorate::check
