#include "sql/schema/locked_change.h"

#include <absl/cleanup/cleanup.h>

#include "base/mark.h"
#include "sql/catalog/change_record.h"
#include "sql/schema/access/access.h"
#include "sql/schema/lock_plan.h"
#include "sql/schema/partition/partition.h"
#include "sql/schema/temporary.h"

namespace quorate::sql {

using runtime::Task;

namespace {

bool may_take_oids(const Ddl& ddl) {
  if (const auto* s = std::get_if<AlterTable>(&ddl)) return !only_switches_triggers(*s);
  return !std::holds_alternative<DropObjects>(ddl) && !std::holds_alternative<Comment>(ddl) &&
         !std::holds_alternative<Rename>(ddl) && !std::holds_alternative<DropTemporary>(ddl);
}

// Locks the objects that were changed since the mark. False: the change must be made again, since it
// was made before it had all its locks, and the catalog is no longer the same.
Task<Result<bool>> lock_and_confirm(CatalogWriter* w, DdlContext* c, size_t mark, bool had_tables) {
  CO_ASSIGN_OR_RETURN(const bool lacked, co_await w->lock_changed(mark));
  if (lacked) CO_RETURN_IF_ERROR(co_await c->manager->catch_up(c->cancel));
  co_return (had_tables && !lacked) || c->manager->newest()->version() == w->data().version();
}

}  // namespace

Task<Status> change_under_locks(const Ddl* ddl, CatalogWriter* w, DdlContext* c,
                                std::function<Timestamp()> granted_at) {
  const absl::Cleanup unpin = [w] { w->pinned = false; };
  CO_RETURN_IF_ERROR(co_await wait_before_finalizing(ddl, w, c));
  const size_t mark = w->mark(), oids = w->own_oids().size(), notices = c->notices.size();
  if (may_take_oids(*ddl))
    CO_RETURN_IF_ERROR(co_await w->reserve_oids(creates_temporary_relation(*ddl), c->cancel));
  for (;;) {
    w->pinned = false;
    CO_RETURN_IF_ERROR(w->follow_node());
    w->pinned = true;
    CO_RETURN_IF_ERROR(c->analyze_again(*w));
    // Who may not change a table may not close it either.
    CO_RETURN_IF_ERROR(authorize_ddl(*w, *c, *ddl));
    LockPlan plan(*w, *c, *ddl);
    const Result<Change> change = begin_change(*w, *c, *ddl);
    if (change.ok()) {
      for (const TableDescriptor& t : change->tables) w->foresee(t);
      plan.add(w->tables_changed(mark), *change);
    } else {
      CO_RETURN_IF_ERROR(w->retry_from(mark, oids));
    }
    if (w->ran_out_of_oids()) {
      CO_RETURN_IF_ERROR(co_await w->reserve_oids(creates_temporary_relation(*ddl), c->cancel));
    } else {
      // An error counts only when those who hold the table have ended.
      TableUses tables = plan.tables();
      const bool waits_for_writers = std::ranges::any_of(tables, [](TableUse u) {
        return u.mode >= TableMode::kShare && u.table != kPublicationsLock;
      });
      CO_ASSIGN_OR_RETURN(const bool lacked, co_await c->lock_tables(std::move(tables)));
      CO_ASSIGN_OR_RETURN(const bool stands, co_await lock_and_confirm(w, c, mark, !lacked));
      if (change.status().sqlstate() == sqlstate::kFeatureNotSupported) c->notices.resize(notices);
      if (stands && !change.ok()) co_return change.status();
      if (stands) {
        w->txn()->begin_statement();
        const bool scans = waits_for_writers || !change->jobs.empty();
        if (scans && !c->manager->client().planted.has<"scan_before_wait">())
          CO_RETURN_IF_ERROR(
              co_await w->txn()->advance(std::max(granted_at(), w->data().published_at())));
        Task<Status> rest = plan.validates_apart() ? finish_validation_apart(&*change, w, c)
                                                   : finish_change(&*change, w, c);
        co_return co_await rest;
      }
      MARK("sql: a schema change is made again after its wait");
    }
    CO_RETURN_IF_ERROR(w->retry_from(mark, oids));
    c->notices.resize(notices);
  }
}

Task<Status> step_under_locks(const CatalogStep* step, CatalogWriter* w, DdlContext* c) {
  const size_t notices = c->notices.size();
  for (bool caught_up = false;;) {
    CO_RETURN_IF_ERROR(w->follow_node());
    // The step may write rows of its own, such as that of a job.
    const uint64_t rows = w->txn()->savepoint();
    const Status done = (*step)(*w);
    if (w->ran_out_of_oids()) {
      CO_RETURN_IF_ERROR(w->retry_from(0, 0));
      CO_RETURN_IF_ERROR(co_await w->reserve_oids(false, c->cancel));
    } else {
      // A step that changes nothing takes no lock, so nothing would show that the node is behind:
      // it may not even have read the version that it published last.
      const bool in_doubt = w->mark() == 0 && !std::exchange(caught_up, true);
      if (in_doubt) CO_RETURN_IF_ERROR(co_await c->manager->catch_up(c->cancel));
      CO_ASSIGN_OR_RETURN(const bool stands, co_await lock_and_confirm(w, c, 0, !in_doubt));
      if (stands && !done.ok()) co_return done;
      if (stands) {
        w->txn()->release(rows);
        co_return co_await w->prepare_commit();
      }
      CO_RETURN_IF_ERROR(w->retry_from(0, 0));
    }
    CO_RETURN_IF_ERROR(w->txn()->rollback_to(rows));
    w->txn()->release(rows);
    c->notices.resize(notices);
  }
}

}  // namespace quorate::sql
