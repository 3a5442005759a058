// ALTER TABLE and ALTER INDEX ... SPLIT AT.
#include "range/interleaving.h"
#include "sql/catalog/row_codec.h"
#include "sql/commands/handlers.h"

namespace quorate::sql::commands {

using runtime::Task;

Task<Status> split_at(CommandContext call, const SplitAtStatement* s) {
  SessionContext& session = call.session;
  CO_RETURN_IF_ERROR(session.rights().require_owner(*session.present(), s->table->oid));
  const auto codec = RowCodec::create(s->table);
  std::vector<Bytes> keys;
  for (const std::vector<Datum>& row : s->rows) {
    Bytes key;
    CO_RETURN_IF_ERROR(codec->encode_prefix(s->index, row, &key));
    keys.push_back(range::keys::stored_bound(key));
  }
  CO_RETURN_IF_ERROR(co_await session.node.server->split_at(std::move(keys), session.cancel));
  co_return co_await call.finish();
}

}  // namespace quorate::sql::commands
