#include "sql/session/session_functions.h"

#include <algorithm>
#include <bit>
#include <charconv>
#include <cmath>

#include "runtime/sync.h"
#include "sql/catalog/database_catalog.h"
#include "sql/catalog/temporary_schema.h"
#include "sql/services/txn_status.h"
#include "sql/session/session.h"
#include "values/functions/demo_functions.h"
#include "values/types/array.h"
#include "values/types/date_time.h"
#include "values/types/extended/type_ops.h"
#include "values/types/text_io.h"

namespace quorate::sql {
namespace {

// Makes the executor call await_missing(). A client sees it where an operator cannot wait.
Status missing() {
  return Status(StatusCode::kUnavailable, sqlstate::kFeatureNotSupported,
                "a function that waits is not supported yet in this part of a query")
      .with_hint("Call nextval(), setval(), pg_sleep() or txid_current() in a select list.");
}

Status read_only_call(std::string_view function) {
  return failed_precondition(
      "cannot execute " + std::string(function) + "() in a read-only transaction",
      sqlstate::kReadOnlySqlTransaction);
}

constexpr std::string_view kResetStatements = "pg_stat_statements_reset";

bool is_advisory(std::string_view function) { return function.find("_advisory_") != function.npos; }
bool is_consensus(std::string_view function) {
  return function == "quorate.raft_log" || function == "quorate.range_of";
}

}  // namespace

std::vector<std::string> SessionWorld::search_path() const {
  std::vector<std::string> path = settings_.typed().search_path;
  for (std::string& s : path)
    if (s == "$user") s = role_name(*present(), roles.current());
  std::erase_if(path, [this](const std::string& s) {
    const SchemaDescriptor* d = (catalog != nullptr ? catalog : present())->schema(database, s);
    return d != nullptr && !require(d->oid, privilege::kUsage).ok();
  });
  std::erase_if(path, [](const std::string& s) { return is_temporary_schema(s); });
  if (!temporary_schema.empty()) {
    const auto named = std::find(path.begin(), path.end(), kTemporaryAlias);
    path.insert(named != path.end() ? named : path.begin(), temporary_schema);
  }
  return path;
}

static CatalogFacts catalog_facts(const NodeServices& node, Oid role) {
  return {role, node.index_bytes, static_cast<int64_t>(node.started_micros) - kEpochMicros};
}

int64_t SessionWorld::clock_micros() {
  return static_cast<int64_t>(node_.client.env().clock->wall_micros()) - kEpochMicros;
}

uint64_t SessionWorld::random_u64() {
  uint64_t v = 0;
  node_.client.env().entropy(reinterpret_cast<char*>(&v), sizeof v);
  return v;
}

void SessionWorld::set_seed(double seed) { seeded_.emplace(std::bit_cast<uint64_t>(seed)); }

double SessionWorld::random_double() {
  return seeded_ ? seeded_->uniform() : node_.client.env().random->uniform();
}

std::vector<std::string> SessionWorld::current_schemas(bool implicit) {
  std::vector<std::string> out;
  std::vector<std::string> path = search_path();
  bool named = std::find(path.begin(), path.end(), "pg_catalog") != path.end();
  if (!temporary_schema.empty() &&
      std::find(path.begin(), path.end(), kTemporaryAlias) == path.end()) {
    if (implicit) out.push_back(temporary_schema);
    path.erase(path.begin());
  }
  if (implicit && !named) out.push_back("pg_catalog");
  for (const std::string& s : path) {
    bool known =
        is_system_schema(s) || (catalog != nullptr && catalog->schema(database, s) != nullptr);
    if (known && std::find(out.begin(), out.end(), s) == out.end()) out.push_back(s);
  }
  return out;
}

// --- sequences ---

Result<SequencePtr> SessionWorld::sequence(Oid oid) const {
  SequencePtr s = catalog != nullptr ? DatabaseCatalog(*catalog, database).sequence(oid) : nullptr;
  if (s != nullptr) return s;
  TablePtr t = catalog != nullptr ? DatabaseCatalog(*catalog, database).table(oid) : nullptr;
  if (t != nullptr)
    return Status(StatusCode::kInvalidArgument, sqlstate::kWrongObjectType,
                  "\"" + t->name + "\" is not a sequence");
  return not_found("could not open relation with OID " + std::to_string(oid),
                   sqlstate::kUndefinedTable);
}

void SessionWorld::note(Oid sequence, int64_t value) { current_[sequence] = value; }

Result<int64_t> SessionWorld::nextval(Oid oid) {
  RETURN_IF_ERROR(require(oid, privilege::kUsage | privilege::kUpdate));
  return next_value(oid);
}

Result<int64_t> SessionWorld::next_value(Oid oid) {
  ASSIGN_OR_RETURN(SequencePtr s, sequence(oid));
  if (is_read_only() && !is_temporary_schema(*catalog, s->schema)) return read_only_call("nextval");
  std::optional<int64_t> v;
  if (wanted_ && wanted_->done && !wanted_->set && wanted_->sequence->oid == oid) {
    v = wanted_->value;
    wanted_.reset();
  } else if (SequenceState* const own = own_sequence(oid)) {
    int64_t one = 1;
    ASSIGN_OR_RETURN(v, advance_sequence(*s, own, &one));
  } else {
    v = node_.sequences.next(*s, catalog->version());
  }
  if (!v) {
    wanted_ = Wanted{.sequence = s};
    return missing();
  }
  note(oid, *v);
  last_ = {oid, *v};
  return *v;
}

Result<int64_t> SessionWorld::currval(Oid oid) {
  ASSIGN_OR_RETURN(SequencePtr s, sequence(oid));
  RETURN_IF_ERROR(require(oid, privilege::kUsage | privilege::kSelect));
  auto it = current_.find(oid);
  if (it == current_.end())
    return failed_precondition("currval of sequence \"" + s->name +
                               "\" is not yet defined in this session");
  return it->second;
}

Result<int64_t> SessionWorld::lastval() {
  if (!last_ || !sequence(last_->first).ok())
    return failed_precondition("lastval is not yet defined in this session");
  RETURN_IF_ERROR(require(last_->first, privilege::kUsage | privilege::kSelect));
  // As in PostgreSQL: currval's value, where setval has changed it since.
  auto it = current_.find(last_->first);
  return it != current_.end() ? it->second : last_->second;
}

Result<int64_t> SessionWorld::setval(Oid oid, int64_t value, bool is_called) {
  if (wanted_ && wanted_->done && wanted_->set && wanted_->sequence->oid == oid &&
      wanted_->value == value && wanted_->is_called == is_called) {
    wanted_.reset();
    if (is_called) note(oid, value);
    return value;
  }
  ASSIGN_OR_RETURN(SequencePtr s, sequence(oid));
  RETURN_IF_ERROR(require(oid, privilege::kUpdate));
  if (is_read_only() && !is_temporary_schema(*catalog, s->schema)) return read_only_call("setval");
  if (SequenceState* const own = own_sequence(oid)) {
    RETURN_IF_ERROR(check_sequence_bounds(*s, value));
    *own = {.last_value = value, .is_called = is_called};
    if (is_called) note(oid, value);
    return value;
  }
  wanted_ = Wanted{.sequence = s, .set = true, .is_called = is_called, .value = value};
  return missing();
}

runtime::Task<Result<SequenceState>> SessionWorld::sequence_state(SequencePtr s) {
  if (const SequenceState* const own = own_sequence(s->oid)) co_return *own;
  co_return co_await node_.sequences.state(s, cancel);
}

// pg_sequence_last_value() and quorate.sequence_state().
runtime::Task<Result<Datum>> SessionWorld::sequence_call(AwaitedCalls::Call call) {
  CO_ASSIGN_OR_RETURN(const SequencePtr s, sequence(static_cast<Oid>(call.args[0])));
  const bool by_function = call.function == "pg_sequence_last_value";
  CO_RETURN_IF_ERROR(require(s->oid, privilege::kSelect | (by_function ? privilege::kUsage : 0)));
  CO_ASSIGN_OR_RETURN(const SequenceState state, co_await sequence_state(s));
  const Datum last = Datum::of_int(state.last_value);
  if (by_function) co_return state.is_called ? last : Datum::null();
  std::vector<Datum> fields{last, Datum::of_int(state.is_called)};
  co_return Array::of(oid::kInt8, std::move(fields)).to_datum();
}

runtime::Task<Result<int64_t>> SessionWorld::settle_sequence(SequencePtr s) {
  if (own_sequence(s->oid) == nullptr)
    (void)co_await node_.sequences.give_back(s);  // a failure leaves a gap
  CO_ASSIGN_OR_RETURN(const SequenceState state, co_await sequence_state(s));
  co_return state.last_value;
}

Status SessionWorld::transfer_lease(int64_t range, int64_t node) {
  if (!rights().superuser()) return denied("permission denied for function transfer_lease");
  if (!node_.transfer_lease) return unimplemented("quorate.transfer_lease() on this server");
  if (range <= 0 || node <= 0) return invalid_argument("range and node IDs must be positive");
  if (lease_move_ && lease_move_->done && lease_move_->range == range &&
      lease_move_->node == node) {
    lease_move_.reset();
    return Status();
  }
  lease_move_ = LeaseMove{.range = range, .node = node};
  return missing();
}

Status SessionWorld::sleep(double seconds) {
  if (sleeps_seen_++ < slept_) return Status();
  sleep_wanted_ = seconds;
  return missing();
}

// --- numbers of transactions, other sessions ---

const SessionWorld::Number* SessionWorld::own_number() const {
  const bool open = txn != nullptr && *txn != nullptr;
  return open && number_ && number_->owner == (*txn)->id() ? &*number_ : nullptr;
}

Result<Datum> SessionWorld::txn_number() {
  if (const Number* n = own_number()) return Datum::of_int(static_cast<int64_t>(n->xid));
  number_wanted_ = true;
  return missing();
}

Result<Datum> SessionWorld::txn_status_of(uint64_t xid) {
  if (const Number* n = own_number(); n != nullptr && n->xid == xid)
    return Datum::of_bytes("in progress");
  if (status_wanted_ && status_wanted_->found && status_wanted_->xid == xid) {
    const std::string status = *status_wanted_->found;
    status_wanted_.reset();
    return status.empty() ? Datum::null() : Datum::of_bytes(status).own();
  }
  status_wanted_ = StatusWanted{.xid = xid};
  return missing();
}

Status SessionWorld::record_commit() {
  const Number* n = own_number();
  return n == nullptr ? Status() : sql::record_commit(txn->get(), n->xid);
}

Result<Datum> SessionWorld::stop_backend(int64_t other, bool terminates) {
  const std::optional<SessionDirectory::Entry> listed = node_.directory.find(other);
  if (!listed) return stop_remote_backend(other, terminates);
  RETURN_IF_ERROR(may_signal(listed->role, terminates));
  for (Session* s : node_.sessions) {
    if (s->activity().pid != other) continue;
    if (terminates) return Datum::of_bool(s->terminate());
    s->cancel(cancelled());
    return Datum::of_bool(true);
  }
  node_.stop_elsewhere(listed->pid, terminates);
  return Datum::of_bool(true);
}

// PostgreSQL's answer to who gives back an advisory lock that it doesn't hold.
Datum SessionWorld::not_locked(std::string_view mode) {
  constexpr size_t kWarningsMax = 1000;  // of a statement
  if (warnings.size() >= kWarningsMax) return Datum::of_bool(false);
  warnings.push_back(Status(StatusCode::kFailedPrecondition, sqlstate::kWarning,
                            "you don't own a lock of type " + std::string(mode)));
  return Datum::of_bool(false);
}

runtime::Task<Status> SessionWorld::await_missing() {
  sleeps_seen_ = 0;
  if (const std::optional<AwaitedCalls::Call> call = awaited_.take_wanted()) {
    auto work = is_advisory(call->function)          ? advisory_call(*call)
                : is_demo_function(call->function)   ? demo_call(*call)
                : is_consensus(call->function)       ? consensus_call(*call)
                : call->function == kResetStatements ? reset_statements(*call)
                                                     : sequence_call(*call);
    CO_ASSIGN_OR_RETURN(Datum result, co_await work);
    awaited_.record(*call, std::move(result));
    co_return Status();
  }
  if (std::exchange(activity_wanted_, false)) {
    const ActivityRequest request{.sessions = true};
    co_await activity(request);
    co_return Status();
  }
  if (number_wanted_) {
    number_wanted_ = false;
    if (txn == nullptr || *txn == nullptr) co_return internal_error("no transaction is open");
    Result<uint64_t> xid = co_await take_txn_number(&node_.client, txn->get());
    if (!xid.ok()) co_return xid.status();
    number_ = Number{(*txn)->id(), *xid};
    co_return Status();
  }
  if (status_wanted_ && !status_wanted_->found) {
    const uint64_t xid = status_wanted_->xid;
    Result<std::string> found = co_await txn_status(&node_.client, xid);
    if (!found.ok()) co_return found.status();
    status_wanted_ = StatusWanted{.xid = xid, .found = *found};
    co_return Status();
  }
  if (sleep_wanted_) {
    constexpr double kLongest = 86400.0 * 365;
    const double seconds =
        std::isnan(*sleep_wanted_) ? 0 : std::clamp(*sleep_wanted_, 0.0, kLongest);
    sleep_wanted_.reset();
    ++slept_;
    seen_activity.reset();
    const WaitScope wait(waiting, wait_event::kSleep);
    const auto nanos = std::chrono::nanoseconds(static_cast<int64_t>(seconds * 1e9));
    co_return co_await runtime::sleep_for(*node_.client.env().executor, nanos, cancel);
  }
  if (lease_move_ && !lease_move_->done) {
    const LeaseMove move = *lease_move_;
    lease_move_.reset();
    CO_RETURN_IF_ERROR(co_await node_.transfer_lease(static_cast<uint64_t>(move.range),
                                                     static_cast<uint64_t>(move.node)));
    lease_move_ = move;
    lease_move_->done = true;
    co_return Status();
  }
  if (!wanted_) co_return internal_error("nothing is missing");
  Wanted w = *wanted_;
  wanted_.reset();
  if (w.set) {
    CO_RETURN_IF_ERROR(co_await node_.sequences.set(w.sequence, w.value, w.is_called));
  } else {
    const uint64_t version = present()->version();
    CO_ASSIGN_OR_RETURN(w.value, co_await node_.sequences.take(w.sequence, version));
  }
  w.done = true;
  wanted_ = std::move(w);
  co_return Status();
}

// --- settings ---

Result<std::string> SessionWorld::setting(std::string_view name) {
  Result<Settings::Shown> shown = settings_.show(name);
  if (!shown.ok()) {
    return shown.status();
  }
  return shown->value;
}

Result<std::string> SessionWorld::set_setting(std::string_view name, std::string_view value,
                                              bool local) {
  const bool was_read_only = is_read_only();
  RETURN_IF_ERROR(settings_.set(name, value, local));
  ASSIGN_OR_RETURN(Settings::Shown shown, settings_.show(name));
  if (shown.name == "transaction_read_only") {
    if (was_read_only && shown.value != "on")
      return failed_precondition("transaction read-write mode must be set before any query",
                                 sqlstate::kActiveSqlTransaction);
    modes->read_only = shown.value == "on";
  }
  if (shown.name == "default_transaction_read_only") modes->read_only = was_read_only;
  return std::move(shown.value);
}

std::vector<SettingRow> SessionWorld::all_settings() {
  static constexpr std::string_view kTypes[] = {"bool", "integer", "real", "enum", "string"};
  static constexpr std::string_view kUnits[] = {"", "ms", "s", "kB", "8kB"};
  static constexpr std::string_view kContexts[] = {"user", "postmaster", "internal"};
  std::vector<SettingRow> out;
  for (const SettingInfo& i : sql::all_settings()) {
    SettingRow r;
    r.name = i.name;
    r.value = settings_.find(i.name).value_or(std::string(i.initial));
    r.unit = kUnits[static_cast<size_t>(i.unit)];
    r.description = i.description;
    r.context = kContexts[static_cast<size_t>(i.context)];
    if (r.context == "user" && is_superuser_setting(i.name)) r.context = "superuser";
    r.type = kTypes[static_cast<size_t>(i.kind)];
    r.boot_value = r.reset_value = i.initial;
    out.push_back(std::move(r));
  }
  return out;
}

// --- names ---

CatalogReader SessionWorld::reader() const {
  return CatalogReader(catalog, database, search_path(), catalog_facts(node_, roles.current()));
}

Result<Oid> SessionWorld::resolve(Oid type, std::string_view name) const {
  if (catalog != nullptr) return reader().resolve(type, name);
  // Bind reads its parameters before the statement has taken a catalog.
  return CatalogReader(present(), database, search_path(), catalog_facts(node_, roles.current()))
      .resolve(type, name);
}

std::string SessionWorld::name_of(Oid type, Oid object) const {
  return catalog == nullptr ? std::string() : reader().name_of(type, object);
}

Result<Datum> SessionWorld::catalog_function(Oid oid, std::string_view name,
                                             std::span<const Datum> args) {
  switch (oid) {  // pg_proc's
    case 2943:    // txid_current
    case 5059:    // pg_current_xact_id
      return txn_number();
    case 3809:  // pg_export_snapshot
      return export_snapshot();
    case 5066:  // pg_xact_status
      return txn_status_of(static_cast<uint64_t>(args[0].as_int()));
    case 2171:  // pg_cancel_backend
      return stop_backend(args[0].as_int(), false);
    case 2096:  // pg_terminate_backend
      return stop_backend(args[0].as_int(), true);
    case 2561:  // pg_blocking_pids
      return blocking_pids(args[0].as_int());
    case 13790:
      return awaited_.call(kResetStatements, args);
    case 4032:   // pg_sequence_last_value
    case 13961:  // quorate.sequence_state
      return awaited_.call(name, args);
    case 13855:  // quorate.raft_log
    case 13856:  // quorate.range_of
      return consensus_function(name, args);
    case 3035:  // pg_listening_channels
    case 3036:  // pg_notify
    case 3296:  // pg_notification_queue_usage
      return channel_function(name, args);
    case 2196: {  // inet_client_addr
      std::string host = client_addr;
      std::erase_if(host, [](char c) { return c == '[' || c == ']'; });
      const Result<Datum> address = input_text(Type{oid::kInet}, host, IoContext());
      return address.ok() ? *address : Datum::null();
    }
    case 1574: {  // nextval, as the default of an identity column
      ASSIGN_OR_RETURN(const int64_t value, next_value(static_cast<Oid>(args[0].as_int())));
      return Datum::of_int(value);
    }
    case 2621:  // pg_reload_conf
      if (!rights().superuser()) return denied("permission denied for function pg_reload_conf");
      if (node_.auth.reload) RETURN_IF_ERROR(node_.auth.reload());
      return Datum::of_bool(true);
    case 3163:  // pg_trigger_depth
      return Datum::of_int(routines->trigger_depth());
    case 2197:  // inet_client_port
      return client_port == 0 ? Datum::null() : Datum::of_int(client_port);
    default:
      break;
  }
  if (is_advisory(name)) return awaited_.call(name, args);
  if (is_demo_function(name)) return demo_function(name, args);
  if (catalog == nullptr) return internal_error("catalog lookup outside a transaction");
  return reader().call(oid, name, args);
}

}  // namespace quorate::sql
