// Changes that a snapshot must not pass unnoticed (safety: key-share, locks-save-work, partitions-read,
// released-reads).
//
// A badge is worn under FOR KEY SHARE, while others give it a new code and call in the old one: no
// badge is worn with an old code. Turns are counted under a desk's lock: none is taken twice. A
// partitioned table is counted twice, while partitions come and go: the counts agree with each other
// and with a tally. A number is read in a savepoint that is rolled back, while its table is
// rewritten: no number is drawn twice.
#pragma once

#include "check/sql_workload.h"

namespace quorate::check {

class SqlSnapshots : public SqlWorkload {
 public:
  explicit SqlSnapshots(runtime::Random random);
  std::string_view name() const override { return "sql-snapshots"; }

 protected:
  std::vector<std::string> tables() const override;
  std::vector<std::string> table_names() const override {
    return {"badges", "wearers", "desks", "drawn"};
  }
  runtime::Task<void> step(SqlClient* client, runtime::Random* random) override;
  runtime::Task<Result<std::string>> judge(SqlClient* client) override;

 private:
  class Draw;
  runtime::Task<void> use_badge(SqlClient* client, runtime::Random* random);
  runtime::Task<void> take_turn(SqlClient* client, runtime::Random* random);
  runtime::Task<void> use_pieces(SqlClient* client, runtime::Random* random);
  runtime::Task<void> use_counter(SqlClient* client, runtime::Random* random);

  const uint64_t badges_;
  const double change_chance_;  // of a schema
};

}  // namespace quorate::check
