// GRANT on system objects and on the members of extensions, whose privileges cannot be changed. A dump has one for each
// member once GRANT ... ON ALL FUNCTIONS IN SCHEMA has been run.
#pragma once

#include "sql/analyze/analyzer.h"
#include "sql/catalog/role.h"

struct PgQuery__GrantStmt;

namespace quorate::sql {

struct GrantedMember {
  std::string name;
  bool open_to_all = true;  // else a GRANT can't give what it asks for
};

// The member that an object of GRANT names, if any. For names that mean no object of a user.
std::optional<GrantedMember> granted_member(Analyzer& a, AclKind kind, const Node& object);

// The name of an extension that has functions or views in the schema, as `kind` says. Empty if none.
std::string_view extension_with_members(const AnalyzeContext& context, Oid schema, AclKind kind);

// Whether the GRANT gives only what every role has for good on this object: USAGE on pg_catalog or
// information_schema, or SELECT on those of their relations that are open to all.
bool everyone_has_it(const AnalyzeContext& context, const PgQuery__GrantStmt& s,
                     const Node& object);

}  // namespace quorate::sql
