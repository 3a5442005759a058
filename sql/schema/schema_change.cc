#include "sql/schema/schema_change.h"

#include "sql/analyze/access/access_statement.h"
#include "sql/schema/access/access.h"
#include "sql/schema/access/policies.h"
#include "sql/schema/changes.h"
#include "sql/schema/collations.h"
#include "sql/schema/extension.h"
#include "sql/schema/partition/partition.h"
#include "sql/schema/published_tables.h"
#include "sql/schema/routines.h"
#include "sql/schema/statistics_objects.h"
#include "sql/schema/subscriptions.h"
#include "sql/schema/tablespaces.h"
#include "sql/schema/temporary.h"
#include "sql/schema/text_search.h"
#include "sql/schema/typed_tables.h"
#include "sql/schema/types.h"
#include "sql/statistics/usage.h"

namespace quorate::sql {

using runtime::Task;

namespace {

// What needs no rows.
Status apply_simple(CatalogWriter& w, DdlContext& c, const Ddl& ddl) {
  const CatalogTypeScope types(&w.data(), c.database, c.search_path);
  if (const auto* s = std::get_if<AccessChange>(&ddl)) return change_access(w, c, *s->statement);
  if (creates_temporary_relation(ddl)) RETURN_IF_ERROR(ensure_temporary_schema(w, c));
  if (std::holds_alternative<DropTemporary>(ddl)) return drop_temporary_relations(w, c);
  if (const auto* s = std::get_if<CreateView>(&ddl)) return create_view(w, c, *s);
  if (const auto* s = std::get_if<RoutineChange>(&ddl)) return change_routines(w, c, *s->statement);
  if (const auto* s = std::get_if<CreateType>(&ddl)) return create_type(w, c, *s);
  if (const auto* s = std::get_if<RefreshView>(&ddl)) return empty_materialized_view(w, c, *s);
  if (const auto* s = std::get_if<Comment>(&ddl)) return set_comment(w, c, *s);
  if (const auto* s = std::get_if<CreateTable>(&ddl)) return create_table(w, c, *s);
  if (const auto* s = std::get_if<DropObjects>(&ddl)) return drop_objects(w, c, *s);
  if (const auto* s = std::get_if<Truncate>(&ddl)) return truncate_tables(w, c, *s);
  if (const auto* s = std::get_if<CreateSchema>(&ddl)) return create_schema(w, c, *s);
  if (const auto* s = std::get_if<ChangeExtension>(&ddl)) return change_extension(w, c, *s);
  if (const auto* s = std::get_if<SearchChange>(&ddl))
    return change_text_search(w, c, *s->statement);
  if (const auto* s = std::get_if<CollationChange>(&ddl))
    return change_collation(w, c, *s->statement);
  if (const auto* s = std::get_if<ChangeTablespace>(&ddl)) return change_tablespace(w, c, *s);
  if (const auto* s = std::get_if<PublicationChange>(&ddl))
    return change_publication(w, c, *s->statement);
  if (const auto* s = std::get_if<ChangePolicy>(&ddl)) return change_policy(w, c, *s);
  if (const auto* s = std::get_if<ChangeStatistics>(&ddl)) return change_statistics(w, c, *s);
  if (const auto* s = std::get_if<CreateSequence>(&ddl)) return create_sequence(w, c, *s);
  if (const auto* s = std::get_if<AlterSequence>(&ddl)) return alter_sequence(w, c, *s);
  if (const auto* s = std::get_if<CreateDatabase>(&ddl)) return create_database(w, c, *s);
  if (const auto* s = std::get_if<DropDatabase>(&ddl)) return drop_database(w, c, *s);
  if (const auto* s = std::get_if<ReplaceSubscription>(&ddl)) return replace_subscription(w, *s);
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

Task<Status> run_job(std::shared_ptr<const BackfillJob> job, txn::Transaction* txn,
                     CatalogWriter* w, DdlContext* c) {
  if (c->use_catalog) c->use_catalog(w->snapshot());
  const Result<uint64_t> rows = co_await run_backfill(job, txn, &c->manager->client(), c->cancel);
  if (c->use_catalog) c->use_catalog(nullptr);
  if (!rows.ok()) co_return rows.status();
  if (c->usage != nullptr) c->usage->count_read(*job->from, 0, 1, *rows);
  co_return *rows > 0 ? note_numbers(*w, *job, *rows) : Status();
}

Result<Change> begin_plain_index(CatalogWriter& w, DdlContext& c, const CreateIndex& s) {
  Oid table = 0, index = 0;
  RETURN_IF_ERROR(begin_index(w, c, s, SchemaState::kPublic, &table, &index));
  Change out;
  if (index == 0) return out;
  auto job = std::make_shared<BackfillJob>();
  job->from = job->to = w.data().table(table);
  job->schema = w.data().schema(job->to->schema)->name;
  job->indexes.push_back(job->to->indexes.size() - 1);
  job->eval = c.eval;
  ASSIGN_OR_RETURN(job->expressions, TableExpressions::compile(job->to, w.snapshot()));
  out.jobs.push_back(std::move(job));
  return out;
}

Result<Change> begin_by_kind(CatalogWriter& w, DdlContext& c, const Ddl& ddl) {
  if (changes_partitions(w.data(), c, ddl)) return change_partitions(w, c, ddl);
  if (const auto* s = std::get_if<AlterType>(&ddl)) return alter_type(w, c, *s);
  if (const auto* s = std::get_if<AlterTable>(&ddl)) return alter_table(w, c, *s);
  if (const auto* s = std::get_if<CreateIndex>(&ddl)) return begin_plain_index(w, c, *s);
  RETURN_IF_ERROR(apply_simple(w, c, ddl));
  return Change();
}

// The name of a command that PostgreSQL refuses in a transaction block; else empty.
std::string name_if_refused_in_block(const Ddl& ddl) {
  if (const auto* s = std::get_if<CreateIndex>(&ddl); s != nullptr && s->concurrently)
    return "CREATE INDEX CONCURRENTLY";
  if (const auto* s = std::get_if<DropObjects>(&ddl); s != nullptr && s->concurrently)
    return "DROP INDEX CONCURRENTLY";
  if (std::holds_alternative<CreateDatabase>(ddl)) return "CREATE DATABASE";
  if (std::holds_alternative<DropDatabase>(ddl)) return "DROP DATABASE";
  if (const auto* s = std::get_if<ChangeTablespace>(&ddl)) {
    if (s->kind == ChangeTablespace::Kind::kCreate) return "CREATE TABLESPACE";
    if (s->kind == ChangeTablespace::Kind::kDrop) return "DROP TABLESPACE";
  }
  if (const auto* s = std::get_if<AccessChange>(&ddl)) {
    const auto* database = std::get_if<AlterDatabase>(&s->statement->body);
    if (database != nullptr && !database->tablespace.empty())
      return "ALTER DATABASE SET TABLESPACE";
  }
  const auto* alter = std::get_if<AlterTable>(&ddl);
  if (alter == nullptr) return {};
  if (alter->partition && alter->partition->kind == PartitionCommand::Kind::kDetachConcurrently)
    return "ALTER TABLE ... DETACH CONCURRENTLY";
  for (const AlterAction& action : alter->actions)
    if (const auto* a = std::get_if<RebuildTable>(&action); a != nullptr && a->partitioned)
      return a->of_index ? "REINDEX INDEX" : "REINDEX TABLE";
  return {};
}

}  // namespace

Status check_allowed_in_block(const Ddl& ddl) {
  const std::string name = name_if_refused_in_block(ddl);
  if (name.empty()) return {};
  return ddl_error(sqlstate::kActiveSqlTransaction,
                   name + " cannot run inside a transaction block");
}

Result<Change> begin_change(CatalogWriter& w, DdlContext& c, const Ddl& ddl) {
  {
    const CatalogTypeScope types(&w.data(), c.database, c.search_path);
    RETURN_IF_ERROR(authorize_ddl(w, c, ddl));
  }
  const size_t mark = w.mark();
  ASSIGN_OR_RETURN(const std::vector<Ddl> further, changes_of_typed_tables(w.data(), c, ddl));
  ASSIGN_OR_RETURN(Change change, begin_by_kind(w, c, ddl));
  for (const Ddl& next : further) {
    ASSIGN_OR_RETURN(Change more, begin_by_kind(w, c, next));
    for (TableDescriptor& t : more.tables) RETURN_IF_ERROR(w.put(std::move(t)));
    change.jobs.insert(change.jobs.end(), more.jobs.begin(), more.jobs.end());
    change.garbage.insert(change.garbage.end(), more.garbage.begin(), more.garbage.end());
  }
  RETURN_IF_ERROR(w.check_removals(mark));
  // These are put only after their rows have been read.
  for (const TableDescriptor& t : change.tables)
    if (const TablePtr old = w.data().table(t.oid)) RETURN_IF_ERROR(check_attached_change(*old, t));
  return change;
}

Task<Status> finish_change(const Change* change, CatalogWriter* w, DdlContext* c) {
  for (size_t i = 0; i < change->jobs.size(); ++i) {
    auto job = change->jobs[i];
    if (i > 0) w->txn()->begin_statement();  // to see what the job before has written
    CO_RETURN_IF_ERROR(co_await run_job(job, w->txn(), w, c));
  }
  for (const TableDescriptor& t : change->tables) CO_RETURN_IF_ERROR(w->put(t));
  for (const TablePtr& old : change->garbage) w->discard_storage(*old);
  co_return Status();
}

Task<Status> finish_validation_apart(const Change* change, CatalogWriter* w, DdlContext* c) {
  txn::TxnOptions options;
  options.isolation = txn::Isolation::kReadCommitted;
  const std::unique_ptr<txn::Transaction> scans = c->manager->client().begin(options);
  scans->set_cancel(c->cancel);
  scans->begin_statement();
  CO_RETURN_IF_ERROR(co_await scans->advance(w->txn()->read_timestamp()));
  for (const auto& job : change->jobs) CO_RETURN_IF_ERROR(co_await run_job(job, scans.get(), w, c));
  // The constraint must not become valid before the last row that broke it was gone.
  CO_RETURN_IF_ERROR(co_await w->txn()->advance(scans->read_timestamp()));
  for (const TableDescriptor& t : change->tables) CO_RETURN_IF_ERROR(w->put(t));
  co_return Status();
}

Task<void> make_known(DdlContext* c) {
  const Status known = co_await c->manager->wait_until_known(c->published, c->cancel);
  if (!known.ok())
    notice(c, "the schema change is committed, but some nodes may not know it yet",
           sqlstate::kWarning);
}

}  // namespace quorate::sql
