// The catalogs of roles and privileges.
#include "sql/catalog/catalog_store.h"
#include "sql/catalog/language.h"
#include "sql/catalog/name_list.h"
#include "sql/catalog/removed_password.h"
#include "sql/catalog/subscription.h"
#include "sql/catalog/tablespace.h"
#include "sql/system/access/access.h"
#include "sql/system/session_lists.h"
#include "values/types/user_oid.h"

namespace quorate::sql::system {
namespace {

Datum yes_or_no(bool v) { return text(v ? "YES" : "NO"); }
Datum unless_empty(const std::string& v) { return v.empty() ? null() : text(v); }
Datum valid_until(const RoleDescriptor& r) { return r.valid_until ? num(*r.valid_until) : null(); }

Datum text_list(const std::vector<std::string>& list) {
  std::vector<Datum> values;
  for (const std::string& v : list) values.push_back(text(v));
  return list.empty() ? null() : Array::of(oid::kText, std::move(values)).to_datum();
}

Datum config(const StoredSettings& settings) {
  std::vector<std::string> list;
  for (const auto& [name, value] : settings) list.push_back(stored_setting_text(name, value));
  return text_list(list);
}

Datum config(const RoleDescriptor& r) {
  return r.settings.contains(0) ? config(r.settings.at(0)) : null();
}

Datum shown_verifier(const RoleDescriptor& r) {
  return is_password(r.verifier) ? text(r.verifier) : null();
}

void fill_authid(const Source& s, Rows* out) {
  for (const RolePtr& r : all_roles(s.catalog))
    out->add({num(r->oid), text(r->name), flag(r->superuser), flag(r->inherit),
              flag(r->create_role), flag(r->create_database), flag(r->login), flag(r->replication),
              flag(r->bypass_rls), num(r->connection_limit), shown_verifier(*r), valid_until(*r)});
}

void fill_roles(const Source& s, Rows* out) {
  for (const RolePtr& r : all_roles(s.catalog))
    out->add({text(r->name), flag(r->superuser), flag(r->inherit), flag(r->create_role),
              flag(r->create_database), flag(r->login), flag(r->replication),
              num(r->connection_limit), text("********"), valid_until(*r), flag(r->bypass_rls),
              config(*r), num(r->oid)});
}

template <bool kShadow>
void fill_users(const Source& s, Rows* out) {
  for (const RolePtr& r : all_roles(s.catalog))
    if (r->login)
      out->add({text(r->name), num(r->oid), flag(r->create_database), flag(r->superuser),
                flag(r->replication), flag(r->bypass_rls),
                kShadow ? shown_verifier(*r) : text("********"), valid_until(*r), config(*r)});
}

void fill_groups(const Source& s, Rows* out) {
  std::map<Oid, std::vector<Oid>> members;
  for (const RolePtr& r : all_roles(s.catalog))
    for (const RoleMembership& m : r->member_of) members[m.role].push_back(r->oid);
  for (const RolePtr& r : all_roles(s.catalog))
    if (!r->login) out->add({text(r->name), num(r->oid), number_array(oid::kOid, members[r->oid])});
}

void fill_members(const Source& s, Rows* out) {
  for (const RolePtr& r : all_roles(s.catalog))
    for (const RoleMembership& m : r->member_of)
      out->add({num(m.role), num(r->oid), num(m.grantor), flag(m.admin)});
}

void fill_stored_settings(const Source& s, Rows* out) {
  for (const DatabaseDescriptor* d : s.catalog.databases())
    if (!d->settings.empty()) out->add({num(d->oid), num(0), config(d->settings)});
  for (const RolePtr& r : all_roles(s.catalog))
    for (const auto& [database, settings] : r->settings)
      if (database == 0 || database_by_oid(s.catalog, database))
        out->add({num(database), num(r->oid), config(settings)});
}

void fill_default_acls(const Source& s, Rows* out) {
  for (const RolePtr& r : all_roles(s.catalog))
    for (const DefaultAcl& d : r->default_acls)
      if (d.database == s.database && d.applies(s.catalog))
        out->add({num(d.oid), num(r->oid), num(d.schema),
                  letter(d.kind == AclKind::kSequence ? 'S' : static_cast<char>(d.kind)),
                  acl_datum(s.catalog, d.acl)});
}

// Built-in roles can't be dropped, so nothing is listed for them.
void add_role_dependencies(Oid database, Oid catalog, Oid object, ColumnId column,
                           const Ownership& o, Rows* out) {
  std::map<Oid, char> roles;
  for (const Grant& g : o.acl.value_or(Acl())) roles[g.grantee] = roles[g.grantor] = 'a';
  roles[o.owner] = 'o';
  if (column != 0) roles.erase(o.owner);
  for (const auto& [role, kind] : roles)
    if (role >= kFirstUserOid)
      out->add({num(database), num(catalog), num(object), num(column), num(kRoleClass), num(role),
                letter(kind)});
}

void fill_shared_dependencies(const Source& s, Rows* out) {
  constexpr Oid kDefaultAclClass = 826, kLanguageCatalog = 2612;
  for (const SubscriptionPtr& o : subscriptions_in(s.catalog, 0))
    add_role_dependencies(0, kSubscriptionClass, o->oid, 0, o->ownership, out);
  for (const TablespacePtr& t : all_tablespaces(s.catalog))
    add_role_dependencies(0, kTablespaceClass, t->oid, 0, t->ownership, out);
  for (const DatabaseDescriptor* d : s.catalog.databases()) {
    add_role_dependencies(0, kDatabaseClass, d->oid, 0, d->ownership, out);
    for (const Securable& o : securables_in(s.catalog, d->oid)) {
      if (o.kind == AclKind::kLanguage)
        add_role_dependencies(d->oid, kLanguageCatalog, language_named(o.name)->oid, 0, o.ownership,
                              out);
      if (o.kind == AclKind::kOther || o.kind == AclKind::kLanguage) continue;
      const TablePtr t = s.catalog.table(o.oid);
      const Oid catalog = o.kind == AclKind::kSchema    ? kNamespaceClass
                          : o.kind == AclKind::kType    ? kTypeClass
                          : o.kind == AclKind::kRoutine ? kProcClass
                                                        : kRelationClass;
      add_role_dependencies(d->oid, catalog, t && t->composite ? row_type_of(o.oid) : o.oid, 0,
                            o.ownership, out);
      if (!t) continue;
      add_policy_roles(d->oid, *t, out);
      for (const ColumnDescriptor& c : t->columns)
        if (!c.dropped)
          add_role_dependencies(d->oid, catalog, o.oid, c.id, {o.ownership.owner, c.acl}, out);
    }
  }
  for (const RolePtr& r : all_roles(s.catalog))
    for (const DefaultAcl& d : r->default_acls)
      if (d.applies(s.catalog))
        add_role_dependencies(d.database, kDefaultAclClass, d.oid, 0, {r->oid, d.acl}, out);
}

void fill_hba_rules(const Source& s, Rows* out) {
  if (s.session == nullptr) return;
  for (const HbaRow& r : s.session->hba_rules())
    out->add({num(r.line), text(r.type), text_list(r.databases), text_list(r.users),
              unless_empty(r.address), unless_empty(r.netmask), text(r.method),
              text_list(r.options), null()});
}

// --- information_schema ---

void fill_enabled_roles(const Source& s, Rows* out) {
  const Rights rights = rights_of(s.eval);
  for (const RolePtr& r : all_roles(s.catalog))
    if (rights.acts_as(r->oid)) out->add({text(r->name)});
}

void fill_applicable_roles(const Source& s, Rows* out) {
  const Rights rights = rights_of(s.eval);
  for (const RolePtr& r : all_roles(s.catalog)) {
    if (!rights.acts_as(r->oid)) continue;
    for (const RoleMembership& m : r->member_of)
      out->add({text(r->name), text(role_name(s.catalog, m.role)), yes_or_no(m.admin)});
    if (s.database_row != nullptr && s.database_row->ownership.owner == r->oid)
      out->add({text(r->name), text("pg_database_owner"), yes_or_no(false)});
  }
}

struct Granted {
  Datum grantor, grantee, database, schema, name, privilege, grantable;
};

// Each of the privileges in `mask` that the current role gave or got.
std::vector<Granted> granted(const Source& s, const Securable& o, const Acl& acl, uint32_t mask) {
  const Rights rights = rights_of(s.eval);
  std::vector<Granted> out;
  for (const Grant& g : acl) {
    if (g.grantee != 0 && !rights.acts_as(g.grantee) && !rights.acts_as(g.grantor)) continue;
    const bool owner = Rights(s.catalog, s.database, g.grantee).acts_as(o.ownership.owner);
    for (uint32_t bit = 1; bit < privilege::kEnd; bit <<= 1)
      if (g.privileges & mask & bit)
        out.push_back({text(role_name(s.catalog, g.grantor)),
                       text(g.grantee == 0 ? "PUBLIC" : role_name(s.catalog, g.grantee)),
                       text(s.database_name()), text(s.catalog.schema(o.schema)->name),
                       text(o.name), text(privilege_name(bit)),
                       yes_or_no(owner || (g.grant_options & bit))});
  }
  return out;
}

template <AclKind kKind>
void fill_privileges(const Source& s, Rows* out) {
  for (const Securable& o : securables_in(s.catalog, s.database)) {
    if (o.kind != kKind) continue;
    for (const Granted& g :
         granted(s, o, o.acl(), kKind == AclKind::kSequence ? privilege::kUsage : ~0u)) {
      if (kKind == AclKind::kTable)
        out->add({g.grantor, g.grantee, g.database, g.schema, g.name, g.privilege, g.grantable,
                  yes_or_no(g.privilege.as_bytes() == "SELECT")});
      else if (kKind == AclKind::kSequence)
        out->add({g.grantor, g.grantee, g.database, g.schema, g.name, text("SEQUENCE"), g.privilege,
                  g.grantable});
      else
        out->add({g.grantor, g.grantee, g.database, g.schema,
                  text(o.name + "_" + std::to_string(o.oid)), g.database, g.schema, g.name,
                  g.privilege, g.grantable});
    }
  }
}

void fill_column_privileges(const Source& s, Rows* out) {
  for (const TablePtr& t : s.catalog.tables(s.database)) {
    const Securable o = *find_securable(s.catalog, t->oid);
    for (const ColumnDescriptor& c : t->columns) {
      if (c.dropped) continue;
      Acl acl = o.acl();
      for (const Grant& g : c.acl) add_grant(&acl, g);
      for (const Granted& g : granted(s, o, acl, privilege::kOfColumn))
        out->add({g.grantor, g.grantee, g.database, g.schema, g.name, text(c.name), g.privilege,
                  g.grantable});
    }
  }
}

void fill_row_type_privileges(const Source& s, Rows* out) {
  for (const TablePtr& t : s.catalog.tables(s.database)) {
    const Securable o{t->oid,  AclKind::kType, "",
                      t->name, t->schema,      type_ownership(s.catalog, row_type_of(t->oid))};
    for (const Granted& g : granted(s, o, o.acl(), privilege::kUsage))
      out->add(
          {g.grantor, g.grantee, g.database, g.schema, g.name, text("TYPE USAGE"), g.grantable});
  }
}

// Without what others have granted to PUBLIC.
template <Fill kPrivileges>
void fill_role_grants(const Source& s, Rows* out) {
  kPrivileges(s, out);
  const Rights rights = rights_of(s.eval);
  out->remove_if([&](const Row& row) {
    if (row[1].as_bytes() != "PUBLIC") return false;
    const RolePtr grantor = find_role(s.catalog, row[0].as_bytes());
    return !grantor || !rights.acts_as(grantor->oid);
  });
}

void fill_administrable_roles(const Source& s, Rows* out) {
  fill_applicable_roles(s, out);
  out->remove_if([](const Row& row) { return row[2].as_bytes() == "NO"; });
}

constexpr SystemRelation kAccessTables[] = {
    {kPgCatalog, 1260, "pg_authid", 'r',
     "oid oid!, rolname name!, rolsuper bool!, rolinherit bool!, rolcreaterole bool!, "
     "rolcreatedb bool!, rolcanlogin bool!, rolreplication bool!, rolbypassrls bool!, "
     "rolconnlimit int4!, rolpassword text, rolvaliduntil timestamptz",
     fill_authid},
    {kPgCatalog, 12000, "pg_roles", 'v',
     "rolname name, rolsuper bool, rolinherit bool, rolcreaterole bool, rolcreatedb bool, "
     "rolcanlogin bool, rolreplication bool, rolconnlimit int4, rolpassword text, "
     "rolvaliduntil timestamptz, rolbypassrls bool, rolconfig _text, oid oid",
     fill_roles},
    {kPgCatalog, 12003, "pg_user", 'v',
     "usename name, usesysid oid, usecreatedb bool, usesuper bool, userepl bool, "
     "usebypassrls bool, passwd text, valuntil timestamptz, useconfig _text",
     fill_users<false>},
    {kPgCatalog, 12001, "pg_shadow", 'v',
     "usename name, usesysid oid, usecreatedb bool, usesuper bool, userepl bool, "
     "usebypassrls bool, passwd text, valuntil timestamptz, useconfig _text",
     fill_users<true>},
    {kPgCatalog, 12002, "pg_group", 'v', "groname name, grosysid oid, grolist _oid", fill_groups},
    {kPgCatalog, 1261, "pg_auth_members", 'r',
     "roleid oid!, member oid!, grantor oid!, admin_option bool!", fill_members},
    {kPgCatalog, 2964, "pg_db_role_setting", 'r', "setdatabase oid!, setrole oid!, setconfig _text",
     fill_stored_settings},
    {kPgCatalog, 1214, "pg_shdepend", 'r',
     "dbid oid!, classid oid!, objid oid!, objsubid int4!, refclassid oid!, refobjid oid!, "
     "deptype char!",
     fill_shared_dependencies},
    {kPgCatalog, 826, "pg_default_acl", 'r',
     "oid oid!, defaclrole oid!, defaclnamespace oid!, defaclobjtype char!, "
     "defaclacl _aclitem!",
     fill_default_acls},
    {kPgCatalog, 12023, "pg_hba_file_rules", 'v',
     "line_number int4, type text, database _text, user_name _text, address text, "
     "netmask text, auth_method text, options _text, error text",
     fill_hba_rules, nullptr, false},
};
constexpr std::string_view kTableGrantColumns =
    "grantor name, grantee name, table_catalog name, table_schema name, table_name name, "
    "privilege_type varchar, is_grantable yesno, with_hierarchy yesno";
constexpr std::string_view kUsageGrantColumns =
    "grantor name, grantee name, object_catalog name, object_schema name, object_name name, "
    "object_type varchar, privilege_type varchar, is_grantable yesno";
constexpr std::string_view kRoutineGrantColumns =
    "grantor name, grantee name, specific_catalog name, specific_schema name, specific_name name, "
    "routine_catalog name, routine_schema name, routine_name name, privilege_type varchar, "
    "is_grantable yesno";
constexpr std::string_view kColumnGrantColumns =
    "grantor name, grantee name, table_catalog name, table_schema name, table_name name, "
    "column_name name, privilege_type varchar, is_grantable yesno";
constexpr std::string_view kUdtGrantColumns =
    "grantor name, grantee name, udt_catalog name, udt_schema name, udt_name name, privilege_type "
    "varchar, is_grantable yesno";
constexpr SystemRelation kAccessInformationTables[] = {
    {kInformationSchema, 13212, "enabled_roles", 'v', "role_name name", fill_enabled_roles},
    {kInformationSchema, 13201, "applicable_roles", 'v',
     "grantee name, role_name name, is_grantable yesno", fill_applicable_roles},
    {kInformationSchema, 13329, "administrable_role_authorizations", 'v',
     "grantee name, role_name name, is_grantable yesno", fill_administrable_roles},
    {kInformationSchema, 13222, "table_privileges", 'v', kTableGrantColumns,
     fill_privileges<AclKind::kTable>},
    {kInformationSchema, 13223, "role_table_grants", 'v', kTableGrantColumns,
     fill_role_grants<fill_privileges<AclKind::kTable>>},
    {kInformationSchema, 13227, "usage_privileges", 'v', kUsageGrantColumns,
     fill_privileges<AclKind::kSequence>},
    {kInformationSchema, 13325, "role_usage_grants", 'v', kUsageGrantColumns,
     fill_role_grants<fill_privileges<AclKind::kSequence>>},
    {kInformationSchema, 13216, "routine_privileges", 'v', kRoutineGrantColumns,
     fill_privileges<AclKind::kRoutine>},
    {kInformationSchema, 13326, "role_routine_grants", 'v', kRoutineGrantColumns,
     fill_role_grants<fill_privileges<AclKind::kRoutine>>},
    {kInformationSchema, 13206, "column_privileges", 'v', kColumnGrantColumns,
     fill_column_privileges},
    {kInformationSchema, 13327, "role_column_grants", 'v', kColumnGrantColumns,
     fill_role_grants<fill_column_privileges>},
    {kInformationSchema, 13226, "udt_privileges", 'v', kUdtGrantColumns, fill_row_type_privileges},
    {kInformationSchema, 13328, "role_udt_grants", 'v', kUdtGrantColumns,
     fill_role_grants<fill_row_type_privileges>},
};

}  // namespace

std::span<const SystemRelation> access_tables() { return kAccessTables; }
std::span<const SystemRelation> access_information_tables() { return kAccessInformationTables; }

Datum acl_datum(const CatalogSnapshot& catalog, const std::optional<Acl>& acl) {
  if (!acl) return null();
  std::vector<Datum> items;
  for (const Grant& g : *acl)
    items.push_back(text(AclItem{g.grantee == 0 ? "" : role_name(catalog, g.grantee),
                                 role_name(catalog, g.grantor), g.privileges, g.grant_options}
                             .text()));
  return Array::of(oid::kAclItem, std::move(items)).to_datum();
}

Ownership ownership_of(const CatalogSnapshot& catalog, Oid object) {
  const std::optional<Securable> found = find_securable(catalog, object);
  return found ? found->ownership : Ownership();
}

Ownership ownership_of(const Relation& r) {
  if (r.index != nullptr || (r.table && r.table->composite))
    return {r.table->ownership.owner, std::nullopt};
  return r.table ? r.table->ownership : r.sequence ? r.sequence->ownership : Ownership();
}

Ownership type_ownership(const CatalogSnapshot& catalog, Oid type) {
  if (!is_user_type(type)) return {};
  const std::optional<Securable> found = find_securable(catalog, defining_object(type));
  if (!found) return {};
  return {found->ownership.owner, found->kind == AclKind::kType && !is_user_array(type)
                                      ? found->ownership.acl
                                      : std::nullopt};
}

Rights rights_of(const EvalContext* eval) {
  return eval != nullptr ? current_rights(eval->io) : Rights();
}

CatalogPtr catalog_of_rights(const SystemTableContext& context) {
  if (context.eval == nullptr) return context.catalog;
  const Result<CatalogReader> reader = CatalogSession::reader_of(*context.eval);
  return reader.ok() && reader->facts().present ? reader->facts().present : context.catalog;
}

bool is_listed(const Source& s, Oid object, ColumnId column) {
  const Rights rights = rights_of(s.eval);
  if (rights.superuser() || rights.require_owner(s.catalog, object).ok() ||
      rights.require(s.catalog, object, ~0u).ok())
    return true;
  const TablePtr t = s.catalog.table(object);
  return t && (column == 0 ? rights.held_on_any_column(*t) : rights.held(*t, column)) != 0;
}

}  // namespace quorate::sql::system
