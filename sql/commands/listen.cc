// LISTEN, UNLISTEN and NOTIFY.
#include "sql/commands/handlers.h"
#include "sql/services/notify/session_part.h"

namespace quorate::sql::commands {

using runtime::Task;

Task<Status> channel_statement(CommandContext call, const ChannelStatement* s) {
  SessionContext& session = call.session;
  session.block.begin_implicit();
  notify::SessionChannels& channels = notify::in_transaction(call.services);
  if (s->kind == ChannelStatement::Kind::kListen) {
    CO_RETURN_IF_ERROR(channels.listen(session.state.own_database, s->channel));
  } else if (s->kind == ChannelStatement::Kind::kUnlisten) {
    CO_RETURN_IF_ERROR(channels.unlisten(s->channel));
  } else {
    const notify::Notification n{session.state.own_database, session.state.about.pid, s->channel,
                                 s->payload};
    CO_RETURN_IF_ERROR(channels.notify(n));
  }
  co_return co_await call.finish();
}

}  // namespace quorate::sql::commands
