// pg_policy and pg_policies.
#include "sql/catalog/catalog_store.h"
#include "sql/catalog/routine.h"
#include "sql/system/access/access.h"
#include "sql/system/definitions.h"
#include "sql/system/routines.h"
#include "sql/system/views.h"
#include "values/types/user_oid.h"

namespace quorate::sql::system {
namespace {

std::string_view policy_command_name(PolicyCommand command) {
  switch (command) {
    case PolicyCommand::kSelect:
      return "SELECT";
    case PolicyCommand::kInsert:
      return "INSERT";
    case PolicyCommand::kUpdate:
      return "UPDATE";
    case PolicyCommand::kDelete:
      return "DELETE";
    case PolicyCommand::kAll:
      break;
  }
  return "ALL";
}

Datum policy_role_names(const CatalogSnapshot& catalog, const PolicyDescriptor& policy) {
  std::set<std::string> sorted;
  for (Oid role : policy.roles) sorted.insert(role == 0 ? "public" : role_name(catalog, role));
  std::vector<Datum> names;
  std::ranges::transform(sorted, std::back_inserter(names), text);
  return Array::of(oid::kName, std::move(names)).to_datum();
}

void fill_policy(const Source& s, Rows* out) {
  for (const TablePtr& t : s.catalog.tables(s.database))
    for (const PolicyDescriptor& p : t->row_security.policies)
      out->add({num(p.oid), text(p.name), num(t->oid), letter(static_cast<char>(p.command)),
                flag(p.permissive), number_array(oid::kOid, p.roles), condition_handle(p, p.filter),
                condition_handle(p, p.check)});
}

void fill_policies(const Source& s, Rows* out) {
  const CatalogView view(s.catalog, s.database, s.path(), s.eval);
  for (const TablePtr& t : s.catalog.tables(s.database))
    for (const PolicyDescriptor& p : t->row_security.policies)
      out->add({text(s.catalog.schema(t->schema)->name), text(t->name), text(p.name),
                text(p.permissive ? "PERMISSIVE" : "RESTRICTIVE"), policy_role_names(s.catalog, p),
                text(policy_command_name(p.command)), policy_condition(view, *t, p.filter),
                policy_condition(view, *t, p.check)});
}

constexpr SystemRelation kPolicyTables[] = {
    {kPgCatalog, kPolicyClass, "pg_policy", 'r',
     "oid oid!, polname name!, polrelid oid!, polcmd char!, polpermissive bool!, "
     "polroles _oid!, polqual pg_node_tree, polwithcheck pg_node_tree",
     fill_policy},
    {kPgCatalog, 12004, "pg_policies", 'v',
     "schemaname name, tablename name, policyname name, permissive text, roles _name, "
     "cmd text, qual text, with_check text",
     fill_policies},
};

}  // namespace

std::span<const SystemRelation> policy_tables() { return kPolicyTables; }

// Those on types and routines are listed with all others on these.
void add_policy_dependencies(const Source& s, const TableDescriptor& t, Rows* out) {
  for (const PolicyDescriptor& p : t.row_security.policies) {
    const auto add = [&](Oid relation, ColumnId column, char type) {
      out->add({num(kPolicyClass), num(p.oid), num(0), num(kRelationClass), num(relation),
                num(column), letter(type)});
    };
    add(t.oid, 0, 'a');
    for (const ViewDefinition* condition : p.conditions()) {
      const auto& list = condition->dependencies;
      for (size_t i = 0; i < list.size(); ++i) {
        const auto [on, column] = list[i];
        const bool implied =
            column == 0 && (on == t.oid || (i + 1 < list.size() && list[i + 1].first == on));
        if (!implied && (s.catalog.table(on) || s.catalog.sequence(on))) add(on, column, 'n');
      }
    }
  }
}

void add_policy_roles(Oid database, const TableDescriptor& t, Rows* out) {
  for (const PolicyDescriptor& p : t.row_security.policies)
    for (Oid role : p.roles)
      if (role >= kFirstUserOid)
        out->add({num(database), num(kPolicyClass), num(p.oid), num(0), num(kRoleClass), num(role),
                  letter('r')});
}

}  // namespace quorate::sql::system
