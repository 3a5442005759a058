// `sql-bank` under quorate.max_staleness, with a counter that tells how old a snapshot is. A reader
// must see every count that was acknowledged longer ago than its bound, and the right total.
#pragma once

#include <map>

#include "check/workloads/sql_bank.h"

namespace quorate::check {

class SqlStale final : public SqlBank {
 public:
  using SqlBank::SqlBank;
  std::string_view name() const override { return "sql-stale"; }

 private:
  std::vector<std::string> tables() const override;
  runtime::Task<void> step(SqlClient* client, runtime::Random* random) override;
  runtime::Task<void> read_stale(SqlClient* client, runtime::Random* random);

  std::map<runtime::Instant, int64_t> ticks_;  // by the time of their acknowledgement
};

}  // namespace quorate::check
