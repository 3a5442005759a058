// The life of temporary schemas (sql/catalog/temporary_schema.h).
//
// A session enters a name in CatalogManager::temporary_schemas(), and its first temporary relation
// creates the schema. When the name is no longer listed, the node drops the schema in the
// background; so it does after a restart. The others do it for a node that has lost its lease.
#pragma once

#include "sql/schema/schema_change.h"

namespace quorate::sql {

bool creates_temporary_relation(const Ddl& ddl);
// Creates the session's temporary schema if it is not there.
Status ensure_temporary_schema(CatalogWriter& w, const DdlContext& c);
// DISCARD TEMP; the schema stays.
Status drop_temporary_relations(CatalogWriter& w, DdlContext& c);
// ON COMMIT DROP.
Status drop_at_commit(CatalogWriter& w, DdlContext& c);
// Whether a foreign key may lead from `child` to `parent`.
Status check_temporary_reference(const CatalogData& data, const TableDescriptor& child,
                                 const TableDescriptor& parent);

// Whether it is the temporary schema of a former session of this node.
bool session_has_ended(CatalogManager* manager, const SchemaDescriptor& schema);
// Drops temporary schemas that have no session. Called in the background by every node.
runtime::Task<Status> drop_orphaned_schemas(CatalogManager* manager);

}  // namespace quorate::sql
