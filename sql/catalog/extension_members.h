// The members of an extension as objects of the system catalogs.
#pragma once

#include "sql/catalog/extension.h"

namespace quorate::sql {

struct RoutineDescriptor;

struct ExtensionMember {
  Oid catalog = 0;  // pg_depend.classid
  Oid oid = 0;
  std::string description;  // "function akeys(hstore)"
};

// Without array types, which belong to their elements.
std::vector<ExtensionMember> members_of(const ExtensionInfo& extension,
                                        const ExtensionPath& reader);
// Also an array type. All is empty if the OID is no member of an installed extension.
ExtensionMember find_member(Oid member, const ExtensionPath& reader);
// Whether an extension in that schema has a member with the routine's name and argument types.
bool has_member_like(const CatalogSnapshot& catalog, Oid schema, const RoutineDescriptor& r);
// The answer to a DROP of a member: 2BP01.
Status required_by_extension(Oid member, const ExtensionPath& reader);

}  // namespace quorate::sql
