#include "backup/attach/saved_attachments.h"

#include "sql/catalog/attachment.h"
#include "sql/catalog/dependency_graph.h"
#include "values/types/user_oid.h"

namespace quorate::backup {

void leave_out_attachments(sql::CatalogData* saved, std::vector<sql::Oid>* oids) {
  std::set<std::pair<sql::Oid, std::string>> attachments;
  for (const sql::DatabaseDescriptor* database : saved->databases())
    for (const sql::SchemaDescriptor* schema : saved->schemas(database->oid))
      if (!schema->attachment.empty()) attachments.emplace(database->oid, schema->attachment);
  for (const auto& [database, name] : attachments) {
    std::vector<sql::Oid> own = sql::attached_objects(*saved, database, name);
    std::ranges::sort(own);
    const auto is_own = [&own](sql::Oid oid) { return std::ranges::binary_search(own, oid); };
    if (std::ranges::any_of(sql::all_dependencies(*saved, database), [&](const sql::Dependency& d) {
          return is_own(sql::defining_object(d.on)) && !is_own(d.dependent.object);
        }))
      continue;
    for (const sql::Oid oid : own) saved->remove(oid);
    std::erase_if(*oids, is_own);
  }
}

}  // namespace quorate::backup
