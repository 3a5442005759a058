#include "sql/context/portals.h"

#include <fmt/format.h>

#include "sql/catalog/inheritance.h"
#include "sql/context/context.h"
#include "sql/context/partition_locks.h"
#include "sql/context/plan_choice.h"
#include "sql/exec/late_calls.h"
#include "sql/plan/custom_plans.h"
#include "sql/plan/nodes/lock.h"
#include "sql/plan/partition_tree.h"
#include "sql/plan/rules/inline_functions.h"

namespace quorate::sql {

using runtime::Task;

namespace {

constexpr size_t kPortalsMax = 10'000;

uint64_t present_mark(txn::Transaction& txn) {
  const uint64_t mark = txn.savepoint();
  txn.release(mark);
  return mark;
}

// Whether the rows that the plan gives of the table are locked.
bool locks_table(const PlanNode& root, Oid table) {
  const PlanNode* node = &root;
  while (node->kind != NodeKind::kLockRows && node->children.size() == 1)
    node = node->children[0].get();
  const auto* locking = node->get_if<LockRowsNode>();
  return locking != nullptr && std::ranges::any_of(locking->locks, [table](const LockTarget& t) {
           return t.table->oid == table;
         });
}

// A fetch that calls routines is a statement that may write.
Task<Status> begin_late_calls(SessionContext* session, const Plan* plan) {
  if (session->in_routine() || !plan->calls_routines) co_return Status();
  CO_RETURN_IF_ERROR(co_await session->versions.need_catalog());
  CO_RETURN_IF_ERROR(co_await session->block.need_txn());
  CO_RETURN_IF_ERROR(co_await session->portals.settle_portals(plan));
  session->block.begin_statement();
  co_return Status();
}

}  // namespace

Status no_cursor(const std::string& name) {
  return Status(StatusCode::kNotFound, sqlstate::kInvalidCursorName,
                "cursor \"" + name + "\" does not exist");
}

Status Portal::check_runnable() const {
  if (!failed) return Status();
  return failed_precondition("portal \"" + name + "\" cannot be run",
                             sqlstate::kObjectNotInPrerequisiteState);
}

// The unnamed portal always has room: a client needs it to close the others.
Status Portals::check_room_for_portal() const {
  const size_t count = open.size() - open.count(std::string_view());
  if (count < kPortalsMax) return Status();
  return resource_exhausted("too many portals in one session")
      .with_detail(fmt::format("The session has {}.", count));
}

// A portal with a row limit: it stays where it stopped, and its transaction with it.
// Without a sink the rows are skipped; the portal must not be done then.
Task<Status> Portals::execute_some(Portal* portal, uint64_t rows_max, ResultSink* sink) {
  CO_RETURN_IF_ERROR(portal->check_runnable());
  const Status done = co_await run_some(portal, rows_max, sink);
  portal->failed = !done.ok();
  co_return done;
}

Task<Status> Portals::run_some(Portal* portal, uint64_t rows_max, ResultSink* sink) {
  if (!portal->started) {
    CO_RETURN_IF_ERROR(co_await lock_partitions(&s_, &portal->statement, portal->params));
    lock_partitions_on_demand(&s_, portal->statement->plan, &portal->exec);
  }
  const CachedStatement& statement = *portal->statement;
  if (portal->done && portal->execution == nullptr) {
    sink->complete(complete_tag(statement, 0));
    co_return Status();
  }
  s_.block.begin_implicit();
  if (!portal->started) {
    CO_RETURN_IF_ERROR(co_await s_.block.need_txn());
    if (open.size() > 1) CO_RETURN_IF_ERROR(co_await settle_portals(statement.plan.get()));
    s_.block.begin_statement();
    portal->started = true;
    // One that locks or writes rows ends with the savepoint that has its table locks.
    if (!statement.plan->read_only && !s_.transaction.savepoints.empty())
      portal->made_at_mark = present_mark(*s_.transaction.txn);
    CO_ASSIGN_OR_RETURN(portal->execution,
                        s_.runner.start(statement.plan, &portal->exec, portal->params));
    if (statement.plan->calls_routines && has_late_calls(*statement.plan)) {
      CO_RETURN_IF_ERROR(co_await portal->execution->read_ahead());
      portal->kept = true;
    } else if (locks_as_fetched(*statement.plan, true)) {
      // The first rows belong to the statement, which can still start over for them.
      CO_RETURN_IF_ERROR(co_await next_batch(portal, rows_max == 0 ? UINT64_MAX : rows_max));
    } else if (!statement.plan->read_only || statement.plan->calls_routines) {
      // What changes rows runs to its end before it gives the first.
      CO_RETURN_IF_ERROR(co_await keep_rest(&portal->execution, &portal->exec,
                                            statement.plan->root->width, &portal->batch, 0));
      portal->kept = true;
      CO_RETURN_IF_ERROR(s_.versions.check_locks(*statement.plan));
    }
    s_.block.end_statement();
  } else if (has_late_calls(*statement.plan)) {
    CO_RETURN_IF_ERROR(co_await begin_late_calls(&s_, statement.plan.get()));
  }
  portal->exec.cancel = s_.cancel;
  s_.transaction.txn->set_cancel(s_.cancel);
  bool more = false;
  uint64_t before = portal->sent;
  CO_RETURN_IF_ERROR(
      co_await fetch_rows(portal, rows_max, sink, shape_of(statement, portal->formats), &more));
  if (sink == nullptr) co_return Status();
  s_.meter.cost.rows = portal->sent - before;
  if (more) {
    sink->suspended();
    co_return Status();
  }
  bool query =
      statement.plan->command == Command::kSelect || statement.plan->command == Command::kValues;
  uint64_t rows = query ? portal->sent - before : portal->execution->rows_affected();
  if (!statement.gives_rows()) s_.meter.cost.rows = rows;
  sink->complete(complete_tag(statement, rows));
  co_return Status();
}

Task<Status> Portals::next_batch(Portal* portal, uint64_t wanted) {
  portal->at = 0;
  portal->execution->want(wanted);
  CO_RETURN_IF_ERROR(co_await portal->execution->next(&portal->batch));
  portal->done = portal->batch.rows() == 0;
  const Plan& plan = *portal->statement->plan;
  co_return portal->kept && !has_late_calls(plan) ? Status() : s_.versions.check_locks(plan);
}

// Gives up to `rows_max` rows (0: all) of a started portal.
Task<Status> Portals::fetch_rows(Portal* portal, uint64_t rows_max, ResultSink* sink,
                                 ResultShape shape, bool* more) {
  uint64_t left = rows_max == 0 ? UINT64_MAX : rows_max;
  *more = false;
  const bool gives_rows = sink != nullptr && portal->statement->gives_rows();
  while (!portal->done) {
    if (portal->at >= portal->batch.rows()) {
      CO_RETURN_IF_ERROR(co_await next_batch(portal, left));
      if (portal->done) break;
    }
    if (left == 0) {
      *more = true;
      break;
    }
    size_t count = std::min<uint64_t>(left, portal->batch.piece_end(portal->at) - portal->at);
    if (gives_rows) {
      CO_RETURN_IF_ERROR(
          sink->add_rows(shape, portal->batch, portal->at, portal->at + count, s_.eval.io));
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
Task<Status> Portals::settle_portals(const Plan* next) {
  // While a routine runs, all but its caller have been read already.
  if (s_.node.client.planted.has<"cursor_goes_on">() || s_.in_routine()) co_return Status();
  bool moves = s_.transaction.txn->isolation() == txn::Isolation::kReadCommitted;
  if (next != nullptr && next->read_only && !next->calls_routines && !moves) co_return Status();
  for (auto& [name, portal] : open) {
    Portal* p = portal.get();
    if (p->execution == nullptr || p->done || p->kept || p->failed) continue;
    // Until it has gone well: what fails in the middle nobody can go on with.
    p->failed = true;
    // Its rows are locked later, unless the table may be replaced, or a LIMIT leaves few of them.
    if (next != nullptr &&
        locks_as_fetched(p->is_cursor ? *p->keyed : *p->statement->plan, false)) {
      p->exec.cancel = s_.cancel;
      s_.transaction.txn->set_cancel(s_.cancel);
      CO_RETURN_IF_ERROR(co_await p->execution->read_ahead());
    } else if (has_late_calls(p->is_cursor ? *p->keyed : *p->statement->plan)) {
      p->exec.cancel = s_.cancel;
      s_.transaction.txn->set_cancel(s_.cancel);
      p->execution->want(UINT64_MAX);
      CO_RETURN_IF_ERROR(co_await p->execution->read_ahead());
      p->kept = true;
    } else if (p->is_cursor) {
      CO_RETURN_IF_ERROR(co_await cursor_fill(p, INT64_MAX));
    } else {
      p->execution->want(UINT64_MAX);
      CO_RETURN_IF_ERROR(co_await keep_rest(&p->execution, &p->exec,
                                            p->statement->plan->root->width, &p->batch, p->at));
      p->at = 0;
      p->kept = true;
    }
    p->failed = false;
  }
  co_return Status();
}

bool Portals::hold_locked_rows() const {
  return std::ranges::any_of(open, [](const auto& entry) {
    const Portal& p = *entry.second;
    if (p.execution == nullptr || !(p.is_cursor ? !p.kept : p.kept && !p.done && !p.failed))
      return false;
    return !p.statement->plan->read_only || p.statement->plan->calls_routines;
  });
}

// --- cursors ---

Result<PlanRef> Portals::plan_with_keys(const CachedStatement& statement) {
  AnalyzeContext context = s_.preparer.analyze_context();
  context.params = statement.params;
  ASSIGN_OR_RETURN(std::unique_ptr<Query> q, analyze(statement.parsed, context));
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
  PlanContext tables = s_.preparer.plan_context();
  // The statement's own plan has inlined the same functions, and has their tables locked.
  TableUses used = std::move(context.used_tables);
  if (tables.rules.enabled("inline_functions")) inline_functions(*q, context, &used);
  tables.for_cursor = true;
  tables.tables = statement.plan->tables;
  tables.named_tables = statement.plan->named_tables;
  ASSIGN_OR_RETURN(PlanRef keyed, plan(*q, tables));
  s_.node.statements.count_planned();
  allow_custom_plans(s_, *keyed, std::move(q), statement.params.size());
  if (keyed->custom != nullptr) keyed->custom->for_cursor = true;
  return keyed;
}

Task<Status> Portals::start_cursor(Portal* portal) {
  CO_RETURN_IF_ERROR(check_room_for_portal());
  portal->is_cursor = true;
  portal->vacated_mark = s_.transaction.vacated_keys.mark();
  portal->snapshot = s_.transaction.txn->read_timestamp();
  portal->used_at = s_.node.client.now();
  portal->made = s_.eval.statement_micros;
  portal->started = true;
  portal->made_at_mark = present_mark(*s_.transaction.txn);
  CO_ASSIGN_OR_RETURN(portal->execution,
                      s_.runner.start(portal->keyed, &portal->exec, portal->params));
  portal->rows = std::make_unique<KeptRows>(portal->exec, portal->keyed->root->width);
  s_.block.end_statement();
  // Routines may write at any time, which a cursor must not see.
  if (!s_.in_routine() && !portal->statement->plan->calls_routines) co_return Status();
  portal->kept = has_late_calls(*portal->keyed);
  if (portal->kept) {
    CO_RETURN_IF_ERROR(co_await portal->execution->read_ahead());
    co_return s_.versions.check_locks(*portal->keyed);
  }
  CO_RETURN_IF_ERROR(co_await cursor_fill(portal, INT64_MAX));
  portal->execution.reset();
  co_return Status();
}

// Reads until `until` rows have been fetched in all, or to the end.
Task<Status> Portals::cursor_fill(Portal* portal, int64_t until) {
  if (portal->kept && !portal->all_fetched)
    CO_RETURN_IF_ERROR(co_await begin_late_calls(&s_, portal->keyed.get()));
  while (!portal->all_fetched && static_cast<int64_t>(portal->rows->rows()) < until) {
    if (portal->execution == nullptr) {
      portal->all_fetched = true;
      break;
    }
    portal->exec.cancel = s_.cancel;
    s_.transaction.txn->set_cancel(s_.cancel);
    portal->execution->want(static_cast<uint64_t>(until) - portal->rows->rows());
    CO_RETURN_IF_ERROR(co_await portal->execution->next(&portal->batch));
    CO_RETURN_IF_ERROR(s_.versions.check_locks(*portal->keyed));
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

// A cursor knows its row by the primary key.
Result<std::optional<std::vector<Datum>>> Portals::current_row(const std::string& cursor,
                                                               const TableDescriptor& table,
                                                               CursorPosition* position) const {
  auto found = open.find(cursor);
  if (found == open.end() || !found->second->is_cursor) return no_cursor(cursor);
  const Portal& p = *found->second;
  std::vector<size_t> slots;
  for (size_t i = p.statement->plan->columns.size(); i < p.keyed->columns.size(); ++i)
    if (p.keyed->columns[i].table_oid == table.oid) slots.push_back(i);
  if (p.from_earlier_transaction)
    return failed_precondition("cursor \"" + cursor + "\" is held from a previous transaction",
                               sqlstate::kInvalidCursorState);
  // A rewrite may have given the cursor's keys to other rows.
  if (const TablePtr then =
          p.exec.system.catalog ? p.exec.system.catalog->table(table.oid) : nullptr;
      !slots.empty() && then != nullptr &&
      (then->storage != table.storage || then->has_former_key() != table.has_former_key()))
    return failed_precondition(
        "table \"" + table.name + "\" was rewritten since cursor \"" + cursor + "\" was opened",
        sqlstate::kObjectInUse);
  // The cursor knows its row by an address if it has read the table with its children.
  if (!table.children.empty() && !slots.empty() &&
      is_family(table) != (slots.size() == 1 && p.keyed->columns[slots[0]].type.oid == oid::kBytea))
    return unimplemented("WHERE CURRENT OF with ONLY in just one of the cursor and the statement");
  if (slots.size() != table.indexes[0].columns.size()) return std::optional<std::vector<Datum>>();
  if (p.current.empty()) {
    return Status(StatusCode::kFailedPrecondition, sqlstate::kInvalidCursorState,
                  "cursor \"" + cursor + "\" is not positioned on a row");
  }
  std::vector<Datum> key;
  for (size_t slot : slots) key.push_back(p.current[slot]);
  std::vector<Bytes> stored;
  if (is_family(table))
    stored.emplace_back(PartitionLeaf::key_in(key.back()));
  else
    add_stored_keys(s_.preparer.plan_context(), table.oid, key, &stored);
  for (const Bytes& k : stored) {
    if (s_.transaction.vacated_keys.has_since(p.vacated_mark, k))
      return unimplemented("WHERE CURRENT OF a row whose primary key or partition has changed");
  }
  // A lock in any mode keeps others from moving the row.
  if (!locks_table(*p.keyed->root, table.oid)) *position = {std::move(stored), p.snapshot};
  return std::optional(std::move(key));
}

std::vector<CursorRow> Portals::list_cursors() const {
  std::vector<CursorRow> out;
  for (const auto& [name, p] : open) {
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

Task<Status> Portals::spill_cursors() {
  for (auto& [name, portal] : open) {
    Portal* p = portal.get();
    if (p->rows == nullptr || p->failed || !p->rows->full()) continue;
    p->exec.cancel = s_.cancel;
    CO_RETURN_IF_ERROR(co_await p->rows->relieve());
  }
  co_return Status();
}

// --- the end ---

Task<Status> Portals::finish_cursor(Portal* portal) {
  if (portal->failed) co_return Status();
  // As during a fetch, so that its routines cannot close it.
  portal->failed = true;
  CO_RETURN_IF_ERROR(co_await cursor_fill(portal, INT64_MAX));
  portal->failed = false;
  portal->execution.reset();
  co_return Status();
}

// The routines of one cursor may declare another.
Task<Status> Portals::hold_cursors() {
  const auto is_unfinished = [](const Map::value_type& entry) {
    const Portal& p = *entry.second;
    return p.is_cursor && p.hold && !p.failed && p.execution != nullptr;
  };
  for (auto at = open.begin(); (at = std::ranges::find_if(open, is_unfinished)) != open.end();)
    CO_RETURN_IF_ERROR(co_await finish_cursor(at->second.get()));
  co_return Status();
}

void Portals::drop_portals(bool committed) {
  for (auto it = open.begin(); it != open.end();) {
    Portal& p = *it->second;
    // What was held before stays whatever becomes of this transaction.
    bool stays = p.is_cursor && p.hold && (p.from_earlier_transaction || (committed && !p.failed));
    if (stays) {
      p.from_earlier_transaction = true;
      // It has all its rows. It need not keep its version of the catalog in memory.
      p.exec.system.catalog = nullptr;
      p.execution.reset();
      ++it;
    } else {
      it = open.erase(it);
    }
  }
}

void Portals::drop_newer_than(uint64_t savepoint) {
  s_.transaction.vacated_keys.rollback_to(savepoint);
  std::erase_if(open, [savepoint](const auto& entry) {
    return entry.second->made_at_mark > savepoint && !entry.second->from_earlier_transaction;
  });
}

void Portals::fail_after_error(const Savepoint* last) {
  for (const auto& [name, p] : open) {
    if (p->from_earlier_transaction || (last != nullptr && p->made_at_mark <= last->mark)) continue;
    p->failed = true;
    p->execution.reset();
    p->rows.reset();
    p->batch = {};
  }
}

}  // namespace quorate::sql
