// Transactions that need each service of the cluster in turn: leaseholders, sequences, table locks,
// advisory locks and the catalog. Beside the usual sessions it has probes, which stay with one node
// and one kind of transaction, and note when they last committed (sim/liveness_check.h).
#pragma once

#include <array>
#include <map>

#include "check/sql_workload.h"

namespace quorate::sim {

class SqlLiveness : public check::SqlWorkload {
 public:
  static constexpr std::string_view kName = "sql-liveness";
  enum class Kind : uint8_t { kSharedRows, kLongBlock, kSequence, kTableLock, kAdvisory, kSchema };
  static constexpr std::array<std::string_view, 6> kKindNames = {
      "update of shared rows",  "block of many statements",
      "insert with a sequence", "table lock",
      "advisory lock",          "schema change"};

  explicit SqlLiveness(runtime::Random random);
  std::string_view name() const override { return kName; }

  // Until stop().
  runtime::Task<void> probe(size_t host, Kind kind, uint64_t seed);
  runtime::Instant last_commit(size_t host, Kind kind) { return last_commits_[{host, kind}]; }

 private:
  std::vector<std::string> tables() const override;
  std::vector<std::string> splits() const override;
  std::vector<std::string> table_names() const override { return {"counters", "tickets"}; }
  runtime::Task<void> step(check::SqlClient* client, runtime::Random* random) override;
  runtime::Task<Result<std::string>> judge(check::SqlClient* client) override;

  // `owner` chooses the rows, locks and tables that nobody else uses.
  runtime::Task<Status> run(check::SqlClient* client, runtime::Random* random, Kind kind,
                            size_t owner);

  std::map<std::pair<size_t, Kind>, runtime::Instant> last_commits_;
  int64_t increments_ = 0, unknown_increments_ = 0;
};

}  // namespace quorate::sim
