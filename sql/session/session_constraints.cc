// SET CONSTRAINTS, and running the checks that a transaction has deferred.
#include "sql/catalog/partition.h"
#include "sql/schema/names.h"
#include "sql/session/routine_host.h"
#include "sql/session/session_impl.h"

namespace quorate::sql {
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

runtime::Task<Status> SessionImpl::set_constraints(const SetStatement* s) {
  std::vector<Oid> constraints;
  for (const ObjectName& name : s->constraints)
    CO_RETURN_IF_ERROR(find_deferrable(analyze_context(), name, s->deferred, &constraints));
  if (constraints.empty() && !s->constraints.empty()) co_return Status();
  deferred_.set_mode(constraints, s->deferred);
  if (s->deferred || deferred_.empty()) co_return Status();
  const CachedStatement writes;
  CO_RETURN_IF_ERROR(co_await settle_portals(writes));
  CO_RETURN_IF_ERROR(co_await run_deferred_checks(std::move(constraints)));
  if (savepoints_.empty() && !routines_->running()) deferred_.forget_passed();
  co_return Status();
}

runtime::Task<Status> SessionImpl::run_deferred_checks(std::vector<Oid> constraints) {
  CO_RETURN_IF_ERROR(co_await need_catalog());
  if (deferred_.has_triggers()) {
    runtime::Task<Status> triggers = on_fiber(run_deferred_triggers(&constraints));
    CO_RETURN_IF_ERROR(co_await triggers);
  }
  begin_statement();
  ExecContext exec;
  fill_exec(&exec, {});
  const PlanContext tables = plan_context();
  co_return co_await deferred_.run(std::move(constraints), &tables, &exec);
}

runtime::Task<Status> SessionImpl::run_deferred_triggers(const std::vector<Oid>* constraints) {
  begin_statement();
  co_return deferred_.run_triggers(*constraints, catalog_, &routines_->runner);
}

Status SessionImpl::check_none_deferred(const Ddl& ddl, std::string_view tag) {
  if (deferred_.empty()) return {};
  std::vector<ObjectName> names;
  if (const auto* s = std::get_if<AlterTable>(&ddl)) names = {s->name};
  if (const auto* s = std::get_if<CreateIndex>(&ddl)) names = {s->table};
  if (const auto* s = std::get_if<DropObjects>(&ddl); s && s->kind == DropKind::kTable)
    names = s->names;
  if (const auto* s = std::get_if<Truncate>(&ddl)) {
    names = s->names;
    tag = "TRUNCATE";
  }
  for (const ObjectName& name : names) {
    for (const TablePtr& t :
         with_partitions(*catalog_, find_table(analyze_context(), name.schema, name.name))) {
      if (!deferred_.pending_on(t->oid)) continue;
      // It moves the rows, which deferred checks know by their keys. PostgreSQL allows it.
      if (tag == "REINDEX") return unimplemented("REINDEX of a table with pending trigger events");
      return ddl_error(sqlstate::kObjectInUse, "cannot " + std::string(tag) + " \"" + t->name +
                                                   "\" because it has pending trigger events");
    }
  }
  return {};
}

}  // namespace quorate::sql
