#include "sql/catalog/text_search.h"

#include "fmt/format.h"
#include "sql/catalog/extension.h"
#include "values/functions/text/quote.h"

namespace quorate::sql {
namespace {

constexpr Oid kSchemaOfBuiltins = 11;

// Null if its extension is not installed.
SearchPtr described(const CatalogSnapshot& catalog, Oid database, const search::Builtin& builtin) {
  auto d = std::make_shared<SearchDescriptor>();
  d->oid = builtin.oid;
  d->parent = member_schema(catalog, database, builtin.oid);
  d->name = builtin.name;
  d->comment = builtin.comment;
  d->definition = builtin.definition;
  return d->parent != 0 ? d : nullptr;
}

SearchPtr search_object_of(const CatalogSnapshot& catalog, Oid database, const ObjectPtr& object) {
  const SearchPtr d = object_as<SearchDescriptor>(object);
  const SchemaDescriptor* schema = d ? catalog.schema(d->parent) : nullptr;
  return schema != nullptr && schema->database == database ? d : nullptr;
}

}  // namespace

std::vector<SearchPtr> search_objects(const CatalogSnapshot& catalog, Oid database) {
  std::vector<SearchPtr> all;
  for (const search::Builtin& b : search::builtins())
    if (const SearchPtr d = described(catalog, database, b)) all.push_back(d);
  for (const ObjectPtr& object : catalog.objects_of_kind(ObjectKind::kTextSearch))
    if (const SearchPtr d = search_object_of(catalog, database, object)) all.push_back(d);
  return all;
}

SearchPtr SearchNames::by_oid(Oid type, Oid object) const {
  SearchPtr d = search_object_of(catalog, database, catalog.object(object));
  for (const search::Builtin& b : search::builtins())
    if (b.oid == object) d = described(catalog, database, b);
  return d && d->definition.type() == type ? d : nullptr;
}

SearchPtr SearchNames::in_schema(Oid type, Oid schema, std::string_view name) const {
  for (const ObjectPtr& o : catalog.objects(ObjectKind::kTextSearch, schema, name))
    if (const SearchPtr d = by_oid(type, o->oid)) return d;
  for (const search::Builtin& b : search::builtins())
    if (b.name == name && b.definition.type() == type &&
        member_schema(catalog, database, b.oid) == schema)
      return described(catalog, database, b);
  return nullptr;
}

Result<SearchPtr> SearchNames::find(Oid type, const std::string& schema,
                                    const std::string& name) const {
  std::vector<std::string> schemas = schema.empty() ? path : std::vector{schema};
  if (schema.empty() && std::ranges::count(path, "pg_catalog") == 0)
    schemas.insert(schemas.begin(), "pg_catalog");
  for (const std::string& in : schemas) {
    const SchemaDescriptor* s = catalog.schema(database, in);
    if (s != nullptr || in == "pg_catalog") {
      if (const SearchPtr d = in_schema(type, s != nullptr ? s->oid : kSchemaOfBuiltins, name))
        return d;
    } else if (!schema.empty()) {
      return not_found("schema \"" + schema + "\" does not exist", sqlstate::kInvalidSchemaName);
    }
  }
  return not_found(fmt::format("{} \"{}\" does not exist", search::noun_of(type),
                               schema.empty() ? name : schema + "." + name));
}

bool SearchNames::is_visible(const SearchDescriptor& d) const {
  const Result<SearchPtr> found = find(d.definition.type(), "", d.name);
  return found.ok() && (*found)->oid == d.oid;
}

std::string SearchNames::qualified(const SearchDescriptor& d) const {
  const SchemaDescriptor* schema = catalog.schema(d.parent);
  return (schema != nullptr ? quoted_identifier(schema->name) : "pg_catalog") + "." +
         quoted_identifier(d.name);
}

std::string SearchNames::shown(Oid type, Oid object) const {
  const SearchPtr d = by_oid(type, object);
  return !d ? "" : is_visible(*d) ? quoted_identifier(d->name) : qualified(*d);
}

bool is_search_type(Oid type) {
  for (const Oid t : {oid::kTsvector, oid::kTsquery, oid::kRegconfig, oid::kRegdictionary})
    if (type == t || type == array_type(t)) return true;
  return false;
}

bool uses_text_search(const TableDescriptor& table) {
  return std::ranges::any_of(
             table.columns, [](const ColumnDescriptor& c) { return is_search_type(c.type.oid); }) ||
         std::ranges::any_of(table.triggers, [](const TriggerDescriptor& t) {
           return t.function == kUpdateVector || t.function == kUpdateVectorByColumn;
         });
}

}  // namespace quorate::sql
