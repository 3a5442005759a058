// Sessions add settings by ALTER SYSTEM, reload, insert rows and read the counts of these.
//
// In the end each node has every setting that was confirmed. The count of changed rows is never above
// the rows that were sent.
#pragma once

#include "check/sql_workload.h"

namespace quorate::sim {

class SqlSettings : public check::SqlWorkload {
 public:
  explicit SqlSettings(runtime::Random random) : SqlWorkload(random) {}
  std::string_view name() const override { return "sql-settings"; }

 protected:
  std::vector<std::string> tables() const override;
  std::vector<std::string> table_names() const override { return {"visits"}; }
  runtime::Task<void> step(check::SqlClient* client, runtime::Random* random) override;
  runtime::Task<Result<std::string>> judge(check::SqlClient* client) override;

 private:
  runtime::Task<void> add_setting(check::SqlClient* client);

  int64_t settings_sent_ = 0, rows_sent_ = 0;
  std::vector<std::string> confirmed_;
};

}  // namespace quorate::sim
