#include "sql/system/usage_tables.h"

#include "sql/system/catalog_reader.h"
#include "values/types/text_io.h"
#include "values/types/time/date_time.h"

namespace quorate::sql::system {

Datum UsageOf::backends() const {
  for (const DatabaseDescriptor* d : catalog.databases())
    if (d->oid == database)
      return num(std::ranges::count(activity.sessions, d->name, &SessionRow::database));
  return num(0);
}

Datum UsageOf::live() const {
  const TablePtr table = catalog.table(object);
  if (table == nullptr || table->view || table->composite || table->partition_key) return num(0);
  const UsageOf stored = other(storage_object(*table));
  const StatisticsPtr known = session.table_statistics(*table);
  if (known == nullptr && stored.get(Use::kChanges) == 0)
    return num(static_cast<int64_t>(session.estimated_rows(*table)));
  const int64_t before = known != nullptr ? static_cast<int64_t>(known->rows) : 0;
  return num(std::max<int64_t>(0, before + stored.get(Use::kGrowth)));
}

Datum UsageOf::changes() const {
  const TablePtr table = catalog.table(object);
  return table != nullptr ? other(storage_object(*table)).count<Use::kChanges>() : num(0);
}

Datum UsageOf::last_analysis(bool automatic) const {
  int64_t at = get(automatic ? Use::kAutoAnalyzedAt : Use::kAnalyzedAt);
  const TablePtr table = catalog.table(object);
  // Statistics outlive a restart.
  const StatisticsPtr known = table != nullptr ? session.table_statistics(*table) : nullptr;
  if (at == 0 && known != nullptr && known->automatic == automatic)
    at = session.time_of(known->taken);
  return time_or_null(at);
}

namespace {

// --- tables and indexes ---

Datum usage_schema(const UsageOf& u, Oid schema) { return text(u.catalog.schema(schema)->name); }

// Null without an index.
Datum sum_of_indexes(const UsageOf& u, const TableDescriptor& t, Use use) {
  std::optional<int64_t> sum;
  for (const IndexDescriptor& index : t.indexes)
    if (index.oid != 0) sum = sum.value_or(0) + u.other(index.oid).get(use);
  return sum ? num(*sum) : null();
}

Row reads_and_writes(const UsageOf& u, const TableDescriptor& t) {
  return {num(t.oid),
          usage_schema(u, t.schema),
          text(t.name),
          u.count<Use::kScans>(),
          u.count<Use::kRowsScanned>(),
          sum_of_indexes(u, t, Use::kScans),
          sum_of_indexes(u, t, Use::kRowsFetched),
          u.count<Use::kInserted>(),
          u.count<Use::kUpdated>(),
          u.count<Use::kDeleted>(),
          u.none()};
}

void add_own_usage(const UsageOf& u, const TableDescriptor& t, Rows* out) {
  out->add_row(reads_and_writes(u, t));
}

void add_table_usage(const UsageOf& u, const TableDescriptor& t, Rows* out) {
  Row row = reads_and_writes(u, t);
  row.insert(row.end(),
             {u.live(), u.none(), u.changes(), u.none(), u.time<Use::kVacuumedAt>(), u.never(),
              u.analyzed<false>(), u.analyzed<true>(), u.count<Use::kVacuums>(), u.none(),
              u.count<Use::kAnalyzes>(), u.count<Use::kAutoAnalyzes>()});
  out->add_row(std::move(row));
}

void add_index_usage(const UsageOf& u, const TableDescriptor& t, Rows* out) {
  for (const IndexDescriptor& index : t.indexes) {
    if (index.oid == 0 || t.partition_key) continue;
    const UsageOf of = u.other(index.oid);
    out->add({num(t.oid), num(index.oid), usage_schema(u, t.schema), text(t.name), text(index.name),
              of.count<Use::kScans>(), of.returned(), of.count<Use::kRowsFetched>()});
  }
}

void add_table_blocks(const UsageOf& u, const TableDescriptor& t, Rows* out) {
  if (t.partition_key) return;
  const Datum of_indexes = t.indexes.back().oid != 0 ? u.none() : null();
  out->add({num(t.oid), usage_schema(u, t.schema), text(t.name), u.none(), u.none(), of_indexes,
            of_indexes, null(), null(), null(), null()});
}

void add_index_blocks(const UsageOf& u, const TableDescriptor& t, Rows* out) {
  for (const IndexDescriptor& index : t.indexes)
    if (index.oid != 0 && !t.partition_key)
      out->add({num(t.oid), num(index.oid), usage_schema(u, t.schema), text(t.name),
                text(index.name), u.none(), u.none()});
}

void add_sequence_blocks(const UsageOf& u, const Datum&, Rows* out) {
  for (const SequencePtr& s : u.catalog.sequences(u.database))
    out->add({num(s->oid), usage_schema(u, s->schema), text(s->name), u.none(), u.none()});
}

template <auto kAdd>
void each_table(const UsageOf& u, const Datum&, Rows* out) {
  for (const TablePtr& t : u.catalog.tables(u.database))
    if (!t->view && !t->composite) kAdd(u.other(t->oid), *t, out);
}

// --- databases and the cluster ---

void add_database_row(const UsageOf& u, const Datum& name, Rows* out) {
  const auto ms = [&](Use use) { return static_cast<double>(u.get(use)) / 1000; };
  const double active = ms(Use::kActiveMicros), in_block = ms(Use::kIdleInBlockMicros);
  Row row{num(u.database), name, u.backends(), u.count<Use::kCommits>(),
          u.count<Use::kRollbacks>()};
  row.insert(row.end(), 2, u.none());  // blocks
  row.insert(row.end(), {u.returned(), u.count<Use::kRowsFetched>(), u.count<Use::kInserted>(),
                         u.count<Use::kUpdated>(), u.count<Use::kDeleted>(), u.none(),
                         u.count<Use::kTemporaryFiles>(), u.count<Use::kTemporaryBytes>(),
                         u.count<Use::kDeadlocks>()});
  row.insert(row.end(), {null(), null(), real(0), real(0)});  // checksums and times of blocks
  row.insert(row.end(),
             {real(active + in_block + ms(Use::kIdleMicros)), real(active), real(in_block),
              u.count<Use::kSessions>(), u.none(), u.count<Use::kSessionsTimedOut>(),
              u.count<Use::kSessionsKilled>(), u.time<Use::kResetAt>()});
  out->add_row(std::move(row));
}

void add_database_usage(const UsageOf& u, const Datum&, Rows* out) {
  for (const DatabaseDescriptor* d : u.catalog.databases())
    add_database_row({u.activity, u.catalog, u.session, d->oid}, text(d->name), out);
}

// These count conflicts with the recovery of a standby.
void add_database_conflicts(const UsageOf& u, const Datum&, Rows* out) {
  for (const DatabaseDescriptor* d : u.catalog.databases())
    out->add({num(d->oid), text(d->name), u.none(), u.none(), u.none(), u.none(), u.none()});
}

void add_log_usage(const UsageOf& u, const Datum& started, Rows* out) {
  const UsageOf log{u.activity, u.catalog, u.session};
  const Datum bytes =
      *input_text(Type{oid::kNumeric}, std::to_string(log.get(Use::kLogBytes)), IoContext());
  const Datum syncs = log.count<Use::kLogSyncs>();
  out->add({u.none(), u.none(), bytes, u.none(), syncs, syncs, real(0), real(0), started});
}

void add_background_writer(const UsageOf& u, const Datum& started, Rows* out) {
  out->add({u.none(), u.none(), real(0), real(0), u.none(), u.none(), u.none(), u.none(), u.none(),
            u.none(), started});
}

void add_archiver(const UsageOf& u, const Datum& started, Rows* out) {
  out->add({u.none(), null(), u.never(), u.none(), null(), u.never(), started});
}

// --- asking ---

// `started`: when this node did.
using AddUsage = void (*)(const UsageOf& database, const Datum& started, Rows*);

Status add_usage_rows(AddUsage add, const SystemTableContext& c, const Activity& activity,
                      Rows* out) {
  ASSIGN_OR_RETURN(const CatalogReader reader, CatalogSession::reader_of(*c.eval));
  add({activity, *c.catalog, *c.session, c.database}, num(reader.facts().node_start), out);
  return Status();
}

template <AddUsage kAdd>
runtime::Task<Status> from_cluster(SystemTableContext context, Rows* out) {
  if (context.session == nullptr) co_return Status();
  ActivityRequest request;
  request.sessions = true;
  request.usage_of = context.database;
  CO_ASSIGN_OR_RETURN(const ActivityPtr activity,
                      co_await context.session->whole_activity(request));
  co_return add_usage_rows(kAdd, context, *activity, out);
}

template <AddUsage kAdd>
runtime::Task<Status> from_transaction(SystemTableContext context, Rows* out) {
  if (context.session == nullptr) co_return Status();
  Activity own;
  own.usage = context.session->own_usage().rows();
  co_return add_usage_rows(kAdd, context, own, out);
}

constexpr std::string_view kTableUsageColumns =
    "relid oid, schemaname name, relname name, seq_scan int8, seq_tup_read int8, idx_scan int8, "
    "idx_tup_fetch int8, n_tup_ins int8, n_tup_upd int8, n_tup_del int8, n_tup_hot_upd int8, "
    "n_live_tup int8, n_dead_tup int8, n_mod_since_analyze int8, n_ins_since_vacuum int8, "
    "last_vacuum timestamptz, last_autovacuum timestamptz, last_analyze timestamptz, "
    "last_autoanalyze timestamptz, vacuum_count int8, autovacuum_count int8, analyze_count int8, "
    "autoanalyze_count int8";
constexpr std::string_view kOwnUsageColumns =
    "relid oid, schemaname name, relname name, seq_scan int8, seq_tup_read int8, idx_scan int8, "
    "idx_tup_fetch int8, n_tup_ins int8, n_tup_upd int8, n_tup_del int8, n_tup_hot_upd int8";
constexpr std::string_view kIndexUsageColumns =
    "relid oid, indexrelid oid, schemaname name, relname name, indexrelname name, idx_scan int8, "
    "idx_tup_read int8, idx_tup_fetch int8";
constexpr std::string_view kTableBlockColumns =
    "relid oid, schemaname name, relname name, heap_blks_read int8, heap_blks_hit int8, "
    "idx_blks_read int8, idx_blks_hit int8, toast_blks_read int8, toast_blks_hit int8, "
    "tidx_blks_read int8, tidx_blks_hit int8";
constexpr std::string_view kIndexBlockColumns =
    "relid oid, indexrelid oid, schemaname name, relname name, indexrelname name, idx_blks_read "
    "int8, idx_blks_hit int8";
constexpr std::string_view kSequenceBlockColumns =
    "relid oid, schemaname name, relname name, blks_read int8, blks_hit int8";

// System tables are computed, so nothing is counted of them.
constexpr SystemRelation kUsageTables[] = {
    {kPgCatalog, 12027, "pg_stat_all_tables", 'v', kTableUsageColumns, nullptr,
     from_cluster<each_table<add_table_usage>>},
    {kPgCatalog, 12029, "pg_stat_user_tables", 'v', kTableUsageColumns, nullptr,
     from_cluster<each_table<add_table_usage>>},
    {kPgCatalog, 12028, "pg_stat_sys_tables", 'v', kTableUsageColumns},
    {kPgCatalog, 12201, "pg_stat_xact_all_tables", 'v', kOwnUsageColumns, nullptr,
     from_transaction<each_table<add_own_usage>>},
    {kPgCatalog, 12202, "pg_stat_xact_user_tables", 'v', kOwnUsageColumns, nullptr,
     from_transaction<each_table<add_own_usage>>},
    {kPgCatalog, 12203, "pg_stat_xact_sys_tables", 'v', kOwnUsageColumns},
    {kPgCatalog, 12032, "pg_stat_all_indexes", 'v', kIndexUsageColumns, nullptr,
     from_cluster<each_table<add_index_usage>>},
    {kPgCatalog, 12033, "pg_stat_user_indexes", 'v', kIndexUsageColumns, nullptr,
     from_cluster<each_table<add_index_usage>>},
    {kPgCatalog, 12204, "pg_stat_sys_indexes", 'v', kIndexUsageColumns},
    {kPgCatalog, 12030, "pg_statio_all_tables", 'v', kTableBlockColumns, nullptr,
     from_transaction<each_table<add_table_blocks>>},
    {kPgCatalog, 12031, "pg_statio_user_tables", 'v', kTableBlockColumns, nullptr,
     from_transaction<each_table<add_table_blocks>>},
    {kPgCatalog, 12205, "pg_statio_sys_tables", 'v', kTableBlockColumns},
    {kPgCatalog, 12034, "pg_statio_all_indexes", 'v', kIndexBlockColumns, nullptr,
     from_transaction<each_table<add_index_blocks>>},
    {kPgCatalog, 12035, "pg_statio_user_indexes", 'v', kIndexBlockColumns, nullptr,
     from_transaction<each_table<add_index_blocks>>},
    {kPgCatalog, 12206, "pg_statio_sys_indexes", 'v', kIndexBlockColumns},
    {kPgCatalog, 12036, "pg_statio_all_sequences", 'v', kSequenceBlockColumns, nullptr,
     from_transaction<add_sequence_blocks>},
    {kPgCatalog, 12037, "pg_statio_user_sequences", 'v', kSequenceBlockColumns, nullptr,
     from_transaction<add_sequence_blocks>},
    {kPgCatalog, 12207, "pg_statio_sys_sequences", 'v', kSequenceBlockColumns},
    {kPgCatalog, 12043, "pg_stat_database", 'v',
     "datid oid, datname name, numbackends int4, xact_commit int8, xact_rollback int8, blks_read "
     "int8, blks_hit int8, tup_returned int8, tup_fetched int8, tup_inserted int8, tup_updated "
     "int8, tup_deleted int8, conflicts int8, temp_files int8, temp_bytes int8, deadlocks int8, "
     "checksum_failures int8, checksum_last_failure timestamptz, blk_read_time float8, "
     "blk_write_time float8, session_time float8, active_time float8, idle_in_transaction_time "
     "float8, sessions int8, sessions_abandoned int8, sessions_fatal int8, sessions_killed int8, "
     "stats_reset timestamptz",
     nullptr, from_cluster<add_database_usage>},
    {kPgCatalog, 12208, "pg_stat_database_conflicts", 'v',
     "datid oid, datname name, confl_tablespace int8, confl_lock int8, confl_snapshot int8, "
     "confl_bufferpin int8, confl_deadlock int8",
     nullptr, from_transaction<add_database_conflicts>},
    {kPgCatalog, 12209, "pg_stat_wal", 'v',
     "wal_records int8, wal_fpi int8, wal_bytes numeric, wal_buffers_full int8, wal_write int8, "
     "wal_sync int8, wal_write_time float8, wal_sync_time float8, stats_reset timestamptz",
     nullptr, from_cluster<add_log_usage>},
    {kPgCatalog, 12045, "pg_stat_bgwriter", 'v',
     "checkpoints_timed int8, checkpoints_req int8, checkpoint_write_time float8, "
     "checkpoint_sync_time float8, buffers_checkpoint int8, buffers_clean int8, maxwritten_clean "
     "int8, buffers_backend int8, buffers_backend_fsync int8, buffers_alloc int8, stats_reset "
     "timestamptz",
     nullptr, from_transaction<add_background_writer>},
    {kPgCatalog, 12210, "pg_stat_archiver", 'v',
     "archived_count int8, last_archived_wal text, last_archived_time timestamptz, failed_count "
     "int8, last_failed_wal text, last_failed_time timestamptz, stats_reset timestamptz",
     nullptr, from_transaction<add_archiver>},
};

}  // namespace

std::span<const SystemRelation> usage_tables() { return kUsageTables; }

}  // namespace quorate::sql::system
