// Changes of a table's policies.
#pragma once

#include "sql/schema/schema_change.h"

namespace quorate::sql {

Status authorize_policy_change(const CatalogData& data, const DdlContext& c, const ChangePolicy& s);
Status change_policy(CatalogWriter& w, DdlContext& c, const ChangePolicy& s);
// DROP OWNED. A policy goes with its last role.
Status remove_from_policies(CatalogWriter& w, const DdlContext& c, Oid role);
// ALTER TABLE works on a copy: takes out of it the policies that a CASCADE has dropped meanwhile.
void settle_policies(const CatalogData& data, TableDescriptor* t);

}  // namespace quorate::sql
