// DECLARE, FETCH, MOVE and CLOSE.
#include "sql/commands/handlers.h"
#include "sql/context/partition_locks.h"
#include "sql/context/prepared_moment.h"
#include "sql/context/statement_run.h"

namespace quorate::sql::commands {

using runtime::Task;

namespace {

// Positions count from 1; 0 is before the first row, rows + 1 behind the last.
Task<Status> fetch_from(CommandContext call, Portal* p, const FetchStatement* s) {
  SessionContext& session = call.session;
  using D = FetchStatement::Direction;
  D direction = s->direction;
  int64_t count = s->count;
  if ((direction == D::kForward || direction == D::kBackward) && count < 0) {
    direction = direction == D::kForward ? D::kBackward : D::kForward;
    count = count == INT64_MIN ? INT64_MAX : -count;
  }
  bool goes_back = direction == D::kBackward ||
                   (direction == D::kAbsolute && (count < 0 || count < p->position)) ||
                   (direction == D::kRelative && count < 0);
  if (goes_back && !p->scroll) {
    co_return Status(StatusCode::kFailedPrecondition, sqlstate::kObjectNotInPrerequisiteState,
                     "cursor can only scan forward")
        .with_hint("Declare it with SCROLL option to enable backward scan.");
  }
  int64_t first = 0, last = -1, step = 1;  // the rows to give, from first to last
  int64_t stays_at = p->position;
  auto rows = [p] { return static_cast<int64_t>(p->rows->rows()); };
  switch (direction) {
    case D::kForward: {
      if (count == 0) {
        first = last = p->position;
        break;
      }
      int64_t until = count > INT64_MAX - p->position ? INT64_MAX : p->position + count;
      CO_RETURN_IF_ERROR(co_await session.portals.cursor_fill(p, until));
      first = p->position + 1;
      last = std::min(until, rows());
      stays_at = until <= rows() ? until : rows() + 1;
      break;
    }
    case D::kBackward: {
      if (count == 0) {
        first = last = p->position;
        break;
      }
      step = -1;
      first = std::min(p->position, rows() + 1) - 1;
      last = count >= p->position ? 1 : p->position - count;
      stays_at = count >= p->position ? 0 : last;
      break;
    }
    case D::kAbsolute:
    case D::kRelative: {
      int64_t target = count;
      if (direction == D::kRelative) {
        target = count > INT64_MAX - p->position ? INT64_MAX : p->position + count;
      } else if (count < 0) {
        CO_RETURN_IF_ERROR(co_await session.portals.cursor_fill(p, INT64_MAX));
        target = rows() + 1 + count;
      }
      target = std::max<int64_t>(target, 0);
      CO_RETURN_IF_ERROR(co_await session.portals.cursor_fill(p, target));
      first = last = target;
      stays_at = std::min(target, rows() + 1);
      break;
    }
  }
  RowBatch batch;
  batch.reset(static_cast<uint32_t>(p->keyed->columns.size()));
  p->given = 0;
  // The formats of a Bind message override DECLARE BINARY.
  const ResultShape shape = shape_of(*p->statement, call.extended ? call.formats : p->formats);
  if (!s->move && call.describe) call.sink->describe(shape);
  for (int64_t at = first; step > 0 ? at <= last : at >= last; at += step) {
    if (at < 1 || at > rows()) continue;
    ++p->given;
    if (s->move) continue;
    CO_RETURN_IF_ERROR(co_await p->rows->give(static_cast<uint64_t>(at - 1), &batch));
    if (batch.full()) {
      CO_RETURN_IF_ERROR(call.sink->add_rows(shape, batch, 0, batch.rows(), session.eval.io));
      batch.reset(batch.width());
      if (call.sink->should_flush()) CO_RETURN_IF_ERROR(co_await call.sink->flush());
    }
  }
  if (batch.rows() > 0)
    CO_RETURN_IF_ERROR(call.sink->add_rows(shape, batch, 0, batch.rows(), session.eval.io));
  p->position = stays_at;
  p->current.clear();
  if (stays_at < 1 || stays_at > rows()) co_return Status();
  batch.reset(batch.width());
  CO_RETURN_IF_ERROR(co_await p->rows->give(static_cast<uint64_t>(stays_at - 1), &batch));
  for (const Datum& d : batch.row(0)) p->current.push_back(d.own());
  co_return Status();
}

// A routine cannot close the cursor whose fetch has called it. During a fetch a cursor counts as
// failed, but one that has really failed has no execution.
Status check_not_fetching(const SessionContext& session, const Portal& p) {
  if (!session.in_routine() || !p.is_cursor || !p.failed || p.execution == nullptr) return Status();
  return failed_precondition("cannot drop active portal \"" + p.name + "\"",
                             sqlstate::kInvalidCursorState);
}

}  // namespace

static Task<Status> plan_and_declare(CommandContext call, const DeclareStatement* s) {
  SessionContext& session = call.session;
  if (!session.transaction.in_block() && !s->hold) {
    if (session.transaction.block == Block::kNone || call.commits) {
      co_return outside_of_block("DECLARE CURSOR");
    }
  }
  if (session.portals.open.contains(s->name)) {
    co_return Status(StatusCode::kAlreadyExists, sqlstate::kDuplicateCursor,
                     "cursor \"" + s->name + "\" already exists");
  }
  Result<StatementRef> made = co_await session.preparer.make_statement(
      s->body, std::vector<Type>(call.statement->params), false);
  if (!made.ok()) co_return made.status();
  if ((*made)->plan == nullptr || (*made)->plan->command == Command::kInsert ||
      (*made)->plan->command == Command::kUpdate || (*made)->plan->command == Command::kDelete) {
    co_return Status(StatusCode::kInvalidArgument, sqlstate::kInvalidCursorDefinition,
                     "DECLARE CURSOR must specify a SELECT");
  }
  // What locks rows as it goes can't go back over them, nor be kept beyond its transaction.
  if ((*made)->plan->writes_in_with)
    co_return invalid_argument("DECLARE CURSOR must not contain data-modifying statements in WITH",
                               sqlstate::kFeatureNotSupported);
  const bool locks = !(*made)->plan->read_only;
  if (locks && (s->hold || s->scroll)) {
    const std::string what = s->hold ? "DECLARE CURSOR WITH HOLD" : "DECLARE SCROLL CURSOR";
    co_return Status(StatusCode::kInvalidArgument, sqlstate::kFeatureNotSupported,
                     what + " ... FOR UPDATE is not supported")
        .with_detail(s->hold ? "Holdable cursors must be READ ONLY."
                             : "Scrollable cursors must be READ ONLY.");
  }
  // By the catalog that its tables were locked for: the transaction may begin with a newer one.
  CO_ASSIGN_OR_RETURN(const PlanRef keyed, session.portals.plan_with_keys(**made));
  CO_RETURN_IF_ERROR(
      co_await lock_reached_partitions(&session, keyed, call.params, Restart::kImpossible));
  CO_RETURN_IF_ERROR(co_await session.block.need_txn());
  if (!session.portals.open.empty())
    CO_RETURN_IF_ERROR(co_await session.portals.settle_portals((*made)->plan.get()));
  session.block.begin_statement();
  // A FETCH can't start over, so it must meet no uncertain row.
  CO_RETURN_IF_ERROR(co_await session.transaction.txn->observe_all_nodes());
  auto portal = std::make_unique<Portal>();
  portal->name = s->name;
  portal->statement = *made;
  portal->params.assign(call.params.begin(), call.params.end());
  if (s->binary) portal->formats = {1};
  portal->text = call.statement->parsed.source();
  portal->scroll = !s->no_scroll && !locks;
  portal->hold = s->hold;
  portal->keyed = keyed;
  lock_partitions_on_demand(&session, keyed, &portal->exec);
  CO_RETURN_IF_ERROR(co_await session.portals.start_cursor(portal.get()));
  session.portals.open[s->name] = std::move(portal);
  co_return co_await call.finish();
}

Task<Status> declare(CommandContext call, const DeclareStatement* s) {
  const auto attempt = [&] { return plan_and_declare(call, s); };
  RepeatedSteps declaring(call.session, attempt);
  co_return co_await declaring.run();
}

Task<Status> fetch(CommandContext call, const FetchStatement* s) {
  SessionContext& session = call.session;
  auto found = session.portals.open.find(s->name);
  if (found == session.portals.open.end() || (session.in_routine() && !found->second->is_cursor))
    co_return no_cursor(s->name);
  Portal* p = found->second.get();
  if (!p->is_cursor) {  // made by Bind; asyncpg skips rows this way
    if (!p->started && !p->empty) {
      CO_ASSIGN_OR_RETURN(p->statement,
                          co_await current_to_run(&session, p->prepared.get(), p->params, false));
    }
    const bool skips =
        s->move && s->direction == FetchStatement::Direction::kForward && s->count > 0;
    if (!skips || p->empty || p->statement->plan == nullptr || p->statement->parsed.is_call())
      co_return unimplemented("anything but MOVE FORWARD in a query's portal that Bind made");
    const uint64_t before = p->sent;
    if (!p->done)
      CO_RETURN_IF_ERROR(
          co_await session.portals.execute_some(p, static_cast<uint64_t>(s->count), nullptr));
    const std::string moved = "MOVE " + std::to_string(p->sent - before);
    co_return co_await call.finish(moved);
  }
  CO_RETURN_IF_ERROR(p->check_runnable());
  if (!s->move)
    CO_RETURN_IF_ERROR(
        check_result_formats(call.formats.size(), p->statement->plan->columns.size()));
  p->used_at = session.node.client.now();
  // A transaction that runs again would not find it where it was.
  if (p->from_earlier_transaction) ++session.statement.irreversible_calls;
  // Until it has gone well: what a fetch leaves in the middle nobody can go on with.
  p->failed = true;
  Status done = co_await fetch_from(call, p, s);
  if (!done.ok()) {
    p->execution.reset();
    co_return done;
  }
  p->failed = false;
  const std::string tag = (s->move ? "MOVE " : "FETCH ") + std::to_string(p->given);
  co_return co_await call.finish(tag);
}

Task<Result<Columns>> describe_fetch(SessionContext* session, const FetchStatement* s) {
  const auto found = session->portals.open.find(s->name);
  if (s->move || found == session->portals.open.end()) co_return Columns();
  const StatementRef& statement = found->second->statement;
  co_return statement != nullptr && statement->plan != nullptr ? statement->plan->columns
                                                               : Columns();
}

Task<Status> close_cursor(CommandContext call, const CloseStatement* s) {
  SessionContext& session = call.session;
  if (s->name.empty()) {
    for (auto it = session.portals.open.begin(); it != session.portals.open.end();)
      it = it->second->is_cursor && check_not_fetching(session, *it->second).ok()
               ? session.portals.open.erase(it)
               : std::next(it);
    co_return co_await call.finish();
  }
  auto found = session.portals.open.find(s->name);
  if (found == session.portals.open.end() || (session.in_routine() && !found->second->is_cursor))
    co_return no_cursor(s->name);
  CO_RETURN_IF_ERROR(check_not_fetching(session, *found->second));
  if (found->second->from_earlier_transaction) ++session.statement.irreversible_calls;
  session.portals.open.erase(found);
  co_return co_await call.finish();
}

}  // namespace quorate::sql::commands
