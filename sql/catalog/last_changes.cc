#include "sql/catalog/last_changes.h"

#include <algorithm>

#include "sql/catalog/temporary_schema.h"

namespace quorate::sql {

uint64_t LastChanges::seen_by(const CatalogSnapshot& catalog, Oid database,
                              std::string_view temporary_schema) const {
  if (temporary_schema.empty()) return for_all_;
  const SchemaDescriptor* schema = catalog.schema(database, temporary_schema);
  if (schema == nullptr) return catalog.version();
  const auto own = temporary_.find(schema->oid);
  return own != temporary_.end() ? own->second : for_all_;
}

void LastChanges::note(const CatalogSnapshot& catalog, Oid changed, uint64_t version) {
  Oid schema = 0;
  if (const TablePtr table = catalog.table(changed)) schema = table->schema;
  if (const SequencePtr sequence = catalog.sequence(changed)) schema = sequence->schema;
  if (catalog.schema(changed) != nullptr) schema = changed;
  if (is_temporary_schema(catalog, schema)) {
    temporary_[schema] = version;
  } else if (schema != 0 || catalog.object(changed) != nullptr ||
             catalog.database(changed) != nullptr) {
    note_for_all(version);
  } else {
    temporary_.erase(changed);  // if it was a schema
  }
}

void LastChanges::note_for_all(uint64_t version) {
  for_all_ = version;
  temporary_.clear();
}

}  // namespace quorate::sql
