// Rooms are booked, moved and freed at every isolation level, under an exclusion constraint that may
// be deferred (safety: exclusion). Its index is mended beside them.
//
// No snapshot has two bookings of one room that overlap, and the index finds what the table has.
#pragma once

#include "check/sql_workload.h"

namespace quorate::check {

class SqlRooms : public SqlWorkload {
 public:
  explicit SqlRooms(runtime::Random random);
  std::string_view name() const override { return "sql-rooms"; }

 protected:
  std::vector<std::string> tables() const override;
  std::vector<std::string> splits() const override;
  std::vector<std::string> definitions() const override;
  std::vector<std::string> table_names() const override { return {"bookings"}; }
  runtime::Task<void> step(SqlClient* client, runtime::Random* random) override;
  runtime::Task<Result<std::string>> judge(SqlClient* client) override;

 private:
  std::string draw_write(runtime::Random& random);

  const uint64_t rooms_;
  const bool deferred_;
  uint64_t next_id_ = 0;
};

}  // namespace quorate::check
