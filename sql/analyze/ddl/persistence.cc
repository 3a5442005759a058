// Whether a new relation is temporary.
extern "C" {
#include <pg_query/pg_query.pb-c.h>
}

#include "sql/analyze/ddl/ddl_analyzer.h"
#include "sql/catalog/temporary_schema.h"

namespace quorate::sql {

std::string default_creation_schema(const AnalyzeContext& context) {
  for (const std::string& s : context.search_path) {
    if (is_temporary_schema(s)) continue;
    if (s == kTemporaryAlias || context.catalog->schema(context.database, s) != nullptr) return s;
  }
  return {};
}

Status place_relation(const AnalyzeContext& context, bool temporary, ObjectName* name) {
  const auto refuse = [&](const char* message) {
    return invalid_argument(message, sqlstate::kInvalidTableDefinition)
        .with_position(name->position);
  };
  if (is_other_temporary_schema(context.search_path, name->schema))
    return refuse("cannot create relations in temporary schemas of other sessions");
  if (name->schema.empty())
    temporary |= default_creation_schema(context) == kTemporaryAlias;
  else if (name->schema == kTemporaryAlias || is_temporary_schema(name->schema))
    temporary = true;
  else if (temporary)
    return refuse("cannot create temporary relation in non-temporary schema");
  if (temporary) name->schema = kTemporaryAlias;
  return {};
}

Status place_table(const AnalyzeContext& context, const PgQuery__RangeVar& name, int on_commit,
                   CreateTable* table) {
  RETURN_IF_ERROR(place_relation(context, text_of(name.relpersistence) == "t", &table->name));
  table->hints.unlogged = text_of(name.relpersistence) == "u";
  if (table->hints.unlogged && table->name.schema == kTemporaryAlias)
    return invalid_argument("only temporary relations may be created in temporary schemas",
                            sqlstate::kInvalidTableDefinition)
        .with_position(table->name.position);
  if (on_commit == PG_QUERY__ON_COMMIT_ACTION__ONCOMMIT_NOOP) return {};
  if (table->name.schema != kTemporaryAlias)
    return invalid_argument("ON COMMIT can only be used on temporary tables",
                            sqlstate::kInvalidTableDefinition);
  if (on_commit == PG_QUERY__ON_COMMIT_ACTION__ONCOMMIT_DROP) table->on_commit = OnCommit::kDrop;
  if (on_commit == PG_QUERY__ON_COMMIT_ACTION__ONCOMMIT_DELETE_ROWS)
    table->on_commit = OnCommit::kDeleteRows;
  return {};
}

}  // namespace quorate::sql
