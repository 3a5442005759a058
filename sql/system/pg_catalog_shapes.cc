// The relations of pg_catalog with their columns, as PostgreSQL 15 has them; views' OIDs are ours.
#include "sql/system/shapes.h"

namespace quorate::sql::system {
namespace {

constexpr Shape kPgCatalogShapes[] = {
    {826, "pg_default_acl", 'r',
     "oid oid!, defaclrole oid!, defaclnamespace oid!, defaclobjtype char!, "
     "defaclacl _aclitem!"},
    {1213, "pg_tablespace", 'r',
     "oid oid!, spcname name!, spcowner oid!, spcacl _aclitem, spcoptions _text"},
    {1214, "pg_shdepend", 'r',
     "dbid oid!, classid oid!, objid oid!, objsubid int4!, refclassid oid!, refobjid oid!, "
     "deptype char!"},
    {1247, "pg_type", 'r',
     "oid oid!, typname name!, typnamespace oid!, typowner oid!, typlen int2!, "
     "typbyval bool!, typtype char!, typcategory char!, typispreferred bool!, "
     "typisdefined bool!, typdelim char!, typrelid oid!, typsubscript regproc!, "
     "typelem oid!, typarray oid!, typinput regproc!, typoutput regproc!, "
     "typreceive regproc!, typsend regproc!, typmodin regproc!, typmodout regproc!, "
     "typanalyze regproc!, typalign char!, typstorage char!, typnotnull bool!, "
     "typbasetype oid!, typtypmod int4!, typndims int4!, typcollation oid!, "
     "typdefaultbin pg_node_tree, typdefault text, typacl _aclitem"},
    {1249, "pg_attribute", 'r',
     "attrelid oid!, attname name!, atttypid oid!, attstattarget int4!, attlen int2!, "
     "attnum int2!, attndims int4!, attcacheoff int4!, atttypmod int4!, attbyval bool!, "
     "attalign char!, attstorage char!, attcompression char!, attnotnull bool!, "
     "atthasdef bool!, atthasmissing bool!, attidentity char!, attgenerated char!, "
     "attisdropped bool!, attislocal bool!, attinhcount int4!, attcollation oid!, "
     "attacl _aclitem, attoptions _text, attfdwoptions _text, attmissingval text"},
    {1255, "pg_proc", 'r',
     "oid oid!, proname name!, pronamespace oid!, proowner oid!, prolang oid!, "
     "procost float4!, prorows float4!, provariadic oid!, prosupport regproc!, "
     "prokind char!, prosecdef bool!, proleakproof bool!, proisstrict bool!, "
     "proretset bool!, provolatile char!, proparallel char!, pronargs int2!, "
     "pronargdefaults int2!, prorettype oid!, proargtypes oidvector!, proallargtypes _oid, "
     "proargmodes _char, proargnames _text, proargdefaults pg_node_tree, protrftypes _oid, "
     "prosrc text!, probin text, prosqlbody pg_node_tree, proconfig _text, proacl _aclitem"},
    {1259, "pg_class", 'r',
     "oid oid!, relname name!, relnamespace oid!, reltype oid!, reloftype oid!, "
     "relowner oid!, relam oid!, relfilenode oid!, reltablespace oid!, relpages int4!, "
     "reltuples float4!, relallvisible int4!, reltoastrelid oid!, relhasindex bool!, "
     "relisshared bool!, relpersistence char!, relkind char!, relnatts int2!, "
     "relchecks int2!, relhasrules bool!, relhastriggers bool!, relhassubclass bool!, "
     "relrowsecurity bool!, relforcerowsecurity bool!, relispopulated bool!, "
     "relreplident char!, relispartition bool!, relrewrite oid!, relfrozenxid xid!, "
     "relminmxid xid!, relacl _aclitem, reloptions _text, relpartbound pg_node_tree"},
    {1260, "pg_authid", 'r',
     "oid oid!, rolname name!, rolsuper bool!, rolinherit bool!, rolcreaterole bool!, "
     "rolcreatedb bool!, rolcanlogin bool!, rolreplication bool!, rolbypassrls bool!, "
     "rolconnlimit int4!, rolpassword text, rolvaliduntil timestamptz"},
    {1261, "pg_auth_members", 'r', "roleid oid!, member oid!, grantor oid!, admin_option bool!"},
    {1262, "pg_database", 'r',
     "oid oid!, datname name!, datdba oid!, encoding int4!, datlocprovider char!, "
     "datistemplate bool!, datallowconn bool!, datconnlimit int4!, datfrozenxid xid!, "
     "datminmxid xid!, dattablespace oid!, datcollate text!, datctype text!, "
     "daticulocale text, datcollversion text, datacl _aclitem"},
    {1417, "pg_foreign_server", 'r',
     "oid oid!, srvname name!, srvowner oid!, srvfdw oid!, srvtype text, srvversion text, "
     "srvacl _aclitem, srvoptions _text"},
    {1418, "pg_user_mapping", 'r', "oid oid!, umuser oid!, umserver oid!, umoptions _text"},
    {2224, "pg_sequence", 'r',
     "seqrelid oid!, seqtypid oid!, seqstart int8!, seqincrement int8!, seqmax int8!, "
     "seqmin int8!, seqcache int8!, seqcycle bool!"},
    {2328, "pg_foreign_data_wrapper", 'r',
     "oid oid!, fdwname name!, fdwowner oid!, fdwhandler oid!, fdwvalidator oid!, "
     "fdwacl _aclitem, fdwoptions _text"},
    {2396, "pg_shdescription", 'r', "objoid oid!, classoid oid!, description text!"},
    {2600, "pg_aggregate", 'r',
     "aggfnoid regproc!, aggkind char!, aggnumdirectargs int2!, aggtransfn regproc!, "
     "aggfinalfn regproc!, aggcombinefn regproc!, aggserialfn regproc!, "
     "aggdeserialfn regproc!, aggmtransfn regproc!, aggminvtransfn regproc!, "
     "aggmfinalfn regproc!, aggfinalextra bool!, aggmfinalextra bool!, "
     "aggfinalmodify char!, aggmfinalmodify char!, aggsortop oid!, aggtranstype oid!, "
     "aggtransspace int4!, aggmtranstype oid!, aggmtransspace int4!, agginitval text, "
     "aggminitval text"},
    {2601, "pg_am", 'r', "oid oid!, amname name!, amhandler regproc!, amtype char!"},
    {2602, "pg_amop", 'r',
     "oid oid!, amopfamily oid!, amoplefttype oid!, amoprighttype oid!, "
     "amopstrategy int2!, amoppurpose char!, amopopr oid!, amopmethod oid!, "
     "amopsortfamily oid!"},
    {2603, "pg_amproc", 'r',
     "oid oid!, amprocfamily oid!, amproclefttype oid!, amprocrighttype oid!, "
     "amprocnum int2!, amproc regproc!"},
    {2604, "pg_attrdef", 'r', "oid oid!, adrelid oid!, adnum int2!, adbin pg_node_tree!"},
    {2605, "pg_cast", 'r',
     "oid oid!, castsource oid!, casttarget oid!, castfunc oid!, castcontext char!, "
     "castmethod char!"},
    {2606, "pg_constraint", 'r',
     "oid oid!, conname name!, connamespace oid!, contype char!, condeferrable bool!, "
     "condeferred bool!, convalidated bool!, conrelid oid!, contypid oid!, conindid oid!, "
     "conparentid oid!, confrelid oid!, confupdtype char!, confdeltype char!, "
     "confmatchtype char!, conislocal bool!, coninhcount int4!, connoinherit bool!, "
     "conkey _int2, confkey _int2, conpfeqop _oid, conppeqop _oid, conffeqop _oid, "
     "confdelsetcols _int2, conexclop _oid, conbin pg_node_tree"},
    {2607, "pg_conversion", 'r',
     "oid oid!, conname name!, connamespace oid!, conowner oid!, conforencoding int4!, "
     "contoencoding int4!, conproc regproc!, condefault bool!"},
    {2608, "pg_depend", 'r',
     "classid oid!, objid oid!, objsubid int4!, refclassid oid!, refobjid oid!, "
     "refobjsubid int4!, deptype char!"},
    {2609, "pg_description", 'r', "objoid oid!, classoid oid!, objsubid int4!, description text!"},
    {2610, "pg_index", 'r',
     "indexrelid oid!, indrelid oid!, indnatts int2!, indnkeyatts int2!, "
     "indisunique bool!, indnullsnotdistinct bool!, indisprimary bool!, "
     "indisexclusion bool!, indimmediate bool!, indisclustered bool!, indisvalid bool!, "
     "indcheckxmin bool!, indisready bool!, indislive bool!, indisreplident bool!, "
     "indkey int2vector!, indcollation oidvector!, indclass oidvector!, "
     "indoption int2vector!, indexprs pg_node_tree, indpred pg_node_tree"},
    {2611, "pg_inherits", 'r',
     "inhrelid oid!, inhparent oid!, inhseqno int4!, inhdetachpending bool!"},
    {2612, "pg_language", 'r',
     "oid oid!, lanname name!, lanowner oid!, lanispl bool!, lanpltrusted bool!, "
     "lanplcallfoid oid!, laninline oid!, lanvalidator oid!, lanacl _aclitem"},
    {2613, "pg_largeobject", 'r', "loid oid!, pageno int4!, data bytea!"},
    {2615, "pg_namespace", 'r', "oid oid!, nspname name!, nspowner oid!, nspacl _aclitem"},
    {2616, "pg_opclass", 'r',
     "oid oid!, opcmethod oid!, opcname name!, opcnamespace oid!, opcowner oid!, "
     "opcfamily oid!, opcintype oid!, opcdefault bool!, opckeytype oid!"},
    {2617, "pg_operator", 'r',
     "oid oid!, oprname name!, oprnamespace oid!, oprowner oid!, oprkind char!, "
     "oprcanmerge bool!, oprcanhash bool!, oprleft oid!, oprright oid!, oprresult oid!, "
     "oprcom oid!, oprnegate oid!, oprcode regproc!, oprrest regproc!, oprjoin regproc!"},
    {2618, "pg_rewrite", 'r',
     "oid oid!, rulename name!, ev_class oid!, ev_type char!, ev_enabled char!, "
     "is_instead bool!, ev_qual pg_node_tree!, ev_action pg_node_tree!"},
    {2619, "pg_statistic", 'r',
     "starelid oid!, staattnum int2!, stainherit bool!, stanullfrac float4!, "
     "stawidth int4!, stadistinct float4!, stakind1 int2!, stakind2 int2!, stakind3 int2!, "
     "stakind4 int2!, stakind5 int2!, staop1 oid!, staop2 oid!, staop3 oid!, staop4 oid!, "
     "staop5 oid!, stacoll1 oid!, stacoll2 oid!, stacoll3 oid!, stacoll4 oid!, "
     "stacoll5 oid!, stanumbers1 _float4, stanumbers2 _float4, stanumbers3 _float4, "
     "stanumbers4 _float4, stanumbers5 _float4, stavalues1 text, stavalues2 text, "
     "stavalues3 text, stavalues4 text, stavalues5 text"},
    {2620, "pg_trigger", 'r',
     "oid oid!, tgrelid oid!, tgparentid oid!, tgname name!, tgfoid oid!, tgtype int2!, "
     "tgenabled char!, tgisinternal bool!, tgconstrrelid oid!, tgconstrindid oid!, "
     "tgconstraint oid!, tgdeferrable bool!, tginitdeferred bool!, tgnargs int2!, "
     "tgattr int2vector!, tgargs bytea!, tgqual pg_node_tree, tgoldtable name, "
     "tgnewtable name"},
    {2753, "pg_opfamily", 'r',
     "oid oid!, opfmethod oid!, opfname name!, opfnamespace oid!, opfowner oid!"},
    {2964, "pg_db_role_setting", 'r', "setdatabase oid!, setrole oid!, setconfig _text"},
    {2995, "pg_largeobject_metadata", 'r', "oid oid!, lomowner oid!, lomacl _aclitem"},
    {3079, "pg_extension", 'r',
     "oid oid!, extname name!, extowner oid!, extnamespace oid!, extrelocatable bool!, "
     "extversion text!, extconfig _oid, extcondition _text"},
    {3118, "pg_foreign_table", 'r', "ftrelid oid!, ftserver oid!, ftoptions _text"},
    {3256, "pg_policy", 'r',
     "oid oid!, polname name!, polrelid oid!, polcmd char!, polpermissive bool!, "
     "polroles _oid!, polqual pg_node_tree, polwithcheck pg_node_tree"},
    {3350, "pg_partitioned_table", 'r',
     "partrelid oid!, partstrat char!, partnatts int2!, partdefid oid!, "
     "partattrs int2vector!, partclass oidvector!, partcollation oidvector!, "
     "partexprs pg_node_tree"},
    {3381, "pg_statistic_ext", 'r',
     "oid oid!, stxrelid oid!, stxname name!, stxnamespace oid!, stxowner oid!, "
     "stxstattarget int4!, stxkeys int2vector!, stxkind _char!, stxexprs pg_node_tree"},
    {3394, "pg_init_privs", 'r',
     "objoid oid!, classoid oid!, objsubid int4!, privtype char!, initprivs _aclitem!"},
    {3429, "pg_statistic_ext_data", 'r',
     "stxoid oid!, stxdinherit bool!, stxdndistinct text, stxddependencies text, "
     "stxdmcv text, stxdexpr _text"},
    {3456, "pg_collation", 'r',
     "oid oid!, collname name!, collnamespace oid!, collowner oid!, collprovider char!, "
     "collisdeterministic bool!, collencoding int4!, collcollate text, collctype text, "
     "colliculocale text, collversion text"},
    {3466, "pg_event_trigger", 'r',
     "oid oid!, evtname name!, evtevent name!, evtowner oid!, evtfoid oid!, "
     "evtenabled char!, evttags _text"},
    {3501, "pg_enum", 'r', "oid oid!, enumtypid oid!, enumsortorder float4!, enumlabel name!"},
    {3541, "pg_range", 'r',
     "rngtypid oid!, rngsubtype oid!, rngmultitypid oid!, rngcollation oid!, "
     "rngsubopc oid!, rngcanonical regproc!, rngsubdiff regproc!"},
    {3576, "pg_transform", 'r',
     "oid oid!, trftype oid!, trflang oid!, trffromsql regproc!, trftosql regproc!"},
    {3592, "pg_shseclabel", 'r', "objoid oid!, classoid oid!, provider text!, label text!"},
    {3596, "pg_seclabel", 'r',
     "objoid oid!, classoid oid!, objsubid int4!, provider text!, label text!"},
    {3600, "pg_ts_dict", 'r',
     "oid oid!, dictname name!, dictnamespace oid!, dictowner oid!, dicttemplate oid!, "
     "dictinitoption text"},
    {3601, "pg_ts_parser", 'r',
     "oid oid!, prsname name!, prsnamespace oid!, prsstart regproc!, prstoken regproc!, "
     "prsend regproc!, prsheadline regproc!, prslextype regproc!"},
    {3602, "pg_ts_config", 'r',
     "oid oid!, cfgname name!, cfgnamespace oid!, cfgowner oid!, cfgparser oid!"},
    {3603, "pg_ts_config_map", 'r',
     "mapcfg oid!, maptokentype int4!, mapseqno int4!, mapdict oid!"},
    {3764, "pg_ts_template", 'r',
     "oid oid!, tmplname name!, tmplnamespace oid!, tmplinit regproc!, tmpllexize regproc!"},
    {6000, "pg_replication_origin", 'r', "roident oid!, roname text!"},
    {6100, "pg_subscription", 'r',
     "oid oid!, subdbid oid!, subskiplsn text!, subname name!, subowner oid!, "
     "subenabled bool!, subbinary bool!, substream bool!, subtwophasestate char!, "
     "subdisableonerr bool!, subconninfo text!, subslotname name, subsynccommit text!, "
     "subpublications _text!"},
    {6102, "pg_subscription_rel", 'r',
     "srsubid oid!, srrelid oid!, srsubstate char!, srsublsn text"},
    {6104, "pg_publication", 'r',
     "oid oid!, pubname name!, pubowner oid!, puballtables bool!, pubinsert bool!, "
     "pubupdate bool!, pubdelete bool!, pubtruncate bool!, pubviaroot bool!"},
    {6106, "pg_publication_rel", 'r',
     "oid oid!, prpubid oid!, prrelid oid!, prqual pg_node_tree, prattrs int2vector"},
    {6237, "pg_publication_namespace", 'r', "oid oid!, pnpubid oid!, pnnspid oid!"},
    {6243, "pg_parameter_acl", 'r', "oid oid!, parname text!, paracl _aclitem"},
    {12000, "pg_roles", 'v',
     "rolname name, rolsuper bool, rolinherit bool, rolcreaterole bool, rolcreatedb bool, "
     "rolcanlogin bool, rolreplication bool, rolconnlimit int4, rolpassword text, "
     "rolvaliduntil timestamptz, rolbypassrls bool, rolconfig _text, oid oid"},
    {12001, "pg_shadow", 'v',
     "usename name, usesysid oid, usecreatedb bool, usesuper bool, userepl bool, "
     "usebypassrls bool, passwd text, valuntil timestamptz, useconfig _text"},
    {12002, "pg_group", 'v', "groname name, grosysid oid, grolist _oid"},
    {12003, "pg_user", 'v',
     "usename name, usesysid oid, usecreatedb bool, usesuper bool, userepl bool, "
     "usebypassrls bool, passwd text, valuntil timestamptz, useconfig _text"},
    {12004, "pg_policies", 'v',
     "schemaname name, tablename name, policyname name, permissive text, roles _name, "
     "cmd text, qual text, with_check text"},
    {12005, "pg_rules", 'v', "schemaname name, tablename name, rulename name, definition text"},
    {12006, "pg_views", 'v', "schemaname name, viewname name, viewowner name, definition text"},
    {12007, "pg_tables", 'v',
     "schemaname name, tablename name, tableowner name, tablespace name, hasindexes bool, "
     "hasrules bool, hastriggers bool, rowsecurity bool"},
    {12008, "pg_matviews", 'v',
     "schemaname name, matviewname name, matviewowner name, tablespace name, "
     "hasindexes bool, ispopulated bool, definition text"},
    {12009, "pg_indexes", 'v',
     "schemaname name, tablename name, indexname name, tablespace name, indexdef text"},
    {12010, "pg_sequences", 'v',
     "schemaname name, sequencename name, sequenceowner name, data_type regtype, "
     "start_value int8, min_value int8, max_value int8, increment_by int8, cycle bool, "
     "cache_size int8, last_value int8"},
    {12011, "pg_stats", 'v',
     "schemaname name, tablename name, attname name, inherited bool, null_frac float4, "
     "avg_width int4, n_distinct float4, most_common_vals text, most_common_freqs _float4, "
     "histogram_bounds text, correlation float4, most_common_elems text, "
     "most_common_elem_freqs _float4, elem_count_histogram _float4"},
    {12012, "pg_stats_ext", 'v',
     "schemaname name, tablename name, statistics_schemaname name, statistics_name name, "
     "statistics_owner name, attnames _name, exprs _text, kinds _char, inherited bool, "
     "n_distinct text, dependencies text, most_common_vals _text, "
     "most_common_val_nulls _bool, most_common_freqs _float8, "
     "most_common_base_freqs _float8"},
    {12013, "pg_publication_tables", 'v',
     "pubname name, schemaname name, tablename name, attnames _name, rowfilter text"},
    {12014, "pg_locks", 'v',
     "locktype text, database oid, relation oid, page int4, tuple int2, virtualxid text, "
     "transactionid xid, classid oid, objid oid, objsubid int2, virtualtransaction text, "
     "pid int4, mode text, granted bool, fastpath bool, waitstart timestamptz"},
    {12015, "pg_cursors", 'v',
     "name text, statement text, is_holdable bool, is_binary bool, is_scrollable bool, "
     "creation_time timestamptz"},
    {12016, "pg_available_extensions", 'v',
     "name name, default_version text, installed_version text, comment text"},
    {12017, "pg_available_extension_versions", 'v',
     "name name, version text, installed bool, superuser bool, trusted bool, "
     "relocatable bool, schema name, requires _name, comment text"},
    {12018, "pg_prepared_xacts", 'v',
     "transaction xid, gid text, prepared timestamptz, owner name, database name"},
    {12019, "pg_prepared_statements", 'v',
     "name text, statement text, prepare_time timestamptz, parameter_types _regtype, "
     "from_sql bool, generic_plans int8, custom_plans int8"},
    {12020, "pg_seclabels", 'v',
     "objoid oid, classoid oid, objsubid int4, objtype text, objnamespace oid, "
     "objname text, provider text, label text"},
    {12021, "pg_settings", 'v',
     "name text, setting text, unit text, category text, short_desc text, extra_desc text, "
     "context text, vartype text, source text, min_val text, max_val text, enumvals _text, "
     "boot_val text, reset_val text, sourcefile text, sourceline int4, pending_restart bool"},
    {12022, "pg_file_settings", 'v',
     "sourcefile text, sourceline int4, seqno int4, name text, setting text, applied bool, "
     "error text"},
    {12023, "pg_hba_file_rules", 'v',
     "line_number int4, type text, database _text, user_name _text, address text, "
     "netmask text, auth_method text, options _text, error text"},
    {12134, "pg_shmem_allocations", 'v', "name text, off int8, size int8, allocated_size int8"},
    {12138, "pg_backend_memory_contexts", 'v',
     "name text, ident text, parent text, level int4, total_bytes int8, total_nblocks int8, "
     "free_bytes int8, free_chunks int8, used_bytes int8"},
    {12024, "pg_timezone_abbrevs", 'v', "abbrev text, utc_offset interval, is_dst bool"},
    {12025, "pg_timezone_names", 'v', "name text, abbrev text, utc_offset interval, is_dst bool"},
    {12026, "pg_config", 'v', "name text, setting text"},
    {12027, "pg_stat_all_tables", 'v',
     "relid oid, schemaname name, relname name, seq_scan int8, seq_tup_read int8, "
     "idx_scan int8, idx_tup_fetch int8, n_tup_ins int8, n_tup_upd int8, n_tup_del int8, "
     "n_tup_hot_upd int8, n_live_tup int8, n_dead_tup int8, n_mod_since_analyze int8, "
     "n_ins_since_vacuum int8, last_vacuum timestamptz, last_autovacuum timestamptz, "
     "last_analyze timestamptz, last_autoanalyze timestamptz, vacuum_count int8, "
     "autovacuum_count int8, analyze_count int8, autoanalyze_count int8"},
    {12028, "pg_stat_sys_tables", 'v',
     "relid oid, schemaname name, relname name, seq_scan int8, seq_tup_read int8, "
     "idx_scan int8, idx_tup_fetch int8, n_tup_ins int8, n_tup_upd int8, n_tup_del int8, "
     "n_tup_hot_upd int8, n_live_tup int8, n_dead_tup int8, n_mod_since_analyze int8, "
     "n_ins_since_vacuum int8, last_vacuum timestamptz, last_autovacuum timestamptz, "
     "last_analyze timestamptz, last_autoanalyze timestamptz, vacuum_count int8, "
     "autovacuum_count int8, analyze_count int8, autoanalyze_count int8"},
    {12029, "pg_stat_user_tables", 'v',
     "relid oid, schemaname name, relname name, seq_scan int8, seq_tup_read int8, "
     "idx_scan int8, idx_tup_fetch int8, n_tup_ins int8, n_tup_upd int8, n_tup_del int8, "
     "n_tup_hot_upd int8, n_live_tup int8, n_dead_tup int8, n_mod_since_analyze int8, "
     "n_ins_since_vacuum int8, last_vacuum timestamptz, last_autovacuum timestamptz, "
     "last_analyze timestamptz, last_autoanalyze timestamptz, vacuum_count int8, "
     "autovacuum_count int8, analyze_count int8, autoanalyze_count int8"},
    {12030, "pg_statio_all_tables", 'v',
     "relid oid, schemaname name, relname name, heap_blks_read int8, heap_blks_hit int8, "
     "idx_blks_read int8, idx_blks_hit int8, toast_blks_read int8, toast_blks_hit int8, "
     "tidx_blks_read int8, tidx_blks_hit int8"},
    {12031, "pg_statio_user_tables", 'v',
     "relid oid, schemaname name, relname name, heap_blks_read int8, heap_blks_hit int8, "
     "idx_blks_read int8, idx_blks_hit int8, toast_blks_read int8, toast_blks_hit int8, "
     "tidx_blks_read int8, tidx_blks_hit int8"},
    {12032, "pg_stat_all_indexes", 'v',
     "relid oid, indexrelid oid, schemaname name, relname name, indexrelname name, "
     "idx_scan int8, idx_tup_read int8, idx_tup_fetch int8"},
    {12033, "pg_stat_user_indexes", 'v',
     "relid oid, indexrelid oid, schemaname name, relname name, indexrelname name, "
     "idx_scan int8, idx_tup_read int8, idx_tup_fetch int8"},
    {12034, "pg_statio_all_indexes", 'v',
     "relid oid, indexrelid oid, schemaname name, relname name, indexrelname name, "
     "idx_blks_read int8, idx_blks_hit int8"},
    {12035, "pg_statio_user_indexes", 'v',
     "relid oid, indexrelid oid, schemaname name, relname name, indexrelname name, "
     "idx_blks_read int8, idx_blks_hit int8"},
    {12036, "pg_statio_all_sequences", 'v',
     "relid oid, schemaname name, relname name, blks_read int8, blks_hit int8"},
    {12037, "pg_statio_user_sequences", 'v',
     "relid oid, schemaname name, relname name, blks_read int8, blks_hit int8"},
    {12038, "pg_stat_activity", 'v',
     "datid oid, datname name, pid int4, leader_pid int4, usesysid oid, usename name, "
     "application_name text, client_addr text, client_hostname text, client_port int4, "
     "backend_start timestamptz, xact_start timestamptz, query_start timestamptz, "
     "state_change timestamptz, wait_event_type text, wait_event text, state text, "
     "backend_xid xid, backend_xmin xid, query_id int8, query text, backend_type text"},
    {12090, "pg_stat_statements", 'v',
     "userid oid, dbid oid, toplevel bool, queryid int8, query text, plans int8, "
     "total_plan_time float8, min_plan_time float8, max_plan_time float8, "
     "mean_plan_time float8, stddev_plan_time float8, calls int8, total_exec_time float8, "
     "min_exec_time float8, max_exec_time float8, mean_exec_time float8, "
     "stddev_exec_time float8, rows int8, shared_blks_hit int8, shared_blks_read int8, "
     "shared_blks_dirtied int8, shared_blks_written int8, local_blks_hit int8, "
     "local_blks_read int8, local_blks_dirtied int8, local_blks_written int8, "
     "temp_blks_read int8, temp_blks_written int8, blk_read_time float8, "
     "blk_write_time float8, temp_blk_read_time float8, temp_blk_write_time float8, "
     "wal_records int8, wal_fpi int8, wal_bytes numeric, jit_functions int8, "
     "jit_generation_time float8, jit_inlining_count int8, jit_inlining_time float8, "
     "jit_optimization_count int8, jit_optimization_time float8, jit_emission_count int8, "
     "jit_emission_time float8"},
    {12091, "pg_stat_statements_info", 'v', "dealloc int8, stats_reset timestamptz"},
    {12039, "pg_stat_replication", 'v',
     "pid int4, usesysid oid, usename name, application_name text, client_addr text, "
     "client_hostname text, client_port int4, backend_start timestamptz, backend_xmin xid, "
     "state text, sent_lsn text, write_lsn text, flush_lsn text, replay_lsn text, "
     "write_lag interval, flush_lag interval, replay_lag interval, sync_priority int4, "
     "sync_state text, reply_time timestamptz"},
    {12040, "pg_stat_ssl", 'v',
     "pid int4, ssl bool, version text, cipher text, bits int4, client_dn text, "
     "client_serial numeric, issuer_dn text"},
    {12041, "pg_stat_gssapi", 'v',
     "pid int4, gss_authenticated bool, principal text, encrypted bool"},
    {12042, "pg_replication_slots", 'v',
     "slot_name name, plugin name, slot_type text, datoid oid, database name, "
     "temporary bool, active bool, active_pid int4, xmin xid, catalog_xmin xid, "
     "restart_lsn text, confirmed_flush_lsn text, wal_status text, safe_wal_size int8, "
     "two_phase bool"},
    {12043, "pg_stat_database", 'v',
     "datid oid, datname name, numbackends int4, xact_commit int8, xact_rollback int8, "
     "blks_read int8, blks_hit int8, tup_returned int8, tup_fetched int8, "
     "tup_inserted int8, tup_updated int8, tup_deleted int8, conflicts int8, "
     "temp_files int8, temp_bytes int8, deadlocks int8, checksum_failures int8, "
     "checksum_last_failure timestamptz, blk_read_time float8, blk_write_time float8, "
     "session_time float8, active_time float8, idle_in_transaction_time float8, "
     "sessions int8, sessions_abandoned int8, sessions_fatal int8, sessions_killed int8, "
     "stats_reset timestamptz"},
    {12044, "pg_stat_user_functions", 'v',
     "funcid oid, schemaname name, funcname name, calls int8, total_time float8, "
     "self_time float8"},
    {12045, "pg_stat_bgwriter", 'v',
     "checkpoints_timed int8, checkpoints_req int8, checkpoint_write_time float8, "
     "checkpoint_sync_time float8, buffers_checkpoint int8, buffers_clean int8, "
     "maxwritten_clean int8, buffers_backend int8, buffers_backend_fsync int8, "
     "buffers_alloc int8, stats_reset timestamptz"},
    {12046, "pg_stat_progress_vacuum", 'v',
     "pid int4, datid oid, datname name, relid oid, phase text, heap_blks_total int8, "
     "heap_blks_scanned int8, heap_blks_vacuumed int8, index_vacuum_count int8, "
     "max_dead_tuples int8, num_dead_tuples int8"},
    {12047, "pg_stat_progress_create_index", 'v',
     "pid int4, datid oid, datname name, relid oid, index_relid oid, command text, "
     "phase text, lockers_total int8, lockers_done int8, current_locker_pid int8, "
     "blocks_total int8, blocks_done int8, tuples_total int8, tuples_done int8, "
     "partitions_total int8, partitions_done int8"},
    {12048, "pg_user_mappings", 'v',
     "umid oid, srvid oid, srvname name, umuser oid, usename name, umoptions _text"},
};

}  // namespace

std::span<const Shape> pg_catalog_shapes() { return kPgCatalogShapes; }

}  // namespace quorate::sql::system
