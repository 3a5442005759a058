// Wallets that are found by their owner while their primary key changes, and payments whose
// sub-query compares the price with the balance; at every isolation level (safety: changed-row).
//
// No balance is below zero, and a statement without a guard always finds its wallet.
#pragma once

#include "check/sql_workload.h"

namespace quorate::check {

class SqlGuard : public SqlWorkload {
 public:
  explicit SqlGuard(runtime::Random random);
  std::string_view name() const override { return "sql-guard"; }

 protected:
  std::vector<std::string> tables() const override;
  std::vector<std::string> splits() const override;
  std::vector<std::string> table_names() const override { return {"wallets", "prices"}; }
  runtime::Task<void> step(SqlClient* client, runtime::Random* random) override;
  runtime::Task<Result<std::string>> judge(SqlClient* client) override;

 private:
  // Each gives the owner and what is, or would be, left in the wallet.
  std::string draw_payment(runtime::Random& random, uint64_t owner) const;
  std::string draw_unguarded(runtime::Random& random, uint64_t owner);

  const uint64_t owners_;
  const bool indexed_, split_;
  uint64_t next_code_;  // no key is used twice
};

}  // namespace quorate::check
