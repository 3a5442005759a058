// The relations of PostgreSQL 15 for which there is nothing here. Views' OIDs are ours.
#include "sql/system/rows.h"

namespace quorate::sql::system {

namespace {

constexpr SystemRelation kEmptyTables[] = {
    {kPgCatalog, 1417, "pg_foreign_server", 'r',
     "oid oid!, srvname name!, srvowner oid!, srvfdw oid!, srvtype text, srvversion text, "
     "srvacl _aclitem, srvoptions _text"},
    {kPgCatalog, 1418, "pg_user_mapping", 'r',
     "oid oid!, umuser oid!, umserver oid!, umoptions _text"},
    {kPgCatalog, 2328, "pg_foreign_data_wrapper", 'r',
     "oid oid!, fdwname name!, fdwowner oid!, fdwhandler oid!, fdwvalidator oid!, "
     "fdwacl _aclitem, fdwoptions _text"},
    {kPgCatalog, 2607, "pg_conversion", 'r',
     "oid oid!, conname name!, connamespace oid!, conowner oid!, conforencoding int4!, "
     "contoencoding int4!, conproc regproc!, condefault bool!"},
    {kPgCatalog, 2613, "pg_largeobject", 'r', "loid oid!, pageno int4!, data bytea!"},
    {kPgCatalog, 2619, "pg_statistic", 'r',
     "starelid oid!, staattnum int2!, stainherit bool!, stanullfrac float4!, "
     "stawidth int4!, stadistinct float4!, stakind1 int2!, stakind2 int2!, stakind3 int2!, "
     "stakind4 int2!, stakind5 int2!, staop1 oid!, staop2 oid!, staop3 oid!, staop4 oid!, "
     "staop5 oid!, stacoll1 oid!, stacoll2 oid!, stacoll3 oid!, stacoll4 oid!, "
     "stacoll5 oid!, stanumbers1 _float4, stanumbers2 _float4, stanumbers3 _float4, "
     "stanumbers4 _float4, stanumbers5 _float4, stavalues1 text, stavalues2 text, "
     "stavalues3 text, stavalues4 text, stavalues5 text"},
    {kPgCatalog, 2995, "pg_largeobject_metadata", 'r', "oid oid!, lomowner oid!, lomacl _aclitem"},
    {kPgCatalog, 3118, "pg_foreign_table", 'r', "ftrelid oid!, ftserver oid!, ftoptions _text"},
    {kPgCatalog, 3429, "pg_statistic_ext_data", 'r',
     "stxoid oid!, stxdinherit bool!, stxdndistinct text, stxddependencies text, "
     "stxdmcv text, stxdexpr _text"},
    {kPgCatalog, 3466, "pg_event_trigger", 'r',
     "oid oid!, evtname name!, evtevent name!, evtowner oid!, evtfoid oid!, "
     "evtenabled char!, evttags _text"},
    {kPgCatalog, 3576, "pg_transform", 'r',
     "oid oid!, trftype oid!, trflang oid!, trffromsql regproc!, trftosql regproc!"},
    {kPgCatalog, 3592, "pg_shseclabel", 'r',
     "objoid oid!, classoid oid!, provider text!, label text!"},
    {kPgCatalog, 3596, "pg_seclabel", 'r',
     "objoid oid!, classoid oid!, objsubid int4!, provider text!, label text!"},
    {kPgCatalog, 6243, "pg_parameter_acl", 'r', "oid oid!, parname text!, paracl _aclitem"},
    {kPgCatalog, 12005, "pg_rules", 'v',
     "schemaname name, tablename name, rulename name, definition text"},
    {kPgCatalog, 12012, "pg_stats_ext", 'v',
     "schemaname name, tablename name, statistics_schemaname name, statistics_name name, "
     "statistics_owner name, attnames _name, exprs _text, kinds _char, inherited bool, "
     "n_distinct text, dependencies text, most_common_vals _text, "
     "most_common_val_nulls _bool, most_common_freqs _float8, "
     "most_common_base_freqs _float8"},
    {kPgCatalog, 12018, "pg_prepared_xacts", 'v',
     "transaction xid, gid text, prepared timestamptz, owner name, database name"},
    {kPgCatalog, 12020, "pg_seclabels", 'v',
     "objoid oid, classoid oid, objsubid int4, objtype text, objnamespace oid, "
     "objname text, provider text, label text"},
    {kPgCatalog, 12134, "pg_shmem_allocations", 'v',
     "name text, off int8, size int8, allocated_size int8"},
    {kPgCatalog, 12138, "pg_backend_memory_contexts", 'v',
     "name text, ident text, parent text, level int4, total_bytes int8, total_nblocks int8, "
     "free_bytes int8, free_chunks int8, used_bytes int8"},
    {kPgCatalog, 12026, "pg_config", 'v', "name text, setting text"},
    {kPgCatalog, 12041, "pg_stat_gssapi", 'v',
     "pid int4, gss_authenticated bool, principal text, encrypted bool"},
    {kPgCatalog, 12044, "pg_stat_user_functions", 'v',
     "funcid oid, schemaname name, funcname name, calls int8, total_time float8, "
     "self_time float8"},
    {kPgCatalog, 12046, "pg_stat_progress_vacuum", 'v',
     "pid int4, datid oid, datname name, relid oid, phase text, heap_blks_total int8, "
     "heap_blks_scanned int8, heap_blks_vacuumed int8, index_vacuum_count int8, "
     "max_dead_tuples int8, num_dead_tuples int8"},
    {kPgCatalog, 12048, "pg_user_mappings", 'v',
     "umid oid, srvid oid, srvname name, umuser oid, usename name, umoptions _text"},
    {kPgCatalog, 12211, "pg_ident_file_mappings", 'v',
     "line_number int4, map_name text, sys_name text, pg_username text, error text"},
    {kPgCatalog, 12213, "pg_stat_progress_analyze", 'v',
     "pid int4, datid oid, datname name, relid oid, phase text, sample_blks_total int8, "
     "sample_blks_scanned int8, ext_stats_total int8, ext_stats_computed int8, child_tables_total "
     "int8, child_tables_done int8, current_child_table_relid oid"},
    {kPgCatalog, 12214, "pg_stat_progress_basebackup", 'v',
     "pid int4, phase text, backup_total int8, backup_streamed int8, tablespaces_total int8, "
     "tablespaces_streamed int8"},
    {kPgCatalog, 12215, "pg_stat_progress_cluster", 'v',
     "pid int4, datid oid, datname name, relid oid, command text, phase text, cluster_index_relid "
     "oid, heap_tuples_scanned int8, heap_tuples_written int8, heap_blks_total int8, "
     "heap_blks_scanned int8, index_rebuild_count int8"},
    {kPgCatalog, 12216, "pg_stat_progress_copy", 'v',
     "pid int4, datid oid, datname name, relid oid, command text, type text, bytes_processed int8, "
     "bytes_total int8, tuples_processed int8, tuples_excluded int8"},
    {kPgCatalog, 12217, "pg_stat_recovery_prefetch", 'v',
     "stats_reset timestamptz, prefetch int8, hit int8, skip_init int8, skip_new int8, skip_fpw "
     "int8, skip_rep int8, wal_distance int4, block_distance int4, io_depth int4"},
    {kPgCatalog, 12218, "pg_stat_replication_slots", 'v',
     "slot_name text, spill_txns int8, spill_count int8, spill_bytes int8, stream_txns int8, "
     "stream_count int8, stream_bytes int8, total_txns int8, total_bytes int8, stats_reset "
     "timestamptz"},
    {kPgCatalog, 12219, "pg_stat_slru", 'v',
     "name text, blks_zeroed int8, blks_hit int8, blks_read int8, blks_written int8, blks_exists "
     "int8, flushes int8, truncates int8, stats_reset timestamptz"},
    {kPgCatalog, 12222, "pg_stat_wal_receiver", 'v',
     "pid int4, status text, receive_start_lsn pg_lsn, receive_start_tli int4, written_lsn pg_lsn, "
     "flushed_lsn pg_lsn, received_tli int4, last_msg_send_time timestamptz, last_msg_receipt_time "
     "timestamptz, latest_end_lsn pg_lsn, latest_end_time timestamptz, slot_name text, sender_host "
     "text, sender_port int4, conninfo text"},
    {kPgCatalog, 12223, "pg_stat_xact_user_functions", 'v',
     "funcid oid, schemaname name, funcname name, calls int8, total_time float8, self_time float8"},
    {kPgCatalog, 12224, "pg_stats_ext_exprs", 'v',
     "schemaname name, tablename name, statistics_schemaname name, statistics_name name, "
     "statistics_owner name, expr text, inherited bool, null_frac float4, avg_width int4, "
     "n_distinct float4, most_common_vals text, most_common_freqs _float4, histogram_bounds text, "
     "correlation float4, most_common_elems text, most_common_elem_freqs _float4, "
     "elem_count_histogram _float4"},
    {kInformationSchema, 13312, "column_options", 'v',
     "table_catalog name, table_schema name, table_name name, column_name name, option_name name, "
     "option_value varchar"},
    {kInformationSchema, 13313, "foreign_data_wrapper_options", 'v',
     "foreign_data_wrapper_catalog name, foreign_data_wrapper_name name, option_name name, "
     "option_value varchar"},
    {kInformationSchema, 13314, "foreign_data_wrappers", 'v',
     "foreign_data_wrapper_catalog name, foreign_data_wrapper_name name, authorization_identifier "
     "name, library_name varchar, foreign_data_wrapper_language varchar"},
    {kInformationSchema, 13315, "foreign_server_options", 'v',
     "foreign_server_catalog name, foreign_server_name name, option_name name, option_value "
     "varchar"},
    {kInformationSchema, 13316, "foreign_servers", 'v',
     "foreign_server_catalog name, foreign_server_name name, foreign_data_wrapper_catalog name, "
     "foreign_data_wrapper_name name, foreign_server_type varchar, foreign_server_version varchar, "
     "authorization_identifier name"},
    {kInformationSchema, 13317, "foreign_table_options", 'v',
     "foreign_table_catalog name, foreign_table_schema name, foreign_table_name name, option_name "
     "name, option_value varchar"},
    {kInformationSchema, 13318, "foreign_tables", 'v',
     "foreign_table_catalog name, foreign_table_schema name, foreign_table_name name, "
     "foreign_server_catalog name, foreign_server_name name"},
    {kInformationSchema, 13319, "transforms", 'v',
     "udt_catalog name, udt_schema name, udt_name name, specific_catalog name, specific_schema "
     "name, specific_name name, group_name name, transform_type varchar"},
    {kInformationSchema, 13320, "user_mapping_options", 'v',
     "authorization_identifier name, foreign_server_catalog name, foreign_server_name name, "
     "option_name name, option_value varchar"},
    {kInformationSchema, 13321, "user_mappings", 'v',
     "authorization_identifier name, foreign_server_catalog name, foreign_server_name name"},
    {kInformationSchema, 13322, "sql_implementation_info", 'r',
     "implementation_info_id varchar, implementation_info_name varchar, integer_value int4, "
     "character_value varchar, comments varchar"},
    {kInformationSchema, 13323, "sql_parts", 'r',
     "feature_id varchar, feature_name varchar, is_supported yesno, is_verified_by varchar, "
     "comments varchar"},
    {kInformationSchema, 13324, "sql_sizing", 'r',
     "sizing_id int4, sizing_name varchar, supported_value int4, comments varchar"},
    {kInformationSchema, 13220, "sql_features", 'r',
     "feature_id varchar, feature_name varchar, sub_feature_id varchar, "
     "sub_feature_name varchar, is_supported yesno, is_verified_by varchar, "
     "comments varchar"},
};

}  // namespace

std::span<const SystemRelation> empty_tables() { return kEmptyTables; }

}  // namespace quorate::sql::system
