// What the rows of command_table.cc point to, by file. A handler ends with CommandContext::finish().
#pragma once

#include "sql/commands/command_context.h"

namespace quorate::sql::commands {

// alter_system.cc
runtime::Task<Status> alter_system(CommandContext call, const SetStatement* s);

// backup.cc
runtime::Task<Status> run_backup_job(CommandContext call, const BackupStatement* s);
runtime::Task<Status> attach_backup(CommandContext call, const BackupStatement* s);
runtime::Task<Status> show_backups(CommandContext call, const BackupStatement* s);
runtime::Task<Result<Columns>> describe_backup(SessionContext* session, const BackupStatement* s);

// checkpoint.cc
runtime::Task<Status> checkpoint(CommandContext call, const NothingStatement* s);

// copy.cc
runtime::Task<Status> copy_from(CommandContext call, const CopyStatement* s);
runtime::Task<Status> copy_to(CommandContext call, const CopyStatement* s);

// create_table_as.cc
runtime::Task<Status> create_table_as(CommandContext call, const CreateTableAsStatement* analyzed);

// cursor.cc
runtime::Task<Status> declare(CommandContext call, const DeclareStatement* s);
runtime::Task<Status> fetch(CommandContext call, const FetchStatement* s);
runtime::Task<Result<Columns>> describe_fetch(SessionContext* session, const FetchStatement* s);
runtime::Task<Status> close_cursor(CommandContext call, const CloseStatement* s);

// ddl.cc
runtime::Task<Status> ddl(CommandContext call, const Ddl* analyzed);

// discard.cc
runtime::Task<Status> discard(CommandContext call, const DiscardStatement* s);
runtime::Task<Status> discard_all(CommandContext call, const DiscardStatement* s);

// explain.cc
runtime::Task<Status> explain(CommandContext call, const ExplainStatement* s);
runtime::Task<Status> explain_consensus(CommandContext call, const ExplainStatement* s);
runtime::Task<Result<Columns>> describe_explain(SessionContext* session, const ExplainStatement* s);

// job.cc
runtime::Task<Status> control_job(CommandContext call, const JobStatement* s);

// listen.cc
runtime::Task<Status> channel_statement(CommandContext call, const ChannelStatement* s);

// lock_table.cc
bool hinders_others(const LockTableStatement& s);
runtime::Task<Status> lock_tables(CommandContext call, const LockTableStatement* s);

// materialized_view.cc
runtime::Task<Status> materialize(CommandContext call, const Ddl* analyzed);

// prepare.cc
runtime::Task<Status> prepare(CommandContext call, const PrepareStatement* s);
runtime::Task<Status> execute(CommandContext call, const ExecuteStatement* s);
runtime::Task<Result<Columns>> describe_execute(SessionContext* session, const ExecuteStatement* s);
runtime::Task<Status> deallocate(CommandContext call, const DeallocateStatement* s);
runtime::Task<Result<StatementRef>> execute_target(SessionContext* session,
                                                   const ExecuteStatement* s,
                                                   std::vector<Datum>* params, bool alone);

// restore_rows.cc
runtime::Task<Status> restore_rows(CommandContext call, const BackupStatement* s);
runtime::Task<Result<Columns>> describe_restore_rows(SessionContext* session,
                                                     const BackupStatement* s);

// set.cc
runtime::Task<Status> set_variable(CommandContext call, const SetStatement* s);

// set_constraints.cc
runtime::Task<Status> set_constraints(SessionContext* session, const SetStatement* s);

// show.cc
runtime::Task<Status> show_variable(CommandContext call, const ShowStatement* s);
runtime::Task<Result<Columns>> describe_show(SessionContext* session, const ShowStatement* s);

// split_at.cc
runtime::Task<Status> split_at(CommandContext call, const SplitAtStatement* s);

// subscription.cc
runtime::Task<Status> change_subscription(CommandContext call, const SubscriptionStatement* s);
runtime::Task<Status> change_large_objects(CommandContext call, const LargeObjectStatement* s);

// transaction.cc
runtime::Task<Status> transaction_control(CommandContext call, const TransactionStatement* t);

// vacuum.cc
runtime::Task<Status> reindex(CommandContext call, const ReindexStatement* s);
runtime::Task<Status> vacuum(CommandContext call, const VacuumStatement* s);

}  // namespace quorate::sql::commands
