// GRANT on the members of extensions, which have no lists of privileges. A dump has one for each
// member once GRANT ... ON ALL FUNCTIONS IN SCHEMA has been run.
#pragma once

#include "sql/analyze/analyzer.h"
#include "sql/catalog/role.h"

namespace quorate::sql {

struct GrantedMember {
  std::string name;
  bool open_to_all = true;  // else a GRANT can't give what it asks for
};

// The member that an object of GRANT names, if any. For names that mean no object of a user.
std::optional<GrantedMember> granted_member(Analyzer& a, AclKind kind, const Node& object);

}  // namespace quorate::sql
