// CREATE TABLE ... AS: the table and its rows in one transaction.
#include <absl/cleanup/cleanup.h>

#include "sql/catalog/types.h"
#include "sql/commands/handlers.h"
#include "sql/commands/schema_change.h"
#include "sql/routine/runner.h"
#include "sql/schema/names.h"

namespace quorate::sql::commands {

using runtime::Task;

// False also if the query has an error, which the statement then meets itself.
static bool only_reads(SessionContext& session, const CreateTableAsStatement& s,
                       const std::vector<Type>& params) {
  AnalyzeContext context = session.preparer.analyze_context();
  context.params = params;
  const Result<std::unique_ptr<Query>> query = analyze_create_table_as_query(s, context);
  if (!query.ok()) return false;
  const Result<PlanRef> made = plan(**query, session.preparer.plan_context());
  return made.ok() && (*made)->read_only && !(*made)->calls_routines;
}

// If the new table hides another object, a constant such as 't'::regclass still means the other.
static Result<std::unique_ptr<Query>> analyze_filling(SessionContext& session,
                                                      const CreateTableAsStatement& s,
                                                      AnalyzeContext& context) {
  Result<std::unique_ptr<Query>> rows = analyze_create_table_as_rows(s, context);
  const auto& data = static_cast<const CatalogData&>(*context.catalog);
  const auto has_name = [&, &name = s.table.name.name](const std::string& schema) {
    const SchemaDescriptor* in = data.schema(context.database, schema);
    return in != nullptr &&
           (data.relation_exists(in->oid, name) || type_in_schema(data, in->oid, name) != 0);
  };
  if (std::ranges::count_if(context.search_path, has_name) < 2) return rows;
  const auto without = std::make_shared<CatalogData>(data);
  without->remove(context.new_table);
  CatalogPtr& visible = session.transaction.visible;
  const absl::Cleanup restore = [&visible, with = std::exchange(visible, without)] {
    visible = with;
  };
  return analyze_create_table_as_rows(s, context);
}

// After a wait the query's names may mean other tables than those that gave the columns.
static Status check_same_columns(const CreateTableAsStatement& s, AnalyzeContext& context) {
  ASSIGN_OR_RETURN(const std::unique_ptr<Query> query, analyze_create_table_as_query(s, context));
  std::erase_if(query->targets, [](const Target& t) { return t.hidden; });
  const auto fits = [](const Target& t, const ColumnDefinition& column) {
    return t.expr->type == column.type || t.expr->type.oid == oid::kUnknown;
  };
  return std::ranges::equal(query->targets, s.table.columns, fits) ? Status()
                                                                   : changed_since_analysis();
}

Task<Status> create_table_as(CommandContext call, const CreateTableAsStatement* analyzed) {
  CreateTableAsStatement s = *analyzed;
  SessionContext& session = call.session;

  session.block.begin_implicit();
  std::vector<Datum> arguments;
  std::vector<Type> types = call.statement->params;
  if (s.execute) {
    CO_ASSIGN_OR_RETURN(const StatementRef target,
                        co_await execute_target(&session, &*s.execute, &arguments, false));
    if (session.transaction.modes.as_of)
      co_return unimplemented("AS OF SYSTEM TIME in CREATE TABLE AS");
    s.prepared = target->parsed;
    call.params = arguments;
    AnalyzeContext context = session.preparer.analyze_context();
    context.params = types = target->params;
    CO_RETURN_IF_ERROR(analyze_create_table_as_prepared(&s, context));
  }
  // By itself it copies one snapshot, so that writers of its tables can't make it fail. Nobody can
  // have read the new table, so there is nothing to prove at the commit.
  if (s.with_data && call.ends_transaction() && session.transaction.txn == nullptr &&
      only_reads(session, s, types))
    session.transaction.modes.isolation = range::Isolation::kReadCommitted;
  Ddl table = s.table;
  call.services.temporary.claim(table);
  DdlContext c = session.ddl_context();
  follow_catalog(call, &c, [&](StatementBody body) -> Status {
    if (s.execute) {
      s.table = analyzed->table;
      AnalyzeContext context = session.preparer.analyze_context();
      context.params = types;
      RETURN_IF_ERROR(analyze_create_table_as_prepared(&s, context));
    } else {
      s = std::get<CreateTableAsStatement>(std::move(body));
    }
    table = s.table;
    return Status();
  });
  const Status created = co_await ddl_in_block(call, &table, &c);
  const bool existed = c.skipped_existing();
  tell_notices(call, &c);
  CO_RETURN_IF_ERROR(created);
  if (existed || !s.with_data) co_return co_await call.finish();

  Oid filled = 0;
  Oid& told = session.routines->filled_table;
  const absl::Cleanup restore = [&told, outer = told] { told = outer; };
  InsertAnalysis insert = [&](AnalyzeContext& context) -> Result<std::unique_ptr<Query>> {
    context.params = types;
    Result<std::unique_ptr<Query>> rows = analyze_filling(session, s, context);
    const Oid before = std::exchange(filled, told = context.new_table);
    if (!rows.ok() || before == 0) return rows;
    RETURN_IF_ERROR(before == filled ? check_same_columns(s, context) : changed_since_analysis());
    return rows;
  };
  CO_ASSIGN_OR_RETURN(const uint64_t count, co_await insert_rows(&session, insert, call.params));
  co_return co_await call.finish("SELECT " + std::to_string(count));
}

}  // namespace quorate::sql::commands
