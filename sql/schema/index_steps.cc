// CREATE INDEX and DROP INDEX CONCURRENTLY beside writes (safety: schema-steps).
#include "base/mark.h"
#include "sql/analyze/text_rules.h"
#include "sql/catalog/locks/transaction_locks.h"
#include "sql/catalog/temporary_schema.h"
#include "sql/catalog/types.h"
#include "sql/jobs/job_control.h"
#include "sql/jobs/last_recovery.h"
#include "sql/schema/access/access.h"
#include "sql/schema/online_fill.h"
#include "sql/schema/partition/partition.h"

namespace quorate::sql {

using runtime::Task;

namespace {

// A statement waits so long to undo its build, and then leaves that to the node.
constexpr uint64_t kUndoTimeoutMs = 500;

IndexDescriptor* index_of(TableDescriptor& t, Oid oid) {
  for (auto& i : t.indexes)
    if (i.oid == oid) return &i;
  return nullptr;
}

Status end_index_job(CatalogWriter& w, Oid index) {
  RETURN_IF_ERROR(remove_index_build(w.txn(), index));
  return remove_job_request(w.txn(), index);
}

Task<Status> set_state(DdlContext* c, Oid table, Oid index, SchemaState state) {
  CatalogStep step = [table, index, state](CatalogWriter& w) -> Status {
    TablePtr old = w.data().table(table);
    if (!old)
      return ddl_error(sqlstate::kUndefinedTable, "the table was dropped during CREATE INDEX");
    TableDescriptor t = *old;
    IndexDescriptor* i = index_of(t, index);
    if (i == nullptr)
      return ddl_error(sqlstate::kUndefinedObject, "the index was dropped during CREATE INDEX");
    if (i->state != SchemaState::kPublic) i->state = state;
    if (state == SchemaState::kPublic) RETURN_IF_ERROR(end_index_job(w, index));
    return w.put(std::move(t));
  };
  const Result<uint64_t> version = co_await publish(c, step);
  co_return version.status();
}

Task<Status> fill_index(DdlContext* c, IndexBuild* build) {
  const Oid table = build->table, index = build->index;
  auto job = std::make_shared<BackfillJob>();
  {
    CatalogPtr now = c->manager->snapshot();
    job->from = now ? now->table(table) : nullptr;
    if (job->from) {
      job->schema = now->schema(job->from->schema)->name;
      // Another node may have begun the build.
      for (size_t i = 0; i < job->from->indexes.size(); ++i)
        if (job->from->indexes[i].oid == index)
          CO_RETURN_IF_ERROR(check_index_rules(now, job->from, i));
      CO_ASSIGN_OR_RETURN(job->expressions, TableExpressions::compile(job->from, now));
    }
  }
  if (!job->from) co_return unavailable("the schema lease has expired");
  job->to = job->from;
  job->eval = c->eval;
  for (size_t i = 0; i < job->to->indexes.size(); ++i)
    if (job->to->indexes[i].oid == index) job->indexes.push_back(i);
  if (job->indexes.empty()) co_return Status();  // it was dropped, which the next step reports
  co_return co_await fill_online(job, build, &c->manager->client(), c->cancel);
}

// A recovery may have lost entries that the build counts as written.
Task<Status> check_not_recovered(DdlContext* c, const IndexBuild* build) {
  CO_ASSIGN_OR_RETURN(const Timestamp recovered,
                      co_await last_recovery(&c->manager->client(), c->cancel));
  if (recovered <= build->started) co_return Status();
  co_return failed_precondition("the cluster was recovered during CREATE INDEX")
      .with_hint("Create the index again.");
}

// Until all whose locks conflict with `mode` know the table's newest descriptor. Nobody waits behind.
Task<Status> wait_for_users(DdlContext* c, Oid table, TableMode mode) {
  if (c->manager->client().planted.has<"change_waits_for_nobody">()) co_return Status();
  TableUses users{{table, mode}};
  if (c->wait_for_holders) co_return co_await c->wait_for_holders(std::move(users));
  locks::TransactionLocks own(c->manager->table_locks());
  const locks::WaitOptions options{.cancel = c->cancel};
  co_return co_await own.wait_for_holders(std::move(users), &options);
}

Task<Status> wait_for_writers(DdlContext* c, Oid table) {
  return wait_for_users(c, table, TableMode::kShare);
}

// The table of an index that DROP INDEX CONCURRENTLY can retire in steps, or null.
TablePtr table_of_retiring_index(const CatalogData& data, const DdlContext& c, const DropObjects& s,
                                 size_t* position) {
  if (!s.concurrently) return nullptr;
  TablePtr table = lookup_index(data, c, s.names[0], position);
  if (table == nullptr || is_temporary_schema(data, table->schema)) return nullptr;
  // An unfinished index may have a build that would make it public again.
  const IndexDescriptor& index = table->indexes[*position];
  return index.state == SchemaState::kPublic && !index.hints.replica_identity ? table : nullptr;
}

// Takes a retiring index from one state to the next. Without a next one, it removes the index.
Task<Status> retire_step(DdlContext* c, Oid table, Oid index, SchemaState from,
                         std::optional<SchemaState> to) {
  CatalogStep step = [=](CatalogWriter& w) -> Status {
    const TablePtr old = w.data().table(table);
    if (old == nullptr) return {};
    TableDescriptor t = *old;
    IndexDescriptor* const i = index_of(t, index);
    if (i == nullptr || i->state == to) return {};
    if (i->state != from)
      return failed_precondition("the index was rebuilt during DROP INDEX CONCURRENTLY");
    if (to)
      i->state = *to;
    else
      t.indexes.erase(t.indexes.begin() + (i - t.indexes.data()));
    return w.put(std::move(t));
  };
  const Result<uint64_t> version = co_await publish(c, step);
  co_return version.status();
}

}  // namespace

Status begin_index(CatalogWriter& w, DdlContext& c, const CreateIndex& s, SchemaState state,
                   Oid* table, Oid* index) {
  const CatalogTypeScope types(&w.data(), c.database, c.search_path);
  RETURN_IF_ERROR(authorize_ddl(w, c, s));
  const TablePtr old = lookup_table(w.data(), c, s.table);
  if (!old || !old->materialized) RETURN_IF_ERROR(require_table(w.data(), c, s.table));
  if (old->partition_key) return changed_since_analysis();
  RETURN_IF_ERROR(check_own_storage(w.data(), *old));
  *table = old->oid;
  *index = 0;
  if (!s.name.empty() && s.if_not_exists && w.data().relation_exists(old->schema, s.name)) {
    notice(&c, "relation \"" + s.name + "\" already exists, skipping", sqlstate::kDuplicateTable);
    return {};
  }
  TableDescriptor t = *old;
  size_t position = 0;
  RETURN_IF_ERROR(add_plain_index(w, c, &t, s, state, &position));
  *index = t.indexes[position].oid;
  return w.put(std::move(t));
}

bool builds_online(const CatalogData& data, const DdlContext& c, const Ddl& ddl) {
  return std::holds_alternative<CreateIndex>(ddl) && !changes_partitions(data, c, ddl);
}

bool drops_online(const CatalogData& data, const DdlContext& c, const Ddl& ddl) {
  const auto* s = std::get_if<DropObjects>(&ddl);
  size_t position = 0;
  return s != nullptr && table_of_retiring_index(data, c, *s, &position) != nullptr;
}

Task<Status> retire_index(const DropObjects* s, DdlContext* c) {
  Oid table = 0;
  IndexDescriptor index;
  CatalogStep hide = [&table, &index, s, c](CatalogWriter& w) -> Status {
    // A commit of unknown outcome makes this step run again.
    if (const TablePtr t = w.data().table(table))
      for (const IndexDescriptor& i : t->indexes)
        if (i.oid == index.oid && i.state == SchemaState::kWriteOnly) return {};
    size_t position = 0;
    const TablePtr old = table_of_retiring_index(w.data(), *c, *s, &position);
    if (old == nullptr) return changed_since_analysis();
    RETURN_IF_ERROR(authorize_ddl(w, *c, *s));
    // Only to learn whether it may be dropped.
    RETURN_IF_ERROR(drop_objects(w, *c, *s));
    RETURN_IF_ERROR(w.rollback_to(0));
    table = old->oid;
    index = old->indexes[position];
    TableDescriptor t = *old;
    t.indexes[position].state = SchemaState::kWriteOnly;
    return w.put(std::move(t));
  };
  const Result<uint64_t> hidden = co_await publish(c, hide);
  if (!hidden.ok()) co_return hidden.status();
  CO_RETURN_IF_ERROR(co_await wait_for_users(c, table, TableMode::kAccessExclusive));
  SchemaState state = SchemaState::kWriteOnly;
  // Whoever still checks the key must not meet the entry of a row that was deleted.
  if (index.unique) {
    CO_RETURN_IF_ERROR(co_await retire_step(c, table, index.oid, state, SchemaState::kDeleteOnly));
    CO_RETURN_IF_ERROR(co_await wait_for_writers(c, table));
    state = SchemaState::kDeleteOnly;
  }
  co_return co_await retire_step(c, table, index.oid, state, std::nullopt);
}

Task<Status> build_index(const CreateIndex* s, DdlContext* c) {
  IndexBuild build;
  build.role = c->session_role;
  build.concurrently = s->concurrently;
  build.started = c->manager->client().now();
  build.node = c->manager->node();
  build.pid = c->pid;
  CO_RETURN_IF_ERROR(
      co_await c->manager->oids().reserve(&c->manager->client(), 1, false, c->cancel));
  CatalogStep step = [&build, s, c](CatalogWriter& w) -> Status {
    RETURN_IF_ERROR(c->analyze_again(w));
    RETURN_IF_ERROR(begin_index(w, *c, *s, SchemaState::kDeleteOnly, &build.table, &build.index));
    return build.index != 0 ? put_index_build(w.txn(), build) : Status();
  };
  auto version = co_await publish(c, step);
  const std::pair<Oid, Timestamp> debt = owed_build(build);
  if (!version.ok() && build.index != 0) c->manager->owe(debt.first, debt.second);
  if (!version.ok() || build.index == 0) co_return version.status();
  Status done;
  std::exception_ptr defect;
  try {
    done = co_await advance_index_as_job(c, &build);
  } catch (...) {
    defect = std::current_exception();
  }
  if (done.ok() && defect == nullptr) co_return done;
  MARK("sql: an index is undone");
  // Undone also when it was cancelled.
  c->cancel = {};
  c->fence = nullptr;
  c->lock_timeout_ms = kUndoTimeoutMs;
  Status undone = co_await undo_index(c, &build);
  if (!undone.ok()) c->manager->owe(debt.first, debt.second);
  if (defect != nullptr) std::rethrow_exception(defect);
  // REINDEX may have finished it. Then it stays, and the statement has succeeded.
  const TablePtr table = undone.ok() ? c->manager->last_known()->table(build.table) : nullptr;
  const auto stays = [&](const IndexDescriptor& i) {
    return i.oid == build.index && i.state == SchemaState::kPublic;
  };
  if (table != nullptr && std::ranges::any_of(table->indexes, stays)) co_return Status();
  co_return done;
}

Task<Status> advance_index(DdlContext* c, IndexBuild* build) {
  const Oid table = build->table, index = build->index;
  const PlantedBugs planted = c->manager->client().planted;
  CO_RETURN_IF_ERROR(co_await wait_for_writers(c, table));
  if (!planted.has<"index_without_write_only">()) {
    CO_RETURN_IF_ERROR(co_await set_state(c, table, index, SchemaState::kWriteOnly));
    if (!planted.has<"backfill_too_early">())
      CO_RETURN_IF_ERROR(co_await wait_for_writers(c, table));
  }
  CO_RETURN_IF_ERROR(co_await fill_index(c, build));
  CO_RETURN_IF_ERROR(co_await check_not_recovered(c, build));
  co_return co_await set_state(c, table, index, SchemaState::kPublic);
}

Task<Status> undo_index(DdlContext* c, const IndexBuild* build) {
  CatalogStep step = [c, build](CatalogWriter& w) -> Status {
    RETURN_IF_ERROR(end_index_job(w, build->index));
    if (build->unfinished_in(w.data()) == nullptr) return {};
    if (c->manager->client().planted.has<"undo_keeps_index">()) return {};
    TableDescriptor t = *w.data().table(build->table);
    std::erase_if(t.indexes, [&](const IndexDescriptor& i) { return i.oid == build->index; });
    return w.put(std::move(t));
  };
  const Result<uint64_t> version = co_await publish(c, step);
  co_return version.status();
}

}  // namespace quorate::sql
