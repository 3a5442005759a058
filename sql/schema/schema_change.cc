#include "sql/schema/schema_change.h"

#include "base/mark.h"
#include "range/interleaving.h"
#include "range/keys.h"
#include "runtime/sync.h"
#include "sql/jobs/job_control.h"
#include "sql/schema/access/access.h"
#include "sql/schema/changes.h"
#include "sql/schema/dependencies.h"
#include "sql/schema/extension.h"
#include "sql/schema/partition/partition.h"
#include "sql/schema/routines.h"
#include "sql/schema/temporary.h"
#include "sql/schema/types.h"

namespace quorate::sql {

using runtime::Task;

namespace {

// Whether the change holds all tables that it needs as the catalog stands now: since it took them
// one may have come, or an index of another, or another node may have freed one.
bool holds_all(const CatalogData& data, const DdlContext& c, const Ddl& ddl) {
  c.taken->forget_freed(data);
  return std::ranges::all_of(tables_alone(data, c, ddl),
                             [&](Oid t) { return c.taken->contains(t); });
}

// What needs no rows.
Status apply_simple(CatalogWriter& w, DdlContext& c, const Ddl& ddl) {
  const CatalogTypeScope types(&w.data(), c.database, c.search_path);
  RETURN_IF_ERROR(authorize_ddl(w, c, ddl));
  if (const auto* s = std::get_if<AccessChange>(&ddl)) return change_access(w, c, *s->statement);
  if (creates_temporary_relation(ddl)) RETURN_IF_ERROR(ensure_temporary_schema(w, c));
  if (std::holds_alternative<DropTemporary>(ddl)) return drop_temporary_relations(w, c);
  if (const auto* s = std::get_if<CreateView>(&ddl)) return create_view(w, c, *s);
  if (const auto* s = std::get_if<RoutineChange>(&ddl)) return change_routines(w, c, *s->statement);
  if (const auto* s = std::get_if<CreateType>(&ddl)) return create_type(w, c, *s);
  if (const auto* s = std::get_if<AlterType>(&ddl)) return alter_type(w, c, *s).status();
  if (const auto* s = std::get_if<RefreshView>(&ddl)) return empty_materialized_view(w, c, *s);
  if (const auto* s = std::get_if<Comment>(&ddl)) return set_comment(w, c, *s);
  if (const auto* s = std::get_if<CreateTable>(&ddl)) {
    RETURN_IF_ERROR(create_table(w, c, *s));
    return check_released_expressions(w, c);
  }
  if (const auto* s = std::get_if<DropObjects>(&ddl)) return drop_objects(w, c, *s);
  if (const auto* s = std::get_if<Truncate>(&ddl)) return truncate_tables(w, c, *s);
  if (const auto* s = std::get_if<CreateSchema>(&ddl)) return create_schema(w, c, *s);
  if (const auto* s = std::get_if<ChangeExtension>(&ddl)) return change_extension(w, c, *s);
  if (const auto* s = std::get_if<CreateSequence>(&ddl)) return create_sequence(w, c, *s);
  if (const auto* s = std::get_if<AlterSequence>(&ddl)) return alter_sequence(w, c, *s);
  if (const auto* s = std::get_if<CreateDatabase>(&ddl)) return create_database(w, c, *s);
  if (const auto* s = std::get_if<DropDatabase>(&ddl)) return drop_database(w, c, *s);
  if (const auto* s = std::get_if<Rename>(&ddl)) return rename_object(w, c, *s);
  return internal_error("a schema change without its step");
}

// Leaves the sequences of numbered columns where the numbers of `rows` rows end.
Status note_numbers(CatalogWriter& w, const BackfillJob& job, uint64_t rows) {
  for (const ColumnNumbers& n : job.numbered) {
    SequenceState* const state = w.own_sequence(n.sequence->oid);
    CHECK(state != nullptr);
    ASSIGN_OR_RETURN(state->last_value, numbered_value(*n.sequence, rows - 1));
    state->is_called = true;
  }
  return {};
}

// Within one transaction, rows and all: nobody else has the table.
Task<Status> apply_alter(const Ddl* ddl, CatalogWriter* w, DdlContext* c) {
  const auto* type = std::get_if<AlterType>(ddl);
  const bool plain =
      std::holds_alternative<AlterTable>(*ddl) && !changes_partitions(w->data(), *c, *ddl);
  auto change = type != nullptr ? alter_type(*w, *c, *type)
                : plain         ? alter_table(*w, *c, std::get<AlterTable>(*ddl))
                                : change_partitions(*w, *c, *ddl);
  if (!change.ok()) co_return change.status();
  for (size_t i = 0; i < change->jobs.size(); ++i) {
    auto job = change->jobs[i];
    if (i > 0) w->txn()->begin_statement();  // to see what the job before has written
    if (c->use_catalog) c->use_catalog(w->snapshot());
    auto rows = co_await run_backfill(job, w->txn(), nullptr, c->cancel);
    if (c->use_catalog) c->use_catalog(nullptr);
    if (!rows.ok()) co_return rows.status();
    if (*rows > 0) CO_RETURN_IF_ERROR(note_numbers(*w, *job, *rows));
  }
  for (auto& t : change->tables) CO_RETURN_IF_ERROR(w->put(t));
  for (const TablePtr& old : change->garbage) w->discard_storage(*old);
  co_return check_released_expressions(*w, *c);
}

Task<Status> alter_alone(const Ddl* ddl, DdlContext* c, bool* missing) {
  auto txn = c->manager->client().begin({});
  txn->set_cancel(c->cancel);
  txn->begin_statement();
  CatalogWriter writer(txn.get(), *c->manager);
  Status status = co_await writer.begin();
  if (status.ok()) status = c->analyze_again(writer);
  *missing = status.ok() && !holds_all(writer.data(), *c, *ddl);
  if (*missing) {
    co_await txn->rollback();
    co_return Status();
  }
  if (status.ok()) status = co_await txn->advance(c->taken->free_since());
  if (status.ok()) status = authorize_ddl(writer, *c, *ddl);
  if (status.ok()) status = co_await apply_alter(ddl, &writer, c);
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

// --- CREATE INDEX ---

IndexDescriptor* index_of(TableDescriptor& t, Oid oid) {
  for (auto& i : t.indexes)
    if (i.oid == oid) return &i;
  return nullptr;
}

Status end_index_job(const DdlContext& c, CatalogWriter& w, Oid index) {
  RETURN_IF_ERROR(remove_index_build(w.txn(), index));
  return remove_job_request(c.manager->client(), w.txn(), index);
}

Task<Result<uint64_t>> set_state(DdlContext* c, Oid table, Oid index, SchemaState state) {
  CatalogStep step = [c, table, index, state](CatalogWriter& w) -> Status {
    TablePtr old = w.data().table(table);
    if (!old)
      return ddl_error(sqlstate::kUndefinedTable, "the table was dropped during CREATE INDEX");
    TableDescriptor t = *old;
    IndexDescriptor* i = index_of(t, index);
    if (i == nullptr)
      return ddl_error(sqlstate::kUndefinedObject, "the index was dropped during CREATE INDEX");
    if (i->state != SchemaState::kPublic) i->state = state;
    if (state == SchemaState::kPublic) RETURN_IF_ERROR(end_index_job(*c, w, index));
    return w.put(std::move(t));
  };
  co_return co_await publish(c, step);
}

Task<Status> fill_index(DdlContext* c, IndexBuild* build) {
  const Oid table = build->table, index = build->index;
  auto job = std::make_shared<BackfillJob>();
  {
    CatalogPtr now = c->manager->snapshot();
    job->from = now ? now->table(table) : nullptr;
    if (job->from) {
      job->schema = now->schema(job->from->schema)->name;
      CO_ASSIGN_OR_RETURN(job->expressions, TableExpressions::compile(job->from, now));
    }
  }
  if (!job->from) co_return unavailable("the schema lease has expired");
  job->to = job->from;
  job->build = build;
  job->eval = c->eval;
  for (size_t i = 0; i < job->to->indexes.size(); ++i)
    if (job->to->indexes[i].oid == index) job->indexes.push_back(i);
  auto rows = co_await run_backfill(job, nullptr, &c->manager->client(), c->cancel);
  co_return rows.status();
}

// Adds the index to the descriptor; 0 in *index where IF NOT EXISTS found one.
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

Task<Status> create_index_alone(const CreateIndex* s, DdlContext* c) {
  IndexBuild build;
  build.role = c->session_role;
  build.concurrently = s->concurrently;
  build.started = c->manager->client().now();
  build.node = c->manager->node();
  build.pid = c->pid;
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

Task<Status> create_index_in(const CreateIndex* s, CatalogWriter* w, DdlContext* c) {
  Oid table = 0, index = 0;
  CO_RETURN_IF_ERROR(begin_index(*w, *c, *s, SchemaState::kPublic, &table, &index));
  if (index == 0) co_return Status();
  auto job = std::make_shared<BackfillJob>();
  job->from = job->to = w->data().table(table);
  job->schema = w->data().schema(job->to->schema)->name;
  job->indexes.push_back(job->to->indexes.size() - 1);
  job->eval = c->eval;
  CO_ASSIGN_OR_RETURN(job->expressions, TableExpressions::compile(job->to, w->snapshot()));
  auto rows = co_await run_backfill(job, w->txn(), nullptr, c->cancel);
  co_return rows.status();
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
  if (c->manager->client().planted.scan_before_wait) co_return Status();
  co_return co_await w->txn()->advance(c->taken->free_since());
}

}  // namespace

// Once a change is told, nobody goes by what was before: a row that somebody writes into a table
// that was dropped and made anew would be lost. The change stands, whether or not this is seen.
static Task<void> wait_for_all(DdlContext* c, uint64_t version) {
  (void)co_await c->manager->wait_for_leases(version, c->cancel);
}

static Task<Status> change_alone(const Ddl* ddl, DdlContext* c) {
  // Another node may just have made the table.
  if (std::holds_alternative<CreateIndex>(*ddl))
    CO_RETURN_IF_ERROR(co_await c->manager->catch_up());
  const bool of_partitions =
      changes_partitions(static_cast<const CatalogData&>(*c->manager->last_known()), *c, *ddl);
  if (const auto* s = std::get_if<CreateIndex>(ddl); s != nullptr && !of_partitions)
    co_return co_await create_index_alone(s, c);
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
        RETURN_IF_ERROR(apply_simple(w, *c, *ddl));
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

Task<Status> execute_ddl(const Ddl* ddl, DdlContext* c) {
  CO_RETURN_IF_ERROR(co_await change_alone(ddl, c));
  // Temporary objects concern no other node.
  if (creates_temporary_relation(*ddl) || std::holds_alternative<DropTemporary>(*ddl))
    co_return Status();
  const Status known = co_await c->manager->wait_until_known(c->published, c->cancel);
  if (!known.ok())
    notice(c, "the schema change is committed, but some nodes may not know it yet",
           sqlstate::kWarning);
  co_return Status();
}

// The name of a command that PostgreSQL refuses in a transaction block; else empty.
static std::string name_if_refused_in_block(const Ddl& ddl) {
  if (const auto* s = std::get_if<CreateIndex>(&ddl); s != nullptr && s->concurrently)
    return "CREATE INDEX CONCURRENTLY";
  if (std::holds_alternative<CreateDatabase>(ddl)) return "CREATE DATABASE";
  if (std::holds_alternative<DropDatabase>(ddl)) return "DROP DATABASE";
  const auto* alter = std::get_if<AlterTable>(&ddl);
  if (alter == nullptr) return {};
  if (alter->partition && alter->partition->kind == PartitionCommand::Kind::kDetachConcurrently)
    return "ALTER TABLE ... DETACH CONCURRENTLY";
  for (const AlterAction& action : alter->actions)
    if (const auto* a = std::get_if<RebuildTable>(&action); a != nullptr && a->partitioned)
      return a->of_index ? "REINDEX INDEX" : "REINDEX TABLE";
  return {};
}

Task<Status> execute_ddl_in(const Ddl* ddl, CatalogWriter* w, DdlContext* c) {
  if (const std::string name = name_if_refused_in_block(*ddl); !name.empty())
    co_return ddl_error(sqlstate::kActiveSqlTransaction,
                        name + " cannot run inside a transaction block");
  if (!w->begun()) {
    CO_RETURN_IF_ERROR(co_await w->lock());
    auto version = co_await settle(c);
    if (!version.ok()) co_return version.status();
    CO_RETURN_IF_ERROR(co_await w->begin());
    c->taken->forget_freed(w->data());
    CO_RETURN_IF_ERROR(c->analyze_again(*w));
  }
  CO_RETURN_IF_ERROR(authorize_ddl(*w, *c, *ddl));
  std::vector<Oid> tables = tables_in_block(w->data(), *c, *ddl);
  c->taken->changes_schema |=
      !creates_temporary_relation(*ddl) && !std::holds_alternative<DropTemporary>(*ddl);
  if (c->taken->changes_schema && !c->manager->client().planted.locked_table_not_taken)
    tables.insert(tables.end(), c->taken->locked.begin(), c->taken->locked.end());
  CO_RETURN_IF_ERROR(co_await take_in_block(std::move(tables), w, c));
  if (std::holds_alternative<AlterTable>(*ddl) || std::holds_alternative<AlterType>(*ddl) ||
      changes_partitions(w->data(), *c, *ddl)) {
    CO_RETURN_IF_ERROR(co_await apply_alter(ddl, w, c));
  } else if (const auto* s = std::get_if<CreateIndex>(ddl)) {
    CO_RETURN_IF_ERROR(co_await create_index_in(s, w, c));
  } else {
    CO_RETURN_IF_ERROR(apply_simple(*w, *c, *ddl));
  }
  co_return c->taken->clear_marks(*w);
}

Task<Status> take_locked_tables(CatalogWriter* w, DdlContext* c) {
  if (c->manager->client().planted.locked_table_not_taken) co_return Status();
  CO_RETURN_IF_ERROR(co_await take_in_block(c->taken->locked, w, c));
  co_return c->taken->clear_marks(*w);
}

Task<Status> advance_index(DdlContext* c, IndexBuild* build) {
  const Oid table = build->table, index = build->index;
  const PlantedBugs planted = c->manager->client().planted;
  CO_RETURN_IF_ERROR(co_await settle(c));
  if (!planted.index_without_write_only) {
    auto writing = co_await set_state(c, table, index, SchemaState::kWriteOnly);
    if (!writing.ok()) co_return writing.status();
    if (!planted.backfill_too_early)
      CO_RETURN_IF_ERROR(co_await c->manager->wait_for_leases(*writing, c->cancel));
  }
  CO_RETURN_IF_ERROR(co_await fill_index(c, build));
  auto open = co_await set_state(c, table, index, SchemaState::kPublic);
  co_return open.status();
}

Task<Status> undo_index(DdlContext* c, const IndexBuild* build) {
  CatalogStep step = [c, build](CatalogWriter& w) -> Status {
    RETURN_IF_ERROR(end_index_job(*c, w, build->index));
    if (build->unfinished_in(w.data()) == nullptr) return {};
    if (c->manager->client().planted.undo_keeps_index) return {};
    TableDescriptor t = *w.data().table(build->table);
    std::erase_if(t.indexes, [&](const IndexDescriptor& i) { return i.oid == build->index; });
    return w.put(std::move(t));
  };
  const Result<uint64_t> version = co_await publish(c, step);
  co_return version.status();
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

}  // namespace quorate::sql
