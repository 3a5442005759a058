#include "sql/context/client_run.h"

#include "base/mark.h"
#include "runtime/fault_points.h"
#include "runtime/sync.h"
#include "sql/context/context.h"
#include "sql/context/partition_locks.h"
#include "sql/context/plan_choice.h"
#include "sql/plan/straight_plan.h"

namespace quorate::sql {

using runtime::Task;

namespace {

constexpr int kTransactionsMax = 30;
// After so many conflicts a statement pauses, and even a short one locks rows as it reads them.
constexpr int kHopefulTransactions = 2;
constexpr uint64_t kUncertainOutputMax = 2u << 20;

bool has_same_columns(const Plan& a, const Plan& b) {
  return std::ranges::equal(a.columns, b.columns, [](const PlanColumn& x, const PlanColumn& y) {
    return x.name == y.name && x.type == y.type;
  });
}

}  // namespace

ClientRun::ClientRun(SessionContext& session, Invocation* r, PlanReader* reader)
    : StatementRun(session),
      r_(*r),
      reader_(reader),
      output_mark_(r->sink->mark()),
      rows_mark_(output_mark_) {
  s_.statement.warnings.clear();
  mark();
  if (!r_.commits) return;
  s_.runner.scans.counted = true;
  s_.runner.scans.output_from = output_mark_;
}

ClientRun::~ClientRun() {
  if (r_.commits) s_.runner.scans = {};
}

// --- an attempt ---

Task<Status> ClientRun::attempt() {
  begin_attempt();
  const bool is_delegable = s_.delegation != nullptr && reader_ == nullptr;
  std::unique_ptr<Execution> delegated;
  if (is_delegable && transactions_ < kHopefulTransactions && s_.delegation->may_delegate(r_)) {
    CO_ASSIGN_OR_RETURN(delegated, co_await delegate());
  }
  if (delegated == nullptr && s_.tables.locks_on_demand(*r_.statement->plan))
    CO_RETURN_IF_ERROR(co_await lock_partitions());
  const PlanRef& plan = r_.statement->plan;
  // A read of the past takes no table locks, which schema changes would wait for.
  if (TransactionState& t = s_.transaction;
      r_.statement->only_verifies && r_.commits && t.txn == nullptr && !t.modes.as_of) {
    t.modes.as_of = s_.node.client.now();
    t.modes.read_only = true;
    s_.versions.drop_catalog();
  }
  CO_RETURN_IF_ERROR(co_await s_.block.need_txn());
  if (!s_.portals.open.empty()) CO_RETURN_IF_ERROR(co_await s_.portals.settle_portals(plan.get()));
  if (delegated != nullptr) {
    ExecContext unused;
    CO_RETURN_IF_ERROR(co_await give_rows(delegated.get(), &unused));
    rows_ = delegated->rows_affected();
  } else {
    begin_statement();
    const uint64_t trips = s_.transaction.txn->stats().remote_requests;
    const TxnId id = s_.transaction.txn->id();
    ExecContext exec;
    exec.instrument = reader_ != nullptr && reader_->counts_nodes();
    exec.follows = guess_ != Guess::kNone;
    lock_partitions_on_demand(&s_, plan, &exec);
    CO_ASSIGN_OR_RETURN(const std::unique_ptr<Execution> execution,
                        s_.runner.start(plan, &exec, r_.params));
    Task<Status> reading = reader_ != nullptr ? reader_->read(&plan, execution.get())
                                              : give_rows(execution.get(), &exec);
    CO_RETURN_IF_ERROR(co_await reading);
    rows_ = execution->rows_affected();
    // A procedure may have ended the transaction.
    if (const txn::Transaction& txn = *s_.transaction.txn; is_delegable)
      s_.delegation->note_trips(txn.id() == id ? txn.stats().remote_requests - trips : 0);
  }
  release_savepoint();
  CO_RETURN_IF_ERROR(s_.versions.check_locks(*plan));
  if (!r_.commits) {
    if (s_.statement.lock_taken) co_return co_await s_.block.renew_snapshot();
    co_return Status();
  }
  commits_ = true;
  const Status committed = co_await s_.block.commit_txn();
  co_return s_.node.client.planted.has<"autocommit_unchecked">() ? Status() : committed;
}

void ClientRun::begin_attempt() {
  if (PlanRunner::OwnScans& scans = s_.runner.scans; r_.commits && scans.writes) {
    scans.locks.start_over();
    scans.locks.wanted |= transactions_ >= kHopefulTransactions;
  }
  s_.statement.lock_taken = commits_ = false;
  rows_mark_ = output_mark_;
  guess_ = transactions_ == 0 ? allowed_guess() : Guess::kNone;
}

Task<Result<std::unique_ptr<Execution>>> ClientRun::delegate() {
  guess_ = Guess::kNone;
  CO_RETURN_IF_ERROR(co_await s_.block.need_txn());
  if (s_.transaction.delegated.empty()) s_.block.begin_statement();
  CO_ASSIGN_OR_RETURN(std::unique_ptr<Execution> results, co_await s_.delegation->run(&r_));
  const txn::Transaction& txn = *s_.transaction.txn;
  if (results != nullptr && r_.commits)
    s_.runner.scans.writes |= txn.has_writes() && txn.isolation() == txn::Isolation::kSerializable;
  co_return std::move(results);
}

Task<Status> ClientRun::lock_partitions() {
  CO_RETURN_IF_ERROR(
      co_await lock_reached_partitions(&s_, r_.statement->plan, r_.params, Restart::kPossible));
  // A transaction of one statement starts over as a whole, and needs no savepoint.
  if (r_.statement->plan->read_only || (r_.commits && may_restart_transaction()))
    co_return Status();
  CO_RETURN_IF_ERROR(co_await s_.block.need_txn());
  set_savepoint();
  co_return Status();
}

// A straight UPDATE or DELETE writes each row that it finds, and does nothing else. The same goes for
// an INSERT and the keys that it finds free.
ClientRun::Guess ClientRun::allowed_guess() {
  const Plan& whole = *r_.statement->plan;
  const StraightPlan* plan = whole.straight.get();
  const bool changes = plan != nullptr && plan->lookup != nullptr && plan->write != nullptr;
  const TransactionState& t = s_.transaction;
  const bool allowed =
      r_.commits && (changes || inserts_by_keys_alone(whole)) && t.txn == nullptr &&
      t.statements == 0 && t.writer == nullptr && s_.settings.typed().guess_writes &&
      !runtime::fires(s_.node.client.env().faults, runtime::FaultPoint::kGeneralPath);
  if (!allowed) return Guess::kNone;
  // These also write a change record or the progress of an origin, and only one row may be guessed.
  if (!s_.state.origin.name.empty() ||
      (changes && plan->write->write->published && plan->write->kind == NodeKind::kDelete))
    return Guess::kNone;
  return s_.runner.guess_pace.take_turn() ? Guess::kProposalOrReplica : Guess::kProposal;
}

void ClientRun::begin_statement() {
  using enum txn::Transaction::Guessable;
  const CachedStatement& statement = *r_.statement;
  s_.block.begin_statement();
  if (guess_ == Guess::kProposalOrReplica)
    s_.transaction.txn->allow_guess(statement.plan->command == Command::kInsert ? kRowOrFreeKeys
                                                                                : kRow);
  if (statement.plan->calls_routines && !s_.in_routine())
    s_.statement.top_level_call =
        statement.parsed.is_call() &&
        (r_.extended ? !s_.transaction.in_block() : s_.transaction.block == Block::kNone);
}

Task<Status> ClientRun::give_rows(Execution* execution, ExecContext* exec) {
  ResultSink* const sink = r_.sink;
  RowBatch& batch = s_.runner.batch;
  const ResultShape shape = shape_of(*r_.statement, r_.formats);
  const bool gives_rows = r_.statement->gives_rows();
  if (gives_rows && r_.describe) sink->describe(shape);
  rows_mark_ = sink->mark();
  exec->take_back_output = [sink, mark = rows_mark_] { return sink->rewind(mark); };
  for (bool has_asked = false;;) {
    CO_RETURN_IF_ERROR(co_await execution->next(&batch));
    s_.perhaps_fail_check();
    if (batch.rows() == 0) co_return Status();
    for (size_t at = 0; at < batch.rows();) {
      const size_t end = gives_rows ? batch.piece_end(at) : batch.rows();
      if (gives_rows) CO_RETURN_IF_ERROR(sink->add_rows(shape, batch, at, end, s_.eval.io));
      at = end;
      if (!sink->should_flush()) continue;
      // The first rows wait for the next batch, so that the statement can still start over.
      if (sink->mark() - rows_mark_ < kUncertainOutputMax &&
          (exec->ends_uncertainty || (!std::exchange(has_asked, true) && may_end_uncertainty()))) {
        exec->ends_uncertainty = true;
        continue;
      }
      has_asked = true;
      exec->ends_uncertainty = false;
      CO_RETURN_IF_ERROR(co_await s_.runner.send_output(sink));
    }
  }
}

// Once rows have left, an uncertain row on a node that is met late would fail the statement. Before,
// it can still start over.
bool ClientRun::may_end_uncertainty() const {
  const Plan& plan = *r_.statement->plan;
  const bool can_start_over = s_.transaction.txn->isolation() == txn::Isolation::kReadCommitted ||
                              may_restart_transaction();
  return plan.read_only && can_start_over && !s_.transaction.modes.as_of && !plan.calls_routines &&
         !plan.waits && may_meet_nodes_late(plan);
}

// An error before the commit may come from a row that is out of date (safety: guess-verified).
Status ClientRun::judge(Status outcome) {
  const txn::Transaction* const txn = s_.transaction.txn.get();
  if (guess_ == Guess::kNone || txn == nullptr || !txn->has_guessed()) return outcome;
  const bool paced = guess_ == Guess::kProposalOrReplica;
  if (outcome.ok()) {
    if (paced) s_.runner.guess_pace.note_right();
    return outcome;
  }
  (void)r_.sink->rewind(output_mark_);
  if (commits_ && outcome.code() != StatusCode::kAborted) return outcome;
  RETURN_IF_ERROR(s_.cancel.status());
  MARK("sql: a statement that has guessed runs again");
  if (paced) s_.runner.guess_pace.note_wrong();
  s_.statement.notices_told.clear();
  s_.statement.restart_reason = RestartReason::kWrongGuess;
  return aborted("the row could not be written as it was guessed");
}

// --- starting over ---

bool ClientRun::take_back() {
  if (s_.node.client.planted.has<"rows_sent_twice">() || r_.sink->rewind(output_mark_)) return true;
  // A notice may have taken the RowDescription with it, but no row.
  if (!r_.sink->rewind(rows_mark_)) return false;
  described_ = r_.statement->plan;
  r_.describe = false;
  output_mark_ = rows_mark_;
  return true;
}

Task<Status> ClientRun::plan_again(Status /*failure*/) {
  return plan_for_partitions(&s_, &r_.statement, r_.params);
}

// What the client has not seen can be done again: the statement is alone in its transaction.
bool ClientRun::may_restart_transaction() const {
  const TransactionState& t = s_.transaction;
  return t.statements == 0 && t.savepoints.empty() && t.writer == nullptr &&
         transactions_ < kTransactionsMax && !s_.cancel.cancelled();
}

Task<Status> ClientRun::restart_transaction(Status failure) {
  TransactionState& t = s_.transaction;
  // A block has no transaction if this statement failed to begin one.
  const bool restarts = t.txn != nullptr && t.txn->can_restart(failure);
  if (t.modes.as_of || has_irreversible_effects() || !may_restart_transaction() ||
      (t.in_block() && !restarts) || !take_back())
    co_return failure;
  s_.usage.forget_attempt();
  s_.meter.measure_transaction();
  if (commits_) {
    MARK("sql: a commit is refused and its statement run again");
    // The transaction is over; the next one may need another version of the catalog.
    t.txn.reset();
    s_.versions.drop_catalog();
  }
  undo_effects();
  s_.portals.open.erase(std::string());
  s_.tracer.trace_retry(failure);
  t.deferred.forget_checks();
  t.unseen = {};
  const WaitScope wait(s_.statement.waiting, wait_event::kRetry);
  CO_RETURN_IF_ERROR(co_await renew_transaction(failure));
  ++transactions_;
  CO_RETURN_IF_ERROR(co_await follow_catalog(failure));
  mark();
  co_return described_ == nullptr || has_same_columns(*described_, *r_.statement->plan) ? Status()
                                                                                        : failure;
}

Task<Status> ClientRun::renew_transaction(Status failure) {
  std::unique_ptr<txn::Transaction>& txn = s_.transaction.txn;
  if (txn != nullptr && txn->can_restart(failure)) {
    MARK("sql: a session runs its transaction again");
    const Status restarted = co_await txn->restart();
    if (restarted.ok()) co_return restarted;  // it has paused by itself
  }
  if (txn != nullptr) {
    if (s_.transaction.in_block()) co_return failure;
    co_await txn->rollback();
    txn.reset();
  }
  if (transactions_ < kHopefulTransactions) co_return Status();
  // Only now, since others wait for its locks.
  runtime::Env& env = s_.node.client.env();
  const uint64_t most = uint64_t{500} << std::min(transactions_, 8);
  const runtime::Duration pause = std::chrono::microseconds(env.random->below(most) + 100);
  co_return co_await runtime::sleep_for(*env.executor, pause, s_.cancel);
}

Task<Status> ClientRun::follow_catalog(Status failure) {
  TransactionState& t = s_.transaction;
  // The node's lease may have expired meanwhile.
  if (t.catalog != nullptr && s_.node.client.now() >= load_shared(t.catalog->lease_expiry()))
    s_.versions.drop_catalog();
  CO_RETURN_IF_ERROR(co_await s_.versions.need_catalog());
  if (t.catalog->version() == r_.statement->catalog_version &&
      s_.tables.try_use(r_.statement->plan.get()) && !t.locks.are_lost())
    co_return Status();
  MARK("sql: a statement that runs again meets another catalog");
  std::vector<Type> params = r_.statement->params;
  CO_ASSIGN_OR_RETURN(const StatementRef made, co_await s_.preparer.make_statement(
                                                   r_.statement->parsed, std::move(params), false));
  if (made->plan == nullptr) co_return failure;  // COPY of a table has no query
  r_.statement = statement_for_values(s_, made, r_.params);
  co_return Status();
}

}  // namespace quorate::sql
