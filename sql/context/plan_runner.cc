#include "sql/context/plan_runner.h"

#include "base/archive.h"
#include "base/memory.h"
#include "sql/context/client_run.h"
#include "sql/context/context.h"
#include "sql/context/own_statistics.h"
#include "sql/context/past.h"
#include "sql/plan/nodes/write.h"

namespace quorate::sql {

using runtime::Task;

namespace {
constexpr uint64_t kHeldOutputMax = 16u << 20;

// A routine would find such a view half filled. PostgreSQL shows its old rows.
Status check_no_view_is_filled(const Plan& plan, const Routines& routines) {
  for (const auto& [outer, context] : routines.executions) {
    const TableWrite* write = written_by(*outer->root);
    if (write && write->table->materialized && plan.tables != nullptr &&
        covers(*plan.tables, {write->table->oid, TableMode::kAccessShare}))
      return unimplemented("a function that reads the materialized view that it fills");
  }
  return {};
}
}  // namespace

ResultShape shape_of(const CachedStatement& s, std::span<const int16_t> formats) {
  return {.columns = s.plan->columns, .formats = formats, .description = s.description};
}

std::string complete_tag(const CachedStatement& statement, uint64_t rows) {
  std::string out(statement.tag);
  if (statement.plan != nullptr && !statement.parsed.is_call()) {
    if (statement.plan->command == Command::kInsert) out += " 0";
    out.push_back(' ');
    out += std::to_string(rows);
  }
  return out;
}

void PlanRunner::fill_exec(ExecContext* exec, std::span<const Datum> params) {
  exec->txn = s_.transaction.txn.get();
  exec->eval = &s_.eval;
  exec->executor = s_.node.client.env().executor;
  exec->params = params;
  exec->cancel = s_.cancel;
  exec->system.catalog = s_.transaction.catalog;
  exec->system.database = s_.state.database;
  exec->system.eval = &s_.eval;
  exec->system.session = s_.lists;
  exec->system.cluster = s_.node.server->cluster();
  exec->snapshot_catalog =
      s_.transaction.shows_snapshot_catalog() ? &s_.transaction.snapshot_catalog : nullptr;
  exec->client = &s_.node.client;
  const Settings::Typed& settings = s_.settings.typed();
  exec->memory.restrict_to(s_.node.space.memory);
  exec->memory.restrict_to(settings.statement_memory);
  exec->sort_share = std::min(settings.work_mem, s_.node.space.share_max);
  exec->hash_share = std::min(settings.hash_mem(), s_.node.space.share_max);
  exec->skips_damaged_rows = settings.skip_damaged_rows;
  exec->files = s_.node.files.get();
  temporary_use_.limit = settings.temp_file_limit;
  exec->usage = temporary_use_.usage = &s_.usage;
  exec->temporary_use = &temporary_use_;
  exec->deferred = &s_.transaction.deferred;
  exec->changes = s_.changes.get();
  exec->routines = s_.routines;
  exec->read_only = s_.transaction.is_read_only();
  exec->effects = this;
  exec->straight = straight;
  exec->row_group = &row_group;
}

// restrict_nonsystem_relation_kind, by which pg_dump keeps from running the code of others.
static Status check_uses_no_view(const Plan& plan, const CatalogSnapshot& catalog) {
  if (plan.tables == nullptr) return Status();
  for (const TableUse& use : *plan.tables)
    if (const TablePtr table = catalog.table(use.table); table != nullptr && table->view)
      return failed_precondition("access to non-system view \"" + table->name + "\" is restricted",
                                 SqlState("55000"));
  return Status();
}

Result<std::unique_ptr<Execution>> PlanRunner::start(const PlanRef& plan, ExecContext* exec,
                                                     std::span<const Datum> params,
                                                     ReadOnly read_only) {
  fill_exec(exec, params);
  if (read_only == ReadOnly::kIgnored) exec->read_only = false;
  RETURN_IF_ERROR(check_read_only(*plan, *exec));
  RETURN_IF_ERROR(s_.tables.check_start(*plan, exec->lock_partition != nullptr));
  if (s_.settings.typed().restricts_views)
    RETURN_IF_ERROR(check_uses_no_view(*plan, *s_.present()));
  if (s_.in_routine()) RETURN_IF_ERROR(check_no_view_is_filled(*plan, *s_.routines));
  if (scans.counted && !plan->avoids_waits && !exec->read_only &&
      exec->txn->isolation() == txn::Isolation::kSerializable) {
    exec->scan_locks = &scans.locks;
    scans.writes |= !plan->read_only;
    scans.locks.for_update |= range::is_exclusive(plan->lock);
  }
  if (exec->txn != nullptr && exec->txn->isolation() == txn::Isolation::kReadCommitted)
    return make_restarting_execution(s_, plan, *exec);
  return Execution::create(plan, *exec);
}

Task<Result<uint64_t>> PlanRunner::run_to_end(PlanRef plan, std::span<const Datum> params,
                                              ReadOnly read_only) {
  s_.block.begin_statement();
  ExecContext exec;
  CO_ASSIGN_OR_RETURN(const std::unique_ptr<Execution> execution,
                      start(plan, &exec, params, read_only));
  RowBatch rows;
  do {
    CO_RETURN_IF_ERROR(co_await execution->next(&rows));
  } while (rows.rows() > 0);
  co_return execution->rows_affected();
}

// --- the client's statements ---

Task<Status> PlanRunner::run_plan(Invocation r, PlanReader* reader) {
  ClientRun run(s_, &r, reader);
  Status done = co_await run.run();
  if (!done.ok()) co_return s_.transaction.modes.as_of ? past_error(s_, std::move(done)) : done;
  ++s_.transaction.statements;
  s_.meter.cost.rows = run.rows();
  if (!r.commits)
    s_.transaction.txn->note_results_seen();
  else if (reader == nullptr)
    co_await s_.block.end_transaction(true);
  for (const Status& w : s_.statement.warnings) s_.notice(r.sink, "WARNING", w);
  if (reader == nullptr) r.sink->complete(complete_tag(*r.statement, run.rows()));
  co_return Status();
}

// The commit of a statement that writes at SERIALIZABLE may fail. It can run again only if none of
// its rows has left.
bool PlanRunner::holds_output(const ResultSink& sink) {
  if (!scans.writes || !scans.output_from || s_.in_routine()) return false;
  const uint64_t bytes = sink.mark() - *scans.output_from;
  if (bytes <= kHeldOutputMax && !should_shed(bytes, limits::kShareLeast)) return true;
  scans.output_from.reset();
  return false;
}

Task<Status> PlanRunner::send_output(ResultSink* sink) {
  if (s_.transaction.txn->has_guessed() || holds_output(*sink)) co_return Status();
  s_.transaction.txn->note_results_seen();
  const WaitScope wait(s_.statement.waiting, wait_event::kClientWrite);
  co_return co_await sink->flush();
}

// --- SessionEffects ---

void PlanRunner::note_restart(RestartReason reason) { s_.statement.restart_reason = reason; }

Status PlanRunner::require_own_session() { return s_.require_own_session(); }

CatalogRowCache* PlanRunner::catalog_rows(Bytes* key) {
  const TransactionState& t = s_.transaction;
  if (t.writer != nullptr || t.in_past || !t.analyzed.empty()) return nullptr;
  *key += encode(s_.settings.differences());
  *key += fmt::format("{} {} {} {} {}", s_.state.database, s_.roles.current(), s_.roles.session(),
                      s_.node.table_statistics->changes(), s_.state.temporary_schema);
  return &s_.node.catalog_rows;
}

void PlanRunner::note_row_moved(BytesView old_key) {
  if (std::ranges::none_of(s_.portals.open, [](const auto& p) { return p.second->is_cursor; }))
    return;
  TransactionState& t = s_.transaction;
  t.vacated_keys.add(old_key, t.savepoints.empty() ? 0 : t.savepoints.back().mark);
}

void PlanRunner::note_loaded_row(const TablePtr& table, BytesView key, BytesView value) {
  s_.transaction.participants.join<OwnStatistics>(s_).note_loaded_row(table, key, value);
}

// --- deferred checks ---

Task<Status> PlanRunner::run_deferred_checks(std::vector<Oid> constraints) {
  CO_RETURN_IF_ERROR(co_await s_.versions.need_catalog());
  if (s_.transaction.deferred.has_triggers()) {
    Task<Status> triggers = on_fiber(run_deferred_triggers(&constraints));
    CO_RETURN_IF_ERROR(co_await triggers);
  }
  // A partition may have been attached since the writes (safety: lock-before-use).
  TableUses attached;
  for (bool again = true; again;) {
    const TableUses read = s_.transaction.deferred.tables_read(*s_.transaction.catalog);
    std::ranges::copy(s_.transaction.locks.missing(read), std::back_inserter(attached));
    CO_ASSIGN_OR_RETURN(again, co_await s_.versions.use_tables(attached));
    if (again) CO_RETURN_IF_ERROR(co_await s_.versions.need_catalog());
  }
  s_.block.begin_statement();
  ExecContext exec;
  fill_exec(&exec, {});
  const PlanContext tables = s_.preparer.plan_context();
  DeferredChecks& deferred = s_.transaction.deferred;
  const auto check = [&] {
    Task<Status> checks = deferred.run(constraints, &tables, &exec);
    return deferred.evaluates(*tables.catalog) ? on_fiber(std::move(checks)) : std::move(checks);
  };
  // A child may leave while its check waits for it.
  RepeatedSteps checks(s_, check);
  checks.allow_new_snapshot();
  co_return co_await checks.run();
}

Task<Status> PlanRunner::run_deferred_triggers(const std::vector<Oid>* constraints) {
  s_.block.begin_statement();
  co_return s_.transaction.deferred.run_triggers(*constraints, s_.transaction.catalog, s_.routines);
}

}  // namespace quorate::sql
