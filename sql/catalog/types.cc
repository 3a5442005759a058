#include "sql/catalog/types.h"

#include <set>

#include "sql/catalog/collation.h"
#include "sql/catalog/extension.h"
#include "sql/catalog/routine.h"
#include "sql/catalog/temporary_schema.h"
#include "sql/catalog/text_search.h"
#include "values/functions/text/quote.h"
#include "values/types/ancestor_row.h"
#include "values/types/scalar_io.h"

namespace quorate::sql {

std::vector<TypePtr> enums_and_domains(const CatalogSnapshot& catalog, Oid database) {
  std::vector<TypePtr> out;
  for (const ObjectPtr& object : catalog.objects_of_kind(ObjectKind::kType)) {
    const SchemaDescriptor* schema = catalog.schema(object->parent);
    if (TypePtr t = object_as<TypeDescriptor>(object); t && schema && schema->database == database)
      out.push_back(std::move(t));
  }
  return out;
}

Oid owning_type(const ObjectPtr& object) {
  if (object != nullptr && is_user_multirange(object->oid)) return object->oid & ~kMultirangeBit;
  const RoutinePtr r = object_as<RoutineDescriptor>(object);
  return r != nullptr && r->is_constructor() ? r->result : 0;
}

Oid type_in_schema(const CatalogSnapshot& catalog, Oid schema, std::string_view name) {
  if (const TablePtr t = catalog.table(schema, name)) return row_type_of(t->oid);
  const std::vector<ObjectPtr> found = catalog.objects(ObjectKind::kType, schema, name);
  return found.empty() ? extension_type_in(catalog, schema, name) : found[0]->oid;
}

// The types t, _t, __t and so on share that series of names with their arrays. Gives the number of
// underscores before `stem` in the name of the array whose element has `own` of them. It repeats
// what PostgreSQL does as it creates these types: an array takes the first free name after its
// element's, and moves on when a later type wants that name.
static size_t array_name_prefix(const CatalogSnapshot& catalog, Oid schema, const std::string& stem,
                                size_t own) {
  std::multimap<Oid, size_t> types;  // in the order of their creation
  // Each type fills two places, so no array gets past this bound.
  for (size_t n = 0; n <= own + 2 * types.size(); ++n)
    if (const Oid type = type_in_schema(catalog, schema, std::string(n, '_') + stem)) {
      const TypePtr defined = type_descriptor(catalog, type);
      types.emplace(defined ? defined->created : defining_object(type), n);
    }
  constexpr size_t kNoArray = SIZE_MAX;
  std::map<size_t, size_t> places;  // for the name of an array: the place of its element
  const auto first_free = [&](size_t n) {
    while (places.contains(n)) ++n;
    return n;
  };
  for (const auto& [object, n] : types) {
    if (places.contains(n)) places[first_free(n)] = places.at(n);
    places[n] = kNoArray;
    places[first_free(n)] = n;
  }
  for (const auto& [place, element] : places)
    if (element == own) return place;
  return own + 1;
}

TypeName name_of_type(const CatalogSnapshot& catalog, Oid type) {
  TypeName out;
  if (!is_user_type(type)) return out;
  if (const TablePtr t = catalog.table(defining_object(type))) out = {t->schema, t->name};
  if (const ObjectPtr t = catalog.object(defining_object(type))) out = {t->parent, t->name};
  if (!is_user_array(type)) return out;
  const size_t underscores = std::min(out.name.find_first_not_of('_'), out.name.size());
  const std::string stem = out.name.substr(underscores);
  out.name = std::string(array_name_prefix(catalog, out.schema, stem, underscores), '_') + stem;
  const Result<Datum> clipped = name_input(out.name);
  out.name = clipped->as_bytes();
  return out;
}

TypeName name_of_type(const CatalogSnapshot& catalog, Oid database, Oid type) {
  if (is_user_type(type)) return name_of_type(catalog, type);
  const TypeInfo* t = find_type(type);
  return t != nullptr ? TypeName{member_schema(catalog, database, type), std::string(t->name)}
                      : TypeName();
}

Type base_type(const CatalogSnapshot& catalog, Type type) {
  while (is_domain(type.oid)) {
    const TypePtr domain = type_descriptor(catalog, type.oid);
    type = domain ? domain->base : Type{stored_as(type.oid)};
  }
  return type;
}

TablePtr domain_row(Type base, Oid schema) {
  auto table = std::make_shared<TableDescriptor>();
  table->schema = schema;
  ColumnDescriptor& column = table->columns.emplace_back();
  column.id = 1;
  column.name = "value";
  column.type = base;
  return table;
}

std::string effective_default(const CatalogSnapshot& catalog, const ColumnDescriptor& column) {
  if (!is_domain(column.type.oid) || !column.default_sql.empty() || !column.generated_sql.empty())
    return column.default_sql;
  const TypePtr domain = type_descriptor(catalog, column.type.oid);
  return domain && !domain->default_sql.empty() ? domain->default_sql : "NULL";
}

Oid CatalogTypes::find(std::string_view schema, std::string_view name) const {
  const CatalogPtr c = catalog();
  std::vector<std::string> schemas = path();
  if (!schema.empty()) schemas = {std::string(resolve_schema_name(schemas, schema))};
  for (const std::string& s : schemas) {
    const SchemaDescriptor* d = c->schema(database(), s);
    if (d == nullptr) continue;
    if (const Oid type = type_in_schema(*c, d->oid, name)) return type;
    for (std::string_view rest = name; rest.starts_with('_');) {
      rest.remove_prefix(1);
      const Oid element = type_in_schema(*c, d->oid, rest);
      if (element != 0 && name_of_type(*c, array_type(element)).name == name)
        return array_type(element);
    }
  }
  const SystemTable* relation =
      system_relations() != nullptr
          ? system_relations()->find(schema.empty() ? "pg_catalog" : schema, name)
          : nullptr;
  return relation != nullptr ? row_type_of(relation->oid()) : 0;
}

const SystemTable* CatalogTypes::system_relation_of(Oid type) const {
  if (!is_system_row_type(type) || system_relations() == nullptr) return nullptr;
  const std::span<const SystemTable* const> all = system_relations()->all();
  const auto found = std::ranges::find(all, defining_object(type), &SystemTable::oid);
  return found != all.end() ? *found : nullptr;
}

std::shared_ptr<const search::Definition> CatalogTypes::search_definition(Oid object) const {
  const SearchPtr d = object_as<SearchDescriptor>(catalog()->object(object));
  return {d, d ? &d->definition : nullptr};
}

Oid CatalogTypes::find_before_builtin(std::string_view name) const {
  const std::vector<std::string> schemas = path();
  for (const std::string& s : before_pg_catalog(schemas))
    if (const Oid type = s.empty() ? 0 : find(s, name)) return type;
  return 0;
}

std::string CatalogTypes::name(Oid type) const {
  if (const SystemTable* relation = system_relation_of(type)) {
    const std::string own(relation->name());
    return find("", own) == type ? own : std::string(relation->schema()) + "." + own;
  }
  const CatalogPtr c = catalog();
  const TypeName n = name_of_type(*c, database(), type);
  const SchemaDescriptor* schema = c->schema(n.schema);
  if (schema == nullptr || (database() != 0 && schema->database != database())) return {};
  if ((find_type_by_name(n.name) == nullptr ? find("", n.name) : find_before_builtin(n.name)) ==
      type)
    return quoted_identifier(n.name);
  return quoted_identifier(schema->name) + "." + quoted_identifier(n.name);
}

EnumLabels CatalogTypes::labels_in(const CatalogSnapshot& catalog, Oid type) {
  const TypePtr t = type_descriptor(catalog, type);
  return t ? EnumLabels(t, &t->labels) : nullptr;
}

std::optional<RowFields> CatalogTypes::fields(Oid type) const {
  RowFields out;
  if (const SystemTable* relation = system_relation_of(type)) {
    for (const SystemColumn& c : relation->columns()) out.push_back({std::string(c.name), c.type});
    return out;
  }
  const TablePtr t = catalog()->table(defining_object(type));
  if (!t) return std::nullopt;
  out.reserve(t->columns.size());
  for (const ColumnDescriptor& c : t->columns)
    if (!c.dropped) out.push_back({c.name, c.type});
  return out;
}

std::optional<Type> CatalogTypes::base(Oid domain) const {
  return base_type(*catalog(), Type{domain});
}

std::string CatalogTypes::collation_name(Oid collation) const {
  return CollationNames{*catalog(), database(), path()}.shown(collation);
}

std::string CatalogTypes::with_routine_names(std::string_view stored_sql) const {
  const std::string sql = ExtensionPath{*catalog(), database(), path()}.shown(stored_sql);
  return RoutinePath{*catalog(), database(), path()}.shown(
      CollationNames{*catalog(), database(), path()}.shown_in(sql));
}

// By inheritance or as a partition, at any depth.
static bool descends_from(const CatalogSnapshot& catalog, const TableDescriptor& table,
                          Oid ancestor) {
  std::set<Oid> seen;
  for (std::vector<Oid> open{table.oid}; !open.empty();) {
    const TablePtr t = catalog.table(open.back());
    open.pop_back();
    if (t == nullptr || !seen.insert(t->oid).second) continue;
    open.insert(open.end(), t->parents.begin(), t->parents.end());
    if (t->partition_of != 0) open.push_back(t->partition_of);
  }
  return seen.contains(ancestor);
}

std::optional<CastInfo> CatalogTypes::cast(Oid source, Oid target) const {
  const RoutinePtr r = find_user_cast(*catalog(), source, target);
  if (r == nullptr) {
    const TablePtr t = is_composite(source) ? catalog()->table(defining_object(source)) : nullptr;
    if (!t || !is_composite(target)) return std::nullopt;
    if (t->of_type == target) return CastInfo{0, source, target, 0, CastContext::kImplicit, 'b'};
    if (!descends_from(*catalog(), *t, defining_object(target))) return std::nullopt;
    return CastInfo{0, source, target, 0, CastContext::kImplicit, 'f', row_of_ancestor};
  }
  return CastInfo{r->oid,          source,
                  target,          r->implementation,
                  r->cast_context, r->implementation != 0 ? 'f' : 'i'};
}

}  // namespace quorate::sql
