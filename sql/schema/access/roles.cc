// Roles, their members, and the settings stored for roles and databases.
#include <algorithm>

#include "sql/catalog/removed_password.h"
#include "sql/schema/access/steps.h"
#include "sql/schema/tablespaces.h"
#include "values/types/password.h"

namespace quorate::sql::access_steps {
namespace {

bool is_superuser(const CatalogWriter& w, const DdlContext& c) {
  return rights_in(w.data(), c).superuser();
}

bool manages_roles(const CatalogWriter& w, const DdlContext& c) {
  return has_attribute(w.data(), c, &RoleDescriptor::create_role);
}

Status check_not_reserved(const std::string& name,
                          const char* detail = "Role names starting with \"pg_\" are reserved.") {
  if (!name.starts_with("pg_")) return {};
  return ddl_error(sqlstate::kReservedName, "role name \"" + name + "\" is reserved")
      .with_detail(detail);
}

Status check_new_name(const CatalogWriter& w, const std::string& name) {
  RETURN_IF_ERROR(check_not_reserved(name));
  if (!find_role(w.data(), name)) return {};
  return ddl_error(sqlstate::kDuplicateObject, "role \"" + name + "\" already exists");
}

Result<std::string> verifier_of(DdlContext& c, const std::string& password) {
  if (password.empty()) return password;
  if (password.size() > scram::kPasswordBytesMax)
    return resource_exhausted("a password can have at most 1024 bytes");
  if (password.size() == 35 && password.starts_with("md5") &&
      password.find_first_not_of("0123456789abcdef", 3) == password.npos)
    return unimplemented("an MD5 password hash")
        .with_hint("Give the password itself or a SCRAM-SHA-256 verifier.");
  if (const auto given = scram::Verifier::parse(password)) {
    if (given->iterations > scram::kIterationsMax)
      return resource_exhausted("a SCRAM verifier can have at most 100000 iterations");
    if (!given->matches("")) return password;
    notice(&c, "empty string is not a valid password, clearing password");
    return std::string();
  }
  if (c.wants_md5_passwords)
    return unimplemented("an MD5 password hash")
        .with_hint("Set password_encryption to scram-sha-256.");
  Bytes salt(scram::kSaltBytes, 0);
  c.manager->client().env().entropy(salt.data(), salt.size());
  return scram::Verifier::of(password, std::move(salt)).text();
}

Status may_create(const CatalogWriter& w, const DdlContext& c, const RoleDescriptor& r) {
  if (is_superuser(w, c)) return {};
  if (r.superuser) return denied("must be superuser to create superusers");
  if (r.replication) return denied("must be superuser to create replication users");
  if (r.bypass_rls) return denied("must be superuser to create bypassrls users");
  return manages_roles(w, c) ? Status() : denied("permission denied to create role");
}

Status may_alter(const CatalogWriter& w, const DdlContext& c, const RoleDescriptor& r,
                 const DefineRole& s) {
  RETURN_IF_ERROR(check_not_reserved(r.name, "Cannot alter reserved roles."));
  if (is_superuser(w, c)) return {};
  const auto sets = [&](bool RoleDescriptor::* flag) {
    return std::any_of(s.flags.begin(), s.flags.end(),
                       [&](const auto& f) { return f.first == flag; });
  };
  if (r.superuser || sets(&RoleDescriptor::superuser))
    return denied("must be superuser to alter superuser roles or change superuser attribute");
  if (r.replication || sets(&RoleDescriptor::replication))
    return denied("must be superuser to alter replication roles or change replication attribute");
  if (sets(&RoleDescriptor::bypass_rls))
    return denied("must be superuser to change bypassrls attribute");
  if (manages_roles(w, c)) return {};
  if (!s.flags.empty() || s.connection_limit || s.valid_until || !s.password || r.oid != c.role)
    return denied("permission denied");
  return {};
}

Status change_member(CatalogWriter& w, DdlContext& c, const GrantRoles& s,
                     const RoleDescriptor& role, RoleDescriptor member) {
  const auto phrase = [](const RoleDescriptor& a, const char* verb, const RoleDescriptor& b) {
    return "role \"" + a.name + "\" " + verb + " a member of role \"" + b.name + "\"";
  };
  const auto at = std::ranges::find(member.member_of, role.oid, &RoleMembership::role);
  const bool there = at != member.member_of.end();
  if (!s.grant) {
    if (!there)
      notice(&c, phrase(member, "is not", role), sqlstate::kWarning);
    else if (s.admin)
      at->admin = false;
    else
      member.member_of.erase(at);
    return w.put(member);
  }
  if (role.oid == kDatabaseOwnerRole)
    return ddl_error(sqlstate::kInvalidGrantOperation,
                     "role \"pg_database_owner\" cannot have explicit members");
  if (member.oid == kDatabaseOwnerRole)
    return ddl_error(sqlstate::kInvalidGrantOperation,
                     "role \"pg_database_owner\" cannot be a member of any role");
  if (std::ranges::count(roles_of(w.data(), 0, role.oid, false), member.oid) > 0)
    return ddl_error(sqlstate::kInvalidGrantOperation, phrase(role, "is", member));
  if (!there)
    member.member_of.push_back({role.oid, s.grantor, s.admin});
  else if (s.admin && !at->admin)
    *at = {role.oid, s.grantor, true};
  else
    notice(&c, phrase(member, "is already", role));
  return w.put(member);
}

Status drop_role(CatalogWriter& w, DdlContext& c, const RoleDescriptor& role) {
  if (role.oid == c.role)
    return ddl_error(sqlstate::kObjectInUse, "current user cannot be dropped");
  if (role.oid == c.session_role)
    return ddl_error(sqlstate::kObjectInUse, "session user cannot be dropped");
  if (role.superuser && !is_superuser(w, c)) return denied("must be superuser to drop superusers");
  if (role.oid < kFirstUserOid)
    return ddl_error(
        sqlstate::kDependentObjectsStillExist,
        "cannot drop role " + role.name + " because it is required by the database system");
  if (std::string detail = role_dependents(w.data(), c, role.oid); !detail.empty())
    return ddl_error(
               sqlstate::kDependentObjectsStillExist,
               "role \"" + role.name + "\" cannot be dropped because some objects depend on it")
        .with_detail(std::move(detail));
  for (const RolePtr& other : all_roles(w.data())) {
    RoleDescriptor member = *other;
    if (std::erase_if(member.member_of,
                      [&](const RoleMembership& m) { return m.role == role.oid; }))
      RETURN_IF_ERROR(w.put(member));
  }
  return w.remove(role.oid);
}

Status change_settings(const CatalogWriter& w, const DdlContext& c, const StoreSetting& s,
                       StoredSettings* list) {
  const bool superuser = is_superuser(w, c);
  if (s.name.empty()) {
    std::erase_if(*list,
                  [&](const auto& e) { return superuser || !is_superuser_setting(e.first); });
    return {};
  }
  // As in PostgreSQL, a RESET is not checked where nothing is stored.
  if (s.values.empty() && list->empty()) return {};
  if (!c.check_setting) return unimplemented("stored settings outside a session");
  ASSIGN_OR_RETURN(const auto entry, c.check_setting(s.name, s.values));
  if (!superuser && is_superuser_setting(entry.first))
    return denied("permission denied to set parameter \"" + entry.first + "\"");
  auto at = std::find_if(list->begin(), list->end(),
                         [&](const auto& e) { return e.first == entry.first; });
  if (at != list->end()) at = list->erase(at);
  if (!s.values.empty()) list->insert(at, entry);
  return {};
}

}  // namespace

bool has_attribute(const CatalogData& data, const DdlContext& c, bool RoleDescriptor::* attribute) {
  const RolePtr role = find_role(data, c.role);
  return role && (role->superuser || (*role).*attribute);
}

Status require_member(const CatalogSnapshot& data, const DdlContext& c, Oid role) {
  if (find_role(data, role) && is_role_member(data, c.database, c.role, role)) return {};
  return denied(std::string("must be member of role \"") + role_name(data, role) + "\"");
}

Status run(CatalogWriter& w, DdlContext& c, const DefineRole& s) {
  RoleDescriptor r;
  if (s.role != 0) {
    r = *find_role(w.data(), s.role);
    RETURN_IF_ERROR(may_alter(w, c, r, s));
  }
  for (const auto& [flag, value] : s.flags) r.*flag = value;
  if (s.role == 0) {
    RETURN_IF_ERROR(may_create(w, c, r));
    RETURN_IF_ERROR(check_new_name(w, s.name));
    r.name = s.name;
    ASSIGN_OR_RETURN(r.oid, w.allocate_oid());
  }
  if (r.oid == kPostgresRole && !r.superuser)
    return unimplemented("NOSUPERUSER for the first superuser");
  if (s.connection_limit) r.connection_limit = *s.connection_limit;
  if (s.valid_until) r.valid_until = s.valid_until;
  if (s.password) {
    ASSIGN_OR_RETURN(r.verifier, verifier_of(c, *s.password));
    if (r.oid == kPostgresRole && r.verifier.empty()) r.verifier = kRemovedPassword;
  }
  RETURN_IF_ERROR(w.put(r));
  RETURN_IF_ERROR(run(w, c, GrantRoles{true, false, s.in_roles, {r.oid}, c.role}));
  RETURN_IF_ERROR(run(w, c, GrantRoles{true, true, {r.oid}, s.admins, c.role}));
  return run(w, c, GrantRoles{true, false, {r.oid}, s.members, c.role});
}

Status run(CatalogWriter& w, DdlContext& c, const RenameRole& s) {
  RoleDescriptor r = *find_role(w.data(), s.role);
  if (r.oid == c.session_role)
    return ddl_error(sqlstate::kFeatureNotSupported, "session user cannot be renamed");
  if (r.oid == c.role)
    return ddl_error(sqlstate::kFeatureNotSupported, "current user cannot be renamed");
  RETURN_IF_ERROR(check_not_reserved(r.name));
  RETURN_IF_ERROR(check_new_name(w, s.name));
  if (r.superuser && !is_superuser(w, c)) return denied("must be superuser to rename superusers");
  if (!manages_roles(w, c)) return denied("permission denied to rename role");
  r.name = s.name;
  return w.put(r);
}

Status run(CatalogWriter& w, DdlContext& c, const CommentOnRole& s) {
  RoleDescriptor r = *find_role(w.data(), s.role);
  if (r.superuser && !is_superuser(w, c)) return denied("must be superuser");
  if (!manages_roles(w, c)) return denied("must have CREATEROLE privilege");
  r.comment = s.text;
  return w.put(r);
}

Status run(CatalogWriter& w, DdlContext& c, const DropRoles& s) {
  if (!manages_roles(w, c)) return denied("permission denied to drop role");
  for (const std::string& name : s.names) {
    const Result<Oid> role = role_named(w.data(), name);
    if (role.ok())
      RETURN_IF_ERROR(drop_role(w, c, *find_role(w.data(), *role)));
    else if (s.if_exists)
      notice(&c, role.status().message() + ", skipping");
    else
      return role.status();
  }
  return {};
}

Status run(CatalogWriter& w, DdlContext& c, const GrantRoles& s) {
  if (s.members.empty()) return {};
  for (Oid oid : s.roles) {
    const RolePtr role = find_role(w.data(), oid);
    if (role->superuser && !is_superuser(w, c))
      return denied("must be superuser to alter superusers");
    if (s.grantor != c.role && !is_superuser(w, c))
      return denied("must be superuser to set grantor");
    if (!manages_roles(w, c) && !is_role_admin(w.data(), c.role, oid))
      return denied("must have admin option on role \"" + role->name + "\"");
    for (Oid member : s.members)
      RETURN_IF_ERROR(change_member(w, c, s, *role, *find_role(w.data(), member)));
  }
  return {};
}

Status run(CatalogWriter& w, DdlContext& c, const StoreSetting& s) {
  if (s.role == 0) {
    RETURN_IF_ERROR(rights_in(w.data(), c).require_owner(w.data(), s.database));
    DatabaseDescriptor d = *database_by_oid(w.data(), s.database);
    RETURN_IF_ERROR(change_settings(w, c, s, &d.settings));
    return w.put(std::move(d));
  }
  RoleDescriptor r = *find_role(w.data(), s.role);
  RETURN_IF_ERROR(check_not_reserved(r.name, "Cannot alter reserved roles."));
  if (r.superuser && !is_superuser(w, c)) return denied("must be superuser to alter superusers");
  if (r.oid != c.role && !manages_roles(w, c)) return denied("permission denied");
  RETURN_IF_ERROR(change_settings(w, c, s, &r.settings[s.database]));
  std::erase_if(r.settings, [&](const auto& e) {
    return e.second.empty() || (e.first != 0 && !database_by_oid(w.data(), e.first));
  });
  return w.put(r);
}

Status run(CatalogWriter& w, DdlContext& c, const AlterDatabase& s) {
  RETURN_IF_ERROR(rights_in(w.data(), c).require_owner(w.data(), s.database));
  if (s.allow_connections == false && s.database == c.database)
    return invalid_argument("cannot disallow connections for current database");
  DatabaseDescriptor d = *database_by_oid(w.data(), s.database);
  d.connection_limit = s.connection_limit.value_or(d.connection_limit);
  d.allow_connections = s.allow_connections.value_or(d.allow_connections);
  if (s.is_template) d.set_template(*s.is_template);
  RETURN_IF_ERROR(set_tablespace(w.data(), c, s.tablespace, &d));
  return w.put(std::move(d));
}

}  // namespace quorate::sql::access_steps
