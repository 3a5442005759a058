// A few hot rows, written by statements outside a block, which follow each other into the log
// (safety: follows-in-log). Each write lengthens its row's chain by one, and leaves a mark of its own.
// Blocks, reads and statements that fail with the row's values in their error come in between.
//
// Whatever is told of a chain, by a result or by an error, is part of its one history: each place
// has one mark, each mark one place, and a write that failed has none.
#pragma once

#include <map>
#include <set>

#include "check/sql_workload.h"

namespace quorate::check {

class SqlChain : public SqlWorkload {
 public:
  explicit SqlChain(runtime::Random random);
  std::string_view name() const override { return "sql-chain"; }

 protected:
  std::vector<std::string> tables() const override;
  std::vector<std::string> table_names() const override { return {"chains"}; }
  runtime::Task<void> step(SqlClient* client, runtime::Random* random) override;
  runtime::Task<Result<std::string>> judge(SqlClient* client) override;

 private:
  struct Chain {
    std::map<int64_t, int64_t> marks;   // by place
    std::map<int64_t, int64_t> places;  // by mark
  };
  runtime::Task<void> lengthen(SqlClient* client, runtime::Random* random, uint64_t id);
  runtime::Task<void> look(SqlClient* client, uint64_t id);
  runtime::Task<void> watch(SqlClient* client, runtime::Random* random, uint64_t id);
  runtime::Task<void> look_by_error(SqlClient* client, uint64_t id);
  void note(uint64_t id, int64_t place, int64_t mark);

  std::vector<Chain> chains_;
  const bool indexed_;
  const double block_chance_, look_chance_;
  int64_t last_mark_ = 0;
  std::set<int64_t> refused_;  // marks
};

}  // namespace quorate::check
