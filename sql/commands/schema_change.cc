#include "sql/commands/schema_change.h"

#include <absl/cleanup/cleanup.h>
#include <fmt/format.h>

#include "base/work_meter.h"
#include "sql/analyze/reached_tables.h"
#include "sql/catalog/partition.h"
#include "sql/commands/database_use.h"
#include "sql/context/change_recorder.h"
#include "sql/schema/changes.h"
#include "sql/schema/locked_change.h"
#include "sql/schema/names.h"

namespace quorate::sql::commands {

using runtime::Task;

namespace {

// By a statement around the routine.
bool may_be_written(const Routines& routines, Oid table) {
  return std::ranges::any_of(routines.executions, [table](const auto& execution) {
    const Plan& plan = *execution.first;
    return plan.tables ? covers(*plan.tables, {table, TableMode::kRowExclusive}) : !plan.read_only;
  });
}

// 55006 if a statement around it uses one of its tables.
Status check_inside_routine(const SessionContext& session, const CatalogData& data, const Ddl& ddl,
                            const DdlContext& c) {
  std::vector<Oid> tables = tables_of(data, c, ddl);
  std::vector<ObjectName> names;
  if (const auto* s = std::get_if<CreateIndex>(&ddl)) names = {s->table};
  if (const auto* s = std::get_if<DropObjects>(&ddl); s && s->kind == DropKind::kTable)
    names = s->names;
  for (const ObjectName& name : names)
    if (const TablePtr t = lookup_table(data, c, name)) tables.push_back(t->oid);
  const auto* create = std::get_if<CreateTable>(&ddl);
  // A new partition narrows the bound of the default one.
  TablePtr parent;
  if (create != nullptr && create->partition_of) parent = data.table(create->partition_of->parent);
  if (const auto* s = std::get_if<AlterTable>(&ddl);
      s && s->partition && s->partition->kind == PartitionCommand::Kind::kAttach)
    parent = lookup_table(data, c, s->name);
  if (parent != nullptr)
    for (const TablePtr& t : with_partitions(data, default_partition(data, *parent)))
      if (may_be_written(*session.routines, t->oid)) tables.push_back(t->oid);
  for (Oid oid : tables)
    if ((create == nullptr || create->partition_of) && session.routines->uses_table(oid))
      return ddl_error(
          sqlstate::kObjectInUse,
          fmt::format("cannot {} \"{}\" because it is being used by active queries in this session",
                      std::holds_alternative<Truncate>(ddl) ? "TRUNCATE"
                      : create != nullptr                   ? "CREATE TABLE .. PARTITION OF"
                                                            : session.statement.utility_tag,
                      data.table(oid)->name));
  return {};
}

}  // namespace

void follow_catalog(const CommandContext& call, DdlContext* c,
                    std::function<Status(StatementBody)> take) {
  c->analyze_again = [&session = call.session, statement = call.statement, take = std::move(take),
                      seen = call.session.transaction.catalog->version()](CatalogWriter& w) {
    if (w.new_version() == seen + 1) return Status();
    TransactionState& t = session.transaction;
    const absl::Cleanup restore = [&t, catalog = t.catalog, visible = t.visible] {
      t.catalog = catalog;
      t.visible = visible;
    };
    t.visible = t.catalog = w.snapshot();
    return interruptibly([&]() -> Status {
      AnalyzeContext context = session.preparer.analyze_context(*statement);
      ASSIGN_OR_RETURN(Statement bound, analyze_statement(statement->parsed, context));
      RETURN_IF_ERROR(check_routine_body(session, &bound, statement->parsed));
      return take(std::move(bound.body));
    });
  };
}

void follow_catalog(const CommandContext& call, DdlContext* c, Ddl* d) {
  follow_catalog(call, c, [d](StatementBody body) {
    Ddl* now = std::get_if<Ddl>(&body);
    if (now == nullptr || now->index() != d->index()) return changed_since_analysis();
    *d = std::move(*now);
    return Status();
  });
}

void check_each_attempt(DdlContext* c, std::function<Status(const CatalogData&)> check) {
  c->analyze_again = [analyze = std::move(c->analyze_again),
                      check = std::move(check)](CatalogWriter& w) {
    const Status analyzed = analyze(w);
    return analyzed.ok() ? check(w.data()) : analyzed;
  };
}

void tell_notices(const CommandContext& call, DdlContext* c) {
  for (const Status& n : std::exchange(c->notices, {})) {
    const bool warns = n.sqlstate().view().starts_with("01") ||
                       n.sqlstate() == sqlstate::kInvalidParameterValue ||
                       n.sqlstate() == sqlstate::kWrongObjectType;
    call.session.notice(call.sink, warns ? "WARNING" : "NOTICE", n);
  }
}

Task<Status> ddl_under_locks(SessionContext* session, const Ddl* d, DdlContext* c) {
  TransactionState& t = session->transaction;
  session->block.begin_statement();
  if (t.writer == nullptr)
    t.writer = std::make_unique<CatalogWriter>(t.txn.get(), session->node.catalog);
  t.txn->stop_inferring();
  CO_RETURN_IF_ERROR(t.writer->follow_node());
  // By this, functions know that a schema change calls them.
  session->versions.drop_catalog();
  std::function<Timestamp()> granted_at = [&t] { return t.locks.granted_at(); };
  const Timestamp snapshot = t.txn->read_timestamp();
  const size_t mark = t.locks.mark(), first_change = t.writer->mark();
  CO_RETURN_IF_ERROR(co_await change_under_locks(d, t.writer.get(), c, std::move(granted_at)));
  if (t.txn->read_timestamp() > snapshot)
    CO_RETURN_IF_ERROR(session->tables.check_move(snapshot, mark));
  if (const auto* s = std::get_if<Truncate>(d)) {
    CO_RETURN_IF_ERROR(record_truncation(*session, t.writer->tables_put_since(first_change),
                                         s->cascade, s->restart_identity));
  }
  session->block.end_statement();
  t.writer->pinned = true;
  const Status taken = co_await session->versions.need_catalog();
  t.writer->pinned = false;
  co_return taken;
}

Task<Status> ddl_in_block(CommandContext call, const Ddl* d, DdlContext* c) {
  SessionContext& session = call.session;
  CO_RETURN_IF_ERROR(check_allowed_in_block(*d));
  CO_RETURN_IF_ERROR(co_await session.block.need_txn());
  if (!session.portals.open.empty())
    CO_RETURN_IF_ERROR(co_await session.portals.settle_portals(nullptr));
  if (session.statement.in_schema_change)
    co_return unimplemented("a schema change inside another one");
  if (session.in_routine()) {
    const auto check = [&session, d, c](const CatalogData& data) {
      return check_inside_routine(session, data, *d, *c);
    };
    CO_RETURN_IF_ERROR(check(static_cast<const CatalogData&>(*session.transaction.catalog)));
    check_each_attempt(c, check);
  }
  CO_RETURN_IF_ERROR(co_await vacate_database(call, d, c));
  co_return co_await ddl_under_locks(&session, d, c);
}

Task<Result<uint64_t>> insert_rows(SessionContext* session, InsertAnalysis analyze_insert,
                                   std::span<const Datum> params) {
  PlanRef rows;
  while (rows == nullptr) {
    AnalyzeContext context = session->preparer.analyze_context();
    CO_ASSIGN_OR_RETURN(const std::unique_ptr<Query> insert, analyze_insert(context));
    TableUses& used = context.used_tables;
    for (const auto& write : insert->writing_ctes)
      CO_RETURN_IF_ERROR(add_reached_tables(*session->transaction.catalog, *write, &used));
    CO_ASSIGN_OR_RETURN(const bool again, co_await session->versions.use_tables(used));
    if (again) {
      CO_RETURN_IF_ERROR(co_await session->versions.need_catalog());
    } else {
      CO_ASSIGN_OR_RETURN(rows, plan(*insert, session->preparer.plan_context(used)));
    }
  }
  CO_ASSIGN_OR_RETURN(const uint64_t count, co_await session->runner.run_to_end(rows, params));
  session->block.end_statement();
  session->meter.cost.rows = count;
  co_return count;
}

}  // namespace quorate::sql::commands
