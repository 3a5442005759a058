// DISCARD.
#include "sql/commands/handlers.h"
#include "sql/commands/schema_change.h"

namespace quorate::sql::commands {

using runtime::Task;

namespace {

Task<Status> discard_temporary(CommandContext call) {
  if (!call.services.temporary.exists()) co_return Status();
  // Nothing can roll it back, so a pool's reset need not wait for a schema change.
  if (call.session.transaction.block == Block::kNone && call.session.transaction.txn == nullptr) {
    call.services.temporary.release();
    co_return Status();
  }
  DdlContext c = call.session.ddl_context();
  const Ddl drop = DropTemporary();
  co_return co_await ddl_in_block(call, &drop, &c);
}

}  // namespace

Task<Status> discard_all(CommandContext call, const DiscardStatement*) {
  SessionContext& session = call.session;
  session.portals.open.clear();
  CO_RETURN_IF_ERROR(co_await call.services.discard());
  session.state.prepared.clear();
  session.settings.reset_all();
  CO_RETURN_IF_ERROR(session.settings.reset("session_authorization", false));
  CO_RETURN_IF_ERROR(session.settings.reset("role", false));
  CO_RETURN_IF_ERROR(co_await discard_temporary(call));
  co_return co_await call.finish();
}

Task<Status> discard(CommandContext call, const DiscardStatement* s) {
  if (s->what == DiscardStatement::What::kSequences) call.services.sequences.discard();
  if (s->what == DiscardStatement::What::kTemp)
    CO_RETURN_IF_ERROR(co_await discard_temporary(call));
  co_return co_await call.finish();
}

}  // namespace quorate::sql::commands
