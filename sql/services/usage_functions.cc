#include "sql/services/usage_functions.h"

#include "sql/services/functions.h"
#include "sql/services/other_sessions.h"
#include "sql/system/usage_tables.h"
#include "values/types/time/date_time.h"

namespace quorate::sql {

using runtime::Task;

namespace {

using system::UsageOf;

template <auto kFigure, bool kOfDatabase>
Result<Datum> usage_figure(SessionServices& services, Args args) {
  SessionContext& session = services.session;
  const ActivityPtr& seen = session.statement.seen_activity;
  if (seen == nullptr || seen->usage.empty()) {
    const ActivityRequest request{.sessions = true, .usage_of = session.state.database};
    RETURN_IF_ERROR(session.await(ask_cluster(&services, request)).status());
  }
  if (seen == nullptr) return Datum::null();
  const CatalogPtr catalog = session.present();
  const auto oid = static_cast<Oid>(args[0].as_int());
  if (!kOfDatabase && oid == 0) return Datum::null();
  const UsageOf usage{*seen, *catalog, services, kOfDatabase ? oid : session.state.database,
                      kOfDatabase ? 0 : oid};
  return (usage.*kFigure)();
}

template <auto kFigure, bool kOfDatabase = false>
constexpr FunctionInfo usage_getter(Oid oid, std::string_view name, Oid result = oid::kInt8) {
  return waiting_function<usage_figure<kFigure, kOfDatabase>>(oid, name, result, {oid::kOid});
}

// Of the database, or of one table or index.
Result<Datum> reset_usage(SessionServices& services, Args args) {
  if (!services.session.rights().superuser())
    return denied(fmt::format("permission denied for function pg_stat_reset{}",
                              args.empty() ? "" : "_single_table_counters"));
  UsageReset reset{.database = services.session.state.database, .at = services.clock_micros()};
  if (!args.empty()) {
    if (args[0].as_int() == 0) return void_value();
    reset.objects.push_back(static_cast<Oid>(args[0].as_int()));
  }
  return services.session.await(ask_cluster(&services, {.usage_reset = reset}));
}

// Counts are never held back, and a statement keeps what it has read only until its end.
Result<Datum> forget_seen_usage(SessionServices& services, Args) {
  services.session.statement.seen_activity.reset();
  return void_value();
}

constexpr FunctionInfo kUsageFunctions[] = {
    waiting_function<reset_usage>(2274, "pg_stat_reset", oid::kVoid, {}),
    waiting_function<reset_usage>(3776, "pg_stat_reset_single_table_counters", oid::kVoid,
                                  {oid::kOid}),
    session_function<forget_seen_usage>(2230, "pg_stat_clear_snapshot", oid::kVoid, {}),
    session_function<forget_seen_usage>(2137, "pg_stat_force_next_flush", oid::kVoid, {}),
    usage_getter<&UsageOf::count<Use::kScans>>(1928, "pg_stat_get_numscans"),
    usage_getter<&UsageOf::returned>(1929, "pg_stat_get_tuples_returned"),
    usage_getter<&UsageOf::count<Use::kRowsFetched>>(1930, "pg_stat_get_tuples_fetched"),
    usage_getter<&UsageOf::count<Use::kInserted>>(1931, "pg_stat_get_tuples_inserted"),
    usage_getter<&UsageOf::count<Use::kUpdated>>(1932, "pg_stat_get_tuples_updated"),
    usage_getter<&UsageOf::count<Use::kDeleted>>(1933, "pg_stat_get_tuples_deleted"),
    usage_getter<&UsageOf::none>(1972, "pg_stat_get_tuples_hot_updated"),
    usage_getter<&UsageOf::none>(2879, "pg_stat_get_dead_tuples"),
    usage_getter<&UsageOf::none>(1934, "pg_stat_get_blocks_fetched"),
    usage_getter<&UsageOf::none>(1935, "pg_stat_get_blocks_hit"),
    usage_getter<&UsageOf::live>(2878, "pg_stat_get_live_tuples"),
    usage_getter<&UsageOf::changes>(3177, "pg_stat_get_mod_since_analyze"),
    usage_getter<&UsageOf::count<Use::kVacuums>>(3054, "pg_stat_get_vacuum_count"),
    usage_getter<&UsageOf::none>(3055, "pg_stat_get_autovacuum_count"),
    usage_getter<&UsageOf::count<Use::kAnalyzes>>(3056, "pg_stat_get_analyze_count"),
    usage_getter<&UsageOf::count<Use::kAutoAnalyzes>>(3057, "pg_stat_get_autoanalyze_count"),
    usage_getter<&UsageOf::time<Use::kVacuumedAt>>(2781, "pg_stat_get_last_vacuum_time",
                                                   oid::kTimestamptz),
    usage_getter<&UsageOf::never>(2782, "pg_stat_get_last_autovacuum_time", oid::kTimestamptz),
    usage_getter<&UsageOf::analyzed<false>>(2783, "pg_stat_get_last_analyze_time",
                                            oid::kTimestamptz),
    usage_getter<&UsageOf::analyzed<true>>(2784, "pg_stat_get_last_autoanalyze_time",
                                           oid::kTimestamptz),
    usage_getter<&UsageOf::returned, true>(2758, "pg_stat_get_db_tuples_returned"),
    usage_getter<&UsageOf::count<Use::kRowsFetched>, true>(2759, "pg_stat_get_db_tuples_fetched"),
    usage_getter<&UsageOf::count<Use::kInserted>, true>(2760, "pg_stat_get_db_tuples_inserted"),
    usage_getter<&UsageOf::count<Use::kUpdated>, true>(2761, "pg_stat_get_db_tuples_updated"),
    usage_getter<&UsageOf::count<Use::kDeleted>, true>(2762, "pg_stat_get_db_tuples_deleted"),
    usage_getter<&UsageOf::none, true>(1944, "pg_stat_get_db_blocks_fetched"),
    usage_getter<&UsageOf::none, true>(1945, "pg_stat_get_db_blocks_hit"),
    usage_getter<&UsageOf::backends, true>(1941, "pg_stat_get_db_numbackends", oid::kInt4),
    usage_getter<&UsageOf::time<Use::kResetAt>, true>(3074, "pg_stat_get_db_stat_reset_time",
                                                      oid::kTimestamptz),
    usage_getter<&UsageOf::count<Use::kCommits>, true>(1942, "pg_stat_get_db_xact_commit"),
    usage_getter<&UsageOf::count<Use::kRollbacks>, true>(1943, "pg_stat_get_db_xact_rollback"),
    usage_getter<&UsageOf::count<Use::kDeadlocks>, true>(3152, "pg_stat_get_db_deadlocks"),
    usage_getter<&UsageOf::count<Use::kTemporaryFiles>, true>(3150, "pg_stat_get_db_temp_files"),
    usage_getter<&UsageOf::count<Use::kTemporaryBytes>, true>(3151, "pg_stat_get_db_temp_bytes"),
    usage_getter<&UsageOf::count<Use::kSessions>, true>(6188, "pg_stat_get_db_sessions"),
};

// 0: its schema is not committed yet, or dropped.
Oid database_of_table(NodeContext& node, const TableDescriptor& table) {
  const CatalogPtr catalog = node.catalog.last_known();
  const SchemaDescriptor* schema = catalog->schema(table.schema);
  return schema != nullptr ? schema->database : 0;
}

}  // namespace

Task<void> count_maintenance(NodeContext* node, std::vector<TablePtr> tables, Use what,
                             runtime::CancelToken cancel) {
  runtime::Env& env = node->client.env();
  ActivityRequest request;
  UsageReset& reset = request.usage_reset.emplace();
  reset.analyzed = true;
  for (const TablePtr& table : tables) {
    const Oid database = database_of_table(*node, *table);
    if (database == 0) continue;
    UsageRow& row = node->usage.of(database, table->oid);
    ++row[what];
    row[static_cast<Use>(static_cast<int>(what) + 1)] = env.clock->wall_micros() - kEpochMicros;
    reset.database = database;
    reset.objects.push_back(storage_object(*table));
  }
  if (what == Use::kVacuums || reset.objects.empty() || node->server->activity() == nullptr)
    co_return;
  co_await node->server->activity()->gather(*env.executor, request, cancel);
}

std::span<const FunctionInfo> usage_functions() { return kUsageFunctions; }

}  // namespace quorate::sql
