// The relations of the schema quorate.
#include "sql/system/shapes.h"

namespace quorate::sql::system {
namespace {

constexpr Shape kQuorateShapes[] = {
    {13900, "ranges", 'v',
     "range_id int8, table_name text, start_key text, end_key text, replicas _int8, "
     "leaseholder int8, term int8, applied_index int8, size_bytes int8, row_count int8"},
    {13901, "nodes", 'v',
     "node_id int8, address text, sql_address text, version text, is_live bool, "
     "is_draining bool, started_at timestamptz, ranges int8, leases int8, disk_space text"},
    {13950, "events", 'v', "time timestamptz, node_id int8, range_id int8, kind text, detail text"},
    {13935, "jobs", 'v',
     "job_id oid, command text, database_name text, table_name text, index_name text, "
     "phase text, node_id int8, rows_done int8, rows_estimated int8, resumed int8, "
     "started_at timestamptz"},
    {13943, "verify_progress", 'v',
     "pid int4, node_id int8, user_name text, database text, table_name text, phase text, "
     "tables_done int8, tables_total int8, rows_done int8, rows_estimated int8, findings int8, "
     "started_at timestamptz"},
    {13902, "locks", 'v',
     "range_id int8, table_name text, key text, transaction text, mode text, granted bool, "
     "since timestamptz"},
    {13930, "statements", 'v',
     "query text, calls int8, total_ms float8, mean_ms float8, max_ms float8, rows int8, "
     "retries int8, round_trips int8, errors int8, user_name text, database text, "
     "query_id int8"},
    {13931, "slow_statements", 'v',
     "time timestamptz, node_id int8, duration_ms float8, query text, plan text, rows int8, "
     "retries int8, round_trips int8, sqlstate text, pid int4, user_name text, database text, "
     "query_id int8, trace_id text"},
    {13932, "transactions", 'v',
     "id text, node_id int8, pid int4, state text, statement text, age interval, "
     "started_at timestamptz, isolation text, has_writes bool, wait_event text, "
     "blocked_by _int4, user_name text, database text, application_name text"},
    {13933, "contention", 'v',
     "time timestamptz, duration_ms float8, waiting bool, range_id int8, table_name text, "
     "key text, mode text, waiter text, waiter_node_id int8, waiter_pid int4, "
     "waiter_statement text, holder text, holder_node_id int8, holder_pid int4, "
     "holder_statement text"},
    {13903, "replica_checksums", 'v',
     "range_id int8, node_id int8, replica_id int8, applied_index int8, row_count int8, "
     "checksum text"},
    {13910, "versions", 'v',
     "node_id int8, address text, release text, is_live bool, oldest_version int8, "
     "newest_version int8, promised_version int8, active_version int8, is_held bool"},
};

}  // namespace

std::span<const Shape> quorate_shapes() { return kQuorateShapes; }

}  // namespace quorate::sql::system
