#include "backup/restore/cluster_names.h"

#include "sql/catalog/privileges.h"
#include "sql/catalog/tablespace.h"

namespace quorate::backup {

using sql::Oid;

ClusterNames::ClusterNames(const sql::CatalogData& saved, const sql::CatalogData& present,
                           const RestorePlan& plan, std::vector<std::string>* notices)
    : saved_(saved),
      present_(present),
      plan_(plan),
      notices_(*notices),
      heir_(sql::find_role(present, plan.selection.role) ? plan.selection.role
                                                         : sql::kPostgresRole) {}

// 0 if the plan has no OID for it.
Oid ClusterNames::planned(Oid saved) const {
  return plan_.numbers.has(saved) ? plan_.numbers(saved) : 0;
}

Oid ClusterNames::role(Oid saved) {
  if (const sql::RolePtr here = sql::find_role(present_, planned(saved))) return here->oid;
  const std::string name = sql::role_name(saved_, saved);
  // One that was created meanwhile will do, but not one that stands for another of the backup.
  if (const sql::RolePtr here = sql::find_role(present_, name);
      here && !plan_.numbers.gives(here->oid))
    return here->oid;
  if (missed_.insert(saved).second)
    notices_.push_back(fmt::format(
        "role \"{}\" does not exist: its privileges are left out, and its objects go to \"{}\"",
        name, sql::role_name(present_, heir_)));
  return 0;
}

Oid ClusterNames::tablespace(Oid saved) {
  const sql::TablespacePtr old = sql::find_tablespace(saved_, saved);
  if (old == nullptr || plan_.selection.bare) return 0;
  if (const Oid here = planned(saved); here != 0 && sql::find_tablespace(present_, here))
    return here;
  if (const auto here = sql::tablespace_named(present_, old->name);
      here.ok() && !plan_.numbers.gives((*here)->oid))
    return (*here)->oid;
  if (missed_.insert(saved).second)
    notices_.push_back("tablespace \"" + old->name + "\" does not exist: the default is used");
  return 0;
}

Oid ClusterNames::owner(Oid saved) {
  const Oid here = role(saved);
  return here != 0 ? here : heir_;
}

sql::Ownership ClusterNames::ownership(const sql::Ownership& saved) {
  if (plan_.selection.bare) return {heir_};
  sql::Ownership out{owner(saved.owner)};
  if (saved.acl) out.acl = acl(*saved.acl, saved.owner);
  return out;
}

sql::Acl ClusterNames::acl(const sql::Acl& saved, Oid saved_owner) {
  sql::Acl out;
  if (plan_.selection.bare) return out;
  for (sql::Grant grant : saved) {
    if (grant.grantee != 0) {  // PUBLIC
      grant.grantee = grant.grantee == saved_owner ? owner(saved_owner) : role(grant.grantee);
      if (grant.grantee == 0) continue;
    }
    grant.grantor = role(grant.grantor);
    if (grant.grantor == 0) grant.grantor = owner(saved_owner);
    sql::add_grant(&out, grant);
  }
  return out;
}

std::vector<sql::ObjectPtr> ClusterNames::roles_in_new_database() {
  const Oid source = plan_.selection.source, database = plan_.numbers(source);
  std::vector<sql::ObjectPtr> out;
  for (const sql::RolePtr& old : sql::all_roles(saved_)) {
    std::vector<sql::DefaultAcl> defaults = old->default_acls;
    std::erase_if(defaults,
                  [&](const auto& d) { return d.database != source || !d.applies(saved_); });
    const bool has_settings = old->settings.contains(source);
    if ((defaults.empty() && !has_settings) || role(old->oid) == 0) continue;
    auto here = std::make_shared<sql::RoleDescriptor>(*sql::find_role(present_, role(old->oid)));
    // Those of dropped copies would pile up.
    std::erase_if(here->default_acls, [this](const auto& d) { return !d.applies(present_); });
    if (has_settings) here->settings[database] = old->settings.at(source);
    for (const sql::DefaultAcl& d : defaults) {
      here->default_acls.push_back(
          {plan_.numbers(d.oid), database, plan_.numbers(d.schema), d.kind, acl(d.acl, old->oid)});
      sql::sort_acl(&here->default_acls.back().acl);
    }
    out.push_back(std::move(here));
  }
  return out;
}

}  // namespace quorate::backup
