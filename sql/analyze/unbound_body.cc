#include "sql/analyze/unbound_body.h"

#include <algorithm>

#include "sql/catalog/privileges.h"
#include "sql/catalog/temporary_schema.h"

namespace quorate::sql {
namespace {

// Among objects of one name: the routine's own schema comes first, then the search path.
ptrdiff_t schema_rank(const RoutineDescriptor& r, const AnalyzeContext& context, Oid schema) {
  if (schema == r.parent) return -1;
  return std::ranges::find(context.search_path, context.catalog->schema(schema)->name) -
         context.search_path.begin();
}

bool is_trusted_schema(const CatalogSnapshot& catalog, const SchemaDescriptor& schema, Oid owner) {
  const auto trusted = [&](Oid role) {
    return role == kDatabaseOwnerRole || Rights(catalog, schema.database, role).acts_as(owner);
  };
  return trusted(schema.ownership.owner) &&
         std::ranges::all_of(schema.ownership.acl.value_or(Acl()), [&](const Grant& g) {
           return (g.privileges & privilege::kCreate) == 0 || trusted(g.grantee);
         });
}

}  // namespace

TablePtr table_depended_on(const RoutineDescriptor& r, const AnalyzeContext& context,
                           std::string_view name) {
  std::vector<TablePtr> found;
  std::set<Oid> behind_views;  // release 0.2 lists these too
  for (Oid oid : r.depends_on) {
    const TablePtr t = context.catalog->table(oid);
    if (!t) continue;
    if (t->name == name) found.push_back(t);
    if (!t->view) continue;
    for (const auto& source : t->view->sources) behind_views.insert(source.second.oid);
  }
  const auto best = std::ranges::min_element(found, {}, [&](const TablePtr& t) {
    return std::pair(behind_views.contains(t->oid), schema_rank(r, context, t->schema));
  });
  return best != found.end() ? *best : nullptr;
}

std::vector<RoutinePtr> routines_depended_on(const RoutineDescriptor& r,
                                             const AnalyzeContext& context, std::string_view schema,
                                             std::string_view name, bool operators) {
  std::vector<Oid> oids = r.depends_on;
  oids.push_back(r.oid);
  std::vector<RoutinePtr> out;
  for (Oid oid : oids)
    if (RoutinePtr used = find_routine(*context.catalog, oid);
        used && used->name == name && used->is_operator() == operators && !used->is_cast() &&
        (schema.empty() || context.catalog->schema(used->parent)->name == schema))
      out.push_back(std::move(used));
  std::ranges::stable_sort(
      out, {}, [&](const RoutinePtr& used) { return schema_rank(r, context, used->parent); });
  return out;
}

void narrow_search_path(const RoutineDescriptor& r, AnalyzeContext* context) {
  const CatalogSnapshot& catalog = *context->catalog;
  const bool temporary =
      is_temporary_schema(catalog, r.parent) || std::ranges::any_of(r.depends_on, [&](Oid oid) {
        const TablePtr t = catalog.table(oid);
        return t && is_temporary_schema(catalog, t->schema);
      });
  const bool guarded = r.security_definer && std::ranges::none_of(r.settings, [](const auto& s) {
                         return s.first == "search_path";
                       });
  std::erase_if(context->search_path, [&](const std::string& name) {
    if (is_temporary_schema(name)) return !temporary;
    const SchemaDescriptor* schema = catalog.schema(context->database, name);
    return guarded && schema != nullptr && schema->oid != r.parent &&
           !is_trusted_schema(catalog, *schema, r.ownership.owner);
  });
}

}  // namespace quorate::sql
