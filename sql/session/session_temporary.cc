// The session's temporary schema, and the ON COMMIT actions of its tables.
#include "sql/catalog/temporary_schema.h"
#include "sql/plan/planner.h"
#include "sql/schema/temporary.h"
#include "sql/session/session_impl.h"
#include "values/functions/quote.h"

namespace quorate::sql {

using runtime::Task;

void SessionImpl::claim_temporary_schema(const Ddl& ddl) {
  if (has_temporary_schema() || !creates_temporary_relation(ddl)) return;
  world_.temporary_schema = std::string(kTemporaryPrefix) + std::to_string(world_.random_u64());
  node_.catalog.temporary_schemas()->insert(world_.temporary_schema);
  prefix_.clear();
}

void SessionImpl::release_temporary_schema() {
  if (!has_temporary_schema()) return;
  node_.catalog.temporary_schemas()->erase(world_.temporary_schema);
  world_.temporary_schema.clear();
  temporary_schema_published_ = false;
  prefix_.clear();
}

// Other nodes drop the schema if this one is cut off for long. The session must not go on then:
// its names would lead to the permanent tables that the temporary ones were hiding.
Status SessionImpl::check_temporary_schema() {
  if (modes_.as_of || !temporary_schema_published_ ||
      catalog_->schema(world_.database, world_.temporary_schema) != nullptr)
    return Status();
  if (terminate_) terminate_();
  return failed_precondition(
      "the temporary tables of this session were dropped while its node was unreachable",
      sqlstate::kAdminShutdown);
}

void SessionImpl::note_temporary_schema() {
  if (!has_temporary_schema()) return;
  const CatalogPtr now = node_.catalog.last_known();
  temporary_schema_published_ |=
      now && now->schema(world_.database, world_.temporary_schema) != nullptr;
}

Task<Status> SessionImpl::discard_temporary() {
  if (!has_temporary_schema()) co_return Status();
  // Nothing can roll it back, so a pool's reset need not wait for a schema change.
  if (block_ == Block::kNone && txn_ == nullptr) {
    release_temporary_schema();
    co_return Status();
  }
  DdlContext c = ddl_context();
  const Ddl drop = DropTemporary();
  co_return co_await ddl_in_block(&drop, &c);
}

Result<PlanRef> SessionImpl::plan_emptying(const TableDescriptor& table) {
  ASSIGN_OR_RETURN(ParsedStatement parsed,
                   parse_one("DELETE FROM ONLY pg_temp." + quoted_identifier(table.name), nullptr));
  AnalyzeContext context = analyze_context();
  context.role = kPostgresRole;  // the table may belong to a role that the session had before
  ASSIGN_OR_RETURN(std::unique_ptr<Query> query, analyze(parsed, context));
  PlanContext planning = plan_context();
  planning.foreign_keys = false;  // tables that refer to it are emptied too
  return plan(*query, planning);
}

Task<Status> SessionImpl::run_on_commit_actions() {
  if (writer_ != nullptr && writer_->begun()) {
    begin_statement();
    DdlContext c = ddl_context();
    CO_RETURN_IF_ERROR(drop_at_commit(*writer_, c));
  }
  CO_RETURN_IF_ERROR(co_await need_catalog());
  const std::vector<TablePtr> tables = catalog_->tables(world_.database);
  for (const TablePtr& t : tables) {
    if (t->on_commit != OnCommit::kDeleteRows ||
        catalog_->schema(t->schema)->name != world_.temporary_schema)
      continue;
    CO_ASSIGN_OR_RETURN(PlanRef emptying, plan_emptying(*t));
    begin_statement();
    ExecContext exec;
    fill_exec(&exec, {});
    exec.read_only = false;  // it may have become so after its writes
    std::unique_ptr<Execution> execution = Execution::create(emptying, exec);
    RowBatch batch;
    do {
      CO_RETURN_IF_ERROR(co_await execution->next(&batch));
    } while (batch.rows() > 0);
  }
  co_return Status();
}

}  // namespace quorate::sql
