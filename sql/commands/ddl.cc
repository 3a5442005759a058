// DDL, alone or in a block (sql/schema does it).
#include <deque>

#include "sql/catalog/partition.h"
#include "sql/commands/handlers.h"
#include "sql/commands/schema_change.h"
#include "sql/exec/triggers.h"
#include "sql/schema/access/access.h"
#include "sql/schema/changes.h"
#include "sql/schema/names.h"
#include "values/functions/quote.h"

namespace quorate::sql::commands {

using runtime::Task;

namespace {

// 55006 for a change of a table whose writes have left deferred checks.
Status check_none_deferred(SessionContext& session, const Ddl& ddl, std::string_view tag) {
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
    for (const TablePtr& t :
         with_partitions(*session.transaction.catalog,
                         find_table(session.preparer.analyze_context(), name.schema, name.name))) {
      if (!session.transaction.deferred.pending_on(t->oid)) continue;
      // It moves the rows, which deferred checks know by their keys. PostgreSQL allows it.
      if (tag == "REINDEX") return unimplemented("REINDEX of a table with pending trigger events");
      return ddl_error(sqlstate::kObjectInUse, "cannot " + std::string(tag) + " \"" + t->name +
                                                   "\" because it has pending trigger events");
    }
  }
  return {};
}

// --- TRUNCATE of tables with triggers, on a fiber ---

std::vector<TablePtr> truncated_with_triggers(const SessionContext& session, const Ddl& ddl,
                                              const DdlContext& c) {
  std::vector<TablePtr> out;
  if (!std::holds_alternative<Truncate>(ddl)) return out;
  const auto& data = static_cast<const CatalogData&>(*session.transaction.catalog);
  if (!authorize_ddl(data, c, ddl).ok()) return out;
  for (Oid oid : truncated_tables(data, c, std::get<Truncate>(ddl)))
    if (std::ranges::any_of(data.table(oid)->triggers, [](const TriggerDescriptor& t) {
          return t.fires_on(TriggerEvent::kTruncate);
        }))
      out.push_back(data.table(oid));
  return out;
}

Status truncate_firing(const CommandContext& call, const Ddl& ddl,
                       const std::vector<TablePtr>& tables, DdlContext* c) {
  using runtime::Fiber;
  SessionContext& session = call.session;
  RETURN_IF_ERROR(Fiber::wait(session.block.need_txn()));
  RETURN_IF_ERROR(Fiber::wait(session.portals.settle_portals(nullptr)));
  session.block.begin_statement();
  ExecContext exec;
  session.runner.fill_exec(&exec, {});
  exec.system.catalog = nullptr;
  std::deque<TableWrite> writes;
  std::deque<TableTriggers> triggers;
  for (const TablePtr& table : tables) {
    writes.emplace_back().table = table;
    RETURN_IF_ERROR(add_triggers(session.preparer.plan_context(),
                                 static_cast<uint8_t>(TriggerEvent::kTruncate), &writes.back()));
    RETURN_IF_ERROR(triggers.emplace_back(writes.back(), exec)
                        .begin(static_cast<uint8_t>(TriggerEvent::kTruncate), {}));
  }
  ++session.transaction.statements;
  RETURN_IF_ERROR(Fiber::wait(ddl_in_block(call, &ddl, c)));
  for (TableTriggers& t : triggers) RETURN_IF_ERROR(t.finish());
  return {};
}

// --- CREATE SCHEMA with statements within it: all in one transaction ---

Task<Status> create_schema_element(CommandContext call, const std::string* sql) {
  SessionContext& session = call.session;
  CO_ASSIGN_OR_RETURN(const ParsedStatement parsed, parse_one(*sql, nullptr));
  AnalyzeContext context = session.preparer.analyze_context();
  CO_ASSIGN_OR_RETURN(const Statement bound, analyze_statement(parsed, context));
  context.catalog = nullptr;
  DdlContext c = session.ddl_context();
  const Status done = co_await ddl_in_block(call, &std::get<Ddl>(bound.body), &c);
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
  const std::vector<TablePtr> triggered = truncated_with_triggers(session, *d, c);
  const auto* schema = std::get_if<CreateSchema>(d);
  const bool has_elements = schema != nullptr && !schema->elements.empty();
  const bool alone = call.commits && !has_elements && triggered.empty() && !dropped_at_commit &&
                     !session.transaction.in_block() && session.transaction.txn == nullptr &&
                     session.transaction.writer == nullptr;
  Status s;

  if (const auto* alter = std::get_if<AlterSequence>(d)) {
    if (const SequencePtr q = find_sequence(session.preparer.analyze_context(), alter->name.schema,
                                            alter->name.name)) {
      CO_ASSIGN_OR_RETURN(c.sequence_value, co_await call.services.sequences.settle_sequence(q));
    }
  }
  if (alone) {
    s = co_await ddl_alone(call, d, &c);
  } else {
    const Status in_use = check_none_deferred(session, *d, call.statement->tag);
    // As in PostgreSQL, DROP tells of dependent objects first.
    if (!std::holds_alternative<DropObjects>(*d)) CO_RETURN_IF_ERROR(in_use);
    if (triggered.empty())
      s = co_await ddl_in_block(call, d, &c);
    else
      s = truncate_firing(call, *d, triggered, &c);
    tell_notices(call, &c);
    if (s.ok()) s = in_use;
    if (s.ok() && has_elements) s = co_await create_schema_elements(call, schema);
  }
  tell_notices(call, &c);
  CO_RETURN_IF_ERROR(s);
  if (alone) {
    call.sink->complete(call.statement->tag);
    co_return Status();
  }
  co_return co_await call.finish();
}

}  // namespace quorate::sql::commands
