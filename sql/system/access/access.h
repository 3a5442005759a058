// Roles and privileges in the system catalogs and their functions.
#pragma once

#include "sql/catalog/privileges.h"
#include "sql/system/catalog_reader.h"
#include "sql/system/rows.h"

namespace quorate::sql::system {

inline constexpr Oid kRoleClass = 1260, kPolicyClass = 3256;

// --- fill_policies.cc ---
std::span<const SystemRelation> policy_tables();
// The rows of pg_depend, and those of pg_shdepend.
void add_policy_dependencies(const Source& s, const TableDescriptor& t, Rows* out);
void add_policy_roles(Oid database, const TableDescriptor& t, Rows* out);

// --- fill_access.cc ---
std::span<const SystemRelation> access_tables();
std::span<const SystemRelation> access_information_tables();
// An aclitem[]; null for the default.
Datum acl_datum(const CatalogSnapshot& catalog, const std::optional<Acl>& acl);
// Of a stored object; that of a built-in one for other oids.
Ownership ownership_of(const CatalogSnapshot& catalog, Oid object);
Ownership ownership_of(const Relation& r);
Ownership type_ownership(const CatalogSnapshot& catalog, Oid type);
Rights rights_of(const EvalContext* eval);
// The catalog that those rights apply to: today's, also if the statement reads the past.
CatalogPtr catalog_of_rights(const SystemTableContext& context);
// Whether information_schema lists the object: the role owns it or has a privilege on it.
bool is_listed(const Source& s, Oid object, ColumnId column = 0);

}  // namespace quorate::sql::system
