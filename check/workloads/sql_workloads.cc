#include "check/workloads/sql_workloads.h"

#include <array>

#include "check/workloads/sql_advisory.h"
#include "check/workloads/sql_append.h"
#include "check/workloads/sql_bank.h"
#include "check/workloads/sql_batches.h"
#include "check/workloads/sql_bulk.h"
#include "check/workloads/sql_calls.h"
#include "check/workloads/sql_catalog.h"
#include "check/workloads/sql_chain.h"
#include "check/workloads/sql_claims.h"
#include "check/workloads/sql_copy.h"
#include "check/workloads/sql_counter.h"
#include "check/workloads/sql_documents.h"
#include "check/workloads/sql_extensions.h"
#include "check/workloads/sql_guard.h"
#include "check/workloads/sql_holders.h"
#include "check/workloads/sql_keys.h"
#include "check/workloads/sql_locks.h"
#include "check/workloads/sql_migrate.h"
#include "check/workloads/sql_notify.h"
#include "check/workloads/sql_outbox.h"
#include "check/workloads/sql_partition.h"
#include "check/workloads/sql_queue.h"
#include "check/workloads/sql_random.h"
#include "check/workloads/sql_recipes.h"
#include "check/workloads/sql_report.h"
#include "check/workloads/sql_rooms.h"
#include "check/workloads/sql_schema.h"
#include "check/workloads/sql_sequence.h"
#include "check/workloads/sql_skew.h"
#include "check/workloads/sql_slices.h"
#include "check/workloads/sql_snapshots.h"
#include "check/workloads/sql_stale.h"
#include "check/workloads/sql_tables.h"
#include "check/workloads/sql_tenants.h"
#include "check/workloads/sql_ternary.h"
#include "check/workloads/sql_tpcc.h"
#include "check/workloads/sql_workers.h"
#include "check/workloads/sql_xmin.h"

namespace quorate::check {
namespace {

// The same workload by the extended protocol, which alone reaches sql/session/session_now.cc.
template <class Simple>
class Prepared : public Simple {
 public:
  using Simple::Simple;
  std::string_view name() const override { return "sql-prepared"; }

 protected:
  runtime::Task<void> step(SqlClient* client, runtime::Random* random) override {
    client->prepare_statements();
    return Simple::step(client, random);
  }
};

std::unique_ptr<Workload> make_prepared(runtime::Random random) {
  static constexpr std::array kMakers{
      &make_workload<Prepared<SqlAppend>>, &make_workload<Prepared<SqlBank>>,
      &make_workload<Prepared<SqlCounter>>, &make_workload<Prepared<SqlKeys>>,
      &make_workload<Prepared<SqlTpcc>>};
  const auto make = kMakers[random.below(kMakers.size())];
  return make(random);
}

// The same workloads under a name for which the simulator brings memory pressure about.
template <class Calm>
class ShortOfMemory : public Calm {
 public:
  using Calm::Calm;
  std::string_view name() const override { return "sql-memory"; }
};

std::unique_ptr<Workload> make_short_of_memory(runtime::Random random) {
  static constexpr std::array kMakers{
      &make_workload<ShortOfMemory<SqlAppend>>, &make_workload<ShortOfMemory<SqlBank>>,
      &make_workload<ShortOfMemory<SqlCounter>>, &make_workload<ShortOfMemory<SqlBulk>>,
      &make_workload<ShortOfMemory<Prepared<SqlCounter>>>};
  const auto make = kMakers[random.below(kMakers.size())];
  return make(random);
}

}  // namespace

std::span<const WorkloadKind> sql_workload_kinds() {
  static constexpr WorkloadKind kKinds[] = {
      {"sql-append", make_workload<SqlAppend>},
      {"sql-bank", make_workload<SqlBank>},
      {"sql-stale", make_workload<SqlStale>},
      {"sql-copy", make_workload<SqlCopy>},
      {"sql-counter", make_workload<SqlCounter>},
      {"sql-keys", make_workload<SqlKeys>},
      {"sql-queue", make_workload<SqlQueue>},
      {"sql-random", make_workload<SqlRandom>},
      {"sql-schema", make_workload<SqlSchema>},
      {"sql-skew", make_workload<SqlSkew>},
      {"sql-tpcc", make_workload<SqlTpcc>},
      {"sql-advisory", make_workload<SqlAdvisory>},
      {"sql-notify", make_workload<SqlNotify>},
      {"sql-partition", make_workload<SqlPartition>},
      {"sql-ternary", make_workload<SqlTernary>},
      {"sql-report", make_workload<SqlReport>},
      {"sql-migrate", make_workload<SqlMigrate>},
      {"sql-guard", make_workload<SqlGuard>},
      {"sql-locks", make_workload<SqlLocks>},
      {"sql-catalog", make_workload<SqlCatalog>},
      {"sql-tables", make_workload<SqlTables>},
      {"sql-snapshots", make_workload<SqlSnapshots>},
      {"sql-xmin", make_workload<SqlXmin>},
      {"sql-bulk", make_workload<SqlBulk>},
      {"sql-batches", make_workload<SqlBatches>},
      {"sql-claims", make_workload<SqlClaims>},
      {"sql-tenants", make_workload<SqlTenants>},
      {"sql-rooms", make_workload<SqlRooms>},
      {"sql-extensions", make_workload<SqlExtensions>},
      {"sql-chain", make_workload<SqlChain>},
      {"sql-prepared", make_prepared},
      {"sql-sequence", make_workload<SqlSequence>},
      {"sql-outbox", make_workload<SqlOutbox>},
      {"sql-recipes", make_workload<SqlRecipes>},
      {"sql-workers", make_workload<SqlWorkers>},
      {"sql-holders", make_workload<SqlHolders>},
      {"sql-slices", make_workload<SqlSlices>},
      {"sql-documents", make_workload<SqlDocuments>},
      {"sql-calls", make_workload<SqlCalls>},
      {"sql-memory", make_short_of_memory},
  };
  return kKinds;
}

}  // namespace quorate::check
