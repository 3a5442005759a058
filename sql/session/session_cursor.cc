// Cursors. A cursor keeps the rows it has given where it may go back to them (it may, unless it was
// declared NO SCROLL), so these may go to a temporary file.
#include "sql/session/routine_host.h"
#include "sql/session/session_impl.h"

namespace quorate::sql {

using runtime::Task;

namespace {

Status no_cursor(const std::string& name) {
  return Status(StatusCode::kNotFound, sqlstate::kInvalidCursorName,
                "cursor \"" + name + "\" does not exist");
}

}  // namespace

Result<PlanRef> SessionImpl::plan_with_keys(const CachedStatement& statement) {
  AnalyzeContext context = analyze_context();
  context.params = statement.params;
  ASSIGN_OR_RETURN(const std::unique_ptr<Query> q, analyze(statement.parsed, context));
  if (q->has_aggregates || q->distinct) return statement.plan;
  for (uint32_t r = 0; r < q->relations.size(); ++r) {
    const TablePtr& table = q->relations[r].table;
    if (!table) continue;
    // Of a table that is named twice, the locked one counts.
    const auto locks = [r](const RowLock& lock) {
      return std::ranges::count(lock.relations, r) > 0;
    };
    if (!q->locks.empty() && std::ranges::none_of(q->locks, locks)) continue;
    for (ExprPtr& key : key_columns(*table, r))
      q->targets.push_back({std::move(key), "key", false, table->oid});
  }
  return plan(*q, plan_context());
}

Task<Status> SessionImpl::declare(DeclareStatement* s, Invocation r) {
  if (!in_block() && !s->hold) {
    if (block_ == Block::kNone || r.commits) {
      co_return Status(StatusCode::kFailedPrecondition, sqlstate::kNoActiveSqlTransaction,
                       "DECLARE CURSOR can only be used in transaction blocks");
    }
  }
  if (portals_.contains(s->name)) {
    co_return Status(StatusCode::kAlreadyExists, sqlstate::kDuplicateCursor,
                     "cursor \"" + s->name + "\" already exists");
  }
  Result<StatementRef> made =
      co_await make_statement(s->body, std::vector<Type>(r.statement->params), false);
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
  CO_RETURN_IF_ERROR(co_await need_txn());
  if (!portals_.empty()) CO_RETURN_IF_ERROR(co_await settle_portals(**made));
  begin_statement();
  auto portal = std::make_unique<Portal>();
  portal->name = s->name;
  portal->statement = *made;
  portal->params.assign(r.params.begin(), r.params.end());
  if (s->binary) portal->formats = {1};
  portal->text = r.statement->parsed.source();
  portal->scroll = !s->no_scroll && !locks;
  portal->hold = s->hold;
  CO_ASSIGN_OR_RETURN(portal->keyed, plan_with_keys(**made));
  CO_RETURN_IF_ERROR(co_await start_cursor(portal.get()));
  portals_[s->name] = std::move(portal);
  co_return co_await finish(r, r.statement->tag);
}

Task<Status> SessionImpl::start_cursor(Portal* portal) {
  CO_RETURN_IF_ERROR(check_room_for_portal(*portal));
  portal->is_cursor = true;
  portal->used_at = node_.client.now();
  portal->made = eval_.statement_micros;
  portal->started = true;
  portal->made_at_mark = txn_->savepoint();
  txn_->release(portal->made_at_mark);
  fill_exec(&portal->exec, portal->params);
  CO_RETURN_IF_ERROR(check_read_only(*portal->keyed, portal->exec));
  portal->execution = Execution::create(portal->keyed, portal->exec);
  portal->rows = std::make_unique<KeptRows>(portal->exec, portal->keyed->root->width);
  ++statements_in_txn_;
  txn_->note_results_seen();
  // Routines may write at any time, which a cursor must not see.
  if (!routines_->running() && !portal->statement->plan->calls_routines) co_return Status();
  CO_RETURN_IF_ERROR(co_await cursor_fill(portal, INT64_MAX));
  portal->execution.reset();
  co_return Status();
}

// Reads until `until` rows have been fetched in all, or to the end.
Task<Status> SessionImpl::cursor_fill(Portal* portal, int64_t until) {
  while (!portal->all_fetched && static_cast<int64_t>(portal->rows->rows()) < until) {
    if (portal->execution == nullptr) {
      portal->all_fetched = true;
      break;
    }
    portal->exec.cancel = cancel_.token();
    txn_->set_cancel(cancel_.token());
    CO_RETURN_IF_ERROR(co_await portal->execution->next(&portal->batch));
    if (portal->batch.rows() == 0) {
      portal->all_fetched = portal->done = true;
      break;
    }
    for (size_t i = 0; i < portal->batch.rows(); ++i) {
      portal->rows->add(portal->batch.row(i));
      if (portal->rows->full()) CO_RETURN_IF_ERROR(co_await portal->rows->relieve());
    }
  }
  co_return Status();
}

Task<Status> SessionImpl::hold_cursors() {
  for (auto& [name, portal] : portals_) {
    Portal* p = portal.get();
    if (p->is_cursor && p->hold && !p->from_earlier_transaction && !p->failed)
      CO_RETURN_IF_ERROR(co_await cursor_fill(p, INT64_MAX));
  }
  co_return Status();
}

Task<Status> SessionImpl::fetch(const FetchStatement* s, Invocation r) {
  auto found = portals_.find(s->name);
  if (found == portals_.end() || (routines_->running() && !found->second->is_cursor))
    co_return no_cursor(s->name);
  Portal* p = found->second.get();
  if (!p->is_cursor) {  // made by Bind; asyncpg skips rows this way
    if (!p->started && !p->empty) {
      CO_ASSIGN_OR_RETURN(p->statement, co_await current(p->prepared.get()));
    }
    const bool skips =
        s->move && s->direction == FetchStatement::Direction::kForward && s->count > 0;
    if (!skips || p->empty || p->statement->plan == nullptr || p->statement->parsed.is_call())
      co_return unimplemented("anything but MOVE FORWARD in a query's portal that Bind made");
    const uint64_t before = p->sent;
    if (!p->done)
      CO_RETURN_IF_ERROR(co_await execute_some(p, static_cast<uint64_t>(s->count), nullptr));
    const std::string moved = "MOVE " + std::to_string(p->sent - before);
    co_return co_await finish(r, moved);
  }
  if (p->failed) {
    co_return Status(StatusCode::kFailedPrecondition, sqlstate::kObjectNotInPrerequisiteState,
                     "portal \"" + p->name + "\" cannot be run");
  }
  p->used_at = node_.client.now();
  // A transaction that runs again would not find it where it was.
  if (p->from_earlier_transaction) ++world_.irreversible_calls;
  // Until it has gone well: what a fetch leaves in the middle nobody can go on with.
  p->failed = true;
  Status done = co_await fetch_from(p, s, r);
  if (!done.ok()) co_return done;
  p->failed = false;
  const std::string tag = (s->move ? "MOVE " : "FETCH ") + std::to_string(p->given);
  co_return co_await finish(r, tag);
}

// Positions count from 1; 0 is before the first row, rows + 1 behind the last.
Task<Status> SessionImpl::fetch_from(Portal* p, const FetchStatement* s, Invocation r) {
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
      CO_RETURN_IF_ERROR(co_await cursor_fill(p, until));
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
        CO_RETURN_IF_ERROR(co_await cursor_fill(p, INT64_MAX));
        target = rows() + 1 + count;
      }
      target = std::max<int64_t>(target, 0);
      CO_RETURN_IF_ERROR(co_await cursor_fill(p, target));
      first = last = target;
      stays_at = std::min(target, rows() + 1);
      break;
    }
  }
  RowBatch batch;
  batch.reset(static_cast<uint32_t>(p->keyed->columns.size()));
  p->given = 0;
  ResultShape shape = shape_of(*p->statement, p->formats);
  if (!p->formats.empty() && r.extended) shape.formats = p->formats;
  if (p->formats.empty() && r.extended) shape.formats = r.formats;
  if (!s->move && r.describe) r.sink->describe(shape);
  for (int64_t at = first; step > 0 ? at <= last : at >= last; at += step) {
    if (at < 1 || at > rows()) continue;
    ++p->given;
    if (s->move) continue;
    CO_RETURN_IF_ERROR(co_await p->rows->give(static_cast<uint64_t>(at - 1), &batch));
    if (batch.full()) {
      CO_RETURN_IF_ERROR(r.sink->add_rows(shape, batch, 0, batch.rows(), eval_.io));
      batch.reset(batch.width());
      if (r.sink->should_flush()) CO_RETURN_IF_ERROR(co_await r.sink->flush());
    }
  }
  if (batch.rows() > 0)
    CO_RETURN_IF_ERROR(r.sink->add_rows(shape, batch, 0, batch.rows(), eval_.io));
  p->position = stays_at;
  p->current.clear();
  if (stays_at < 1 || stays_at > rows()) co_return Status();
  batch.reset(batch.width());
  CO_RETURN_IF_ERROR(co_await p->rows->give(static_cast<uint64_t>(stays_at - 1), &batch));
  for (const Datum& d : batch.row(0)) p->current.push_back(d.own());
  co_return Status();
}

Task<Status> SessionImpl::close_cursor(const CloseStatement* s, Invocation r) {
  if (s->name.empty()) {
    for (auto it = portals_.begin(); it != portals_.end();)
      it = it->second->is_cursor ? portals_.erase(it) : std::next(it);
    co_return co_await finish(r, "CLOSE CURSOR ALL");
  }
  auto found = portals_.find(s->name);
  if (found == portals_.end() || (routines_->running() && !found->second->is_cursor))
    co_return no_cursor(s->name);
  if (found->second->from_earlier_transaction) ++world_.irreversible_calls;
  portals_.erase(found);
  co_return co_await finish(r, "CLOSE CURSOR");
}

// A cursor knows its row by the primary key.
Result<std::optional<std::vector<Datum>>> SessionImpl::current_row(
    const std::string& cursor, const TableDescriptor& table) const {
  auto found = portals_.find(cursor);
  if (found == portals_.end() || !found->second->is_cursor) return no_cursor(cursor);
  const Portal& p = *found->second;
  std::vector<size_t> slots;
  for (size_t i = p.statement->plan->columns.size(); i < p.keyed->columns.size(); ++i)
    if (p.keyed->columns[i].table_oid == table.oid) slots.push_back(i);
  if (p.from_earlier_transaction)
    return failed_precondition("cursor \"" + cursor + "\" is held from a previous transaction",
                               sqlstate::kInvalidCursorState);
  if (slots.size() != table.indexes[0].columns.size()) return std::optional<std::vector<Datum>>();
  if (p.current.empty()) {
    return Status(StatusCode::kFailedPrecondition, sqlstate::kInvalidCursorState,
                  "cursor \"" + cursor + "\" is not positioned on a row");
  }
  std::vector<Datum> key;
  for (size_t slot : slots) key.push_back(p.current[slot]);
  return std::optional(std::move(key));
}

std::vector<CursorRow> SessionImpl::list_cursors() const {
  std::vector<CursorRow> out;
  for (const auto& [name, p] : portals_) {
    if (!p->is_cursor) continue;
    out.push_back({.name = name,
                   .statement = p->text,
                   .holdable = p->hold,
                   .binary = !p->formats.empty(),
                   .scrollable = p->scroll,
                   .created = p->made});
  }
  return out;
}

}  // namespace quorate::sql
