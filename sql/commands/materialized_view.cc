// CREATE and REFRESH MATERIALIZED VIEW.
//
// A plain refresh is a schema change: it holds the view and gives it new storage. A concurrent one is an ordinary transaction that replaces the rows.
#include "range/keys.h"
#include "sql/commands/handlers.h"
#include "sql/commands/schema_change.h"
#include "sql/schema/access/access.h"
#include "sql/schema/names.h"
#include "values/functions/text/quote.h"

namespace quorate::sql::commands {

using runtime::Task;

namespace {

std::string materialized_name(const CatalogSnapshot& catalog, const TableDescriptor& view) {
  return quoted_identifier(catalog.schema(view.schema)->name) + "." + quoted_identifier(view.name);
}

Result<TablePtr> view_to_refresh(const AnalyzeContext& context, const RefreshView& s) {
  TablePtr view = find_table(context, s.name.schema, s.name.name);
  if (!view || !view->materialized)
    return ddl_error(sqlstate::kFeatureNotSupported,
                     "\"" + s.name.name + "\" is not a materialized view");
  if (!s.concurrently) return view;
  if (!view->populated)
    return ddl_error(sqlstate::kFeatureNotSupported,
                     "CONCURRENTLY cannot be used when the materialized view is not populated");
  if (!s.with_data)
    return ddl_error(sqlstate::kSyntaxError,
                     "CONCURRENTLY and WITH NO DATA options cannot be used together");
  for (const IndexDescriptor& i : view->indexes)
    if (i.oid != 0 && i.unique && !i.has_expressions() && i.state == SchemaState::kPublic)
      return view;
  return failed_precondition("cannot refresh materialized view \"" +
                             materialized_name(*context.catalog, *view) + "\" concurrently")
      .with_hint(
          "Create a unique index with no WHERE clause on one or more columns of the materialized "
          "view.");
}

// The INSERT that fills the view; see AnalyzeContext::new_table.
Result<std::unique_ptr<Query>> refresh_insert(const TableDescriptor& view,
                                              AnalyzeContext& context) {
  const std::string name = materialized_name(*context.catalog, view);
  ASSIGN_OR_RETURN(const ParsedStatement parsed,
                   parse_one("INSERT INTO " + name + " TABLE " + name, nullptr));
  context.new_table = view.oid;
  context.role = view.ownership.owner;
  context.variables = nullptr;
  return analyze(parsed, context);
}

// Removes the rows and their index entries.
Task<Status> remove_all_entries(txn::Transaction* txn, TableId storage) {
  for (KeySpan rest = KeySpan::prefix(range::keys::table_prefix(storage)); !rest.empty();) {
    txn::ScanOptions options;
    options.span = rest;
    options.check = true;  // against another refresh or an index build
    CO_ASSIGN_OR_RETURN(const range::RowSet found, co_await txn->scan(std::move(options), &rest));
    for (size_t i = 0; i < found.size(); ++i)
      CO_RETURN_IF_ERROR(txn->remove(found.key(i), found.ts(i)));
    CO_RETURN_IF_ERROR(co_await txn->relieve());
  }
  co_return Status();
}

Task<Status> empty_concurrently(SessionContext* session, const Ddl* d, TablePtr* emptied) {
  const DdlContext c = session->ddl_context();
  TablePtr& view = *emptied;
  for (;;) {
    CO_RETURN_IF_ERROR(
        authorize_ddl(static_cast<const CatalogData&>(*session->transaction.catalog), c, *d));
    AnalyzeContext context = session->preparer.analyze_context();
    CO_ASSIGN_OR_RETURN(view, view_to_refresh(context, std::get<RefreshView>(*d)));
    CO_RETURN_IF_ERROR(refresh_insert(*view, context).status());
    CO_RETURN_IF_ERROR(check_own_storage(*session->transaction.catalog, *view));
    TableUses own{{view->oid, TableMode::kExclusive}};
    CO_ASSIGN_OR_RETURN(bool waited, co_await session->tables.lock(std::move(own)));
    if (!waited) {
      CO_ASSIGN_OR_RETURN(waited, co_await session->versions.use_tables(context.used_tables));
    }
    if (!waited) break;
    CO_RETURN_IF_ERROR(co_await session->versions.need_catalog());
  }
  CO_RETURN_IF_ERROR(co_await session->block.need_txn());
  CO_RETURN_IF_ERROR(co_await session->portals.settle_portals(nullptr));
  session->block.begin_statement();
  co_return co_await remove_all_entries(session->transaction.txn.get(), view->storage);
}

// The query runs as the view's owner, and leaves no setting changed.
Task<Result<uint64_t>> fill_materialized_view(SessionContext* session, TablePtr view) {
  const SessionRoles::Restriction as_owner(session->roles, view->ownership.owner);
  const size_t mark = session->settings.mark();
  const DeferredChecks::Mark deferred = session->transaction.deferred.mark();
  InsertAnalysis insert = [&view](AnalyzeContext& context) {
    return refresh_insert(*view, context);
  };
  const std::span<const Datum> no_params;
  Result<uint64_t> rows = co_await insert_rows(session, insert, no_params);
  session->settings.rollback_to(mark);
  // It would run at COMMIT with the rights of the caller.
  if (rows.ok() && session->transaction.deferred.has_triggers(deferred.checks))
    co_return denied("cannot fire deferred trigger within security-restricted operation");
  co_return rows;
}

}  // namespace

Task<Status> materialize(CommandContext call, const Ddl* analyzed) {
  Ddl newest = *analyzed;
  Ddl* const d = &newest;
  SessionContext& session = call.session;
  const auto* refresh = std::get_if<RefreshView>(d);
  const auto* create = std::get_if<CreateView>(d);
  if (refresh != nullptr)
    CO_RETURN_IF_ERROR(view_to_refresh(session.preparer.analyze_context(), *refresh).status());
  // By itself it reads one snapshot, so that writers of its tables can't make it fail.
  if (call.ends_transaction() && session.transaction.txn == nullptr)
    session.transaction.modes.isolation = range::Isolation::kReadCommitted;
  session.block.begin_implicit();
  DdlContext c = session.ddl_context();
  follow_catalog(call, &c, d);
  TablePtr view;
  Task<Status> empty = refresh != nullptr && refresh->concurrently
                           ? empty_concurrently(&session, d, &view)
                           : ddl_in_block(call, d, &c);
  CO_RETURN_IF_ERROR(co_await empty);
  const bool existed = c.skipped_existing();
  tell_notices(call, &c);
  std::string tag(call.statement->tag);
  if (create != nullptr ? create->with_data && !existed : refresh->with_data) {
    const ObjectName* name = create != nullptr ? &create->name : &refresh->name;
    if (view == nullptr)
      view = find_table(session.preparer.analyze_context(), name->schema, name->name);
    CHECK(view != nullptr);
    CO_ASSIGN_OR_RETURN(const uint64_t rows, co_await fill_materialized_view(&session, view));
    if (create != nullptr) tag = "SELECT " + std::to_string(rows);
  }
  co_return co_await call.finish(std::move(tag));
}

}  // namespace quorate::sql::commands
