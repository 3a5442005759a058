#include "sql/context/plan_runner.h"

#include "base/mark.h"
#include "base/memory.h"
#include "base/work_meter.h"
#include "runtime/fault_points.h"
#include "runtime/sync.h"
#include "sql/context/context.h"
#include "sql/context/own_statistics.h"
#include "sql/context/partition_locks.h"
#include "sql/context/past.h"
#include "sql/context/plan_choice.h"
#include "sql/plan/nodes/write.h"
#include "sql/plan/straight_plan.h"

namespace quorate::sql {

using runtime::Task;
using Guessable = txn::Transaction::Guessable;

namespace {
constexpr int kAttemptsMax = 30;
// After so many conflicts a statement pauses, and even a short one locks rows as it reads them.
constexpr int kHopefulAttempts = 2;
constexpr uint64_t kHeldOutputMax = 16u << 20, kUncertainOutputMax = 2u << 20;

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

bool has_same_columns(const Plan& a, const Plan& b) {
  return std::ranges::equal(a.columns, b.columns, [](const PlanColumn& x, const PlanColumn& y) {
    return x.name == y.name && x.type == y.type;
  });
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
  exec->await_missing = [this] { return await_missing(); };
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
  if (scans_.counted && !plan->avoids_waits && !exec->read_only &&
      exec->txn->isolation() == txn::Isolation::kSerializable) {
    exec->scan_locks = &scans_.locks;
    scans_.writes |= !plan->read_only;
    scans_.locks.for_update |= range::is_exclusive(plan->lock);
  }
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
  uint64_t mark = r.sink->mark();
  PlanRef described;  // set once the client has received its RowDescription
  const size_t settings_mark = s_.settings.mark();
  const Participants::Marks marks = s_.transaction.participants.mark();
  const uint64_t irreversible_calls = s_.statement.irreversible_calls;
  const auto forget = [](OwnScans* scans) { *scans = {}; };
  const std::unique_ptr<OwnScans, decltype(forget)> scans(r.commits ? &scans_ : nullptr);
  if (scans) {
    scans->counted = true;
    scans->output_from = mark;
  }
  for (int attempt = 0;; ++attempt) {
    if (scans && scans->writes) {
      scans->locks.start_over();
      scans->locks.wanted |= attempt >= kHopefulAttempts;
    }
    s_.statement.warnings.clear();
    s_.statement.awaited.clear();
    s_.statement.lock_taken = false;
    uint64_t rows = 0, rows_mark = mark;
    bool from_commit = false;
    const Guess guess = attempt == 0 ? allowed_guess(r) : Guess::kNone;
    Task<Status> once = s_.tables.locks_on_demand(*r.statement->plan)
                            ? run_on_partitions(&r, reader, attempt, &rows, &rows_mark)
                            : run_plan_once(&r, reader, guess, &rows, &rows_mark);
    Status s = co_await once;
    if (s.ok()) s = s_.versions.check_locks(*r.statement->plan);
    if (s.ok() && !r.commits && s_.statement.lock_taken)
      CO_RETURN_IF_ERROR(co_await s_.block.renew_snapshot());
    if (s.ok() && r.commits) {
      s = co_await s_.block.commit_txn();
      if (s_.node.client.planted.has<"autocommit_unchecked">()) s = Status();
      from_commit = !s.ok();
    }
    if (guess != Guess::kNone && s_.transaction.txn != nullptr &&
        s_.transaction.txn->has_guessed()) {
      s = judge_guess(guess, std::move(s), from_commit);
      if (!s.ok()) (void)r.sink->rewind(mark);
    }
    if (s.ok()) {
      ++s_.transaction.statements;
      s_.meter.cost.rows = rows;
      if (!r.commits)
        s_.transaction.txn->note_results_seen();
      else if (reader == nullptr)
        co_await s_.block.end_transaction(true);
      for (const Status& w : s_.statement.warnings) s_.notice(r.sink, "WARNING", w);
      if (reader == nullptr) r.sink->complete(complete_tag(*r.statement, rows));
      co_return Status();
    }
    if (s_.transaction.modes.as_of) co_return past_error(s_, std::move(s));
    if (s_.statement.irreversible_calls != irreversible_calls) co_return s;
    // A block has no transaction if this statement failed to begin one.
    const bool restarts = s_.transaction.txn != nullptr && s_.transaction.txn->can_restart(s);
    if (!may_retry(s, attempt) || (s_.transaction.in_block() && !restarts)) co_return s;
    if (!s_.node.client.planted.has<"rows_sent_twice">() && !r.sink->rewind(mark)) {
      // A notice may have taken the RowDescription with it, but no row.
      if (!r.sink->rewind(rows_mark)) co_return s;
      described = r.statement->plan;
      r.describe = false;
      mark = rows_mark;
    }
    ++s_.meter.cost.retries;
    if (s_.transaction.statements == 0) s_.usage.forget_attempt();
    s_.meter.measure_transaction();
    if (from_commit) {
      MARK("sql: a commit is refused and its statement run again");
      // The transaction is over; the next one may need another version of the catalog.
      s_.transaction.txn.reset();
      if (s_.transaction.writer == nullptr) s_.versions.drop_catalog();
    }
    s_.transaction.participants.undo_statement(marks);
    if (s_.settings.mark() != settings_mark) s_.undo_settings(settings_mark);
    CO_RETURN_IF_ERROR(co_await start_over(s, attempt, &r));
    if (described != nullptr && !has_same_columns(*described, *r.statement->plan)) co_return s;
  }
}

Task<Status> PlanRunner::run_on_partitions(Invocation* r, PlanReader* reader, int attempt,
                                           uint64_t* rows, uint64_t* rows_mark) {
  for (int round = 1;; ++round) {
    CO_ASSIGN_OR_RETURN(r->statement,
                        co_await lock_partitions(&s_, r->statement, r->params, Restart::kPossible));
    // A transaction of one statement starts over as a whole, and needs no savepoint.
    const bool is_retried = r->commits && may_retry(concurrent_schema_change(), attempt);
    if (r->statement->plan->read_only || is_retried)
      co_return co_await run_plan_once(r, reader, Guess::kNone, rows, rows_mark);
    CO_RETURN_IF_ERROR(co_await s_.block.need_txn());
    PartitionAttempt undoable(s_);
    const uint64_t output = r->sink->mark();
    const Status done = co_await run_plan_once(r, reader, Guess::kNone, rows, rows_mark);
    const bool again = !done.ok() && round < kPlansForPartitionsMax && undoable.may_be_undone() &&
                       r->sink->rewind(output) && undoable.undo();
    if (!again) co_return done;
  }
}

// A straight UPDATE or DELETE writes each row that it finds, and does nothing else. The same goes for
// an INSERT and the keys that it finds free.
PlanRunner::Guess PlanRunner::allowed_guess(const Invocation& r) {
  const Plan& whole = *r.statement->plan;
  const StraightPlan* plan = whole.straight.get();
  const bool changes = plan != nullptr && plan->lookup != nullptr && plan->write != nullptr;
  const TransactionState& t = s_.transaction;
  const bool allowed =
      r.commits && (changes || inserts_by_keys_alone(whole)) && t.txn == nullptr &&
      t.statements == 0 && t.writer == nullptr && s_.settings.typed().guess_writes &&
      !runtime::fires(s_.node.client.env().faults, runtime::FaultPoint::kGeneralPath);
  if (!allowed) return Guess::kNone;
  // These also write a change record or the progress of an origin, and only one row may be guessed.
  if (!s_.state.origin.name.empty() ||
      (changes && plan->write->write->published && plan->write->kind == NodeKind::kDelete))
    return Guess::kNone;
  return guess_pace_.take_turn() ? Guess::kProposalOrReplica : Guess::kProposal;
}

// An error before the commit may come from a row that is out of date (safety: guess-verified).
Status PlanRunner::judge_guess(Guess guess, Status outcome, bool from_commit) {
  const bool paced = guess == Guess::kProposalOrReplica;
  if (outcome.ok() && paced) guess_pace_.note_right();
  if (outcome.ok() || (from_commit && outcome.code() != StatusCode::kAborted)) return outcome;
  RETURN_IF_ERROR(s_.cancel.status());
  MARK("sql: a statement that has guessed runs again");
  if (paced) guess_pace_.note_wrong();
  s_.statement.notices_told.clear();
  return aborted("the row could not be written as it was guessed");
}

Task<Status> PlanRunner::run_plan_once(const Invocation* r, PlanReader* reader, Guess guess,
                                       uint64_t* rows, uint64_t* rows_mark) {
  // A read of the past takes no table locks, which schema changes would wait for.
  if (r->statement->only_verifies && r->commits && s_.transaction.txn == nullptr &&
      !s_.transaction.modes.as_of) {
    s_.transaction.modes.as_of = s_.node.client.now();
    s_.transaction.modes.read_only = true;
    s_.versions.drop_catalog();
  }
  CO_RETURN_IF_ERROR(co_await s_.block.need_txn());
  if (!s_.portals.open.empty())
    CO_RETURN_IF_ERROR(co_await s_.portals.settle_portals(r->statement->plan.get()));
  s_.block.begin_statement();
  if (guess == Guess::kProposalOrReplica) {
    const bool inserts = r->statement->plan->command == Command::kInsert;
    s_.transaction.txn->allow_guess(inserts ? Guessable::kRowOrFreeKeys : Guessable::kRow);
  }
  if (r->statement->plan->calls_routines && !s_.in_routine())
    s_.statement.top_level_call =
        r->statement->parsed.is_call() &&
        (r->extended ? !s_.transaction.in_block() : s_.transaction.block == Block::kNone);
  ExecContext exec;
  exec.instrument = reader != nullptr && reader->counts_nodes();
  exec.follows = guess != Guess::kNone;

  const CachedStatement& statement = *r->statement;
  lock_partitions_on_demand(&s_, statement.plan, &exec);
  CO_ASSIGN_OR_RETURN(const std::unique_ptr<Execution> execution,
                      start(statement.plan, &exec, r->params));
  if (reader != nullptr) {
    CO_RETURN_IF_ERROR(co_await reader->read(&statement.plan, execution.get()));
    *rows = execution->rows_affected();
    co_return Status();
  }
  ResultShape shape = shape_of(statement, r->formats);
  const bool gives_rows = statement.gives_rows();
  if (gives_rows && r->describe) r->sink->describe(shape);
  *rows_mark = r->sink->mark();
  exec.take_back_output = [sink = r->sink, mark = *rows_mark] { return sink->rewind(mark); };
  for (bool has_asked = false;;) {
    CO_RETURN_IF_ERROR(co_await execution->next(&batch));
    s_.perhaps_fail_check();
    if (batch.rows() == 0) break;
    for (size_t at = 0; at < batch.rows();) {
      const size_t end = gives_rows ? batch.piece_end(at) : batch.rows();
      if (gives_rows) CO_RETURN_IF_ERROR(r->sink->add_rows(shape, batch, at, end, s_.eval.io));
      at = end;
      if (!r->sink->should_flush()) continue;
      // The first rows wait for the next batch, so that the statement can still start over.
      if (r->sink->mark() - *rows_mark < kUncertainOutputMax &&
          (exec.ends_uncertainty || (!std::exchange(has_asked, true) && may_end_uncertainty(*r)))) {
        exec.ends_uncertainty = true;
        continue;
      }
      has_asked = true;
      exec.ends_uncertainty = false;
      CO_RETURN_IF_ERROR(co_await send_output(r->sink));
    }
  }
  *rows = execution->rows_affected();
  co_return Status();
}

// Once rows have left, an uncertain row on a node that is met late would fail the statement. Before,
// it can still start over.
bool PlanRunner::may_end_uncertainty(const Invocation& r) const {
  const Plan& plan = *r.statement->plan;
  const bool can_start_over = s_.transaction.txn->isolation() == txn::Isolation::kReadCommitted ||
                              may_retry(aborted(""), 0);
  return plan.read_only && can_start_over && !s_.transaction.modes.as_of && !plan.calls_routines &&
         !plan.waits && may_meet_nodes_late(plan);
}

// The commit of a statement that writes at SERIALIZABLE may fail. It can run again only if none of
// its rows has left.
bool PlanRunner::holds_output(const ResultSink& sink) {
  if (!scans_.writes || !scans_.output_from || s_.in_routine()) return false;
  const uint64_t bytes = sink.mark() - *scans_.output_from;
  if (bytes <= kHeldOutputMax && !should_shed(bytes, limits::kShareLeast)) return true;
  scans_.output_from.reset();
  return false;
}

Task<Status> PlanRunner::send_output(ResultSink* sink) {
  if (s_.transaction.txn->has_guessed() || holds_output(*sink)) co_return Status();
  s_.transaction.txn->note_results_seen();
  const WaitScope wait(s_.statement.waiting, wait_event::kClientWrite);
  co_return co_await sink->flush();
}

// What the client has not seen can be done again: the statement is alone in its transaction.
bool PlanRunner::may_retry(const Status& failure, int attempt) const {
  return failure.code() == StatusCode::kAborted && s_.transaction.statements == 0 &&
         s_.transaction.savepoints.empty() && s_.transaction.writer == nullptr &&
         attempt < kAttemptsMax && !s_.cancel.cancelled();
}

Task<Status> PlanRunner::start_over(Status failure, int attempt, Invocation* r) {
  runtime::Env& env = s_.node.client.env();
  s_.portals.open.erase(std::string());
  s_.tracer.trace_retry(failure);
  s_.transaction.deferred.forget_checks();
  s_.transaction.unseen = {};
  const WaitScope wait(s_.statement.waiting, wait_event::kRetry);
  bool restarted = false;
  if (s_.transaction.txn != nullptr && s_.transaction.txn->can_restart(failure)) {
    MARK("sql: a session runs its transaction again");
    const Status s = co_await s_.transaction.txn->restart();
    restarted = s.ok();
  }
  if (s_.transaction.txn != nullptr && !restarted) {
    if (s_.transaction.in_block()) co_return failure;
    co_await s_.transaction.txn->rollback();
    s_.transaction.txn.reset();
  }
  // Only now, since others wait for its locks. A restart has paused by itself.
  if (!restarted && attempt >= kHopefulAttempts) {
    int64_t most = int64_t{500} << std::min(attempt, 8);
    runtime::Duration pause =
        std::chrono::microseconds(env.random->below(static_cast<uint64_t>(most)) + 100);
    CO_RETURN_IF_ERROR(co_await runtime::sleep_for(*env.executor, pause, s_.cancel));
  }
  // The node's lease may have expired meanwhile.
  if (s_.transaction.catalog != nullptr &&
      s_.node.client.now() >= load_shared(s_.transaction.catalog->lease_expiry()))
    s_.versions.drop_catalog();
  CO_RETURN_IF_ERROR(co_await s_.versions.need_catalog());
  if (s_.transaction.catalog->version() != r->statement->catalog_version ||
      !s_.tables.try_use(r->statement->plan.get()) || s_.transaction.locks.are_lost()) {
    MARK("sql: a statement that runs again meets another catalog");
    std::vector<Type> params = r->statement->params;
    Result<StatementRef> made =
        co_await s_.preparer.make_statement(r->statement->parsed, std::move(params), false);
    if (!made.ok()) co_return made.status();
    if ((*made)->plan == nullptr) co_return failure;  // COPY of a table has no query
    r->statement = statement_for_values(s_, *made, r->params);
  }
  co_return Status();
}

PlanRunner::Mark PlanRunner::mark_effects() const {
  // Changes when a cursor is opened, moved or closed, but not by one that has come and gone.
  size_t cursors = 0;
  for (const auto& [name, portal] : s_.portals.open) cursors += portal->used_at.packed;
  return {
      .settings = s_.settings.mark(),
      .participants = s_.transaction.participants.mark(),
      .irreversible_calls = s_.statement.irreversible_calls,
      .schema_changes = s_.transaction.writer != nullptr ? s_.transaction.writer->mark() + 1 : 0,
      .cursors = cursors};
}

bool PlanRunner::can_undo_effects(const Mark& mark) const {
  const Mark now = mark_effects();
  // A new snapshot must not be read by a plan whose tables may have been replaced.
  if (s_.transaction.txn == nullptr || !s_.versions.catalog_fits()) return false;
  return now.irreversible_calls == mark.irreversible_calls &&
         now.schema_changes == mark.schema_changes && now.cursors == mark.cursors;
}

void PlanRunner::undo_effects(const Mark& mark) {
  s_.eval.journal.suspended = nullptr;
  s_.statement.awaited.clear();
  s_.transaction.participants.undo_statement(mark.participants);
  s_.undo_settings(mark.settings);
  ++s_.meter.cost.retries;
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

// --- waiting ---

Task<Status> PlanRunner::evaluate(const CompiledExpr* expr, std::span<const Datum> row,
                                  Datum* out) {
  for (;;) {
    Frame frame;
    frame.row = row;
    frame.context = &s_.eval;
    if (expr->eval(frame, out)) {
      s_.statement.awaited.clear();
      co_return Status();
    }
    if (frame.error.code() != StatusCode::kUnavailable) co_return frame.error;
    CO_RETURN_IF_ERROR(co_await s_.statement.awaited.finish());
  }
}

Task<Status> PlanRunner::await_missing() {
  const Interruptible below(false);  // no exception may pass through txn/
  co_return co_await s_.statement.awaited.finish();
}

Result<Datum> PlanRunner::wait_in_place(AwaitedCalls::Key key, AwaitedCalls::Work work) {
  const AllocationLimit::Lifted lifted;  // of the calling expression
  const TypeScope none(nullptr);
  AwaitedCalls& awaited = s_.statement.awaited;
  awaited.want(key, std::move(work));
  ++s_.eval.waits_in_place;
  const Status done = runtime::Fiber::wait(await_missing());
  if (done.ok()) return awaited.take();
  // An operator takes kUnavailable for a call to be repeated. The work must not be.
  if (done.code() == StatusCode::kUnavailable) awaited.refuse(done);
  return done;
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
  const DeferredChecks::Mark before = deferred.mark();
  for (;;) {
    std::vector<Oid> named = constraints;
    Task<Status> checks = deferred.run(std::move(named), &tables, &exec);
    if (deferred.evaluates(*tables.catalog)) checks = on_fiber(std::move(checks));
    const Status done = co_await checks;
    // A child has left while its check waited for it.
    if (!std::exchange(exec.run_again, false) || !exec.txn->can_retry_statement(Status()))
      co_return done;
    exec.txn->retry_statement();
    deferred.rollback_to(before);
  }
}

Task<Status> PlanRunner::run_deferred_triggers(const std::vector<Oid>* constraints) {
  s_.block.begin_statement();
  co_return s_.transaction.deferred.run_triggers(*constraints, s_.transaction.catalog, s_.routines);
}

}  // namespace quorate::sql
