// BEGIN, COMMIT, ROLLBACK and savepoints.
#include "sql/commands/handlers.h"
#include "sql/context/past.h"
#include "sql/context/staleness.h"

namespace quorate::sql::commands {

using runtime::Task;

namespace {

Status no_savepoint(const std::string& name) {
  return Status(StatusCode::kFailedPrecondition, sqlstate::kInvalidSavepointSpecification,
                "savepoint \"" + name + "\" does not exist");
}

void begin_chained(SessionContext& session, const TransactionModes& modes) {
  session.transaction.block = Block::kExplicit;
  session.transaction.modes = modes;
  withdraw_stale(session);
  session.block.show_modes();
}

Task<Status> begin_block(CommandContext call, const TransactionStatement* t) {
  SessionContext& session = call.session;
  if (session.transaction.block == Block::kFailed) {
    co_return in_failed_block();
  }
  if (session.transaction.block == Block::kExplicit)
    call.warn(sqlstate::kActiveSqlTransaction, "there is already a transaction in progress");
  session.block.begin_explicit();
  CO_RETURN_IF_ERROR(session.block.set_modes(t->modes));
  CO_RETURN_IF_ERROR(
      set_as_of(session, call.statement->parsed, {call.statement->params, call.params}));
  session.block.show_modes();
  call.sink->complete(call.statement->tag);
  co_return Status();
}

Task<Status> commit_block(CommandContext call, bool chain) {
  SessionContext& session = call.session;
  const TransactionModes modes = session.transaction.modes;
  if (chain && !session.transaction.in_block()) co_return outside_of_block("COMMIT AND CHAIN");
  std::string_view tag = "COMMIT";
  if (session.transaction.block == Block::kFailed) {
    if (!session.node.client.planted.has<"failed_block_commits">()) tag = "ROLLBACK";
    // A client that has seen no error would take any tag for success (safety: untold-failure).
    Status untold = session.transaction.untold_failure;
    co_await session.block.rollback_all();
    if (!untold.ok() && !session.node.client.planted.has<"idle_failure_untold">()) co_return untold;
  } else {
    if (session.transaction.block != Block::kExplicit)
      call.warn(sqlstate::kNoActiveSqlTransaction, "there is no transaction in progress");
    CO_RETURN_IF_ERROR(co_await session.block.commit_all());
  }
  if (chain) begin_chained(session, modes);
  call.sink->complete(tag);
  co_return Status();
}

Task<Status> rollback_block(CommandContext call, bool chain) {
  SessionContext& session = call.session;
  const TransactionModes modes = session.transaction.modes;
  if (chain && !session.transaction.in_block()) co_return outside_of_block("ROLLBACK AND CHAIN");
  if (!session.transaction.in_block())
    call.warn(sqlstate::kNoActiveSqlTransaction, "there is no transaction in progress");
  co_await session.block.rollback_all();
  if (chain) begin_chained(session, modes);
  call.sink->complete(call.statement->tag);
  co_return Status();
}

Task<Status> savepoint_statement(CommandContext call, const TransactionStatement* t) {
  using Kind = TransactionStatement::Kind;
  const TransactionState& transaction = call.session.transaction;
  TransactionBlock& block = call.session.block;
  if (!transaction.in_block()) {
    co_return outside_of_block(t->kind == Kind::kSavepoint ? "SAVEPOINT"
                               : t->kind == Kind::kRelease ? "RELEASE SAVEPOINT"
                                                           : "ROLLBACK TO SAVEPOINT");
  }
  if (transaction.block == Block::kFailed && t->kind != Kind::kRollbackTo)
    co_return in_failed_block();
  if (t->kind == Kind::kSavepoint) {
    CO_RETURN_IF_ERROR(co_await block.add_savepoint(t->savepoint));
  } else {
    // The newest of that name.
    size_t at = transaction.savepoints.size();
    while (at > 0 && transaction.savepoints[at - 1].name != t->savepoint) --at;
    if (at == 0) co_return no_savepoint(t->savepoint);
    if (t->kind == Kind::kRelease) block.release_savepoint(at - 1);
    if (t->kind == Kind::kRollbackTo) {
      call.session.transaction.untold_failure = Status();
      CO_RETURN_IF_ERROR(co_await block.rollback_to_savepoint(at - 1));
    }
  }
  call.sink->complete(call.statement->tag);
  co_return Status();
}

}  // namespace

Task<Status> transaction_control(CommandContext call, const TransactionStatement* t) {
  using Kind = TransactionStatement::Kind;
  switch (t->kind) {
    case Kind::kBegin:
      return begin_block(std::move(call), t);
    case Kind::kCommit:
      return commit_block(std::move(call), t->chain);
    case Kind::kRollback:
      return rollback_block(std::move(call), t->chain);
    case Kind::kSavepoint:
    case Kind::kRelease:
    case Kind::kRollbackTo:
      return savepoint_statement(std::move(call), t);
  }
  UNREACHABLE("transaction statement");
}

}  // namespace quorate::sql::commands
