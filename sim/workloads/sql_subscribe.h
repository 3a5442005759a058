// One database subscribes to another while money moves between purses and a table without a key. The
// subscription is disabled, enabled and altered meanwhile (safety: applied-once), and its database
// swaps names with a copy of itself (safety: bound-by-oid, database-in-use).
//
// Once its tables are ready, their sum is always zero. It meets no conflict, no session changes its
// database, and in the end both databases have the same rows.
#pragma once

#include "check/sql_workload.h"

namespace quorate::sim {

class SqlSubscribe : public check::SqlWorkload {
 public:
  explicit SqlSubscribe(runtime::Random random);
  std::string_view name() const override { return "sql-subscribe"; }

 protected:
  std::vector<std::string> tables() const override;
  std::vector<std::string> definitions() const override;
  std::vector<std::string> table_names() const override { return {"purses", "entries"}; }
  runtime::Task<void> step(check::SqlClient* client, runtime::Random* random) override;
  runtime::Task<Result<std::string>> judge(check::SqlClient* client) override;

 private:
  std::vector<std::string> draw_writes(runtime::Random* random) const;
  std::vector<std::string> subscriber_steps() const;
  // Creates the subscribing database, or finds the name that it has now.
  runtime::Task<Result<check::SqlLogin>> subscriber_login(check::SqlClient* source);
  // Connects to the subscribing database, and goes on with making it.
  runtime::Task<Status> reach(check::SqlClient* source, check::SqlClient* copy);
  runtime::Task<Status> inspect(check::SqlClient* copy);
  runtime::Task<Status> swap_names(check::SqlClient* source, check::SqlClient* copy, bool leaves);
  runtime::Task<Status> visit(check::SqlClient* source, runtime::Random* random);
  runtime::Task<Status> compare(check::SqlClient* source);

  const uint64_t purses_;
  const bool partitioned_, unique_codes_;
  const double change_chance_;
  std::string subscriber_oid_;  // empty until a client has reached it
  size_t steps_done_ = 0;
  bool visiting_ = false, ready_ = false;
};

}  // namespace quorate::sim
