// Roles. They belong to the cluster. The built-in ones are stored only once they are changed.
#pragma once

#include "sql/catalog/catalog.h"

namespace quorate::sql {

inline constexpr Oid kMonitorRole = 3373, kReadAllStatsRole = 3375, kSignalBackendRole = 4200,
                     kCheckpointRole = 4544, kReadAllDataRole = 6181, kWriteAllDataRole = 6182;

using Acl = std::vector<Grant>;

// What an ACL can belong to, by the letters of acldefault(). Frozen: on disk.
enum class AclKind : char {
  kTable = 'r',
  kColumn = 'c',
  kSequence = 's',
  kSchema = 'n',
  kDatabase = 'd',
  kRoutine = 'f',
  kType = 'T',
  kLanguage = 'l',
  kTablespace = 't',
  kOther = 'o',
  kLargeObject = 'L'
};

struct RoleMembership {
  Oid role = 0, grantor = 0;
  bool admin = false;
  template <class A>
  void serialize(A& a) {
    a(role, grantor, admin);
  }
};

// ALTER DEFAULT PRIVILEGES. Means nothing once its schema or database is gone.
struct DefaultAcl {
  Oid oid = 0, database = 0, schema = 0;  // schema 0: all
  AclKind kind = AclKind::kTable;
  Acl acl;
  bool applies(const CatalogSnapshot& catalog) const;
  template <class A>
  void serialize(A& a) {
    a(oid, database, schema, kind, acl);
  }
};

struct RoleDescriptor : ObjectOf<RoleDescriptor, ObjectKind::kRole> {
  bool superuser = false, inherit = true, create_role = false, create_database = false,
       login = false, replication = false, bypass_rls = false;
  int32_t connection_limit = -1;
  std::string verifier;                // of its password; empty: none
  std::optional<int64_t> valid_until;  // a timestamptz
  std::vector<RoleMembership> member_of;
  std::map<Oid, StoredSettings> settings;  // by database; 0: all
  std::vector<DefaultAcl> default_acls;
  template <class A>
  void serialize(A& a) {
    serialize_object(a);
    a(superuser, inherit, create_role, create_database, login, replication, bypass_rls,
      connection_limit, verifier, valid_until, member_of, settings, default_acls);
  }
};
using RolePtr = std::shared_ptr<const RoleDescriptor>;

// Null if there is none.
RolePtr find_role(const CatalogSnapshot& catalog, Oid role);
RolePtr find_role(const CatalogSnapshot& catalog, std::string_view name);
const DatabaseDescriptor* database_by_oid(const CatalogSnapshot& catalog, Oid database);
// 42704 if there is none.
Result<Oid> role_named(const CatalogSnapshot& catalog, std::string_view name);
std::vector<RolePtr> all_roles(const CatalogSnapshot& catalog);
// The number if there is no such role.
std::string role_name(const CatalogSnapshot& catalog, Oid role);

// The role itself, then those it is a member of, nearest first. `inherited`: only those whose
// privileges it has without SET ROLE. The owner of `database` is a member of pg_database_owner.
std::vector<Oid> roles_of(const CatalogSnapshot& catalog, Oid database, Oid role, bool inherited);
// Both are true for a superuser.
bool is_role_member(const CatalogSnapshot& catalog, Oid database, Oid member, Oid role);
bool is_role_admin(const CatalogSnapshot& catalog, Oid member, Oid role);

// Whether only a superuser may change the setting with this canonical name.
bool is_superuser_setting(std::string_view name);

}  // namespace quorate::sql
