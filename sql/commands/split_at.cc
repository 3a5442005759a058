// ALTER TABLE and ALTER INDEX ... SPLIT AT and UNSPLIT.
#include "range/interleaving.h"
#include "sql/catalog/attachment.h"
#include "sql/catalog/index_keys.h"
#include "sql/catalog/row_codec.h"
#include "sql/commands/handlers.h"

namespace quorate::sql::commands {

using runtime::Task;

Task<Status> split_at(CommandContext call, const SplitAtStatement* s) {
  SessionContext& session = call.session;
  CO_RETURN_IF_ERROR(session.rights().require_owner(*session.present(), s->table->oid));
  CO_RETURN_IF_ERROR(check_not_attached(*s->table, s->unsplit ? "unsplit" : "split"));
  const auto codec = RowCodec::create(s->table);
  std::vector<Bytes> keys;
  for (const std::vector<Datum>& row : s->rows) {
    Bytes key;
    CO_RETURN_IF_ERROR(codec->encode_prefix(s->index, row, &key));
    keys.push_back(range::keys::stored_bound(key));
  }
  if (s->unsplit) {
    const KeySpan index = KeySpan::prefix(index_prefix(*s->table, s->table->indexes[s->index]));
    const KeySpan all = keys.empty() ? range::keys::stored_hull(index) : KeySpan::nothing();
    CO_RETURN_IF_ERROR(co_await session.node.server->unsplit(std::move(keys), all, session.cancel));
  } else {
    CO_RETURN_IF_ERROR(co_await session.node.server->split_at(std::move(keys), session.cancel));
  }
  co_return co_await call.finish();
}

}  // namespace quorate::sql::commands
