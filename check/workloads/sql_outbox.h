// Writers store events under their transaction's ID, take their time, and commit or roll back.
// Readers follow the table as an event store does: each takes the events below the xmin of its
// snapshot, and then moves its position there.
//
// No event may appear below a position that a reader has passed, and the position must get past
// transactions whose node has died (safety: listed-before-numbered).
#pragma once

#include "check/sql_workload.h"

namespace quorate::check {

class SqlOutbox : public SqlWorkload {
 public:
  explicit SqlOutbox(runtime::Random random) : SqlWorkload(random) { ask_for_any(); }
  std::string_view name() const override { return "sql-outbox"; }

 protected:
  std::vector<std::string> tables() const override;
  std::vector<std::string> table_names() const override { return {"outbox"}; }
  runtime::Task<void> step(SqlClient* client, runtime::Random* random) override;
  runtime::Task<Result<std::string>> judge(SqlClient* client) override;

 private:
  // A reader has found so many events with IDs in [from, to).
  struct Reading {
    int64_t from = 0, to = 0, events = 0;
  };
  runtime::Task<void> follow(SqlClient* client, runtime::Random* random);
  runtime::Task<Result<bool>> position_passes(SqlClient* client, int64_t xid);

  int64_t position_ = 0;
  std::vector<Reading> readings_;
};

}  // namespace quorate::check
