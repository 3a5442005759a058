// OWNER TO, REASSIGN OWNED, DROP OWNED, and what depends on a role.
#include <algorithm>

#include "sql/catalog/publication.h"
#include "sql/catalog/subscription.h"
#include "sql/catalog/tablespace.h"
#include "sql/schema/access/policies.h"
#include "sql/schema/access/steps.h"
#include "sql/schema/changes.h"
#include "sql/schema/dependencies.h"
#include "sql/schema/subscriptions.h"
#include "sql/schema/temporary.h"

namespace quorate::sql {
namespace access_steps {
namespace {

bool mentions(const Acl& acl, Oid role) {
  return std::any_of(acl.begin(), acl.end(),
                     [&](const Grant& g) { return g.grantee == role || g.grantor == role; });
}

Acl acl_handed_over(const Acl& acl, Oid from, Oid to) {
  Acl out;
  for (Grant g : acl) {
    if (g.grantee == from) g.grantee = to;
    if (g.grantor == from) g.grantor = to;
    add_grant(&out, g);
  }
  return out;
}

Status may_own_publication(const CatalogData& data, const PublicationDescriptor& p, Oid role) {
  const Rights rights(data, p.parent, role);
  RETURN_IF_ERROR(rights.require(data, p.parent, privilege::kCreate));
  if (rights.superuser() || (!p.all_tables && p.schemas.empty())) return {};
  return denied("permission denied to change owner of publication \"" + p.name + "\"")
      .with_hint(fmt::format("The owner of a FOR {} publication must be a superuser.",
                             p.all_tables ? "ALL TABLES" : "TABLES IN SCHEMA"));
}

Status may_hand_over(const CatalogData& data, const DdlContext& c, const Securable& object,
                     Oid to) {
  const Rights rights = rights_in(data, c);
  RETURN_IF_ERROR(rights.require_owner(data, object.oid));
  RETURN_IF_ERROR(check_subscription_owner(data, object.oid, to));
  RETURN_IF_ERROR(require_member(data, c, to));
  if (rights.superuser() || object.ownership.owner == to) return {};
  if (const auto p = object_as<PublicationDescriptor>(data.object(object.oid)))
    return may_own_publication(data, *p, to);
  if (object.kind == AclKind::kSchema) return rights.require(data, c.database, privilege::kCreate);
  if (object.kind == AclKind::kDatabase &&
      !has_attribute(data, c, &RoleDescriptor::create_database))
    return denied("permission denied to change owner of database");
  return Rights(data, c.database, to).require(data, object.schema, privilege::kCreate);
}

// The table that a sequence belongs to, or null.
TablePtr linked_table(const CatalogData& data, Oid sequence) {
  const SequencePtr s = data.sequence(sequence);
  return s ? data.table(s->owner_table) : nullptr;
}

// What the current database holds, and all databases and tablespaces.
std::vector<Securable> within_reach(const CatalogData& data, const DdlContext& c) {
  std::vector<Securable> out = securables_in(data, c.database);
  for (const DatabaseDescriptor* d : data.databases()) out.push_back(*find_securable(data, d->oid));
  for (const TablespacePtr& t : all_tablespaces(data)) out.push_back(*find_securable(data, t->oid));
  return out;
}

// How the object refers to the role, as beginnings of lines.
std::vector<std::string> references_to(const CatalogData& data, const Securable& object, Oid role) {
  if (object.ownership.owner == role) return {"owner of "};
  std::vector<std::string> out;
  if (mentions(object.acl(), role)) out.emplace_back("privileges for ");
  if (const TablePtr t = data.table(object.oid))
    for (const ColumnDescriptor& column : t->columns)
      if (!column.dropped && mentions(column.acl, role))
        out.push_back("privileges for column " + column.name + " of ");
  return out;
}

std::string describe_default(const CatalogData& data, const RoleDescriptor& role,
                             const DefaultAcl& d) {
  const char* what = d.kind == AclKind::kTable      ? "relations"
                     : d.kind == AclKind::kSequence ? "sequences"
                     : d.kind == AclKind::kRoutine  ? "functions"
                     : d.kind == AclKind::kType     ? "types"
                                                    : "schemas";
  return std::string("default privileges on new ") + what + " belonging to role " + role.name +
         (d.schema != 0 ? " in schema " + data.schema(d.schema)->name : "");
}

// By the oid of the object.
std::multimap<Oid, std::string> dependents_in(const CatalogData& data, const DdlContext& c,
                                              Oid database, Oid role) {
  std::multimap<Oid, std::string> out;
  for (const Securable& o :
       database == c.database ? within_reach(data, c) : securables_in(data, database)) {
    if (const auto* s = data.schema(o.schema); s != nullptr && session_has_ended(c.manager, *s))
      continue;
    for (const std::string& how : references_to(data, o, role))
      out.emplace(o.oid,
                  how + (o.schema != 0 ? describe_object(data, c, o.oid) : o.noun + " " + o.name));
    if (const TablePtr t = data.table(o.oid))
      for (const PolicyDescriptor& p : t->row_security.policies)
        if (std::ranges::count(p.roles, role) > 0)
          out.emplace(p.oid,
                      "target of policy " + p.name + " on " + describe_object(data, c, o.oid));
  }
  for (const RolePtr& r : all_roles(data))
    for (const DefaultAcl& d : r->default_acls)
      if (d.database == database && d.applies(data) && (r->oid == role || mentions(d.acl, role)))
        out.emplace(d.oid, std::string(r->oid == role ? "owner of " : "privileges for ") +
                               describe_default(data, *r, d));
  return out;
}

Status check_owned(const CatalogData& data, const DdlContext& c, const std::vector<Oid>& roles,
                   const std::string& verb) {
  for (Oid role : roles) {
    if (!rights_in(data, c).acts_as(role))
      return denied("permission denied to " + verb + " objects");
    if (role < kFirstUserOid)
      return ddl_error(sqlstate::kDependentObjectsStillExist,
                       "cannot " + verb + (verb == "drop" ? "" : " ownership of") +
                           " objects owned by role " + role_name(data, role) +
                           " because they are required by the database system");
  }
  return {};
}

std::vector<Oid> owned_by(const CatalogData& data, const DdlContext& c,
                          const std::vector<Oid>& roles) {
  std::vector<Oid> out;
  for (const Securable& o : securables_in(data, c.database))
    if (std::ranges::count(roles, o.ownership.owner) > 0 && !linked_table(data, o.oid))
      out.push_back(o.oid);
  return out;
}

Status drop_default_acls(CatalogWriter& w, const DdlContext& c, Oid role) {
  for (const RolePtr& old : all_roles(w.data())) {
    if (old->default_acls.empty()) continue;
    RoleDescriptor r = *old;
    std::erase_if(r.default_acls,
                  [&](const DefaultAcl& d) { return r.oid == role && d.database == c.database; });
    for (DefaultAcl& d : r.default_acls)
      if (d.database == c.database)
        std::erase_if(d.acl, [&](const Grant& g) { return g.grantee == role; });
    RETURN_IF_ERROR(put_default_acls(w, std::move(r)));
  }
  return {};
}

}  // namespace

Status put_ownership(CatalogWriter& w, Oid object, Ownership ownership) {
  const auto put = [&](auto descriptor) {
    descriptor.ownership = std::move(ownership);
    return w.put(std::move(descriptor));
  };
  if (const auto d = w.data().table(object)) return put(*d);
  if (const auto d = w.data().sequence(object)) return put(*d);
  if (const auto* d = w.data().schema(object)) return put(*d);
  if (const auto* d = database_by_oid(w.data(), object)) return put(*d);
  if (const auto d = find_tablespace(w.data(), object)) return put(*d);
  const auto copy = w.data().object(object)->clone();
  copy->ownership = std::move(ownership);
  return w.put(*copy);
}

std::string role_dependents(const CatalogData& data, const DdlContext& c, Oid role) {
  constexpr size_t kLinesMax = 100;
  std::string out;
  size_t lines = 0;
  for (const auto& [oid, line] : dependents_in(data, c, c.database, role))
    if (lines++ < kLinesMax) out += line + "\n";
  if (lines > kLinesMax)
    out.append("and ").append(std::to_string(lines - kLinesMax)).append(" other objects\n");
  for (const DatabaseDescriptor* d : data.databases())
    if (const size_t n = d->oid == c.database ? 0 : dependents_in(data, c, d->oid, role).size())
      out +=
          std::to_string(n) + (n == 1 ? " object" : " objects") + " in database " + d->name + "\n";
  if (!out.empty()) out.pop_back();
  return out;
}

Status run(CatalogWriter& w, DdlContext& c, const ChangeOwner& s) {
  if (s.object == 0) return {};
  if (const TablePtr old = w.data().table(s.object)) {
    TableDescriptor t = *old;
    RETURN_IF_ERROR(change_table_owner(w, c, s.owner, &t));
    return w.put(std::move(t));
  }
  const Securable object = *find_securable(w.data(), s.object);
  RETURN_IF_ERROR(may_hand_over(w.data(), c, object, s.owner));
  if (const TablePtr t = linked_table(w.data(), s.object); t && t->ownership.owner != s.owner)
    return ddl_error(sqlstate::kFeatureNotSupported,
                     "cannot change owner of sequence \"" + object.name + "\"")
        .with_detail("Sequence \"" + object.name + "\" is linked to table \"" + t->name + "\".");
  return put_ownership(w, s.object, handed_over(object.ownership, s.owner));
}

Status run(CatalogWriter& w, DdlContext& c, const ReassignOwned& s) {
  RETURN_IF_ERROR(check_owned(w.data(), c, s.roles, "reassign"));
  if (!rights_in(w.data(), c).acts_as(s.owner))
    return denied("permission denied to reassign objects");
  for (const Securable& o : within_reach(w.data(), c))
    if (std::ranges::count(s.roles, o.ownership.owner) > 0 && !linked_table(w.data(), o.oid))
      RETURN_IF_ERROR(run(w, c, ChangeOwner{o.oid, s.owner}));
  return {};
}

Status run(CatalogWriter& w, DdlContext& c, const DropOwned& s) {
  RETURN_IF_ERROR(check_owned(w.data(), c, s.roles, "drop"));

  for (Oid role : s.roles) {
    RETURN_IF_ERROR(check_no_subscription_of(w.data(), c.database, role));
    RETURN_IF_ERROR(drop_default_acls(w, c, role));
    RETURN_IF_ERROR(remove_from_policies(w, c, role));
    for (const Securable& o : within_reach(w.data(), c)) {
      if (o.ownership.owner != role && !references_to(w.data(), o, role).empty())
        RETURN_IF_ERROR(revoke_all(w, c, o.oid, role));
    }
  }
  return drop_with_dependents(w, c, owned_by(w.data(), c, s.roles), s.cascade);
}

}  // namespace access_steps

Ownership handed_over(Ownership ownership, Oid to) {
  if (ownership.acl)
    ownership.acl = access_steps::acl_handed_over(*ownership.acl, ownership.owner, to);
  ownership.owner = to;
  return ownership;
}

Status require_role_member(const CatalogSnapshot& catalog, const DdlContext& c, Oid role) {
  return access_steps::require_member(catalog, c, role);
}

Status change_table_owner(CatalogWriter& w, const DdlContext& c, Oid owner, TableDescriptor* t) {
  using namespace access_steps;
  RETURN_IF_ERROR(may_hand_over(w.data(), c, *find_securable(w.data(), t->oid), owner));
  for (ColumnDescriptor& column : t->columns)
    column.acl = acl_handed_over(column.acl, t->ownership.owner, owner);
  t->ownership = handed_over(t->ownership, owner);
  for (const SequencePtr& s : w.data().owned_sequences(t->oid))
    RETURN_IF_ERROR(put_ownership(w, s->oid, handed_over(s->ownership, owner)));
  return {};
}

Status change_access(CatalogWriter& w, DdlContext& c, const AccessStatement& s) {
  for (Oid oid : s.named)
    if (!find_role(w.data(), oid) && !find_securable(w.data(), oid))
      return changed_since_analysis();
  return std::visit([&](const auto& body) { return access_steps::run(w, c, body); }, s.body);
}

std::vector<Oid> tables_cut_by(const CatalogData& data, const DdlContext& c,
                               const AccessStatement& s) {
  const auto* drop = std::get_if<DropOwned>(&s.body);
  if (drop == nullptr || !access_steps::check_owned(data, c, drop->roles, "drop").ok()) return {};
  std::vector<Oid> out =
      tables_of_drop(data, c, access_steps::owned_by(data, c, drop->roles), drop->cascade);
  std::sort(out.begin(), out.end());
  out.erase(std::unique(out.begin(), out.end()), out.end());
  return out;
}

}  // namespace quorate::sql
