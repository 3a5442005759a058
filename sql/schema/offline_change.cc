#include "sql/schema/offline_change.h"

#include "base/mark.h"
#include "sql/schema/access/access.h"
#include "sql/schema/partition/partition.h"
#include "sql/schema/temporary.h"

namespace quorate::sql {

using runtime::Task;

namespace {

constexpr std::string_view kSwitched =
    "could not serialize access due to the cluster's switch to table locks";

// Whether the change holds all tables that it needs as the catalog stands now: since it took them
// one may have come, or an index of another, or another node may have freed one.
bool holds_all(const CatalogData& data, const DdlContext& c, const Ddl& ddl) {
  c.taken->forget_freed(data);
  return std::ranges::all_of(tables_alone(data, c, ddl),
                             [&](Oid t) { return c.taken->contains(t); });
}

// Within one transaction, rows and all: nobody else has the table.
Task<Status> apply_offline(const Ddl* ddl, CatalogWriter* w, DdlContext* c) {
  CO_ASSIGN_OR_RETURN(const Change change, begin_change(*w, *c, *ddl));
  co_return co_await finish_change(&change, w, c);
}

Task<Status> alter_alone(const Ddl* ddl, DdlContext* c, bool* missing) {
  auto txn = c->manager->client().begin({});
  txn->set_cancel(c->cancel);
  txn->begin_statement();
  CatalogWriter writer(txn.get(), *c->manager);
  Status status = co_await writer.begin();
  if (status.ok()) status = check_before_switch(writer);
  if (status.ok()) status = c->analyze_again(writer);
  *missing = status.ok() && !holds_all(writer.data(), *c, *ddl);
  if (*missing) {
    co_await txn->rollback();
    co_return Status();
  }
  if (status.ok()) status = co_await txn->advance(c->taken->free_since());
  if (status.ok()) status = authorize_ddl(writer, *c, *ddl);
  if (status.ok()) status = co_await apply_offline(ddl, &writer, c);
  if (status.ok()) status = c->taken->clear_marks(writer);
  if (status.ok()) status = writer.seal();
  if (!status.ok()) {
    co_await txn->rollback();
    co_return status;
  }
  txn->set_deadline({c->taken->deadline(), c->fence});
  CO_RETURN_IF_ERROR(co_await txn->commit());
  c->taken->clear();
  c->published = writer.new_version();
  // The change stands: an error would have it made again.
  (void)co_await c->manager->announce(c->published);
  co_return Status();
}

// Takes the tables that the block needs from now on, and moves it past their last writer (safety:
// scan-after-wait). A cancelled or failed call is completed by the next.
Task<Status> take_in_block(std::vector<Oid> tables, CatalogWriter* w, DdlContext* c) {
  std::erase_if(tables, [&](Oid oid) {
    return w->data().table(oid) == nullptr || w->is_own(oid) || c->taken->contains(oid);
  });
  std::ranges::sort(tables);
  tables.erase(std::unique(tables.begin(), tables.end()), tables.end());
  CO_RETURN_IF_ERROR(co_await w->rebase(c->taken->version()));
  if (!tables.empty()) {
    CO_RETURN_IF_ERROR(co_await c->taken->take(c, std::move(tables), true));
    CO_RETURN_IF_ERROR(co_await w->rebase(c->taken->version()));
  }
  CO_RETURN_IF_ERROR(co_await c->taken->wait_until_free(c));
  if (c->manager->client().planted.has<"scan_before_wait">()) co_return Status();
  co_return co_await w->txn()->advance(c->taken->free_since());
}

// Once a change is told, nobody goes by what was before: a row that somebody writes into a table
// that was dropped and made anew would be lost. The change stands, whether or not this is seen.
Task<void> wait_for_all(DdlContext* c, uint64_t version) {
  (void)co_await c->manager->wait_for_leases(version, c->cancel);
}

Task<Status> change_alone(const Ddl* ddl, DdlContext* c) {
  // Another node may just have made the table.
  if (std::holds_alternative<CreateIndex>(*ddl))
    CO_RETURN_IF_ERROR(co_await c->manager->catch_up(c->cancel));
  const bool of_partitions =
      changes_partitions(static_cast<const CatalogData&>(*c->manager->last_known()), *c, *ddl);
  if (const auto* s = std::get_if<CreateIndex>(ddl); s != nullptr && !of_partitions)
    co_return co_await build_index(s, c);
  c->takes_tables_offline = true;
  TakenTables taken(c->manager);
  c->taken = &taken;
  Status done;
  for (bool again = true; again;) {
    std::vector<Oid> tables;
    {
      CatalogPtr now = c->manager->snapshot();
      if (!now) {
        done = unavailable("the schema lease has expired");
        break;
      }
      done = authorize_ddl(static_cast<const CatalogData&>(*now), *c, *ddl);
      if (!done.ok()) break;
      tables = tables_alone(static_cast<const CatalogData&>(*now), *c, *ddl);
    }
    if (!tables.empty()) {
      done = co_await taken.take(c, std::move(tables), false);
      if (done.ok()) done = co_await taken.wait_until_free(c);
      if (!done.ok()) break;
    }
    bool missing = false;
    if (of_partitions || std::holds_alternative<AlterTable>(*ddl) ||
        (std::holds_alternative<AlterType>(*ddl) && !taken.empty())) {
      done = co_await alter_alone(ddl, c, &missing);
    } else {
      CatalogStep step = [ddl, c, &missing](CatalogWriter& w) -> Status {
        RETURN_IF_ERROR(c->analyze_again(w));
        missing = !holds_all(w.data(), *c, *ddl);
        if (missing) return {};
        RETURN_IF_ERROR(begin_change(w, *c, *ddl).status());
        return c->taken->clear_marks(w);
      };
      auto version = co_await publish(c, step);
      done = version.status();
      if (done.ok() && !missing) taken.clear();
      const auto* view = std::get_if<CreateView>(ddl);
      const bool takes_away =
          (view != nullptr && view->replace) || std::holds_alternative<AccessChange>(*ddl) ||
          std::holds_alternative<ChangeExtension>(*ddl) ||
          std::holds_alternative<AlterSequence>(*ddl) || std::holds_alternative<CreateType>(*ddl) ||
          std::holds_alternative<AlterType>(*ddl) || std::holds_alternative<DropObjects>(*ddl) ||
          std::holds_alternative<RoutineChange>(*ddl) || std::holds_alternative<Rename>(*ddl);
      if (done.ok() && !missing && takes_away) co_await wait_for_all(c, *version);
    }
    again = (missing || may_repeat(done)) && !c->cancel.cancelled();
    if (again) {
      MARK("sql: a schema change begins anew");
      done = co_await taken.give_back();
      if (done.ok()) done = co_await pause_before_retry(*c);
      if (!done.ok()) break;
    }
    if (missing && !again) done = c->cancel.status();
  }
  (void)co_await taken.give_back();  // the first error is the one to tell
  c->taken = nullptr;
  co_return done;
}

}  // namespace

// Not kAborted, which would have the same step made again.
Status check_before_switch(const CatalogWriter& w) {
  if (!w.data().uses_table_locks()) return {};
  MARK("sql: a schema change meets the switch to table locks");
  return failed_precondition(std::string(kSwitched), sqlstate::kSerializationFailure);
}

bool met_switch(const Status& failure) { return failure.message() == kSwitched; }

Task<Status> execute_ddl(const Ddl* ddl, DdlContext* c) {
  CO_RETURN_IF_ERROR(co_await change_alone(ddl, c));
  // Temporary objects concern no other node.
  if (!creates_temporary_relation(*ddl) && !std::holds_alternative<DropTemporary>(*ddl))
    co_await make_known(c);
  co_return Status();
}

Task<Status> execute_ddl_in(const Ddl* ddl, CatalogWriter* w, DdlContext* c) {
  CO_RETURN_IF_ERROR(check_allowed_in_block(*ddl));
  c->takes_tables_offline = true;
  if (!w->begun()) {
    CO_RETURN_IF_ERROR(co_await w->lock());
    auto version = co_await settle(c);
    if (!version.ok()) co_return version.status();
    CO_RETURN_IF_ERROR(co_await w->begin());
    CO_RETURN_IF_ERROR(check_before_switch(*w));
    c->taken->forget_freed(w->data());
    CO_RETURN_IF_ERROR(c->analyze_again(*w));
  }
  CO_RETURN_IF_ERROR(authorize_ddl(*w, *c, *ddl));
  std::vector<Oid> tables = tables_in_block(w->data(), *c, *ddl);
  c->taken->changes_schema |=
      !creates_temporary_relation(*ddl) && !std::holds_alternative<DropTemporary>(*ddl);
  if (c->taken->changes_schema && !c->manager->client().planted.has<"locked_table_not_taken">())
    tables.insert(tables.end(), c->taken->locked.begin(), c->taken->locked.end());
  CO_RETURN_IF_ERROR(co_await take_in_block(std::move(tables), w, c));
  CO_RETURN_IF_ERROR(co_await apply_offline(ddl, w, c));
  co_return c->taken->clear_marks(*w);
}

Task<Status> take_locked_tables(CatalogWriter* w, DdlContext* c) {
  if (c->manager->client().planted.has<"locked_table_not_taken">()) co_return Status();
  CO_RETURN_IF_ERROR(co_await take_in_block(c->taken->locked, w, c));
  co_return c->taken->clear_marks(*w);
}

Task<Status> finish_block(DdlContext* c) {
  Task<Status> reading =
      c->published != 0 ? c->manager->announce(c->published) : c->manager->refresh();
  Status known = co_await reading;
  uint64_t version = 0;
  if (const CatalogPtr newest = c->manager->last_known()) {
    version = newest->version();
    // Marks are left where a rollback to a savepoint has taken back their removal.
    if (known.ok()) c->taken->forget_freed(*newest);
  }
  Status freed = co_await c->taken->give_back();
  if (known.ok()) co_await wait_for_all(c, version);
  (void)co_await c->manager->wait_until_known(c->published, c->cancel);
  co_return known.ok() ? freed : known;
}

Task<Status> switch_to_table_locks(CatalogManager* manager) {
  if (manager->uses_table_locks() || !manager->may_switch()) co_return Status();
  DdlContext context;
  context.manager = manager;
  bool offline = false;
  CatalogStep step = [manager, &offline](CatalogWriter& w) -> Status {
    if (w.data().uses_table_locks()) return {};
    offline = !offline_tables(w.data(), manager->client().now()).empty();
    if (offline) return failed_precondition("a schema change holds a table");
    MARK("sql: a cluster switches to table locks");
    w.switch_to_table_locks();
    return {};
  };
  const Result<uint64_t> version = co_await publish(&context, step);
  co_return offline ? Status() : version.status();
}

}  // namespace quorate::sql
