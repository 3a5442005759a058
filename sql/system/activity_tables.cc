// The views of sessions, transactions, row locks and statements.
#include <fmt/format.h>

#include <cmath>
#include <set>

#include "range/api.h"
#include "sql/catalog/advisory_gate_key.h"
#include "sql/catalog/locks/modes.h"
#include "sql/system/access/access.h"
#include "sql/system/cluster_tables.h"
#include "sql/system/key_text.h"
#include "sql/system/session_lists.h"
#include "values/types/text_io.h"
#include "values/types/time/interval.h"

namespace quorate::sql::system {
namespace {

constexpr std::string_view kHiddenQuery = "<insufficient privilege>";

Datum counted(uint64_t n) { return num(static_cast<int64_t>(n)); }
Datum count_or_null(uint64_t n) { return n == 0 ? null() : counted(n); }
Datum in_ms(uint64_t micros) { return real(static_cast<double>(micros) / 1000); }
Datum numeric_or_null(std::string_view digits) {
  const Result<Datum> v = input_text(Type{oid::kNumeric}, digits, IoContext());
  return v.ok() ? *v : null();
}

// The cluster's activity as one role may see it.
struct ActivityView {
  ActivityView(const SystemTableContext& c, const Activity& a)
      : context(c), activity(a), rights(rights_of(c.eval)) {
    for (const SessionRow& s : a.sessions)
      if (s.txn) by_txn[s.txn] = &s;
  }
  bool sees(Oid role) const { return rights.acts_as(role) || rights.acts_as(kReadAllStatsRole); }
  Datum query(Oid role, const std::string& sql) const {
    return sees(role) ? text_or_null(sql) : text(kHiddenQuery);
  }
  Datum query_id(const StatementKey& k) const {
    return sees(k.role) ? counted(k.query_id) : null();
  }
  Datum user(Oid role) const { return text(role_name(*context.catalog, role)); }
  Datum database(Oid oid) const {
    for (const DatabaseDescriptor* d : context.catalog->databases())
      if (d->oid == oid) return text(d->name);
    return null();
  }
  const SessionRow* session(const TxnId& txn) const {
    const auto found = by_txn.find(txn);
    return found == by_txn.end() ? nullptr : found->second;
  }

  const SystemTableContext& context;
  const Activity& activity;
  const Rights rights;
  std::map<TxnId, const SessionRow*> by_txn;
};

// --- sessions ---

void add_stat_activity(const ActivityView& v, Rows* out) {
  const SessionRow hidden{.query = std::string(kHiddenQuery)};
  for (const SessionRow& s : v.activity.sessions) {
    const SessionRow& shown = v.sees(s.role) ? s : hidden;
    const DatabaseDescriptor* database = v.context.catalog->database(s.database);
    out->add({database != nullptr ? num(database->oid) : null(),
              text_or_null(s.database),
              num(s.pid),
              null(),
              num(s.role),
              text_or_null(s.user),
              text(s.application_name),
              text_or_null(shown.client_addr),
              null(),
              shown.client_port == 0 ? null() : num(shown.client_port),
              time_or_null(shown.backend_start),
              time_or_null(shown.xact_start),
              time_or_null(shown.query_start),
              time_or_null(shown.state_change),
              text_or_null(shown.wait_event_type),
              text_or_null(shown.wait_event),
              text_or_null(shown.state),
              null(),
              null(),
              count_or_null(shown.query_id),
              text(shown.query),
              text("client backend")});
  }
}

void add_stat_ssl(const ActivityView& v, Rows* out) {
  for (const SessionRow& s : v.activity.sessions) {
    if (!v.sees(s.role)) continue;
    const runtime::TlsDetails& t = s.tls;
    out->add({num(s.pid), flag(!t.version.empty()), text_or_null(t.version), text_or_null(t.cipher),
              count_or_null(t.bits), text_or_null(t.subject), numeric_or_null(t.serial),
              text_or_null(t.issuer)});
  }
}

void add_open_transactions(const ActivityView& v, Rows* out) {
  const int64_t now = v.context.eval->session->clock_micros();
  for (const SessionRow& s : v.activity.sessions) {
    if (s.xact_start == 0) continue;
    const Interval age{std::max<int64_t>(0, now - s.xact_start), 0, 0};
    out->add({s.txn ? text(s.txn.to_string()) : null(), counted(s.node_id), num(s.pid),
              text(s.state), v.query(s.role, s.query), age.to_datum(), num(s.xact_start),
              text(s.isolation), flag(s.has_writes), text_or_null(s.wait_event),
              number_array(oid::kInt4, s.blocked_by), text(s.user), text(s.database),
              text(s.application_name)});
  }
}

void add_verify_progress(const ActivityView& v, Rows* out) {
  for (const SessionRow& s : v.activity.sessions) {
    if (!s.verifying || !v.sees(s.role)) continue;
    const VerifyProgress& p = *s.verifying;
    out->add({num(s.pid), counted(s.node_id), text(s.user), text(s.database), text_or_null(p.table),
              text_or_null(p.phase), counted(p.tables_done), counted(p.tables_total),
              counted(p.rows_done), counted(p.rows_estimated), counted(p.findings),
              time_or_null(s.query_start)});
  }
}

// --- locks ---

void add_table_locks(const ActivityView& v, Rows* out) {
  for (const SessionRow& s : v.activity.sessions) {
    const DatabaseDescriptor* database = v.context.catalog->database(s.database);
    for (const TableLockRow& l : s.table_locks) {
      const auto mode = static_cast<TableMode>(l.mode);
      out->add({text("relation"), database != nullptr ? num(database->oid) : null(), num(l.table),
                null(), null(), null(), null(), null(), null(), null(),
                text(fmt::format("{}/{}", s.node_id, s.pid)), num(s.pid), text(mode_name(mode)),
                flag(l.waits_since == 0), flag(is_weak(mode) && l.waits_since == 0),
                time_or_null(l.waits_since)});
    }
  }
}

// A session whose claim is granted may still wait at the lock's gate (sql/services/advisory/gate.h).
void add_advisory_locks(const ActivityView& v, std::vector<AdvisoryLockRow> claims, Rows* out) {
  using Key = std::tuple<Oid, uint32_t, uint64_t, std::string, std::string_view>;
  std::map<Key, AdvisoryLockRow> at_gates;
  const auto key_of = [](const AdvisoryLockRow& l) {
    return Key(l.database, l.parts, l.key, l.session, l.mode);
  };
  for (const auto* list : {&v.activity.locks, &v.activity.waits}) {
    for (const RowLockRow& l : *list) {
      AdvisoryGateKey gate;
      const SessionRow* s = v.session(l.txn);
      if (s == nullptr || !gate.parse(l.key)) continue;
      const bool shared = !is_exclusive(static_cast<range::LockMode>(l.mode));
      const AdvisoryLockRow row{gate.database, gate.key,
                                gate.parts,    fmt::format("{}/{}", l.node_id, s->pid),
                                s->pid,        shared ? "ShareLock" : "ExclusiveLock",
                                !l.waiting,    l.since};
      at_gates[key_of(row)] = row;
    }
  }
  std::erase_if(claims, [&](const AdvisoryLockRow& l) { return at_gates.contains(key_of(l)); });
  for (auto& [key, row] : at_gates) claims.push_back(std::move(row));
  for (const AdvisoryLockRow& l : claims)
    out->add({text("advisory"), num(l.database), null(), null(), null(), null(), null(),
              num(static_cast<Oid>(l.key >> 32)), num(static_cast<Oid>(l.key)), num(l.parts),
              text(l.session), l.pid == 0 ? null() : num(l.pid), text(l.mode), flag(l.granted),
              flag(false), time_or_null(l.granted ? 0 : l.since)});
}

void add_row_locks(const ActivityView& v, Rows* out) {
  // PostgreSQL's modes of tuple locks, by range::LockMode.
  static constexpr std::string_view kModes[] = {"", "AccessShareLock", "RowShareLock",
                                                "ExclusiveLock", "AccessExclusiveLock"};
  const KeyText names(*v.context.catalog, v.context.database);
  const auto add = [&](const RowLockRow& l) {
    const TableDescriptor* table = names.descriptor_of(l.key);
    if (table == nullptr || l.mode >= std::size(kModes)) return;
    const SchemaDescriptor* schema = v.context.catalog->schema(table->schema);
    const SessionRow* s = v.session(l.txn);
    out->add({text("tuple"), schema != nullptr ? num(schema->database) : null(), num(table->oid),
              num(l.row_number >> 15), num(l.row_number & 0x7fff), null(), null(), null(), null(),
              null(), text(fmt::format("{}/{}", l.node_id, s != nullptr ? s->pid : 0)),
              s != nullptr ? num(s->pid) : null(), text(kModes[l.mode]), flag(!l.waiting),
              flag(false), time_or_null(l.since)});
  };
  for (const RowLockRow& l : v.activity.locks) add(l);
  std::set<std::pair<TxnId, BytesView>> listed;  // a wait comes once for each blocker
  for (const RowLockRow& l : v.activity.waits)
    if (listed.emplace(l.txn, l.key).second) add(l);
}

void add_contention(const ActivityView& v, const Activity& past, Rows* out) {
  std::map<TxnId, std::map<int64_t, const WriterRow*>> writers;
  for (const WriterRow& w : past.writers) writers[w.txn][w.began] = &w;
  // The pid and statement of one side of a wait.
  const auto side = [&](const TxnId& txn, const RowLockRow& l) -> std::pair<Datum, Datum> {
    const SessionRow* s = v.session(txn);
    const auto known = writers.find(txn);
    if (s != nullptr && (l.waiting || known == writers.end()))
      return {num(s->pid), v.query(s->role, s->query)};
    if (known == writers.end()) return {null(), null()};
    auto then = known->second.upper_bound(l.since);
    if (then != known->second.begin()) --then;
    return {num(then->second->pid), v.query(then->second->key.role, then->second->query)};
  };
  const CatalogPtr catalog = catalog_of_rights(v.context);
  const KeyText names(*catalog, v.context.database, v.rights);
  const bool sees_keys = v.rights.acts_as(kReadAllStatsRole);
  for (const RowLockRow& l : v.activity.waits) {
    const auto waiter = side(l.txn, l), holder = side(l.blocker, l);
    out->add({num(l.since), in_ms(l.micros), flag(l.waiting), counted(l.range_id),
              text_or_null(names.table_of(l.key)), sees_keys ? text(names.key(l.key)) : null(),
              text(range::lock_mode_name(static_cast<range::LockMode>(l.mode))),
              text(l.txn.to_string()), counted(l.node_id), waiter.first, waiter.second,
              text(l.blocker.to_string()), counted(l.blocker_node_id), holder.first,
              holder.second});
  }
}

// --- statements ---

double mean_micros(const StatementRow& s) {
  return s.calls == 0 ? 0 : static_cast<double>(s.total_micros) / static_cast<double>(s.calls);
}

void add_statement_totals(const ActivityView& v, Rows* out) {
  for (const StatementRow& s : v.activity.statements)
    out->add({v.query(s.key.role, s.query), counted(s.calls), in_ms(s.total_micros),
              real(std::round(mean_micros(s)) / 1000), in_ms(s.max_micros), counted(s.rows),
              counted(s.retries), counted(s.round_trips), counted(s.errors), v.user(s.key.role),
              v.database(s.key.database), v.query_id(s.key)});
}

void add_stat_statements(const ActivityView& v, Rows* out) {
  const Datum none = num(0), no_time = real(0), no_bytes = numeric_or_null("0");
  for (const StatementRow& s : v.activity.statements) {
    if (s.calls == 0) continue;
    const double mean = mean_micros(s);
    const double variance = std::max(0.0, s.squares() / static_cast<double>(s.calls) - mean * mean);
    Row row{num(s.key.role),   num(s.key.database),          flag(true),
            v.query_id(s.key), v.query(s.key.role, s.query), none};
    row.insert(row.end(), 5, no_time);  // planning
    row.insert(row.end(),
               {counted(s.calls), in_ms(s.total_micros), in_ms(s.min_micros), in_ms(s.max_micros),
                real(mean / 1000), real(std::sqrt(variance) / 1000), counted(s.rows)});
    row.insert(row.end(), 10, none);  // blocks
    row.insert(row.end(), 4, no_time);
    row.insert(row.end(), {none, none, no_bytes});  // WAL
    for (int jit = 0; jit < 4; ++jit) row.insert(row.end(), {none, no_time});
    out->add_row(std::move(row));
  }
}

void add_stat_statements_info(const ActivityView& v, Rows* out) {
  out->add({counted(v.activity.evictions), time_or_null(v.activity.reset_at)});
}

void add_slow_statements(const ActivityView& v, Rows* out) {
  for (const SlowStatementRow& s : v.activity.slow)
    out->add({num(s.began), counted(s.node_id), in_ms(s.micros), v.query(s.key.role, s.query),
              v.query(s.key.role, s.plan), counted(s.rows), counted(s.retries),
              counted(s.round_trips), text(s.sqlstate), num(s.pid), v.user(s.key.role),
              v.database(s.key.database), v.query_id(s.key), text_or_null(s.trace_id)});
}

// --- asking ---

template <bool ActivityRequest::* kPart, void (*kAdd)(const ActivityView&, Rows*)>
runtime::Task<Status> fill_from_activity(SystemTableContext context, Rows* out) {
  SessionLists* session = context.session;
  if (session == nullptr) co_return Status();
  ActivityRequest request;
  request.*kPart = true;
  CO_ASSIGN_OR_RETURN(const ActivityPtr activity, co_await session->whole_activity(request));
  kAdd(ActivityView(context, *activity), out);
  co_return Status();
}

runtime::Task<Status> fill_pg_locks(SystemTableContext context, Rows* out) {
  SessionLists* session = context.session;
  if (session == nullptr) co_return Status();
  auto locks = co_await session->advisory_locks();
  if (!locks.ok()) co_return locks.status();
  const ActivityRequest request{.sessions = true, .locks = true};
  CO_ASSIGN_OR_RETURN(const ActivityPtr activity, co_await session->whole_activity(request));
  const ActivityView view(context, *activity);
  add_advisory_locks(view, std::move(*locks), out);
  add_table_locks(view, out);
  add_row_locks(view, out);
  co_return Status();
}

runtime::Task<Status> fill_contention(SystemTableContext context, Rows* out) {
  SessionLists* session = context.session;
  if (session == nullptr) co_return Status();
  const ActivityRequest waits{.sessions = true, .past_waits = true};
  CO_ASSIGN_OR_RETURN(const ActivityPtr now, co_await session->whole_activity(waits));
  if (now->waits.empty()) co_return Status();
  std::set<TxnId> txns;
  for (const RowLockRow& l : now->waits) {
    txns.insert(l.txn);
    txns.insert(l.blocker);
  }
  ActivityRequest who;
  who.writers.assign(txns.begin(), txns.end());
  CO_ASSIGN_OR_RETURN(const ActivityPtr past, co_await session->whole_activity(who));
  add_contention(ActivityView(context, *now), *past, out);
  co_return Status();
}

constexpr SystemRelation kActivityTables[] = {
    {kQuorateSchema, 13930, "statements", 'v',
     "query text, calls int8, total_ms float8, mean_ms float8, max_ms float8, rows int8, "
     "retries int8, round_trips int8, errors int8, user_name text, database text, "
     "query_id int8",
     nullptr, fill_from_activity<&ActivityRequest::statements, add_statement_totals>},
    {kQuorateSchema, 13931, "slow_statements", 'v',
     "time timestamptz, node_id int8, duration_ms float8, query text, plan text, rows int8, "
     "retries int8, round_trips int8, sqlstate text, pid int4, user_name text, database text, "
     "query_id int8, trace_id text",
     nullptr, fill_from_activity<&ActivityRequest::slow, add_slow_statements>},
    {kQuorateSchema, 13932, "transactions", 'v',
     "id text, node_id int8, pid int4, state text, statement text, age interval, "
     "started_at timestamptz, isolation text, has_writes bool, wait_event text, "
     "blocked_by _int4, user_name text, database text, application_name text",
     nullptr, fill_from_activity<&ActivityRequest::sessions, add_open_transactions>},
    {kQuorateSchema, 13943, "verify_progress", 'v',
     "pid int4, node_id int8, user_name text, database text, table_name text, phase text, "
     "tables_done int8, tables_total int8, rows_done int8, rows_estimated int8, findings int8, "
     "started_at timestamptz",
     nullptr, fill_from_activity<&ActivityRequest::sessions, add_verify_progress>},
    {kQuorateSchema, 13933, "contention", 'v',
     "time timestamptz, duration_ms float8, waiting bool, range_id int8, table_name text, "
     "key text, mode text, waiter text, waiter_node_id int8, waiter_pid int4, "
     "waiter_statement text, holder text, holder_node_id int8, holder_pid int4, "
     "holder_statement text",
     nullptr, fill_contention},
    {kPgCatalog, 12014, "pg_locks", 'v',
     "locktype text, database oid, relation oid, page int4, tuple int2, virtualxid text, "
     "transactionid xid, classid oid, objid oid, objsubid int2, virtualtransaction text, "
     "pid int4, mode text, granted bool, fastpath bool, waitstart timestamptz",
     nullptr, fill_pg_locks},
    {kPgCatalog, 12038, "pg_stat_activity", 'v',
     "datid oid, datname name, pid int4, leader_pid int4, usesysid oid, usename name, "
     "application_name text, client_addr text, client_hostname text, client_port int4, "
     "backend_start timestamptz, xact_start timestamptz, query_start timestamptz, "
     "state_change timestamptz, wait_event_type text, wait_event text, state text, "
     "backend_xid xid, backend_xmin xid, query_id int8, query text, backend_type text",
     nullptr, fill_from_activity<&ActivityRequest::sessions, add_stat_activity>},
    {kPgCatalog, 12040, "pg_stat_ssl", 'v',
     "pid int4, ssl bool, version text, cipher text, bits int4, client_dn text, "
     "client_serial numeric, issuer_dn text",
     nullptr, fill_from_activity<&ActivityRequest::sessions, add_stat_ssl>},
    {kPgCatalog, 12090, "pg_stat_statements", 'v',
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
     "jit_emission_time float8",
     nullptr, fill_from_activity<&ActivityRequest::statements, add_stat_statements>},
    {kPgCatalog, 12091, "pg_stat_statements_info", 'v', "dealloc int8, stats_reset timestamptz",
     nullptr, fill_from_activity<&ActivityRequest::statements, add_stat_statements_info>},
};

}  // namespace

std::span<const SystemRelation> activity_tables() { return kActivityTables; }

}  // namespace quorate::sql::system
