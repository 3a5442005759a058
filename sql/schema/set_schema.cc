// ALTER ... SET SCHEMA of a relation.
#include "sql/catalog/temporary_schema.h"
#include "sql/schema/changes.h"
#include "sql/schema/statistics_objects.h"
#include "sql/schema/types.h"

namespace quorate::sql {

Status set_schema(CatalogWriter& w, DdlContext& c, Oid relation, const std::string& schema) {
  const TablePtr table = w.data().table(relation);
  const SequencePtr sequence = w.data().sequence(relation);
  if (const TablePtr owner = sequence ? w.data().table(sequence->owner_table) : nullptr)
    return ddl_error(sqlstate::kFeatureNotSupported,
                     "cannot move an owned sequence into another schema")
        .with_detail("Sequence \"" + sequence->name + "\" is linked to table \"" + owner->name +
                     "\".");
  const Oid from = table ? table->schema : sequence->schema;
  if (schema == kTemporaryAlias || is_temporary_schema(schema) ||
      is_temporary_schema(w.data(), from))
    return ddl_error(sqlstate::kFeatureNotSupported,
                     "cannot move objects into or out of temporary schemas");
  ObjectName place;
  place.schema = schema;
  ASSIGN_OR_RETURN(const SchemaDescriptor* target, creation_schema(w.data(), c, place));
  const Oid to = target->oid;
  if (to == from) return {};
  const auto check_free = [&](const std::string& name) {
    if (!w.data().relation_exists(to, name)) return Status();
    return ddl_error(sqlstate::kDuplicateTable,
                     "relation \"" + name + "\" already exists in schema \"" + schema + "\"");
  };
  if (table) {
    RETURN_IF_ERROR(check_free(table->name));
    RETURN_IF_ERROR(check_type_name_free(w.data(), to, table->name));
    for (const IndexDescriptor& index : table->indexes) RETURN_IF_ERROR(check_free(index.name));
    for (const StatisticsHint& s : table->hints.statistics)
      RETURN_IF_ERROR(check_statistics_name_free(w.data(), to, s.name));
    TableDescriptor moved = *table;
    moved.schema = to;
    RETURN_IF_ERROR(w.put(std::move(moved)));
  }
  std::vector<SequencePtr> sequences = w.data().owned_sequences(relation);
  if (SequencePtr itself = w.data().sequence(relation)) sequences.push_back(std::move(itself));
  for (const SequencePtr& s : sequences) {
    if (s->schema == to) continue;
    RETURN_IF_ERROR(check_free(s->name));
    SequenceDescriptor moved = *s;
    moved.schema = to;
    RETURN_IF_ERROR(w.put(std::move(moved)));
  }
  return {};
}

}  // namespace quorate::sql
