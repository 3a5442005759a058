#include "sql/services/configuration.h"

#include "sql/services/functions.h"
#include "sql/services/other_sessions.h"
#include "sql/settings/cluster_settings.h"
#include "values/types/array.h"
#include "values/types/date_time.h"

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
    r.min = fmt::format("{}", info.min);
    r.max = fmt::format("{}", info.max);
  }
  return r;
}

Task<Result<Datum>> reload_everywhere(SessionServices* services) {
  const NodeServices& node = services->node;
  if (node.auth.reload) CO_RETURN_IF_ERROR(node.auth.reload());
  const int64_t now = services->clock_micros();
  const ServerDefaults::Change change = [now](SystemSettings* row) {
    row->reloaded_at = std::max(now, row->reloaded_at + 1);
  };
  CO_RETURN_IF_ERROR(co_await change_system_settings(services, &change));
  co_return Datum::of_bool(true);
}

Result<Datum> reload_conf(SessionServices& services, Args) {
  if (!services.session.rights().superuser())
    return denied("permission denied for function pg_reload_conf");
  return services.session.await({"pg_reload_conf"}, reload_everywhere(&services));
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

constexpr FunctionInfo kConfigurationFunctions[] = {
    session_function<setting_flags>(6240, "pg_settings_get_flags", oid::kTextArray, {oid::kText},
                                    {.volatility = Volatility::kStable}),
    waiting_function<reload_conf>(2621, "pg_reload_conf", oid::kBool, {}),
    session_function<conf_load_time>(2034, "pg_conf_load_time", oid::kTimestamptz, {},
                                     {.volatility = Volatility::kStable}),
};

}  // namespace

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
    out.push_back({name, value, info == nullptr || info->context == SettingContext::kUser});
  }
  return out;
}

std::span<const FunctionInfo> configuration_functions() { return kConfigurationFunctions; }

}  // namespace quorate::sql
