#include "sql/schema/temporary.h"

#include "sql/catalog/dependency_graph.h"
#include "sql/catalog/temporary_schema.h"
#include "sql/schema/changes.h"
#include "sql/schema/names.h"
#include "sql/schema/routines.h"

namespace quorate::sql {
namespace {

const SchemaDescriptor* temporary_schema_of(const CatalogWriter& w, const DdlContext& c) {
  return w.data().schema(c.database, own_temporary_schema(c.search_path));
}

std::vector<SchemaDescriptor> all_temporary_schemas(const CatalogPtr& catalog) {
  std::vector<SchemaDescriptor> out;
  if (!catalog) return out;
  for (const DatabaseDescriptor* d : catalog->databases())
    for (const SchemaDescriptor* s : catalog->schemas(d->oid))
      if (s->temporary_on != NodeId()) out.push_back(*s);
  return out;
}

Status drop_whole_schemas(CatalogWriter& w, DdlContext& c, const std::vector<Oid>& schemas) {
  for (Oid oid : schemas) {
    const SchemaDescriptor* s = w.data().schema(oid);
    if (s == nullptr) continue;
    c.database = s->database;
    RETURN_IF_ERROR(drop_quietly(w, c, relations_in(w.data(), *s)));
    RETURN_IF_ERROR(w.remove(oid));
  }
  return {};
}

std::vector<Oid> objects_in(const CatalogPtr& catalog, Oid schema) {
  const SchemaDescriptor* s = catalog ? catalog->schema(schema) : nullptr;
  return s != nullptr ? relations_in(*catalog, *s) : std::vector<Oid>();
}

// `path`: a schema, and an object in it.
Status drop_one_object(CatalogWriter& w, DdlContext& c, const std::vector<Oid>& path) {
  const SchemaDescriptor* s = w.data().schema(path[0]);
  if (s == nullptr || std::ranges::count(relations_in(w.data(), *s), path[1]) == 0) return {};
  c.database = s->database;
  return drop_quietly(w, c, {path[1]});
}

using DropStep = Status (*)(CatalogWriter&, DdlContext&, const std::vector<Oid>&);

runtime::Task<Status> publish_drop(CatalogManager* manager, DropStep drop, std::vector<Oid> oids) {
  DdlContext context;
  context.manager = manager;
  CatalogStep step = [&](CatalogWriter& w) { return drop(w, context, oids); };
  const Result<uint64_t> version = co_await publish(&context, step);
  co_return version.status();
}

}  // namespace

bool creates_temporary_relation(const Ddl& ddl) {
  if (creates_temporary_routine(ddl)) return true;
  if (const auto* s = std::get_if<CreateType>(&ddl)) return s->name.schema == kTemporaryAlias;
  if (const auto* s = std::get_if<CreateTable>(&ddl)) return s->name.schema == kTemporaryAlias;
  if (const auto* s = std::get_if<CreateView>(&ddl)) return s->name.schema == kTemporaryAlias;
  if (const auto* s = std::get_if<CreateSequence>(&ddl)) return s->name.schema == kTemporaryAlias;
  return false;
}

Status ensure_temporary_schema(CatalogWriter& w, const DdlContext& c) {
  if (temporary_schema_of(w, c) != nullptr) return {};
  SchemaDescriptor d;
  d.database = c.database;
  d.name = own_temporary_schema(c.search_path);
  if (d.name.empty()) return unimplemented("a temporary relation outside a session");
  d.temporary_on = c.manager->node();
  ASSIGN_OR_RETURN(d.oid, w.allocate_oid());
  return w.put(std::move(d));
}

Status drop_temporary_relations(CatalogWriter& w, DdlContext& c) {
  const SchemaDescriptor* s = temporary_schema_of(w, c);
  return s != nullptr ? drop_quietly(w, c, relations_in(w.data(), *s)) : Status();
}

// Such tables are never published, so all of them are this transaction's.
Status drop_at_commit(CatalogWriter& w, DdlContext& c) {
  const SchemaDescriptor* schema = temporary_schema_of(w, c);
  if (schema == nullptr) return {};
  std::vector<Oid> tables;
  for (const TablePtr& t : referring_tables(w.data(), schema->oid))
    if (t->on_commit == OnCommit::kDrop) tables.push_back(t->oid);
  return drop_quietly(w, c, tables);
}

Status check_temporary_reference(const CatalogData& data, const TableDescriptor& child,
                                 const TableDescriptor& parent) {
  const bool temporary = is_temporary_schema(data, child.schema);
  if (temporary != is_temporary_schema(data, parent.schema) ||
      (parent.hints.unlogged && !child.hints.unlogged)) {
    if (child.hints.unlogged)
      return ddl_error(
          sqlstate::kInvalidTableDefinition,
          "constraints on unlogged tables may reference only permanent or unlogged tables");
    const std::string kind = temporary ? "temporary" : "permanent";
    return ddl_error(sqlstate::kInvalidTableDefinition,
                     "constraints on " + kind + " tables may reference only " + kind + " tables");
  }
  if (parent.on_commit != OnCommit::kDeleteRows || child.on_commit != OnCommit::kPreserveRows)
    return {};
  return ddl_error(sqlstate::kFeatureNotSupported,
                   "unsupported ON COMMIT and foreign key combination")
      .with_detail("Table \"" + child.name + "\" references \"" + parent.name +
                   "\", but they do not have the same ON COMMIT setting.");
}

bool session_has_ended(CatalogManager* manager, const SchemaDescriptor& schema) {
  return schema.temporary_on == manager->node() &&
         !manager->temporary_schemas()->contains(schema.name);
}

runtime::Task<Status> drop_orphaned_schemas(CatalogManager* manager) {
  const std::vector<SchemaDescriptor> schemas = all_temporary_schemas(manager->snapshot());
  std::map<NodeId, bool> gone;
  gone[manager->node()] = false;
  std::vector<Oid> orphans;
  for (const SchemaDescriptor& s : schemas) {
    if (!gone.contains(s.temporary_on)) {
      CO_ASSIGN_OR_RETURN(const bool lost, co_await manager->gone(s.temporary_on));
      gone[s.temporary_on] = lost;
    }
    if (gone[s.temporary_on] || session_has_ended(manager, s)) orphans.push_back(s.oid);
  }
  if (orphans.empty()) co_return Status();
  const Status all = co_await publish_drop(manager, drop_whole_schemas, orphans);
  if (all.sqlstate() != sqlstate::kFeatureNotSupported) co_return all;
  // A type in the primary key of a permanent table stays until that table goes. All else goes now.
  for (const Oid schema : orphans) {
    const std::vector<Oid> one{schema};
    const Status whole = co_await publish_drop(manager, drop_whole_schemas, one);
    if (whole.sqlstate() != sqlstate::kFeatureNotSupported) continue;
    for (const Oid object : objects_in(manager->snapshot(), schema)) {
      const std::vector<Oid> path{schema, object};
      (void)co_await publish_drop(manager, drop_one_object, path);
    }
  }
  co_return all;
}

}  // namespace quorate::sql
