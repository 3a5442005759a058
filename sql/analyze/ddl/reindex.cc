#include "sql/analyze/ddl/reindex.h"

extern "C" {
#include <pg_query/pg_query.pb-c.h>
}

#include "sql/analyze/options.h"
#include "sql/catalog/attachment.h"
#include "sql/catalog/large_objects.h"
#include "sql/catalog/partition.h"
#include "sql/catalog/system_table.h"
#include "sql/catalog/tablespace.h"
#include "sql/catalog/temporary_schema.h"

namespace quorate::sql {
namespace {

Result<ReindexStatement> reindex_options(Analyzer& a, const PgQuery__ReindexStmt& s) {
  ReindexStatement out;
  for (const Node* n : std::span(s.params, s.n_params)) {
    const PgQuery__DefElem& d = *n->def_elem;
    const std::string option = d.defname;
    if (option == "concurrently") {
      ASSIGN_OR_RETURN(out.concurrently, bool_option(d));
    } else if (option == "verbose") {
      ASSIGN_OR_RETURN(out.rebuild.verbose, bool_option(d));
    } else if (option == "tablespace") {
      if (d.arg == nullptr)
        return a.fail(sqlstate::kSyntaxError, "tablespace requires a parameter");
      out.rebuild.tablespace = string_of(d.arg);
      RETURN_IF_ERROR(tablespace_named(*a.context().catalog, out.rebuild.tablespace));
    } else {
      return a.fail(sqlstate::kSyntaxError, "unrecognized REINDEX option \"" + option + "\"",
                    d.location);
    }
  }
  if (out.concurrently) out.form = "REINDEX CONCURRENTLY";
  return out;
}

Status catalogs_not_concurrently(Analyzer& a) {
  return a.fail(sqlstate::kFeatureNotSupported, "cannot reindex system catalogs concurrently");
}

Result<StatementBody> reindex_relation(Analyzer& a, const PgQuery__ReindexStmt& s,
                                       ReindexStatement out) {
  const CatalogSnapshot& catalog = *a.context().catalog;
  RebuildTable& rebuild = out.rebuild;
  rebuild.of_index = s.kind == PG_QUERY__REINDEX_OBJECT_TYPE__REINDEX_OBJECT_INDEX;
  if (!rebuild.of_index &&
      find_system(a.context(), text_of(s.relation->schemaname), text_of(s.relation->relname))) {
    if (out.concurrently && text_of(s.relation->schemaname) != "information_schema")
      return catalogs_not_concurrently(a);
    out.object = a.context().database;
    return StatementBody(std::move(out));
  }
  size_t at = 0;
  const Result<TablePtr> named = a.table_of(*s.relation),
                         owner = a.table_of_index(*s.relation, &at);
  if (!named.ok() && !owner.ok()) return Status(named.status()).with_position(0);
  const Result<TablePtr>& found = rebuild.of_index ? owner : named;
  if (!found.ok() || (*found)->view)
    return a.fail(sqlstate::kWrongObjectType,
                  "\"" + text_of(s.relation->relname) + "\" is not " +
                      (rebuild.of_index ? "an index" : "a table or materialized view"));
  const TablePtr& table = *found;
  const SchemaDescriptor* schema = catalog.schema(table->schema);
  if (rebuild.of_index) rebuild.indexes.push_back(table->indexes[at].oid);
  for (const TablePtr& part : with_partitions(catalog, table)) {
    out.tables.push_back(part->oid);
    for (const IndexDescriptor& index : part->indexes)
      if (std::ranges::count(rebuild.indexes, index.parent) > 0)
        rebuild.indexes.push_back(index.oid);
  }
  out.object = table->oid;
  if (out.concurrently && !is_attached(*table)) return StatementBody(std::move(out));
  rebuild.partitioned = table->partition_key.has_value();
  return StatementBody(
      Ddl(AlterTable{.name = {"", schema->name, table->name}, .actions = {rebuild}}));
}

// The system catalogs are computed, and have no index to rebuild.
Result<StatementBody> reindex_many(Analyzer& a, const PgQuery__ReindexStmt& s,
                                   ReindexStatement out) {
  const AnalyzeContext& context = a.context();
  const std::string name = text_of(s.name);
  const bool of_schema = s.kind == PG_QUERY__REINDEX_OBJECT_TYPE__REINDEX_OBJECT_SCHEMA;
  const bool of_system = s.kind == PG_QUERY__REINDEX_OBJECT_TYPE__REINDEX_OBJECT_SYSTEM;
  if (!out.concurrently)
    out.form = of_schema ? "REINDEX SCHEMA" : of_system ? "REINDEX SYSTEM" : "REINDEX DATABASE";
  if (of_system && out.concurrently) return catalogs_not_concurrently(a);
  if (!of_schema && !name.empty() && name != context.database_name)
    return a.fail(sqlstate::kFeatureNotSupported, "can only reindex the currently open database");
  out.object = context.database;
  if (of_system || (of_schema && is_system_schema(name))) return StatementBody(std::move(out));
  if (of_schema) {
    const SchemaDescriptor* schema = context.catalog->schema(context.database, name);
    if (schema == nullptr)
      return a.fail(sqlstate::kInvalidSchemaName, "schema \"" + name + "\" does not exist");
    out.object = schema->oid;
  }
  for (const TablePtr& table : context.catalog->tables(context.database))
    if ((!of_schema || table->schema == out.object) && !is_attached(*table) &&
        !is_large_object_schema(*context.catalog, table->schema) &&
        !is_other_temporary_schema(context.search_path,
                                   context.catalog->schema(table->schema)->name))
      out.tables.push_back(table->oid);
  return StatementBody(std::move(out));
}

}  // namespace

Result<StatementBody> analyze_reindex(Analyzer& a, const PgQuery__ReindexStmt& s) {
  ASSIGN_OR_RETURN(ReindexStatement out, reindex_options(a, s));
  if (s.relation == nullptr) return reindex_many(a, s, std::move(out));
  return reindex_relation(a, s, std::move(out));
}

}  // namespace quorate::sql
