// SET CONSTRAINTS.
#include "sql/catalog/partition.h"
#include "sql/commands/handlers.h"
#include "sql/schema/names.h"

namespace quorate::sql::commands {

using runtime::Task;

namespace {

// The copies in partitions may have other names and schemas.
void add_copies(const CatalogSnapshot& catalog, const TablePtr& table,
                std::vector<Oid>* constraints) {
  const auto add = [&](const auto& parts) {
    for (const auto& part : parts)
      if (std::ranges::count(*constraints, part.parent) > 0) constraints->push_back(part.oid);
  };
  for (const TablePtr& t : with_partitions(catalog, table)) {
    add(t->foreign_keys);
    add(t->indexes);
    add(t->triggers);
  }
}

// Adds the deferrable constraints of that name in the first schema of the path that has the name.
Status find_deferrable(const AnalyzeContext& context, const ObjectName& name, bool deferred,
                       std::vector<Oid>* out) {
  if (!name.database.empty() && name.database != context.database_name)
    return ddl_error(sqlstate::kFeatureNotSupported,
                     "cross-database references are not implemented: \"" + name.database + "." +
                         display_name(name) + "\"");
  const std::vector<std::string> path =
      name.schema.empty() ? context.search_path : std::vector<std::string>{name.schema};
  for (const std::string& entry : path) {
    const SchemaDescriptor* schema = context.catalog->schema(context.database, entry);
    if (schema == nullptr) {
      if (name.schema.empty() || is_system_schema(entry)) continue;
      return ddl_error(sqlstate::kInvalidSchemaName, "schema \"" + entry + "\" does not exist");
    }
    bool found = false;
    for (const TablePtr& t : context.catalog->tables(context.database)) {
      const auto trigger = std::ranges::find(t->triggers, name.name, &TriggerDescriptor::name);
      const bool of_trigger = trigger != t->triggers.end() && trigger->constraint;
      if (t->schema != schema->oid || !(of_trigger || constraint_exists(*t, name.name))) continue;
      found = true;
      const auto key = std::ranges::find(t->foreign_keys, name.name, &ForeignKeyDescriptor::name);
      const auto index = std::ranges::find(t->indexes, name.name, &IndexDescriptor::name);
      if (key != t->foreign_keys.end() && key->deferrable != Deferrable::kNo)
        out->push_back(key->oid);
      else if (index != t->indexes.end() && index->deferrable != Deferrable::kNo)
        out->push_back(index->oid);
      else if (of_trigger && trigger->deferrable)
        out->push_back(trigger->oid);
      else if (deferred)
        return ddl_error(sqlstate::kWrongObjectType,
                         "constraint \"" + name.name + "\" is not deferrable");
      add_copies(*context.catalog, t, out);
    }
    if (found) return {};
  }
  return ddl_error(sqlstate::kUndefinedObject, "constraint \"" + name.name + "\" does not exist");
}

}  // namespace

Task<Status> set_constraints(SessionContext* session, const SetStatement* s) {
  std::vector<Oid> constraints;
  for (const ObjectName& name : s->constraints)
    CO_RETURN_IF_ERROR(
        find_deferrable(session->preparer.analyze_context(), name, s->deferred, &constraints));
  if (constraints.empty() && !s->constraints.empty()) co_return Status();
  session->transaction.deferred.set_mode(constraints, s->deferred);
  if (s->deferred || session->transaction.deferred.empty()) co_return Status();
  CO_RETURN_IF_ERROR(co_await session->portals.settle_portals(nullptr));
  CO_RETURN_IF_ERROR(co_await session->runner.run_deferred_checks(std::move(constraints)));
  if (session->transaction.savepoints.empty() && !session->in_routine())
    session->transaction.deferred.forget_passed();
  co_return Status();
}

}  // namespace quorate::sql::commands
