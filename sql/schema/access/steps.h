// Inside sql/schema/access: one step for each statement. Each checks the current role's rights.
#pragma once

#include "sql/analyze/access/access_statement.h"
#include "sql/schema/access/access.h"
#include "sql/schema/names.h"

namespace quorate::sql::access_steps {

// --- roles.cc ---
Status run(CatalogWriter& w, DdlContext& c, const DefineRole& s);
Status run(CatalogWriter& w, DdlContext& c, const RenameRole& s);
Status run(CatalogWriter& w, DdlContext& c, const CommentOnRole& s);
Status run(CatalogWriter& w, DdlContext& c, const DropRoles& s);
Status run(CatalogWriter& w, DdlContext& c, const GrantRoles& s);
Status run(CatalogWriter& w, DdlContext& c, const StoreSetting& s);
Status run(CatalogWriter& w, DdlContext& c, const AlterDatabase& s);
// Whether the current role has the attribute or is a superuser.
bool has_attribute(const CatalogData& data, const DdlContext& c, bool RoleDescriptor::* attribute);
Status require_member(const CatalogSnapshot& data, const DdlContext& c, Oid role);

// --- grants.cc ---
Status run(CatalogWriter& w, DdlContext& c, const GrantPrivileges& s);
Status run(CatalogWriter& w, DdlContext& c, const AlterDefaultPrivileges& s);
// Takes away what the role was granted on the object, and what it has passed on.
Status revoke_all(CatalogWriter& w, const DdlContext& c, Oid object, Oid role);
// Drops the default privileges that say nothing any more, and stores the role.
Status put_default_acls(CatalogWriter& w, RoleDescriptor role);

// --- owners.cc ---
Status run(CatalogWriter& w, DdlContext& c, const ChangeOwner& s);
Status run(CatalogWriter& w, DdlContext& c, const ReassignOwned& s);
Status run(CatalogWriter& w, DdlContext& c, const DropOwned& s);
Status put_ownership(CatalogWriter& w, Oid object, Ownership ownership);
// One line for each object that keeps the role from being dropped.
std::string role_dependents(const CatalogData& data, const DdlContext& c, Oid role);

}  // namespace quorate::sql::access_steps
