#include "sql/catalog/privileges.h"

#include <algorithm>

#include "sql/catalog/partition.h"
#include "sql/catalog/routine.h"
#include "sql/catalog/tablespace.h"
#include "sql/catalog/text_search.h"

namespace quorate::sql {
namespace {

Securable table_securable(const TableDescriptor& t) {
  if (t.composite) return {t.oid, AclKind::kType, "type", t.name, t.schema, t.ownership};
  return {t.oid, AclKind::kTable, t.noun(), t.name, t.schema, t.ownership};
}

}  // namespace

Acl Securable::acl() const {
  return ownership.acl ? *ownership.acl : default_acl(kind, ownership.owner);
}

std::optional<Securable> find_securable(const CatalogSnapshot& catalog, Oid oid) {
  if (const TablePtr t = catalog.table(oid)) return table_securable(*t);
  if (const SequencePtr s = catalog.sequence(oid))
    return Securable{oid, AclKind::kSequence, "sequence", s->name, s->schema, s->ownership};
  if (const SchemaDescriptor* s = catalog.schema(oid))
    return Securable{oid, AclKind::kSchema, "schema", s->name, 0, s->ownership};
  if (const ObjectPtr o = catalog.object(oid); o && o->parent != 0) {
    if (const RoutinePtr r = object_as<RoutineDescriptor>(o))
      return Securable{
          oid,
          r->is_operator() || r->is_cast() || r->is_class() ? AclKind::kOther : AclKind::kRoutine,
          r->is_aggregate() ? "function" : r->noun(),
          o->name,
          o->parent,
          o->ownership};
    if (o->kind() == ObjectKind::kPublication)
      return Securable{oid, AclKind::kOther, "publication", o->name, 0, o->ownership};
    if (o->kind() == ObjectKind::kSubscription)
      return Securable{oid, AclKind::kOther, "subscription", o->name, 0, o->ownership};
    if (o->kind() == ObjectKind::kType)
      return Securable{oid, AclKind::kType, "type", o->name, o->parent, o->ownership};
    if (const SearchPtr d = object_as<SearchDescriptor>(o))
      return Securable{oid, AclKind::kOther, d->noun(), o->name, o->parent, o->ownership};
    if (o->kind() == ObjectKind::kCollation)
      return Securable{oid, AclKind::kOther, "collation", o->name, o->parent, o->ownership};
    if (o->kind() == ObjectKind::kLanguage)
      return Securable{oid, AclKind::kLanguage, "language", o->name, 0, o->ownership};
    return Securable{oid, AclKind::kOther, "object", o->name, 0, o->ownership};
  }
  if (const TablespacePtr t = find_tablespace(catalog, oid))
    return Securable{oid, AclKind::kTablespace, "tablespace", t->name, 0, t->ownership};
  if (const DatabaseDescriptor* d = database_by_oid(catalog, oid))
    return Securable{oid, AclKind::kDatabase, "database", d->name, 0, d->ownership};
  return std::nullopt;
}

std::vector<Securable> securables_in(const CatalogSnapshot& catalog, Oid database) {
  std::vector<Oid> oids;
  for (const auto* s : catalog.schemas(database)) {
    oids.push_back(s->oid);
    std::ranges::copy(catalog.referrers(s->oid), std::back_inserter(oids));
  }
  std::ranges::copy(catalog.referrers(database), std::back_inserter(oids));
  std::ranges::sort(oids);
  oids.erase(std::unique(oids.begin(), oids.end()), oids.end());
  std::vector<Securable> out;
  for (Oid oid : oids)
    if (std::optional<Securable> found = find_securable(catalog, oid))
      out.push_back(std::move(*found));
  return out;
}

Securable system_securable(std::string_view schema, std::string_view name) {
  Securable out{0, AclKind::kTable, "view", std::string(name), 0, {}, true};
  Oid reader = schema == "quorate" && name != "nodes" ? kMonitorRole : 0;
  for (std::string_view view : {"pg_shadow", "pg_hba_file_rules", "pg_ident_file_mappings",
                                "pg_file_settings", "pg_config"})
    if (name == view) reader = kPostgresRole;
  for (std::string_view view : {"pg_shmem_allocations", "pg_backend_memory_contexts"})
    if (name == view) reader = kReadAllStatsRole;
  for (std::string_view table : {"pg_authid", "pg_statistic", "pg_statistic_ext_data",
                                 "pg_user_mapping", "pg_largeobject"}) {
    if (name != table) continue;
    reader = kPostgresRole;
    out.noun = "table";
  }
  out.ownership.acl = Acl{{reader, kPostgresRole, privilege::kSelect, 0}};
  return out;
}

uint32_t all_privileges(AclKind kind) {
  using namespace privilege;
  switch (kind) {
    case AclKind::kTable:
      return kOfTable;
    case AclKind::kColumn:
      return kOfColumn;
    case AclKind::kSequence:
      return kOfSequence;
    case AclKind::kSchema:
      return kUsage | kCreate;
    case AclKind::kDatabase:
      return kCreate | kTemporary | kConnect;
    case AclKind::kRoutine:
      return kExecute;
    case AclKind::kTablespace:
      return kCreate;
    case AclKind::kLargeObject:
      return kSelect | kUpdate;
    default:
      return kUsage;
  }
}

Acl default_acl(AclKind kind, Oid owner) {
  Acl out;
  if (kind == AclKind::kDatabase || kind == AclKind::kRoutine || kind == AclKind::kType ||
      kind == AclKind::kLanguage)
    out.push_back({0, owner, all_privileges(kind) & ~privilege::kCreate, 0});
  if (kind != AclKind::kColumn) out.push_back({owner, owner, all_privileges(kind), 0});
  return out;
}

void sort_acl(Acl* acl) {
  std::sort(acl->begin(), acl->end(), [](const Grant& a, const Grant& b) {
    return std::pair(a.grantee, a.grantor) < std::pair(b.grantee, b.grantor);
  });
}

void add_grant(Acl* acl, const Grant& grant) {
  for (Grant& g : *acl) {
    if (g.grantee != grant.grantee || g.grantor != grant.grantor) continue;
    g.privileges |= grant.privileges;
    g.grant_options |= grant.grant_options;
    return;
  }
  if (grant.privileges != 0) acl->push_back(grant);
}

Ownership new_ownership(const CatalogSnapshot& catalog, Oid parent, AclKind kind, Oid owner) {
  Ownership out{owner, std::nullopt};
  const RolePtr role = find_role(catalog, owner);
  if (!role) return out;
  const SchemaDescriptor* schema = catalog.schema(parent);
  Acl acl = default_acl(kind, owner), added;
  for (const DefaultAcl& d : role->default_acls) {
    if (d.kind != kind || d.database != (schema != nullptr ? schema->database : parent)) continue;
    if (d.schema == 0) acl = d.acl;
    if (d.schema == parent) added = d.acl;
  }
  for (const Grant& g : added) add_grant(&acl, g);
  sort_acl(&acl);
  if (acl != default_acl(kind, owner)) out.acl = std::move(acl);
  return out;
}

Status denied(std::string message) {
  return failed_precondition(std::move(message), sqlstate::kInsufficientPrivilege);
}

Status denied_for(const Securable& object) {
  return denied("permission denied for " + object.noun + " " + object.name);
}

Status denied_in_past(const std::string& noun, const std::string& name) {
  return denied("permission denied for " + noun + " " + name)
      .with_detail("It was changed or dropped after the time that the transaction reads.");
}

Rights::Rights(const CatalogSnapshot& catalog, Oid database, Oid role) : role_(role) {
  if (role == kPostgresRole) return;  // it cannot lose the attribute
  const RolePtr r = find_role(catalog, role);
  superuser_ = r && r->superuser;
  bypasses_policies_ = r && r->bypass_rls;
  if (r && !superuser_) roles_ = roles_of(catalog, database, role, true);
}

bool Rights::acts_as(Oid role) const {
  return superuser_ || std::find(roles_.begin(), roles_.end(), role) != roles_.end();
}

bool Rights::is_under_policies(const TableDescriptor& table) const {
  if (!table.row_security.enabled || superuser_ || bypasses_policies_) return false;
  return table.row_security.forced || !acts_as(table.ownership.owner);
}

bool Rights::is_under_policies(const CatalogSnapshot& catalog, const TablePtr& table) const {
  return std::ranges::any_of(with_ancestors(catalog, table),
                             [this](const TablePtr& t) { return is_under_policies(*t); });
}

bool Rights::reads_all_of(const TableDescriptor& table, ColumnId column) const {
  return (held(table, column) & privilege::kSelect) != 0 && !is_under_policies(table);
}

uint32_t Rights::held(const Acl& acl, bool options) const {
  uint32_t out = 0;
  for (const Grant& g : acl)
    if (g.grantee == 0 || acts_as(g.grantee)) out |= options ? g.grant_options : g.privileges;
  return superuser_ ? ~0u : out;
}

uint32_t Rights::held(const Securable& object, bool options) const {
  using namespace privilege;
  if (superuser_ || (options && acts_as(object.ownership.owner))) return ~0u;
  uint32_t out = held(object.acl(), options);
  if (options) return out;
  const bool reads = acts_as(kReadAllDataRole), writes = acts_as(kWriteAllDataRole);
  if (object.kind == AclKind::kSchema && (reads || writes)) out |= kUsage;
  if (reads) out |= kSelect;
  if (writes && !object.system) out |= kInsert | kUpdate | kDelete;
  return out & all_privileges(object.kind);
}

uint32_t Rights::held_on_any_column(const TableDescriptor& table, bool options) const {
  uint32_t out = 0;
  for (const ColumnDescriptor& c : table.columns)
    if (!c.dropped) out |= held(c.acl, options);
  return out;
}

uint32_t Rights::held(const TableDescriptor& table, ColumnId column) const {
  const ColumnDescriptor* c = table.column(column);
  return held(table_securable(table)) | (c != nullptr ? held(c->acl) : 0);
}

Status Rights::require(const CatalogSnapshot& catalog, Oid object, uint32_t privileges) const {
  if (superuser_) return {};
  // A session can name no temporary schema but its own.
  if (const auto* s = catalog.schema(object); s != nullptr && s->temporary_on != NodeId())
    return privileges & privilege::kUsage ? Status()
                                          : require(catalog, s->database, privilege::kTemporary);
  const std::optional<Securable> found = find_securable(catalog, object);
  return !found || (held(*found) & privileges) ? Status() : denied_for(*found);
}

Status Rights::require_owner(const CatalogSnapshot& catalog, Oid object) const {
  const std::optional<Securable> found = find_securable(catalog, object);
  if (!found || acts_as(found->ownership.owner)) return {};
  return denied("must be owner of " + found->noun + " " + found->name);
}

bool may_show(const IoContext& io, const TableDescriptor& table, ColumnId column) {
  const auto* source = dynamic_cast<const RightsSource*>(io.catalog);
  return source == nullptr || source->may_read(table, column);
}

Rights current_rights(const IoContext& io) {
  const auto* source = dynamic_cast<const RightsSource*>(io.catalog);
  return source != nullptr ? source->rights() : Rights();
}

}  // namespace quorate::sql
