// Who may run which DDL, and the statements on roles, owners and privileges.
#pragma once

#include "sql/analyze/access/access_statement.h"
#include "sql/catalog/privileges.h"
#include "sql/schema/schema_change.h"

namespace quorate::sql {

inline Rights rights_in(const CatalogSnapshot& catalog, const DdlContext& c) {
  return Rights(catalog, c.database, c.role);
}

// 42501 unless the current role may run the statement. A statement that has no rule in
// authorize.cc is for superusers only. Names that lead nowhere pass: the statement reports them.
Status authorize_ddl(const CatalogData& data, const DdlContext& c, const Ddl& ddl);
// The same inside the change's transaction. What `w` then creates belongs to the current role.
Status authorize_ddl(CatalogWriter& w, const DdlContext& c, const Ddl& ddl);

Status change_access(CatalogWriter& w, DdlContext& c, const AccessStatement& s);
// The tables that lose a column or an index by DROP OWNED ... CASCADE.
std::vector<Oid> tables_cut_by(const CatalogData& data, const DdlContext& c,
                               const AccessStatement& s);
// OWNER TO as one of several actions of ALTER TABLE.
Status change_table_owner(CatalogWriter& w, const DdlContext& c, Oid owner, TableDescriptor* t);

// --- also for large objects, which are not in the catalog ---

// After GRANT or REVOKE by the current role. Warnings go to the context.
Result<Ownership> ownership_after(const CatalogSnapshot& catalog, DdlContext& c,
                                  const GrantPrivileges& s, const Securable& object);
// Takes away what the role was granted, and what it has passed on.
Status revoke_all_from(const CatalogSnapshot& catalog, Oid database, Oid role,
                       Ownership* ownership);
// With another owner, who also takes the old one's place in the ACL.
Ownership handed_over(Ownership ownership, Oid to);
// 42501 unless the current role is a member of that role.
Status require_role_member(const CatalogSnapshot& catalog, const DdlContext& c, Oid role);

}  // namespace quorate::sql
