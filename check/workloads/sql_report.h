// Reports beside transfers. Their scans are cut into pieces, run on helper threads, and are filtered,
// aggregated and ranked by leaseholders, so a row that is lost or counted twice changes a sum that
// must stay. A roster, read through a filter, shows whether a conflict was missed.
#pragma once

#include "check/sql_workload.h"

namespace quorate::check {

class SqlReport : public SqlWorkload {
 public:
  explicit SqlReport(runtime::Random random);
  std::string_view name() const override { return "sql-report"; }

 protected:
  std::vector<std::string> tables() const override;
  std::vector<std::string> splits() const override;
  std::vector<std::string> table_names() const override { return {"ledger"}; }
  runtime::Task<void> step(SqlClient* client, runtime::Random* random) override;
  runtime::Task<Result<std::string>> judge(SqlClient* client) override;

 private:
  class RosterScript;
  runtime::Task<void> change_roster(SqlClient* client, runtime::Random* random);
  runtime::Task<void> transfer(SqlClient* client, runtime::Random* random);
  runtime::Task<void> visit(SqlClient* client, runtime::Random* random);
  runtime::Task<void> change_and_glance(SqlClient* client, runtime::Random* random);
  runtime::Task<void> report(SqlClient* client, runtime::Random* random);
  // Each gives one value, which is true in every snapshot.
  std::vector<std::string> claims(uint64_t branch) const;

  const uint64_t accounts_;  // of a branch
  const bool split_;
  int64_t visits_ = 0, glances_ = 0;  // that were acknowledged
};

}  // namespace quorate::check
