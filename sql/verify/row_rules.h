// What a row must satisfy by itself: NOT NULL, validated checks of its table and of its columns'
// domains, and the bounds of its partition.
#pragma once

#include "sql/verify/pass.h"

namespace quorate::sql::verify {

class RowRules {
 public:
  RowRules(Verification& v, const StoredTable& table) : v_(v), table_(table) {}
  Status compile();
  Status check(BytesView key, std::span<const Datum> row);

 private:
  struct Condition {
    std::string name;
    CompiledExpr holds;
    std::optional<uint32_t> column;  // of a domain's check: its VALUE
  };
  struct Bound {
    PartitionLevel level;
    Oid partition = 0;
  };

  Status add_domains(uint32_t column);
  Status add_condition(const CheckDescriptor& check, const TablePtr& over,
                       std::optional<uint32_t> column);
  Result<bool> satisfies(const Condition& condition, std::span<const Datum> row) const;
  Result<bool> fits(const Bound& bound, std::span<const Datum> row) const;
  // Reports a rule that is false for the row, or fails on it.
  Status judge(const Result<bool>& holds, std::string_view problem, const std::string& rule,
               BytesView key, std::span<const Datum> row);

  Verification& v_;
  const StoredTable& table_;
  std::set<uint32_t> not_null_;
  std::vector<Condition> conditions_;
  std::vector<Bound> bounds_;  // from the root down
};

}  // namespace quorate::sql::verify
