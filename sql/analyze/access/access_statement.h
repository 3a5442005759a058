// Statements on roles, owners and privileges, with their names resolved.
#pragma once

#include <variant>

#include "sql/analyze/ddl.h"
#include "sql/catalog/privileges.h"

namespace quorate::sql {

// CREATE ROLE and ALTER ROLE.
struct DefineRole {
  Oid role = 0;  // 0: a new one
  std::string name;
  std::vector<std::pair<bool RoleDescriptor::*, bool>> flags;
  std::optional<int32_t> connection_limit;
  std::optional<std::string> password;  // empty: none
  std::optional<int64_t> valid_until;
  std::vector<Oid> in_roles, members, admins;
};
struct RenameRole {
  Oid role = 0;
  std::string name;
};
struct CommentOnRole {
  Oid role = 0;
  std::string text;
};
struct DropRoles {
  std::vector<std::string> names;
  bool if_exists = false;
};
struct GrantRoles {
  bool grant = true, admin = false;
  std::vector<Oid> roles, members;
  Oid grantor = 0;
};
// ALTER ROLE ... SET and ALTER DATABASE ... SET.
struct StoreSetting {
  Oid role = 0, database = 0;       // 0: all
  std::string name;                 // empty: RESET ALL
  std::vector<std::string> values;  // empty: RESET
};
struct AlterDatabase {
  Oid database = 0;
  std::optional<int32_t> connection_limit;
  std::optional<bool> allow_connections, is_template;
  std::string tablespace;  // empty: it stays
};
struct GrantPrivileges {
  bool grant = true, option = false, cascade = false, all = false;
  AclKind kind = AclKind::kTable;
  uint32_t privileges = 0;
  std::map<std::string, uint32_t> columns;
  std::vector<Oid> objects, grantees;
  std::vector<std::string> languages;  // these may have no descriptor yet
};
struct AlterDefaultPrivileges {
  std::vector<Oid> roles, schemas;
  GrantPrivileges change;
};
struct ChangeOwner {
  Oid object = 0, owner = 0;  // object 0: nothing to do
};
struct ReassignOwned {
  std::vector<Oid> roles;
  Oid owner = 0;
};
struct DropOwned {
  std::vector<Oid> roles;
  bool cascade = false;
};

struct AccessStatement {
  using Body = std::variant<DefineRole, RenameRole, CommentOnRole, DropRoles, GrantRoles,
                            StoreSetting, AlterDatabase, GrantPrivileges, AlterDefaultPrivileges,
                            ChangeOwner, ReassignOwned, DropOwned>;
  Body body;
  std::vector<Oid> named;  // roles and objects, which must still exist when it runs
};

}  // namespace quorate::sql
