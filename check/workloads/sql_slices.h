// Tenants pay into their accounts, mostly through a node of their own, so that the allocator cuts
// the tables into slices and gives the journal lanes (docs/decisions/0129-tenants.md). Now and then
// all tenants turn to other nodes.
//
// In each snapshot a tenant's total, accounts and journal agree (safety: lane-ids).
#pragma once

#include "check/sql_workload.h"

namespace quorate::check {

class SqlSlices : public SqlWorkload {
 public:
  static constexpr std::string_view kName = "sql-slices";

  explicit SqlSlices(runtime::Random random);
  std::string_view name() const override { return kName; }

 protected:
  std::vector<std::string> tables() const override;
  std::vector<std::string> definitions() const override;
  std::vector<std::string> table_names() const override {
    return {"totals", "accounts", "journal"};
  }
  runtime::Task<void> step(SqlClient* client, runtime::Random* random) override;
  runtime::Task<Result<std::string>> judge(SqlClient* client) override;

 private:
  // The SQL expression for the tenant that has this number.
  std::string tenant(std::string_view number) const;
  uint64_t draw_tenant(const SqlClient& client, runtime::Random& random) const;

  const std::string_view type_;  // of a tenant
  uint64_t turns_ = 0;           // of the tenants to other nodes
};

}  // namespace quorate::check
