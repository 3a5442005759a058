// ALTER SYSTEM (sql/settings/cluster_settings.h).
#include "base/version_refusal.h"
#include "sql/commands/handlers.h"
#include "sql/settings/cluster_settings.h"

namespace quorate::sql::commands {

using runtime::Task;

Task<Status> alter_system(CommandContext call, const SetStatement* s) {
  SessionContext& session = call.session;
  const bool all = s->kind == SetStatement::Kind::kResetAll;
  if (!session.rights().superuser()) {
    if (all) co_return denied("permission denied to perform ALTER SYSTEM RESET ALL");
    co_return denied("permission denied to set parameter \"" + s->name + "\"");
  }
  const txn::HistorySettings::Field field = cluster_setting_field(s->name);
  if (field == nullptr && !all)
    co_return unimplemented("ALTER SYSTEM for parameter \"" + s->name + "\"")
        .with_hint(
            "It takes quorate.history and quorate.max_protection. Set the defaults of sessions "
            "with ALTER DATABASE or ALTER ROLE.");
  if (!session.node.client.active(Version::kThirdRelease))
    co_return refused_before(Version::kThirdRelease, "ALTER SYSTEM");
  uint32_t seconds = 0;
  if (s->kind == SetStatement::Kind::kValue) {
    CO_ASSIGN_OR_RETURN(seconds, parse_cluster_setting(s->name, s->values));
  }
  CO_RETURN_IF_ERROR(
      co_await txn::write_history_setting(&session.node.client, field, seconds, session.cancel));
  co_return co_await call.finish();
}

}  // namespace quorate::sql::commands
