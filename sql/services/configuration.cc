#include "sql/services/configuration.h"

#include "sql/services/functions.h"
#include "sql/services/other_sessions.h"
#include "sql/settings/cluster_settings.h"
#include "values/functions/text/quote.h"
#include "values/types/array.h"
#include "values/types/time/date_time.h"
#include "values/types/time/date_time_fields.h"

namespace quorate::sql {

using runtime::Task;

namespace {

std::string_view setting_context_name(const SettingInfo& info) {
  static constexpr std::string_view kContexts[] = {"user", "postmaster", "internal", "sighup",
                                                   "backend"};
  if (is_superuser_setting(info.name)) {
    if (info.context == SettingContext::kUser) return "superuser";
    if (info.context == SettingContext::kBackend) return "superuser-backend";
  }
  return kContexts[static_cast<size_t>(info.context)];
}

SettingRow describe_setting(const SessionContext& session, const SettingInfo& info) {
  static constexpr std::string_view kTypes[] = {"bool", "integer", "real", "enum", "string"};
  static constexpr std::string_view kSources[] = {"default",  "command line", "configuration file",
                                                  "database", "user",         "database user",
                                                  "client",   "session"};
  SettingRow r;
  r.name = info.name;
  r.unit = base_unit(info.unit);
  r.description = info.description;
  r.context = setting_context_name(info);
  r.type = kTypes[static_cast<size_t>(info.kind)];
  r.value =
      in_base_unit(info, show_setting(session.settings, session.node.client, info.name)->value);
  r.boot_value = in_base_unit(info, info.initial);
  r.reset_value = in_base_unit(info, session.settings.reset_value(info));
  SettingSource source = session.settings.source(info.name);
  if (cluster_setting_field(info.name) != nullptr && r.value != r.boot_value) {
    r.reset_value = r.value;
    source = SettingSource::kSystem;
  }
  r.source = kSources[static_cast<size_t>(source)];
  r.choices = choices_of(info);
  if (info.kind == SettingKind::kInt || info.kind == SettingKind::kReal) {
    const int digits = info.kind == SettingKind::kInt ? 10 : 6;
    r.min = fmt::format("{:.{}g}", info.min, digits);
    r.max = fmt::format("{:.{}g}", info.max, digits);
  }
  return r;
}

Task<Result<Datum>> reload_everywhere(SessionServices* services) {
  const NodeServices& node = services->node;
  const int64_t now = services->clock_micros();
  const ServerDefaults::Change change = [now](SystemSettings* row) {
    row->reloaded_at = std::max(now, row->reloaded_at + 1);
  };
  const Status stored = co_await change_system_settings(services, &change);
  // Also without a quorum, which new certificates may bring back.
  if (node.auth.reload)
    CO_RETURN_IF_ERROR(co_await node.server->reload_access(services->session.cancel));
  CO_RETURN_IF_ERROR(stored);
  co_return Datum::of_bool(true);
}

Result<Datum> reload_conf(SessionServices& services, Args) {
  if (!services.session.rights().superuser())
    return denied("permission denied for function pg_reload_conf");
  return services.session.await(reload_everywhere(&services));
}

Result<Datum> conf_load_time(SessionServices& services, Args) {
  const int64_t started = static_cast<int64_t>(services.node.started_micros) - kEpochMicros;
  return Datum::of_int(std::max(started, services.session.state.reloaded_at));
}

Result<Datum> setting_flags(SessionServices&, Args args) {
  const SettingInfo* info = find_setting(args[0].as_bytes());
  if (info == nullptr) return Datum::null();
  std::vector<Datum> flags;
  if (outlasts_reset_all(info->name)) flags.push_back(Datum::of_bytes("NO_RESET_ALL"));
  if (!info->listed) flags.push_back(Datum::of_bytes("NO_SHOW_ALL"));
  return Array::of(oid::kText, std::move(flags)).to_datum();
}

// A query is running, so its transaction keeps its isolation level and cannot become writable.
Status change_mode_in_query(SessionContext& session, const std::string& name,
                            std::span<const std::string> values) {
  ASSIGN_OR_RETURN(const Settings::Shown wanted, values.empty()
                                                     ? session.settings.show("default_" + name)
                                                     : session.settings.check(name, values));
  if (wanted.value == session.settings.find(name)) return Status();
  if (name == "transaction_isolation")
    return failed_precondition("SET TRANSACTION ISOLATION LEVEL must be called before any query",
                               sqlstate::kActiveSqlTransaction);
  if (name == "transaction_read_only" && wanted.value == "off")
    return failed_precondition("transaction read-write mode must be set before any query",
                               sqlstate::kActiveSqlTransaction);
  TransactionModes& modes = session.transaction.modes;
  (name == "transaction_read_only" ? modes.read_only : modes.deferrable) = wanted.value == "on";
  session.block.show_modes();
  return Status();
}

// A null value resets the setting.
Result<Datum> set_config(SessionServices& services, Args args) {
  SessionContext& session = services.session;
  if (args[0].is_null())
    return invalid_argument("SET requires parameter name", sqlstate::kNullValueNotAllowed);
  const std::string name = ascii_lower(args[0].as_bytes());
  std::vector<std::string> values;
  if (!args[1].is_null()) values.emplace_back(args[1].as_bytes());
  const bool local = !args[2].is_null() && args[2].as_bool();
  // A new default is for later transactions.
  if (name.starts_with("default_transaction_")) session.block.fix_modes();
  const bool is_mode = name == "transaction_isolation" || name == "transaction_read_only" ||
                       name == "transaction_deferrable";
  const Status done = is_mode ? change_mode_in_query(session, name, values)
                              : services.change_setting(args[0].as_bytes(), values, local);
  if (session.node.auth.audit && (name == "role" || name == "session_authorization"))
    session.audit("statement",
                  fmt::format("SELECT set_config('{}', {}, {})", name,
                              values.empty() ? "NULL" : quoted_literal(values[0]), local),
                  done);
  RETURN_IF_ERROR(done);
  session.follow_settings();
  ASSIGN_OR_RETURN(const std::string value, services.setting(name));
  return Datum::of_bytes(value);
}

constexpr FunctionInfo kConfigurationFunctions[] = {
    session_function<set_config>(2078, "set_config", oid::kText,
                                 {oid::kText, oid::kText, oid::kBool}, {.strict = false}),
    session_function<setting_flags>(6240, "pg_settings_get_flags", oid::kTextArray, {oid::kText},
                                    {.volatility = Volatility::kStable}),
    waiting_function<reload_conf>(2621, "pg_reload_conf", oid::kBool, {}),
    session_function<conf_load_time>(2034, "pg_conf_load_time", oid::kTimestamptz, {},
                                     {.volatility = Volatility::kStable}),
};

}  // namespace

Status SessionServices::change_setting(std::string_view name, std::span<const std::string> values,
                                       bool local) {
  if (values.empty()) return session.settings.reset(name, local);
  RETURN_IF_ERROR(session.settings.set(name, values, local));
  if (ascii_lower(name) == "seed") set_seed(std::strtod(values[0].c_str(), nullptr));
  return Status();
}

Task<Status> change_system_settings(SessionServices* services,
                                    const ServerDefaults::Change* change) {
  NodeServices& node = services->node;
  CO_RETURN_IF_ERROR(co_await node.defaults->write(&node.client, change, services->session.cancel));
  const ServerDefaults::Known known = node.defaults->known();
  ActivityRequest notice;
  notice.settings = encode(known.row);
  notice.settings_at = known.at.packed;
  co_await gather_activity(services, notice);
  co_return Status();
}

std::vector<SettingRow> list_settings(const SessionContext& session) {
  std::vector<SettingRow> out;
  for (const SettingInfo* info : listed_settings()) out.push_back(describe_setting(session, *info));
  return out;
}

std::vector<SystemSettingRow> list_system_settings(const SessionContext& session) {
  std::vector<SystemSettingRow> out;
  const ServerDefaults::Known known = session.node.defaults->known();
  for (const auto& [name, value] : known.row.values) {
    const SettingInfo* info = find_setting(name);
    out.push_back({name, value, info == nullptr || follows_alter_system(*info)});
  }
  return out;
}

std::span<const FunctionInfo> configuration_functions() { return kConfigurationFunctions; }

}  // namespace quorate::sql
