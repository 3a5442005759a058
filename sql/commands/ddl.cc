// DDL, alone or in a block (sql/schema does it).
#include "sql/catalog/inheritance.h"
#include "sql/catalog/partition.h"
#include "sql/commands/handlers.h"
#include "sql/commands/large_object.h"
#include "sql/commands/lock_ahead.h"
#include "sql/commands/schema_change.h"
#include "sql/commands/truncate_triggers.h"
#include "sql/context/own_statistics.h"
#include "sql/exec/row_group.h"
#include "sql/schema/changes.h"
#include "sql/schema/names.h"
#include "sql/system/placement_check.h"
#include "values/functions/text/quote.h"

namespace quorate::sql::commands {

using runtime::Task;

namespace {

// 55006 for a change of a table whose writes have left deferred checks.
Status check_none_deferred(const SessionContext& session, const CatalogData& data, const Ddl& ddl,
                           const DdlContext& c, std::string_view tag) {
  if (session.transaction.deferred.empty()) return {};
  std::vector<ObjectName> names;
  // A check names its partition, so it outlasts ATTACH and DETACH.
  if (const auto* s = std::get_if<AlterTable>(&ddl); s && !s->partition) names = {s->name};
  if (const auto* s = std::get_if<CreateIndex>(&ddl)) names = {s->table};
  if (const auto* s = std::get_if<DropObjects>(&ddl); s && s->kind == DropKind::kTable)
    names = s->names;
  if (const auto* s = std::get_if<Truncate>(&ddl)) {
    names = s->names;
    tag = "TRUNCATE";
  }
  for (const ObjectName& name : names) {
    for (const TablePtr& t : with_partitions(data, family_of(data, lookup_table(data, c, name)))) {
      if (!session.transaction.deferred.pending_on(t->oid)) continue;
      // It moves the rows, which deferred checks know by their keys. PostgreSQL allows it.
      if (tag == "REINDEX") return unimplemented("REINDEX of a table with pending trigger events");
      return ddl_error(sqlstate::kObjectInUse, "cannot " + std::string(tag) + " \"" + t->name +
                                                   "\" because it has pending trigger events");
    }
  }
  return {};
}

Task<void> warn_of_shortfall(CommandContext call, std::string tablespace, range::Policy policy) {
  ClusterInfo* const cluster = call.session.node.server->cluster();
  if (cluster == nullptr || policy == range::Policy()) co_return;
  const auto nodes = co_await cluster->nodes(call.session.cancel);
  if (!nodes.ok()) co_return;
  const std::string lack = shortfall_of(policy, *nodes);
  if (lack.empty()) co_return;
  call.session.notice(
      call.sink, "WARNING",
      failed_precondition("tablespace \"" + tablespace + "\" " + lack, sqlstate::kWarning)
          .with_detail("Its ranges use other nodes until there are better places."));
}

Task<void> analyze_indexed(CommandContext call, const CreateIndex* s, const DdlContext* c) {
  CatalogManager& manager = call.session.node.catalog;
  std::vector<TablePtr> tables;
  {
    const CatalogPtr catalog = manager.last_known();
    const auto& data = static_cast<const CatalogData&>(*catalog);
    if (const TablePtr table = lookup_table(data, *c, s->table))
      tables = with_partitions(data, table);
  }
  for (const TablePtr& table : tables) co_await analyze_after_index(&call.session, table);
}

// --- CREATE SCHEMA with statements within it: all in one transaction ---

Task<Status> create_schema_element(CommandContext call, const std::string* sql) {
  SessionContext& session = call.session;
  CO_ASSIGN_OR_RETURN(const ParsedStatement parsed, parse_one(*sql, nullptr));
  AnalyzeContext context = session.preparer.analyze_context();
  CO_ASSIGN_OR_RETURN(Statement bound, analyze_statement(parsed, context));
  DdlContext c = session.ddl_context();
  const auto element = std::make_shared<CachedStatement>(*call.statement);
  element->parsed = parsed;
  call.statement = element;
  Ddl* const d = &std::get<Ddl>(bound.body);
  follow_catalog(call, &c, d);
  const Status done = co_await ddl_in_block(call, d, &c);
  tell_notices(call, &c);
  co_return done;
}

Task<Status> create_schema_elements(CommandContext call, const CreateSchema* s) {
  SessionContext& session = call.session;
  const SessionRoles::Switch as_owner(session.roles, s->owner);
  const size_t mark = session.settings.mark();
  std::string path = quoted_identifier(s->name);
  for (const std::string& entry : session.settings.typed().search_path)
    if (!entry.empty()) path += ", " + quoted_identifier(entry);
  CO_RETURN_IF_ERROR(session.settings.set("search_path", std::string_view(path), true));
  Status done;
  for (const CreateSchema::Element& element : s->elements) {
    done = co_await create_schema_element(call, &element.sql);
    if (done.ok()) continue;
    if (const int32_t at = done.fields().position; at > 0)
      done = Status(done).with_position(at + element.position - 1);
    break;
  }
  session.settings.rollback_to(mark);
  co_return done;
}

}  // namespace

Task<Status> ddl(CommandContext call, const Ddl* analyzed) {
  Ddl newest = *analyzed;
  Ddl* const d = &newest;
  SessionContext& session = call.session;
  call.services.temporary.claim(*d);
  DdlContext c = session.ddl_context();
  follow_catalog(call, &c, d);
  const auto* table = std::get_if<CreateTable>(d);
  const bool dropped_at_commit = table != nullptr && table->on_commit == OnCommit::kDrop;
  const bool fires = fires_truncate_triggers(*session.transaction.catalog, *d, c);
  bool met_trigger = false;
  if (!fires) stop_at_new_trigger(d, &c, &met_trigger);
  const auto* schema = std::get_if<CreateSchema>(d);
  const bool has_elements = schema != nullptr && !schema->elements.empty();
  const CatalogPtr before = session.transaction.catalog;
  const bool has_large_objects = concerns_large_objects(*before, *d);
  const bool alone = call.commits && !has_large_objects && !has_elements && !fires &&
                     !dropped_at_commit && !session.transaction.in_block() &&
                     session.transaction.txn == nullptr && session.transaction.writer == nullptr;
  Status s;

  if (const auto* alter = std::get_if<AlterSequence>(d)) {
    if (const SequencePtr q = find_sequence(session.preparer.analyze_context(), alter->name.schema,
                                            alter->name.name)) {
      CO_ASSIGN_OR_RETURN(c.sequence_value, co_await call.services.sequences.settle_sequence(q));
    }
  }
  // A new column's default is evaluated for each existing row.
  RowGroup group(&session.runner.row_group,
                 std::holds_alternative<AlterTable>(*d) ? RowGroup::kUnknownRows : 1);
  if (alone) {
    s = co_await ddl_alone(call, d, &c);
  } else {
    Status in_use;
    const auto check = [&](const CatalogData& data) {
      in_use = check_none_deferred(session, data, *d, c, call.statement->tag);
      // As in PostgreSQL, DROP tells of dependent objects first.
      return std::holds_alternative<DropObjects>(*d) ? Status() : in_use;
    };
    CO_RETURN_IF_ERROR(check(static_cast<const CatalogData&>(*session.transaction.catalog)));
    check_each_attempt(&c, check);
    plan_locks_ahead(call, *d, &c);
    Task<Status> change = fires ? truncate_with_triggers(call, d, &c) : ddl_in_block(call, d, &c);
    s = co_await change;
    tell_notices(call, &c);
    if (s.ok()) s = in_use;
    if (s.ok() && has_elements) s = co_await create_schema_elements(call, schema);
    if (s.ok() && has_large_objects) s = co_await follow_in_large_objects(call, d, before);
  }
  if (met_trigger) {
    CO_RETURN_IF_ERROR(co_await session.versions.need_catalog());
    co_return co_await ddl(call, d);
  }
  tell_notices(call, &c);
  CO_RETURN_IF_ERROR(s);
  if (c.new_policy)
    co_await warn_of_shortfall(call, std::get<ChangeTablespace>(*d).name, *c.new_policy);
  if (alone) {
    if (const auto* index = std::get_if<CreateIndex>(d)) co_await analyze_indexed(call, index, &c);
    call.sink->complete(call.statement->tag);
    co_return Status();
  }
  co_return co_await call.finish();
}

}  // namespace quorate::sql::commands
