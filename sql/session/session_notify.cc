// LISTEN, UNLISTEN, NOTIFY and their functions.
#include "sql/session/session_impl.h"
#include "values/types/array.h"

namespace quorate::sql {

runtime::Task<Status> SessionImpl::channel_statement(const ChannelStatement* s, Invocation r) {
  if (block_ == Block::kNone) block_ = Block::kImplicit;
  if (s->kind == ChannelStatement::Kind::kListen) {
    CO_RETURN_IF_ERROR(world_.channels.listen(world_.database, s->channel));
  } else if (s->kind == ChannelStatement::Kind::kUnlisten) {
    CO_RETURN_IF_ERROR(world_.channels.unlisten(s->channel));
  } else {
    const notify::Notification n{world_.database, world_.pid, s->channel, s->payload};
    CO_RETURN_IF_ERROR(world_.channels.notify(n));
  }
  co_return co_await finish(r, r.statement->tag);
}

notify::NotificationPtr SessionImpl::next_notification() {
  return block_ == Block::kNone && txn_ == nullptr ? world_.channels.take() : nullptr;
}

Result<Datum> SessionWorld::channel_function(std::string_view name, std::span<const Datum> args) {
  if (name == "pg_notification_queue_usage") return Datum::of_double(channels.usage());
  if (name == "pg_listening_channels") {
    std::vector<Datum> names;
    for (const std::string& c : channels.channels()) names.push_back(Datum::of_bytes(c));
    return Array::of(oid::kText, std::move(names)).to_datum();
  }
  const auto text = [](const Datum& d) { return d.is_null() ? "" : std::string(d.as_bytes()); };
  RETURN_IF_ERROR(channels.notify({database, pid, text(args[0]), text(args[1])}));
  return Datum::of_bytes("");
}

}  // namespace quorate::sql
