// SHOW.
#include "sql/commands/handlers.h"
#include "sql/settings/cluster_settings.h"

namespace quorate::sql::commands {

using runtime::Task;

namespace {

std::vector<PlanColumn> show_columns(const SessionContext& session, const ShowStatement& s) {
  if (s.name == "all")
    return {text_column("name"), text_column("setting"), text_column("description")};
  Result<Settings::Shown> shown = session.settings.show(s.name);
  return {text_column(std::string(shown.ok() ? shown->name : s.name))};
}

}  // namespace

Task<Status> show_variable(CommandContext call, const ShowStatement* s) {
  SessionContext& session = call.session;
  txn::Client& client = session.node.client;
  // Another node may just have changed it.
  if (cluster_setting_field(s->name) != nullptr) {
    const auto txn = client.begin({});
    txn->set_cancel(session.cancel);
    txn->begin_statement();
    const auto read = co_await txn::read_history_settings(&client, txn.get());
    if (!read.ok()) co_return read.status();
  }
  std::vector<std::vector<Datum>> rows;
  if (s->name == "all") {
    for (const SettingInfo* info : listed_settings()) {
      rows.push_back({Datum::of_bytes(info->name),
                      Datum::of_bytes(show_setting(session.settings, client, info->name)->value),
                      Datum::of_bytes(info->description)});
    }
  } else {
    Result<Settings::Shown> shown = show_setting(session.settings, client, s->name);
    if (!shown.ok()) co_return shown.status();
    rows.push_back({Datum::of_bytes(shown->value)});
  }
  CO_RETURN_IF_ERROR(call.tell_rows(show_columns(session, *s), rows));
  co_return co_await call.finish();
}

Task<Result<Columns>> describe_show(SessionContext* session, const ShowStatement* s) {
  co_return show_columns(*session, *s);
}

}  // namespace quorate::sql::commands
