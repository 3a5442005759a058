#include "sql/schema/access/policies.h"

#include "sql/catalog/stored_names.h"
#include "sql/schema/access/access.h"
#include "sql/schema/changes.h"
#include "sql/schema/names.h"

namespace quorate::sql {
namespace {

bool policy_names_still_hold(const CatalogData& data, const ChangePolicy& s) {
  for (const ViewDefinition* condition : s.policy.conditions())
    for (const auto& [object, column] : condition->dependencies)
      if (!has_object(data, object)) return false;
  return data.table(s.table) &&
         std::ranges::all_of(s.sources,
                             [&](const TablePtr& t) { return source_is_unchanged(data, *t); }) &&
         std::ranges::all_of(s.policy.roles, [&](Oid r) { return r == 0 || find_role(data, r); });
}

Status set_policy_clauses(const PolicyDescriptor& given, PolicyDescriptor* policy) {
  using enum PolicyCommand;
  if (given.check && (policy->command == kSelect || policy->command == kDelete))
    return ddl_error(sqlstate::kSyntaxError, "only USING expression allowed for SELECT, DELETE");
  if (given.filter && policy->command == kInsert)
    return ddl_error(sqlstate::kSyntaxError, "only WITH CHECK expression allowed for INSERT");
  if (!given.roles.empty()) policy->roles = given.roles;
  if (given.filter) policy->filter = given.filter;
  if (given.check) policy->check = given.check;
  return {};
}

Status edit_policies(CatalogWriter& w, const ChangePolicy& s, TableDescriptor* t) {
  using enum ChangePolicy::Kind;
  std::vector<PolicyDescriptor>& all = t->row_security.policies;
  const std::string& new_name = s.kind == kCreate ? s.policy.name : s.new_name;
  if (std::ranges::count(all, new_name, &PolicyDescriptor::name) > 0)
    return ddl_error(
        sqlstate::kDuplicateObject,
        fmt::format("policy \"{}\" for table \"{}\" already exists", new_name, t->name));
  if (s.kind == kCreate) {
    ASSIGN_OR_RETURN(const Oid oid, w.allocate_oid());
    all.emplace_back(s.policy).oid = oid;
  }
  const auto policy = std::ranges::find(all, s.policy.name, &PolicyDescriptor::name);
  if (policy == all.end())
    return not_found(
        fmt::format("policy \"{}\" for table \"{}\" does not exist", s.policy.name, t->name));
  RETURN_IF_ERROR(set_policy_clauses(s.policy, &*policy));
  if (s.kind == kRename) policy->name = s.new_name;
  if (s.kind == kComment) policy->comment = s.policy.comment;
  if (s.kind == kDrop) all.erase(policy);
  std::ranges::sort(all, {}, &PolicyDescriptor::name);
  return {};
}

}  // namespace

Status authorize_policy_change(const CatalogData& data, const DdlContext& c,
                               const ChangePolicy& s) {
  const TablePtr t = data.table(s.table);
  if (!t || rights_in(data, c).acts_as(t->ownership.owner)) return {};
  return denied("must be owner of relation " + t->name);
}

Status change_policy(CatalogWriter& w, DdlContext& c, const ChangePolicy& s) {
  if (s.table == 0) return {};
  if (!policy_names_still_hold(w.data(), s)) return changed_since_analysis();
  if (s.ignores_roles)
    c.notices.push_back(
        ddl_error(sqlstate::kInvalidParameterValue, "ignoring specified roles other than PUBLIC")
            .with_hint("All roles are members of the PUBLIC role."));
  TableDescriptor t = *w.data().table(s.table);
  RETURN_IF_ERROR(edit_policies(w, s, &t));
  return w.put(std::move(t));
}

Status remove_from_policies(CatalogWriter& w, const DdlContext& c, Oid role) {
  for (const TablePtr& old : w.data().tables(c.database)) {
    if (old->row_security.policies.empty()) continue;
    TableDescriptor t = *old;
    size_t removed = 0;
    for (PolicyDescriptor& policy : t.row_security.policies)
      removed += std::erase(policy.roles, role);
    std::erase_if(t.row_security.policies,
                  [](const PolicyDescriptor& p) { return p.roles.empty(); });
    if (removed > 0) RETURN_IF_ERROR(w.put(std::move(t)));
  }
  return {};
}

void settle_policies(const CatalogData& data, TableDescriptor* t) {
  t->row_security.policies = data.table(t->oid)->row_security.policies;
}

}  // namespace quorate::sql
