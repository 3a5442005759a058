// ALTER SYSTEM (sql/settings/server_defaults.h, sql/settings/cluster_settings.h).
#include "sql/commands/handlers.h"
#include "sql/services/configuration.h"
#include "sql/settings/cluster_settings.h"

namespace quorate::sql::commands {

using runtime::Task;

namespace {

// Hints and the sizes of PostgreSQL's own machinery have none.
bool has_effect(const SettingInfo& info) {
  return follows_alter_system(info) &&
         (!info.description.empty() || info.in_plans || info.only != nullptr ||
          info.name.find('.') != std::string_view::npos);
}

Status check_system_setting(const SettingInfo& info) {
  if (info.context != SettingContext::kInternal && !outlasts_reset_all(info.name)) return Status();
  return failed_precondition(fmt::format("parameter \"{}\" cannot be changed", info.name),
                             sqlstate::kCantChangeRuntimeParam);
}

Result<std::string> system_value(SessionContext& session, const SetStatement& s,
                                 const SettingInfo* info) {
  if (info == nullptr || info->context == SettingContext::kUser) {
    ASSIGN_OR_RETURN(Settings::Shown checked, session.settings.check(s.name, s.values));
    RETURN_IF_ERROR(session.roles.check_setting(checked.name, &checked.value));
    if (checked.name != "DateStyle") return checked.value;
  }
  // What a date style leaves open is the default's, not this session's.
  ASSIGN_OR_RETURN(std::string value, canonical_setting(*info, s.values));
  if (is_name_list_setting(info->name) && value == "\"\"") value.clear();
  // A number only tunes. Anything else asks for a feature, such as an archive.
  if (info->context == SettingContext::kUser || info->kind == SettingKind::kInt ||
      info->kind == SettingKind::kReal || value == session.settings.show(s.name)->value)
    return value;
  return unimplemented(fmt::format("{} = {}", info->name, value))
      .with_hint("Addresses, TLS and the log are set by flags of quorate start.");
}

Task<Status> alter_history(SessionContext* session, const SetStatement* s) {
  uint32_t seconds = 0;
  if (s->kind == SetStatement::Kind::kValue) {
    CO_ASSIGN_OR_RETURN(seconds, parse_cluster_setting(s->name, s->values));
  }
  const txn::HistorySettings::Field field = cluster_setting_field(s->name);
  co_return co_await txn::write_history_setting(&session->node.client, field, seconds,
                                                session->cancel);
}

Task<Status> alter_default(CommandContext call, const SetStatement* s) {
  // As in PostgreSQL, an application's own setting must be known to the session.
  CO_RETURN_IF_ERROR(call.session.settings.show(s->name).status());
  const SettingInfo* info = find_setting(s->name);
  std::string name = s->name;
  if (info != nullptr) {
    CO_RETURN_IF_ERROR(check_system_setting(*info));
    name = info->name;
  }
  std::optional<std::string> value;
  if (s->kind == SetStatement::Kind::kValue) {
    CO_ASSIGN_OR_RETURN(value, system_value(call.session, *s, info));
  }
  const ServerDefaults::Change change = [&name, &value](SystemSettings* row) {
    row->values.erase(name);
    if (value) row->values.emplace(name, *value);
  };
  CO_RETURN_IF_ERROR(co_await change_system_settings(&call.services, &change));
  if (value && info != nullptr && !has_effect(*info))
    call.warn(SqlState("01000"), "parameter \"" + name + "\" has no effect in Quorate");
  co_return Status();
}

}  // namespace

Task<Status> alter_system(CommandContext call, const SetStatement* s) {
  SessionContext& session = call.session;
  const bool all = s->kind == SetStatement::Kind::kResetAll;
  if (!session.rights().superuser()) {
    if (all) co_return denied("permission denied to perform ALTER SYSTEM RESET ALL");
    co_return denied("permission denied to set parameter \"" + s->name + "\"");
  }
  if (all) {
    const ServerDefaults::Change clear = [](SystemSettings* row) { row->values.clear(); };
    CO_RETURN_IF_ERROR(co_await change_system_settings(&call.services, &clear));
  }
  if (all || cluster_setting_field(s->name) != nullptr) {
    CO_RETURN_IF_ERROR(co_await alter_history(&session, s));
  } else {
    CO_RETURN_IF_ERROR(co_await alter_default(call, s));
  }
  co_return co_await call.finish();
}

}  // namespace quorate::sql::commands
