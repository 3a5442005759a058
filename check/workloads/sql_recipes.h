// Clients write a partitioned table while its partitions are detached concurrently, attached again,
// rewritten, and given other primary keys.
//
// No acknowledged row is lost, and a transaction above READ COMMITTED never loses a partition that it
// has read.
#pragma once

#include <set>

#include "check/sql_workload.h"

namespace quorate::check {

class SqlRecipes : public SqlWorkload {
 public:
  explicit SqlRecipes(runtime::Random random) : SqlWorkload(random) {}
  std::string_view name() const override { return "sql-recipes"; }

 protected:
  std::vector<std::string> tables() const override;
  std::vector<std::string> table_names() const override { return {"zone0", "zone1", "zone2"}; }
  runtime::Task<void> step(SqlClient* client, runtime::Random* random) override;
  runtime::Task<Result<std::string>> judge(SqlClient* client) override;

 private:
  runtime::Task<void> insert_late(SqlClient* client, runtime::Random* random);
  runtime::Task<void> count_twice(SqlClient* client, runtime::Random* random);
  runtime::Task<void> migrate(SqlClient* client, runtime::Random* random);

  int64_t last_id_ = 0;
  std::set<int64_t> acknowledged_, refused_;
};

}  // namespace quorate::check
