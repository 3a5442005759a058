// Locks that guard work outside the database. A client takes a row, table or advisory lock, keeps it
// for a while, and commits: without a write, after writing that row, or after writing another table.
//
// A lock may be lost, but then its holder must not commit. So the times for which two committed
// transactions believed to hold conflicting locks never overlap.
#pragma once

#include "check/sql_workload.h"

namespace quorate::check {

class SqlHolders : public SqlWorkload {
 public:
  explicit SqlHolders(runtime::Random random);
  std::string_view name() const override { return "sql-holders"; }

 protected:
  std::vector<std::string> tables() const override;
  std::vector<std::string> splits() const override;
  std::vector<std::string> table_names() const override { return {"gates", "passages"}; }
  runtime::Task<void> step(SqlClient* client, runtime::Random* random) override;
  runtime::Task<Result<std::string>> judge(SqlClient* client) override;

 private:
  enum class Kind : uint8_t { kRow, kTable, kAdvisory };
  struct Tenure {
    uint64_t gate = 0;
    uint64_t strength = 0;  // 0 to 3, as the row locks from FOR KEY SHARE to FOR UPDATE
    std::string statement = {};
    uint64_t from = 0, to = 0;  // the lock was granted; COMMIT was about to be sent
  };
  class Hold;
  Tenure draw_lock(runtime::Random& random) const;

  Kind kind_;
  uint64_t gates_;
  bool split_;
  uint64_t moments_ = 0;
  std::vector<Tenure> committed_;
};

}  // namespace quorate::check
