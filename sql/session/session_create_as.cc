// CREATE TABLE ... AS: the table and its rows in one transaction.
#include "sql/session/session_impl.h"

namespace quorate::sql {

using runtime::Task;

Task<Status> SessionImpl::create_table_as(CreateTableAsStatement* s, Invocation r) {
  if (modes_.read_only.value_or(settings_.typed().default_read_only)) {
    co_return Status(StatusCode::kFailedPrecondition, sqlstate::kReadOnlySqlTransaction,
                     "cannot execute CREATE TABLE AS in a read-only transaction");
  }
  if (block_ == Block::kNone) block_ = Block::kImplicit;
  std::vector<Datum> arguments;
  std::vector<Type> types;
  if (s->execute) {
    CO_ASSIGN_OR_RETURN(const StatementRef target,
                        co_await execute_target(&*s->execute, &arguments));
    s->prepared = target->parsed;
    r.params = arguments;
    AnalyzeContext context = analyze_context();
    context.params = types = target->params;
    CO_RETURN_IF_ERROR(analyze_create_table_as_prepared(s, context));
  }
  Ddl table = s->table;
  claim_temporary_schema(table);
  DdlContext c = ddl_context();
  const Status created = co_await ddl_in_block(&table, &c);
  const bool existed = c.skipped_existing();
  tell_notices(&c, r.sink);
  CO_RETURN_IF_ERROR(created);
  if (existed || !s->with_data) co_return co_await finish(r, r.statement->tag);

  AnalyzeContext context = analyze_context();
  if (s->execute) context.params = types;
  CO_ASSIGN_OR_RETURN(const auto insert, analyze_create_table_as_rows(*s, context));
  context.catalog = nullptr;
  CO_ASSIGN_OR_RETURN(const uint64_t count, co_await insert_rows(insert.get(), r.params));
  co_return co_await finish(r, "SELECT " + std::to_string(count));
}

Task<Result<uint64_t>> SessionImpl::insert_rows(const Query* insert,
                                                std::span<const Datum> params) {
  CO_ASSIGN_OR_RETURN(const PlanRef rows, plan(*insert, plan_context()));
  begin_statement();
  ExecContext exec;
  fill_exec(&exec, params);
  std::unique_ptr<Execution> execution = Execution::create(rows, exec);
  do {
    CO_RETURN_IF_ERROR(co_await execution->next(&batch_));
  } while (batch_.rows() > 0);
  const uint64_t count = execution->rows_affected();
  execution.reset();
  ++statements_in_txn_;
  txn_->note_results_seen();
  measured_.cost.rows = count;
  co_return count;
}

}  // namespace quorate::sql
