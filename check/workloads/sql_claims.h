// Writes that save the round trip for their unique keys, while others want the same keys.
//
// Clients race for the next few claims, each by one INSERT outside a block, and a claim has one winner.
// Upserts count in rows that may not exist yet, and no count is told twice. A transaction creates a
// family and its children, and fails if it names a child twice. Several seats get new numbers in one
// statement, which their tickets follow, and every seat keeps its tickets.
#pragma once

#include <map>
#include <set>

#include "check/sql_workload.h"

namespace quorate::check {

class SqlClaims : public SqlWorkload {
 public:
  explicit SqlClaims(runtime::Random random);
  std::string_view name() const override { return "sql-claims"; }

 protected:
  std::vector<std::string> tables() const override;
  std::vector<std::string> splits() const override;
  std::vector<std::string> table_names() const override {
    return {"claims", "tallies", "children", "seats"};
  }
  runtime::Task<void> step(SqlClient* client, runtime::Random* random) override;
  runtime::Task<Result<std::string>> judge(SqlClient* client) override;

 private:
  runtime::Task<void> claim(SqlClient* client, runtime::Random* random);
  runtime::Task<void> tally(SqlClient* client, runtime::Random* random);
  runtime::Task<void> found_family(SqlClient* client, runtime::Random* random);
  runtime::Task<void> renumber(SqlClient* client, runtime::Random* random);

  const bool named_, split_;  // whether a claim has a second unique key
  int64_t tokens_ = 0, tallies_ = 0, families_ = 0;
  int64_t next_claim_ = 0;
  std::map<int64_t, int64_t> winners_;          // their tokens, by claim
  std::set<std::pair<int64_t, int64_t>> told_;  // a tally and its count
};

}  // namespace quorate::check
