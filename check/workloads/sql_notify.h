// Clients raise a counter and notify its new value in the same transaction; some roll back. Others
// listen for a while, across faults.
//
// A listener hears each counter's values in order and once, from the first that it could not read
// after LISTEN. It hears nothing that was rolled back, and nothing before it can be read.
#pragma once

#include "check/sql_workload.h"

namespace quorate::check {

class SqlNotify : public SqlWorkload {
 public:
  explicit SqlNotify(runtime::Random random)
      : SqlWorkload(random), counters_(1 + random.below(3)) {}
  std::string_view name() const override { return "sql-notify"; }

 protected:
  std::vector<std::string> tables() const override;
  std::vector<std::string> splits() const override {
    return {"ALTER TABLE announced SPLIT AT VALUES (1)"};
  }
  std::vector<std::string> table_names() const override { return {"announced"}; }
  runtime::Task<void> step(SqlClient* client, runtime::Random* random) override;
  runtime::Task<Result<std::string>> judge(SqlClient* client) override;

 private:
  runtime::Task<Status> listen(SqlClient* client, uint64_t counter, uint64_t rounds);

  uint64_t counters_;
  int listeners_ = 0;
  std::string wrong_;
};

}  // namespace quorate::check
