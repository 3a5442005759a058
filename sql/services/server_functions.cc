// Functions on the server and the connection.
#include <algorithm>
#include <cmath>

#include "runtime/sync.h"
#include "sql/services/functions.h"
#include "values/functions/row_list.h"
#include "values/types/text_io.h"
#include "values/types/time/interval.h"
#include "values/types/type_ops.h"

namespace quorate::sql {

using runtime::Task;

namespace {

Task<Result<Datum>> sleep_seconds(SessionContext* session, double wanted) {
  constexpr double kLongest = 86400.0 * 365;
  const double seconds = std::isnan(wanted) ? 0 : std::clamp(wanted, 0.0, kLongest);
  session->statement.seen_activity.reset();
  const WaitScope wait(session->statement.waiting, wait_event::kSleep);
  const auto nanos = std::chrono::nanoseconds(static_cast<int64_t>(seconds * 1e9));
  CO_RETURN_IF_ERROR(
      co_await runtime::sleep_for(*session->node.client.env().executor, nanos, session->cancel));
  co_return void_value();
}

Result<Datum> pg_sleep(SessionServices& services, Args args) {
  return services.session.await(sleep_seconds(&services.session, args[0].as_double()));
}

Result<Datum> pg_sleep_for(SessionServices& services, Args args) {
  const double seconds = static_cast<double>(Interval::from_datum(args[0]).length()) / 1e6;
  return services.session.await(sleep_seconds(&services.session, seconds));
}

Result<Datum> pg_sleep_until(SessionServices& services, Args args) {
  const double micros =
      static_cast<double>(args[0].as_int()) - static_cast<double>(services.clock_micros());
  return services.session.await(sleep_seconds(&services.session, micros / 1e6));
}

Task<Result<Datum>> move_lease(SessionContext* session, uint64_t range, uint64_t to) {
  ClusterInfo* cluster = session->node.server->cluster();
  CO_RETURN_IF_ERROR(co_await cluster->transfer_lease(range, to, session->cancel));
  co_return Datum::of_bool(true);
}

Result<Datum> transfer_lease(SessionServices& services, Args args) {
  const int64_t range = args[0].as_int(), to = args[1].as_int();
  if (!services.session.rights().superuser())
    return denied("permission denied for function transfer_lease");
  if (services.node.server->cluster() == nullptr)
    return unimplemented("quorate.transfer_lease() on this server");
  if (range <= 0 || to <= 0) return invalid_argument("range and node IDs must be positive");
  return services.session.await(
      move_lease(&services.session, static_cast<uint64_t>(range), static_cast<uint64_t>(to)));
}

Task<Result<Datum>> await_replica_move(SessionContext* session, uint64_t range, uint64_t from,
                                       uint64_t to) {
  ClusterInfo* cluster = session->node.server->cluster();
  CO_RETURN_IF_ERROR(co_await cluster->move_replica(range, from, to, session->cancel));
  co_return Datum::of_bool(true);
}

Result<Datum> move_replica(SessionServices& services, Args args) {
  if (!services.session.rights().superuser())
    return denied("permission denied for function move_replica");
  if (services.node.server->cluster() == nullptr)
    return unimplemented("quorate.move_replica() on this server");
  if (std::ranges::any_of(args, [](const Datum& id) { return id.as_int() <= 0; }))
    return invalid_argument("range and node IDs must be positive");
  const auto id = [&](size_t i) { return static_cast<uint64_t>(args[i].as_int()); };
  return services.session.await(await_replica_move(&services.session, id(0), id(1), id(2)));
}

Datum host_address(std::string host) {
  std::erase_if(host, [](char c) { return c == '[' || c == ']'; });
  const Result<Datum> address = input_text(Type{oid::kInet}, host, IoContext());
  return address.ok() ? *address : Datum::null();
}

Result<Datum> client_address(SessionServices& services, Args) {
  return host_address(services.session.state.about.client_addr);
}

Result<Datum> client_port(SessionServices& services, Args) {
  const int32_t port = services.session.state.about.client_port;
  return port == 0 ? Datum::null() : Datum::of_int(port);
}

Result<Datum> server_address(SessionServices& services, Args) {
  return host_address(*services.session.settings.find("listen_addresses"));
}

Result<Datum> server_port(SessionServices& services, Args) {
  return input_text(Type{oid::kInt4}, *services.session.settings.find("port"), IoContext());
}

// No node is a standby, and the log goes to standard error.
Result<Datum> not_applicable(SessionServices&, Args) { return Datum::null(); }

// Monitors sum the sizes of WAL segments and count those not yet archived. There are none.
RowsResult wal_files(SessionServices&, Args) {
  return std::unique_ptr<RowGenerator>(std::make_unique<NoRows>());
}
constexpr OutColumn kWalFileColumns[] = {
    {"name", oid::kText}, {"size", oid::kInt8}, {"modification", oid::kTimestamptz}};

Result<Datum> not_recovering(SessionServices&, Args) {
  return failed_precondition("recovery is not in progress", SqlState("55000"))
      .with_hint("Recovery control functions can only be executed during recovery.");
}

Result<Datum> current_query(SessionServices& services, Args) {
  const std::string_view text = services.session.client_text;
  return text.empty() ? Datum::null() : Datum::of_bytes(text);
}

Result<Datum> trigger_depth(SessionServices& services, Args) {
  return Datum::of_int(services.routines->trigger_depth());
}

constexpr FunctionInfo kServerFunctions[] = {
    waiting_function<pg_sleep>(2626, "pg_sleep", oid::kVoid, {oid::kFloat8}),
    waiting_function<pg_sleep_for>(3935, "pg_sleep_for", oid::kVoid, {oid::kInterval}),
    waiting_function<pg_sleep_until>(3936, "pg_sleep_until", oid::kVoid, {oid::kTimestamptz}),
    waiting_function<transfer_lease>(13950, "quorate.transfer_lease", oid::kBool,
                                     {oid::kInt8, oid::kInt8}),
    waiting_function<move_replica>(13905, "quorate.move_replica", oid::kBool,
                                   {oid::kInt8, oid::kInt8, oid::kInt8}),
    session_function<client_address>(2196, "inet_client_addr", oid::kInet, {},
                                     {.volatility = Volatility::kStable, .strict = false}),
    session_function<client_port>(2197, "inet_client_port", oid::kInt4, {},
                                  {.volatility = Volatility::kStable, .strict = false}),
    session_function<server_port>(2199, "inet_server_port", oid::kInt4, {},
                                  {.volatility = Volatility::kStable, .strict = false}),
    session_function<server_address>(2198, "inet_server_addr", oid::kInet, {},
                                     {.volatility = Volatility::kStable, .strict = false}),
    session_function<not_applicable>(3820, "pg_last_wal_receive_lsn", oid::kPgLsn, {}),
    session_function<not_applicable>(3821, "pg_last_wal_replay_lsn", oid::kPgLsn, {}),
    session_function<not_applicable>(3830, "pg_last_xact_replay_timestamp", oid::kTimestamptz, {}),
    session_function<not_recovering>(3073, "pg_is_wal_replay_paused", oid::kBool, {}),
    session_function<not_recovering>(1137, "pg_get_wal_replay_pause_state", oid::kText, {}),
    session_function<not_applicable>(3800, "pg_current_logfile", oid::kText, {}),
    session_function<wal_files>(3354, "pg_ls_waldir", oid::kRecord, {},
                                {.columns = kWalFileColumns}),
    session_function<wal_files>(5031, "pg_ls_archive_statusdir", oid::kRecord, {},
                                {.columns = kWalFileColumns}),
    session_function<current_query>(817, "current_query", oid::kText, {}),
    session_function<trigger_depth>(3163, "pg_trigger_depth", oid::kInt4, {},
                                    {.volatility = Volatility::kStable}),
};

}  // namespace

std::span<const FunctionInfo> server_functions() { return kServerFunctions; }

}  // namespace quorate::sql
