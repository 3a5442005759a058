#include "backup/restore/partial_restore.h"

#include "backup/restore/restored_objects.h"
#include "sql/catalog/system_table.h"
#include "sql/catalog/temporary_schema.h"

namespace quorate::backup {

using runtime::Task;
using sql::Oid;

namespace {

Result<Oid> saved_relation(const sql::CatalogData& saved, Oid database,
                           const sql::SavedTableName& name) {
  for (const std::string& schema_name : name.schemas) {
    const sql::SchemaDescriptor* schema = saved.schema(database, schema_name);
    if (schema == nullptr || sql::is_temporary_schema(schema_name) || !schema->attachment.empty())
      continue;
    if (const sql::SequencePtr s = saved.sequence(schema->oid, name.name)) return s->oid;
    if (const sql::TablePtr t = saved.table(schema->oid, name.name); t && !t->composite)
      return t->oid;
    if (saved.relation_exists(schema->oid, name.name))
      return invalid_argument("\"" + name.name + "\" is not a table, view or sequence",
                              sqlstate::kWrongObjectType);
  }
  return not_found("relation \"" + name.name + "\" does not exist in the backup",
                   sqlstate::kUndefinedTable)
      .with_hint("If it was dropped, name an earlier moment with AS OF SYSTEM TIME.");
}

Result<Selection> selection_of(const sql::CatalogData& saved, const sql::RestoreRequest& request) {
  const std::string& name = request.tables.empty() ? request.database : request.tables[0].database;
  const sql::DatabaseDescriptor* source = saved.database(name);
  if (source == nullptr)
    return not_found("database \"" + name + "\" does not exist in the backup",
                     sqlstate::kInvalidCatalogName);
  Selection out{.source = source->oid, .role = request.role};
  if (request.scope == sql::RestoreRequest::Scope::kDatabase) {
    out.new_database = request.into.empty() ? name : request.into;
    return out;
  }
  out.target = request.target_database;
  for (const sql::SavedTableName& table : request.tables) {
    if (table.database != name) return unimplemented("RESTORE TABLE from several databases");
    ASSIGN_OR_RETURN(out.relations.emplace_back(), saved_relation(saved, out.source, table));
  }
  if (request.into.starts_with("pg_") || sql::is_system_schema(request.into))
    return invalid_argument("unacceptable schema name \"" + request.into + "\"",
                            sqlstate::kReservedName);
  for (const sql::SchemaDescriptor* schema : saved.schemas(out.source))
    if (!request.into.empty()) out.schema_names[schema->oid] = request.into;
  return out;
}

Status put_sequence_states(txn::Transaction* txn, const ImageCatalog& saved,
                           const RestorePlan& plan) {
  for (const Oid object : plan.copied) {
    if (saved.data.sequence(object) == nullptr) continue;
    const auto state = saved.sequences.find(object);
    if (state == saved.sequences.end())
      return corruption(fmt::format("the backup lacks the state of sequence {}", object));
    RETURN_IF_ERROR(txn->put(sql::catalog_store::sequence_key(plan.numbers(object)), state->second,
                             range::kAllColumns, std::nullopt));
  }
  return {};
}

void plant_old_defaults(const std::vector<sql::TablePtr>& old, RestoredObjects* objects) {
  for (size_t t = 0; t < old.size(); ++t)
    for (size_t c = 0; c < old[t]->columns.size(); ++c)
      objects->tables[t].columns[c].default_sql = old[t]->columns[c].default_sql;
}

}  // namespace

Task<Result<RestorePlan>> plan_partial_restore(const Context* context, txn::Transaction* txn,
                                               const ImageCatalog* saved,
                                               const sql::RestoreRequest* request) {
  CO_ASSIGN_OR_RETURN(Selection selection, selection_of(saved->data, *request));
  const auto present =
      std::static_pointer_cast<const sql::CatalogData>(context->catalog.last_known());
  CO_ASSIGN_OR_RETURN(RestorePlan plan, co_await make_restore_plan(txn, &saved->data, present.get(),
                                                                   std::move(selection)));
  co_await runtime::yield(*context->env.executor);
  const Result<RestoredObjects> trial = restored_objects(saved->data, *present, plan);
  if (!trial.ok()) co_return trial.status();
  co_return std::move(plan);
}

Task<Result<std::vector<std::string>>> publish_partial_restore(const Context* context,
                                                               txn::Transaction* txn,
                                                               const ImageCatalog* saved,
                                                               const RestorePlan* plan,
                                                               const RestoredKeys* keys) {
  sql::CatalogWriter writer(txn, context->catalog);
  CO_ASSIGN_OR_RETURN(RestoredObjects objects, restored_objects(saved->data, writer.data(), *plan));
  if (context->client.planted.has<"default_keeps_oids">())
    plant_old_defaults(plan->tables(saved->data), &objects);
  for (sql::TableDescriptor& table : objects.tables)
    table.storage = keys->new_storage(table.storage);
  for (sql::SchemaDescriptor& schema : objects.schemas)
    if (sql::is_temporary_schema(schema.name)) schema.temporary_on = context->catalog.node();
  for (const auto& [table, notice] : saved->unfinished_indexes)
    if (plan->copied.contains(table)) objects.notices.push_back(notice);
  txn->begin_statement();
  CO_RETURN_IF_ERROR(co_await put_restored_objects(&writer, &objects, context->env.executor));
  CO_RETURN_IF_ERROR(put_sequence_states(txn, *saved, *plan));
  CO_RETURN_IF_ERROR(co_await writer.prepare_commit());
  CO_RETURN_IF_ERROR(writer.seal());
  co_return std::move(objects.notices);
}

}  // namespace quorate::backup
