// Running a plan: rows to the sink, commit, retries.
#include "base/mark.h"
#include "base/work_meter.h"
#include "runtime/sync.h"
#include "sql/session/routine_host.h"
#include "sql/session/session_impl.h"

namespace quorate::sql {

using runtime::Task;

namespace {
constexpr int kAttemptsMax = 30;
}

void SessionImpl::fill_exec(ExecContext* exec, std::span<const Datum> params) {
  exec->txn = txn_.get();
  exec->eval = &eval_;
  exec->executor = node_.client.env().executor;
  exec->params = params;
  exec->cancel = cancel_.token();
  exec->system.catalog = catalog_;
  exec->system.database = world_.database;
  exec->system.eval = &eval_;
  exec->system.node = node_.system_node;
  exec->client = &node_.client;
  const Settings::Typed& settings = settings_.typed();
  exec->memory.use(&node_.memory);
  exec->memory.restrict_to(settings.statement_memory);
  exec->sort_share = std::min(settings.work_mem, node_.space.share_max);
  exec->hash_share = std::min(settings.hash_mem(), node_.space.share_max);
  exec->skips_damaged_rows = settings.skip_damaged_rows;
  exec->files = node_.files.get();
  temporary_use_.limit = settings.temp_file_limit;
  exec->temporary_use = &temporary_use_;
  exec->deferred = &deferred_;
  exec->routines = &routines_->runner;
  exec->read_only = is_read_only();
  exec->effects = routines_.get();
  exec->await_missing = [this, exec] { return await_missing(exec); };
}

ResultShape SessionImpl::shape_of(const CachedStatement& s,
                                  std::span<const int16_t> formats) const {
  return {.columns = s.plan->columns, .formats = formats, .description = s.description};
}

std::string SessionImpl::complete_tag(const CachedStatement& statement, std::string_view tag,
                                      uint64_t rows) const {
  std::string out(tag.empty() ? statement.tag : tag);
  if (statement.plan != nullptr && !statement.parsed.is_call()) {
    if (statement.plan->command == Command::kInsert) out += " 0";
    out.push_back(' ');
    out += std::to_string(rows);
  }
  return out;
}

Task<Status> SessionImpl::run(Invocation r) {
  count_work(8 * kCallWork);
  if (!notices_.empty()) {
    for (const Status& s : notices_) notice(r.sink, "NOTICE", s);
    notices_.clear();
  }
  if (!routines_->running()) measure(r.statement);
  if (settings_.typed().log_statements > 0) log_statement(r.statement->tag);
  if (r.statement->plan == nullptr) return run_utility(std::move(r));
  return run_plan(std::move(r));
}

Task<Status> SessionImpl::run_plan(Invocation r) {
  const uint64_t mark = r.sink->mark();
  const size_t settings_mark = settings_.mark();
  const notify::SessionChannels::Mark channels_mark = world_.channels.mark();
  const uint64_t irreversible_calls = world_.irreversible_calls;
  for (int attempt = 0;; ++attempt) {
    world_.warnings.clear();
    world_.settled();
    world_.lock_taken = false;
    uint64_t rows = 0;
    bool from_commit = false;
    Status s = co_await run_plan_once(&r, &rows);
    if (s.ok() && !r.commits && world_.lock_taken) CO_RETURN_IF_ERROR(co_await renew_snapshot());
    if (s.ok() && r.commits) {
      s = co_await commit_txn();
      if (node_.client.planted.autocommit_unchecked) s = Status();
      from_commit = !s.ok();
    }
    if (s.ok()) {
      ++statements_in_txn_;
      measured_.cost.rows = rows;
      if (r.commits)
        co_await end_transaction(true);
      else
        txn_->note_results_seen();
      for (const Status& w : world_.warnings) notice(r.sink, "WARNING", w);
      r.sink->complete(complete_tag(*r.statement, r.tag, rows));
      co_return Status();
    }
    if (modes_.as_of) co_return past_error(std::move(s));
    if (world_.irreversible_calls != irreversible_calls) co_return s;
    if (!may_retry(s, attempt) || (in_block() && !txn_->can_restart(s))) co_return s;
    if (!node_.client.planted.rows_sent_twice && !r.sink->rewind(mark)) co_return s;
    ++measured_.cost.retries;
    measure_transaction();
    if (from_commit) {
      MARK("sql: a commit is refused and its statement run again");
      // The transaction is over; the next one may need another version of the catalog.
      txn_.reset();
      if (writer_ == nullptr) drop_catalog();
    }
    world_.channels.rollback_to(channels_mark);
    if (r.statement->plan->calls_routines) routines_->undo_settings(settings_mark);
    CO_RETURN_IF_ERROR(co_await start_over(s, attempt, &r));
  }
}

Task<Status> SessionImpl::run_plan_once(const Invocation* r, uint64_t* rows) {
  // A read of the past holds no version of the catalog, which schema changes would wait for.
  if (r->statement->only_verifies && r->commits && txn_ == nullptr && !modes_.as_of) {
    modes_.as_of = node_.client.now();
    modes_.read_only = true;
    drop_catalog();
  }
  CO_RETURN_IF_ERROR(co_await need_txn());
  if (!portals_.empty()) CO_RETURN_IF_ERROR(co_await settle_portals(*r->statement));
  begin_statement();
  if (r->statement->plan->calls_routines && !routines_->running())
    routines_->top_level_call =
        r->statement->parsed.is_call() && (r->extended ? !in_block() : block_ == Block::kNone);
  ExecContext exec;
  fill_exec(&exec, r->params);
  const CachedStatement& statement = *r->statement;
  std::unique_ptr<Execution> execution = Execution::create(statement.plan, exec);
  ResultShape shape = shape_of(statement, r->formats);
  const bool gives_rows = statement.gives_rows();
  if (gives_rows && r->describe) r->sink->describe(shape);
  exec.take_back_output = [sink = r->sink, mark = r->sink->mark()] { return sink->rewind(mark); };
  for (;;) {
    CO_RETURN_IF_ERROR(co_await execution->next(&batch_));
    perhaps_fail_check();
    if (batch_.rows() == 0) break;
    for (size_t at = 0; at < batch_.rows();) {
      const size_t end = gives_rows ? batch_.piece_end(at) : batch_.rows();
      if (gives_rows) CO_RETURN_IF_ERROR(r->sink->add_rows(shape, batch_, at, end, eval_.io));
      at = end;
      if (r->sink->should_flush()) {
        txn_->note_results_seen();
        const WaitScope wait(world_.waiting, wait_event::kClientWrite);
        CO_RETURN_IF_ERROR(co_await r->sink->flush());
      }
    }
  }
  *rows = execution->rows_affected();
  co_return Status();
}

// What the client has not seen can be done again: the statement is alone in its transaction.
bool SessionImpl::may_retry(const Status& failure, int attempt) const {
  return failure.code() == StatusCode::kAborted && statements_in_txn_ == 0 && savepoints_.empty() &&
         writer_ == nullptr && attempt < kAttemptsMax && !cancel_.cancelled();
}

Task<Status> SessionImpl::start_over(Status failure, int attempt, Invocation* r) {
  runtime::Env& env = node_.client.env();
  portals_.erase(std::string());
  trace_retry(failure);
  deferred_.forget_checks();
  used_.clear();
  const WaitScope wait(world_.waiting, wait_event::kRetry);
  if (attempt >= 2) {
    int64_t most = int64_t{500} << std::min(attempt, 8);
    runtime::Duration pause =
        std::chrono::microseconds(env.random->below(static_cast<uint64_t>(most)) + 100);
    CO_RETURN_IF_ERROR(co_await runtime::sleep_for(*env.executor, pause, cancel_.token()));
  }
  std::vector<Oid> offline = std::exchange(routines_->offline_tables, {});
  if (txn_ != nullptr) {
    if (txn_->can_restart(failure) && offline.empty()) {
      MARK("sql: a session runs its transaction again");
      Status s = co_await txn_->restart();
      if (s.ok()) co_return s;
    }
    if (in_block()) co_return failure;
    co_await txn_->rollback();
    txn_.reset();
  }
  if (!offline.empty()) {
    drop_catalog();
    CO_RETURN_IF_ERROR(co_await node_.catalog.wait_online(std::move(offline), cancel_.token()));
  }
  if (catalog_ == nullptr || r->statement->plan->calls_routines) {
    CO_RETURN_IF_ERROR(co_await need_catalog());
    if (catalog_->version() != r->statement->catalog_version) {
      MARK("sql: a statement that runs again meets another catalog");
      std::vector<Type> params = r->statement->params;
      Result<StatementRef> made =
          co_await make_statement(r->statement->parsed, std::move(params), false);
      if (!made.ok()) co_return made.status();
      r->statement = *made;
    }
  }
  co_return Status();
}

// Gives up to `rows_max` rows (0: all) of a started portal.
Task<Status> SessionImpl::fetch_rows(Portal* portal, uint64_t rows_max, ResultSink* sink,
                                     ResultShape shape, bool* more) {
  uint64_t left = rows_max == 0 ? UINT64_MAX : rows_max;
  *more = false;
  const bool gives_rows = sink != nullptr && portal->statement->gives_rows();
  while (!portal->done) {
    if (portal->at >= portal->batch.rows()) {
      portal->at = 0;
      CO_RETURN_IF_ERROR(co_await portal->execution->next(&portal->batch));
      if (portal->batch.rows() == 0) {
        portal->done = true;
        break;
      }
    }
    if (left == 0) {
      *more = true;
      break;
    }
    size_t count = std::min<uint64_t>(left, portal->batch.piece_end(portal->at) - portal->at);
    if (gives_rows) {
      CO_RETURN_IF_ERROR(
          sink->add_rows(shape, portal->batch, portal->at, portal->at + count, eval_.io));
    }
    portal->at += count;
    portal->sent += count;
    left -= count;
    // As PostgreSQL: exactly as many rows as asked for leave the portal suspended, whether or not
    // there are more.
    if (left == 0) {
      *more = true;
      break;
    }
    if (sink != nullptr && sink->should_flush()) CO_RETURN_IF_ERROR(co_await sink->flush());
  }
  co_return Status();
}

// Open portals see the database as it was when they were opened: what they have not given yet is
// read now, before a statement that changes something, or moves a READ COMMITTED snapshot.
Task<Status> SessionImpl::settle_portals(const CachedStatement& next) {
  // While a routine runs, all but its caller have been read already.
  if (node_.client.planted.cursor_goes_on || routines_->running()) co_return Status();
  bool moves = txn_->isolation() == txn::Isolation::kReadCommitted;
  if (next.plan != nullptr && next.plan->read_only && !next.plan->calls_routines && !moves)
    co_return Status();
  for (auto& [name, portal] : portals_) {
    Portal* p = portal.get();
    if (p->execution == nullptr || p->done || p->kept) continue;
    if (p->is_cursor) {
      CO_RETURN_IF_ERROR(co_await cursor_fill(p, INT64_MAX));
      continue;
    }
    CO_RETURN_IF_ERROR(co_await keep_rest(&p->execution, &p->exec, p->statement->plan->root->width,
                                          &p->batch, p->at));
    p->at = 0;
    p->kept = true;
  }
  co_return Status();
}

}  // namespace quorate::sql
