#include "sql/analyze/access/member_grants.h"

extern "C" {
#include <pg_query/pg_query.pb-c.h>
}

#include "sql/catalog/extension.h"
#include "sql/catalog/privileges.h"

namespace quorate::sql {
namespace {

constexpr std::string_view kStatementViews = "pg_stat_statements";

bool only_postgres_has(const ExtensionInfo& extension, std::string_view function) {
  for (std::string_view rest = extension.absent_functions; !rest.empty();) {
    const std::string_view stem = rest.substr(0, rest.find(' '));
    if (function.starts_with(stem)) return true;
    rest.remove_prefix(std::min(stem.size() + 1, rest.size()));
  }
  return false;
}

bool finds_extension(const AnalyzeContext& c, std::string_view schema, std::string_view name) {
  return ExtensionPath{*c.catalog, c.database, c.search_path}.finds(
      schema, find_extension(name)->first_oid);
}

std::optional<GrantedMember> granted_function(Analyzer& a, const PgQuery__ObjectWithArgs& o) {
  const std::string schema = written_schema(o.objname, o.n_objname),
                    name = string_of(o.objname[o.n_objname - 1]);
  std::vector<Oid> types;
  for (const Node* n : std::span(o.objargs, o.n_objargs)) {
    const Result<Type> type = a.type_name(*n->type_name);
    types.push_back(type.ok() ? type->oid : oid::kInvalid);
  }
  const auto fits = [&](const auto* f) {
    return o.args_unspecified || std::ranges::equal(f->args, types);
  };
  const Visibility members{false, visible_to(a.context(), schema, name).extensions};
  if (std::ranges::any_of(functions_named(name, members), fits) ||
      std::ranges::any_of(aggregates_named(name, members), fits))
    return GrantedMember{name, name != "pg_stat_statements_reset"};
  for (const ExtensionInfo& extension : available_extensions())
    if (only_postgres_has(extension, name) && finds_extension(a.context(), schema, extension.name))
      return GrantedMember{name, false};
  return std::nullopt;
}

}  // namespace

std::optional<GrantedMember> granted_member(Analyzer& a, AclKind kind, const Node& object) {
  if (kind == AclKind::kRoutine) return granted_function(a, *object.object_with_args);
  if (kind == AclKind::kTable) {
    const std::string name = object.range_var->relname;
    if ((name == kStatementViews || name == "pg_stat_statements_info") &&
        finds_extension(a.context(), text_of(object.range_var->schemaname), kStatementViews))
      return GrantedMember{name};
  } else if (kind == AclKind::kType) {
    const PgQuery__List& parts = *object.list;
    const std::string name = string_of(parts.items[parts.n_items - 1]);
    for (const ExtensionType* t : extension_types())
      if (t->info.name == name &&
          finds_extension(a.context(), written_schema(parts.items, parts.n_items),
                          extension_of(t->info.oid)->name))
        return GrantedMember{name};
  }
  return std::nullopt;
}

std::string_view extension_with_members(const AnalyzeContext& context, Oid schema, AclKind kind) {
  for (const ExtensionInfo& e : available_extensions()) {
    const ObjectPtr installed = installed_extension(*context.catalog, context.database, e.name);
    if (!installed || installed->parent != schema) continue;
    if (kind == AclKind::kRoutine ? !e.functions.empty()
                                  : kind == AclKind::kTable && e.name == kStatementViews)
      return e.name;
  }
  return {};
}

bool everyone_has_it(const AnalyzeContext& context, const PgQuery__GrantStmt& s,
                     const Node& object) {
  if (!s.is_grant || s.grant_option || s.n_privileges != 1 || context.system_tables == nullptr ||
      s.privileges[0]->access_priv->n_cols > 0)
    return false;
  const std::string privilege = text_of(s.privileges[0]->access_priv->priv_name);
  if (s.objtype == PG_QUERY__OBJECT_TYPE__OBJECT_SCHEMA)
    return privilege == "usage" &&
           (string_of(&object) == "pg_catalog" || string_of(&object) == "information_schema");
  if (s.objtype != PG_QUERY__OBJECT_TYPE__OBJECT_TABLE || privilege != "select") return false;
  if (s.targtype == PG_QUERY__GRANT_TARGET_TYPE__ACL_TARGET_ALL_IN_SCHEMA)
    return string_of(&object) == "information_schema";
  const std::string schema = text_of(object.range_var->schemaname),
                    name = object.range_var->relname;
  const SystemTable* table = find_system(context, schema, name);
  return table != nullptr && find_table(context, schema, name) == nullptr &&
         system_securable(table->schema(), name).ownership.acl->front().grantee == 0;
}

}  // namespace quorate::sql
