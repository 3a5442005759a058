// The functions on replication origins, and pg_logical_emit_message().
//
// A session that uses an origin holds an advisory lock outside all databases, so one session in the
// cluster can use it at a time.
#include <fmt/format.h>

#include "sql/catalog/change_record.h"
#include "sql/context/change_recorder.h"
#include "sql/jobs/job_table.h"
#include "sql/services/advisory/session_part.h"
#include "sql/services/functions.h"
#include "sql/system/replication_origins.h"
#include "values/functions/row_list.h"
#include "values/types/type_ops.h"

namespace quorate::sql {

using runtime::Task;

namespace {

using OriginCall = Task<Result<Datum>>;

// A session that has just ended may still be releasing its lock.
constexpr int64_t kOriginLockPatienceMs = 500;
constexpr uint64_t kOriginClass = 6000;

advisory::LockName origin_lock_name(uint32_t id) { return {0, 2, kOriginClass << 32 | id}; }

Status no_origin_configured() { return failed_precondition("no replication origin is configured"); }

Datum progress_or_null(const OriginProgress& progress) {
  return progress.remote != 0 ? lsn_value(progress.remote) : Datum::null();
}

// From here on the transaction reads origins itself, so that it sees what it has written.
Result<OriginRows> origins_to_change(SessionContext& session) {
  if (session.transaction.is_read_only())
    return failed_precondition("cannot change replication origins in a read-only transaction",
                               sqlstate::kReadOnlySqlTransaction);
  session.transaction.changes_origins = true;
  return OriginRows(session.transaction.txn.get());
}

// Lets reads see what the running statement has written so far.
class OwnOriginWrites {
 public:
  explicit OwnOriginWrites(txn::Transaction* txn) : txn_(txn) { txn_->suspend_statement(true); }
  ~OwnOriginWrites() { txn_->resume_statement(); }
  OwnOriginWrites(const OwnOriginWrites&) = delete;

 private:
  txn::Transaction* txn_;
};

Task<Result<ReplicationOrigin>> origin_named(SessionServices* services, std::string name) {
  const std::shared_ptr<txn::Transaction> txn = services->state_reader();
  const OwnOriginWrites own(txn.get());
  const CatalogPtr catalog = services->session.present();
  co_return co_await find_origin(txn.get(), catalog, name);
}

Task<Result<ReplicationOrigin>> existing_origin(SessionServices* services, std::string name) {
  CO_ASSIGN_OR_RETURN(ReplicationOrigin origin, co_await origin_named(services, name));
  if (origin.id != 0) co_return std::move(origin);
  co_return not_found("replication origin \"" + name + "\" does not exist",
                      sqlstate::kUndefinedObject);
}

// Finds a user's origin and takes its lock. 55006 if a session has it, even this one.
Task<Result<uint32_t>> acquire_origin(SessionServices* services, std::string name) {
  CO_ASSIGN_OR_RETURN(const ReplicationOrigin origin, co_await existing_origin(services, name));
  if (origin.is_of_subscription()) {
    co_return unimplemented("using or changing the replication origin of a subscription")
        .with_hint("To pass over a transaction, use ALTER SUBSCRIPTION ... SKIP.");
  }
  const advisory::LockName lock = origin_lock_name(origin.id);
  if (services->session.state.origin.id != origin.id) {
    CO_ASSIGN_OR_RETURN(const bool granted,
                        co_await advisory::lock_within(services, lock, kOriginLockPatienceMs));
    if (granted) co_return origin.id;
  }
  CO_ASSIGN_OR_RETURN(const auto locks, co_await advisory::list_locks(services));
  const auto holder = std::ranges::find_if(locks, [&](const AdvisoryLockRow& row) {
    return row.granted && row.database == lock.database && row.key == lock.key;
  });
  co_return failed_precondition(
      fmt::format("replication origin with ID {} is already active for PID {}", origin.id,
                  holder != locks.end() ? holder->pid : 0),
      sqlstate::kObjectInUse);
}

OriginCall release_origin(SessionServices* services, uint32_t id, Status outcome) {
  services->locks.unlock({origin_lock_name(id)});
  co_await services->locks.await_releases(services->session.cancel);
  CO_RETURN_IF_ERROR(outcome);
  co_return void_value();
}

OriginCall create_origin(SessionServices* services, std::string name, Datum) {
  if (name.starts_with("pg_")) {
    co_return invalid_argument("replication origin name \"" + name + "\" is reserved",
                               sqlstate::kReservedName)
        .with_detail("Origin names starting with \"pg_\" are reserved.");
  }
  CO_ASSIGN_OR_RETURN(const OriginRows rows, origins_to_change(services->session));
  const OwnOriginWrites own(services->session.transaction.txn.get());
  CO_ASSIGN_OR_RETURN(const uint32_t id, co_await rows.create(name));
  co_return Datum::of_int(id);
}

OriginCall drop_origin(SessionServices* services, std::string name, Datum) {
  CO_ASSIGN_OR_RETURN(const OriginRows rows, origins_to_change(services->session));
  CO_ASSIGN_OR_RETURN(const uint32_t id, co_await acquire_origin(services, name));
  const Result<uint32_t> locked = co_await rows.find(name, txn::LockMode::kExclusive);
  const Status removed = locked.ok() ? rows.remove(name, id) : locked.status();
  co_return co_await release_origin(services, id, removed);
}

OriginCall origin_oid(SessionServices* services, std::string name, Datum) {
  CO_ASSIGN_OR_RETURN(const ReplicationOrigin origin, co_await origin_named(services, name));
  co_return origin.id != 0 ? Datum::of_int(origin.id) : Datum::null();
}

OriginCall origin_progress(SessionServices* services, std::string name, Datum) {
  CO_ASSIGN_OR_RETURN(const ReplicationOrigin origin, co_await existing_origin(services, name));
  co_return progress_or_null(origin.progress);
}

Task<Status> store_origin_progress(uint32_t id, uint64_t lsn, txn::Transaction* txn) {
  co_return OriginRows(txn).set_progress(id, lsn);
}

// No rollback undoes it, unless the transaction has created or dropped an origin.
OriginCall advance_origin(SessionServices* services, std::string name, Datum lsn) {
  SessionContext& session = services->session;
  CO_ASSIGN_OR_RETURN(const uint32_t id, co_await acquire_origin(services, name));
  const TransactionBody body = std::bind_front(store_origin_progress, id, lsn_number(lsn));
  Task<Status> storing = session.transaction.changes_origins
                             ? body(session.transaction.txn.get())
                             : in_transaction(&session.node.client, &body, session.cancel);
  const Status stored = co_await storing;
  co_return co_await release_origin(services, id, stored);
}

OriginCall set_up_origin(SessionServices* services, std::string name, Datum) {
  SessionOrigin& own = services->session.state.origin;
  if (!own.name.empty())
    co_return failed_precondition("cannot setup replication origin when one is already setup");
  CO_ASSIGN_OR_RETURN(own.id, co_await acquire_origin(services, name));
  own.name = name;
  co_return void_value();
}

OriginCall reset_origin(SessionServices* services, std::string, Datum) {
  SessionOrigin& own = services->session.state.origin;
  if (own.id == 0) co_return no_origin_configured();
  ++services->session.statement.irreversible_calls;
  const uint32_t id = std::exchange(own, {}).id;
  const Status done;
  co_return co_await release_origin(services, id, done);
}

OriginCall own_origin_progress(SessionServices* services, std::string, Datum flush) {
  const std::string name = services->session.state.origin.name;
  if (name.empty()) co_return no_origin_configured();
  co_return co_await origin_progress(services, name, flush);
}

OriginCall origin_is_set_up(SessionServices* services, std::string, Datum) {
  co_return Datum::of_bool(!services->session.state.origin.name.empty());
}

Status require_origin_rights(const SessionContext& session) {
  if (session.rights().superuser()) return Status();
  return denied("must be superuser to query or manipulate replication origins");
}

// `kNamed`: its first argument is the name of an origin.
template <auto kCall, bool kNamed>
Result<Datum> origin_function(SessionServices& services, Args args) {
  RETURN_IF_ERROR(require_origin_rights(services.session));
  std::string name(kNamed ? args[0].as_bytes() : BytesView());
  Datum other = args.size() > (kNamed ? 1 : 0) ? args.back().own() : Datum::null();
  return services.session.await(kCall(&services, std::move(name), std::move(other)));
}

// With no arguments it resets them.
Result<Datum> set_origin_commit(SessionServices& services, Args args) {
  RETURN_IF_ERROR(require_origin_rights(services.session));
  SessionOrigin& own = services.session.state.origin;
  if (!args.empty() && own.name.empty()) return no_origin_configured();
  own.lsn = args.empty() ? 0 : lsn_number(args[0]);
  own.committed = args.empty() ? 0 : args[1].as_int();
  return void_value();
}

// The rows of pg_replication_origin_status, encoded.
OriginCall read_origin_statuses(SessionServices* services) {
  const std::shared_ptr<txn::Transaction> txn = services->state_reader();
  const CatalogPtr catalog = services->session.present();
  CO_ASSIGN_OR_RETURN(std::vector<ReplicationOrigin> all,
                      co_await list_origins(txn.get(), catalog));
  std::erase_if(all, [](const ReplicationOrigin& o) { return o.progress.local == 0; });
  co_return Datum::of_bytes(encode(all)).own();
}

RowsResult show_origin_statuses(SessionServices& services, Args) {
  RETURN_IF_ERROR(require_origin_rights(services.session));
  ASSIGN_OR_RETURN(const Datum encoded, services.session.await(read_origin_statuses(&services)));
  std::vector<ReplicationOrigin> all;
  RETURN_IF_ERROR(decode(encoded.as_bytes(), all));
  std::vector<Datum> values;
  for (const ReplicationOrigin& o : all)
    values.insert(values.end(), {Datum::of_int(o.id), Datum::of_bytes(o.name).own(),
                                 lsn_value(o.progress.remote), lsn_value(o.progress.local)});
  return std::unique_ptr<RowGenerator>(std::make_unique<RowList>(std::move(values), 4));
}

OriginCall emitted_message_lsn(Task<Result<uint64_t>> emitting) {
  CO_ASSIGN_OR_RETURN(const uint64_t lsn, co_await emitting);
  co_return lsn_value(lsn);
}

Result<Datum> emit_logical_message(SessionServices& services, Args args) {
  SessionContext& session = services.session;
  return session.await(emitted_message_lsn(record_message(
      &session, args[0].as_bool(), Bytes(args[1].as_bytes()), Bytes(args[2].as_bytes()))));
}

constexpr OutColumn kOriginStatusColumns[] = {{"local_id", oid::kOid},
                                              {"external_id", oid::kText},
                                              {"remote_lsn", oid::kPgLsn},
                                              {"local_lsn", oid::kPgLsn}};

constexpr FunctionInfo kOriginFunctions[] = {
    waiting_function<emit_logical_message>(3577, "pg_logical_emit_message", oid::kPgLsn,
                                           {oid::kBool, oid::kText, oid::kText}),
    waiting_function<emit_logical_message>(3578, "pg_logical_emit_message", oid::kPgLsn,
                                           {oid::kBool, oid::kText, oid::kBytea}),
    waiting_function<origin_function<create_origin, true>>(6003, "pg_replication_origin_create",
                                                           oid::kOid, {oid::kText}),
    waiting_function<origin_function<drop_origin, true>>(6004, "pg_replication_origin_drop",
                                                         oid::kVoid, {oid::kText}),
    waiting_function<origin_function<origin_oid, true>>(6005, "pg_replication_origin_oid",
                                                        oid::kOid, {oid::kText},
                                                        {.volatility = Volatility::kStable}),
    waiting_function<origin_function<set_up_origin, true>>(
        6006, "pg_replication_origin_session_setup", oid::kVoid, {oid::kText}),
    waiting_function<origin_function<reset_origin, false>>(
        6007, "pg_replication_origin_session_reset", oid::kVoid, {}),
    waiting_function<origin_function<origin_is_set_up, false>>(
        6008, "pg_replication_origin_session_is_setup", oid::kBool, {}),
    waiting_function<origin_function<own_origin_progress, false>>(
        6009, "pg_replication_origin_session_progress", oid::kPgLsn, {oid::kBool}),
    session_function<set_origin_commit>(6010, "pg_replication_origin_xact_setup", oid::kVoid,
                                        {oid::kPgLsn, oid::kTimestamptz}),
    session_function<set_origin_commit>(6011, "pg_replication_origin_xact_reset", oid::kVoid, {}),
    waiting_function<origin_function<advance_origin, true>>(6012, "pg_replication_origin_advance",
                                                            oid::kVoid, {oid::kText, oid::kPgLsn}),
    waiting_function<origin_function<origin_progress, true>>(6013, "pg_replication_origin_progress",
                                                             oid::kPgLsn, {oid::kText, oid::kBool}),
    waiting_function<show_origin_statuses>(6014, "pg_show_replication_origin_status", oid::kRecord,
                                           {}, {.strict = false, .columns = kOriginStatusColumns}),
};

}  // namespace

std::span<const FunctionInfo> origin_functions() { return kOriginFunctions; }

}  // namespace quorate::sql
