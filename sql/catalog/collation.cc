#include "sql/catalog/collation.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>

#include "base/stack.h"
#include "sql/catalog/catalog_store.h"
#include "sql/catalog/types.h"
#include "values/functions/text/quote.h"
#include "values/types/extension_type.h"

namespace quorate::sql {
namespace {

Oid database_of_table(const CatalogSnapshot* catalog, const TableDescriptor& table) {
  const SchemaDescriptor* schema = catalog != nullptr ? catalog->schema(table.schema) : nullptr;
  return schema != nullptr ? schema->database : 0;
}

Oid innermost_type(Oid type) {
  type = stored_as(type);
  const Oid element = element_type(type);
  return element != 0 ? stored_as(element) : type;
}

Status mismatch_warning(std::string message, std::string_view noun, const std::string& recorded,
                        const std::string& now, std::string_view remedy) {
  return invalid_argument(std::move(message), sqlstate::kWarning)
      .with_detail(fmt::format("The {} was created using collation version {}, but this node "
                               "provides version {}.",
                               noun, recorded, now))
      .with_hint(fmt::format("Rebuild the tables that use it with REINDEX, then run {}.", remedy));
}

}  // namespace

std::vector<CollationPtr> collations_in(const CatalogSnapshot& catalog, Oid database) {
  std::vector<CollationPtr> out;
  for (const ObjectPtr& object : catalog.objects_of_kind(ObjectKind::kCollation)) {
    CollationPtr d = object_as<CollationDescriptor>(object);
    const SchemaDescriptor* schema = d != nullptr ? catalog.schema(d->parent) : nullptr;
    if (schema != nullptr && schema->database == database) out.push_back(std::move(d));
  }
  return out;
}

std::string stored_collation_name(Oid id) {
  const Collation* c = find_collation(id);
  CHECK(c != nullptr);
  return !c->name().empty() ? c->name() : fmt::format("{}{}", kStoredCollationPrefix, c->oid());
}

Oid stored_collation(std::string_view name) {
  if (!name.starts_with(kStoredCollationPrefix)) return 0;
  Oid oid = 0;
  const char* const end = name.data() + name.size();
  return std::from_chars(name.data() + kStoredCollationPrefix.size(), end, oid).ptr == end ? oid
                                                                                           : 0;
}

std::vector<std::string_view> stored_collation_names(std::string_view sql) {
  constexpr std::string_view kClause = " COLLATE ";
  std::vector<std::string_view> out;
  if (sql.find(kStoredCollationPrefix) == sql.npos) return out;
  for (size_t i = 0; i < sql.size(); ++i) {
    if (sql[i] == '\'' || sql[i] == '"') {
      i = std::min(sql.find(sql[i], i + 1), sql.size());
    } else if (sql.substr(i).starts_with(kClause)) {
      const std::string_view rest = sql.substr(i + kClause.size());
      if (rest.starts_with(kStoredCollationPrefix))
        out.push_back(
            rest.substr(0, rest.find_first_not_of("0123456789", kStoredCollationPrefix.size())));
    }
  }
  return out;
}

Oid collation_oid(std::string_view stored_name) {
  const Collation* builtin = stored_name.empty() ? nullptr : find_collation(stored_name);
  return builtin != nullptr ? builtin->oid() : stored_collation(stored_name);
}

CollationRules default_rules(const DatabaseDescriptor& database) {
  if (!database.locale.icu_locale.empty())
    return {CollationProvider::kIcu, database.locale.icu_locale, ""};
  return {CollationProvider::kLibc, database.collate(), database.ctype()};
}

Collations::Collations(const CatalogSnapshot* catalog, Oid database) : catalog_(catalog) {
  const DatabaseDescriptor* d = catalog != nullptr ? catalog->database(database) : nullptr;
  if (d == nullptr) return;
  ascii_letters_ = d->ascii_letters;
  if (d->locale.collate.empty() && d->locale.icu_locale.empty()) return;
  const Collation& own = defined_collation(kDefaultCollation, default_rules(*d));
  if (own.order() != nullptr) default_ = own.id();
}

Collations::Collations(const CatalogSnapshot* catalog, const TableDescriptor& table)
    : Collations(catalog, database_of_table(catalog, table)) {}

Oid Collations::of_oid(Oid oid) const {
  if (oid == kDefaultCollation) return default_;
  if (oid < kFirstUserOid) return find_collation(oid) != nullptr ? oid : 0;
  const CollationPtr d =
      catalog_ != nullptr ? object_as<CollationDescriptor>(catalog_->object(oid)) : nullptr;
  return d != nullptr ? defined_collation(oid, d->rules).id() : 0;
}

Oid Collations::of_name(std::string_view stored_name) const {
  return stored_name.empty() ? 0 : of_oid(collation_oid(stored_name));
}

Oid Collations::of_type(Oid type) const {
  if (!is_user_type(type) || catalog_ == nullptr) {
    const TypeInfo* info = find_type(type);
    return info == nullptr                        ? 0
           : info->collation == kDefaultCollation ? default_.id()
                                                  : info->collation;
  }
  check_stack();
  if (is_user_array(type)) return of_type(element_type(type));
  if (is_domain(type)) {
    const TypePtr domain = type_descriptor(*catalog_, type);
    return domain ? of_column(domain->base.oid, domain->domain_collation)
                  : of_type(stored_as(type));
  }
  const TablePtr row = is_composite(type) ? catalog_->table(defining_object(type)) : nullptr;
  if (row == nullptr) return 0;
  if (const auto known = of_composites_.find(type); known != of_composites_.end())
    return known->second;
  std::vector<CollationId> fields;
  for (const ColumnDescriptor& c : row->columns)
    if (!c.dropped) fields.push_back(for_type(of_column(c), c.type.oid));
  return of_composites_[type] = row_collation(fields);
}

Oid Collations::of_column(Oid type, std::string_view stored_name) const {
  const Oid declared = of_name(stored_name);
  return declared != 0 ? declared : of_type(type);
}

Oid Collations::for_type(Oid id, Oid type) const {
  // With ICU as its provider, the database maps case as ICU does.
  const bool folds_ascii = ascii_letters_ &&
                           find_collated_extension_type(innermost_type(type)) != nullptr &&
                           find_collation(default_)->provider() != CollationProvider::kIcu;
  return folds_ascii ? with_ascii_letters(id) : id;
}

std::string Collations::stored_for(Oid id, Oid type) const {
  id = id == kDefaultCollation ? default_.id() : without_ascii_letters(id);
  if (!is_collatable(type) || find_collation(id) == nullptr || id == of_type(type)) return {};
  return stored_collation_name(id);
}

bool holds_rows(Oid type) {
  if (!is_user_type(type)) return type == oid::kRecord || type == oid::kRecordArray;
  // The OID of a domain over an array of a user type does not tell the elements' type.
  return is_row_type(innermost_type(base_type(type)));
}

Oid CollationNames::in_schema(Oid schema, std::string_view name) const {
  if (schema == kPgCatalogSchema) {
    const Collation* builtin = find_collation(name);
    return builtin != nullptr ? builtin->oid() : 0;
  }
  const std::vector<ObjectPtr> found = catalog.objects(ObjectKind::kCollation, schema, name);
  return found.empty() ? 0 : found[0]->oid;
}

Oid CollationNames::find(std::string_view schema, std::string_view name) const {
  std::vector<std::string> schemas = schema.empty() ? path : std::vector{std::string(schema)};
  if (schema.empty() && std::ranges::count(path, "pg_catalog") == 0)
    schemas.insert(schemas.begin(), "pg_catalog");
  for (const std::string& in : schemas) {
    const SchemaDescriptor* s = catalog.schema(database, in);
    if (s == nullptr && in != "pg_catalog") continue;
    if (const Oid oid = in_schema(s != nullptr ? s->oid : kPgCatalogSchema, name)) return oid;
  }
  return 0;
}

std::string CollationNames::shown(Oid oid) const {
  const Collation* builtin = oid < kFirstUserOid ? find_collation(oid) : nullptr;
  const CollationPtr own = object_as<CollationDescriptor>(catalog.object(oid));
  if (builtin == nullptr && own == nullptr) return {};
  const std::string& name = own ? own->name : builtin->name();
  if (find("", name) == oid) return quoted_identifier(name);
  return (own ? quoted_identifier(catalog.schema(own->parent)->name) : "pg_catalog") + "." +
         quoted_identifier(name);
}

std::string CollationNames::shown_in(std::string_view stored_sql) const {
  std::string out;
  const char* rest = stored_sql.data();
  for (const std::string_view name : stored_collation_names(stored_sql)) {
    out.append(rest, name.data()).append(shown(stored_collation(name)));
    rest = name.data() + name.size();
  }
  return out.append(rest, stored_sql.data() + stored_sql.size());
}

std::optional<Status> version_mismatch(const CollationDescriptor& d) {
  if (d.version.empty() || d.version == d.rules.version()) return std::nullopt;
  return mismatch_warning(fmt::format(R"(collation "{}" has version mismatch)", d.name),
                          "collation", d.version, d.rules.version(),
                          "ALTER COLLATION " + quoted_identifier(d.name) + " REFRESH VERSION");
}

std::optional<Status> version_mismatch(const DatabaseDescriptor& d) {
  if (d.locale.version.empty() || d.locale.version == default_rules(d).version())
    return std::nullopt;
  return mismatch_warning(
      fmt::format(R"(database "{}" has a collation version mismatch)", d.name), "database",
      d.locale.version, default_rules(d).version(),
      "ALTER DATABASE " + quoted_identifier(d.name) + " REFRESH COLLATION VERSION");
}

Status no_such_collation(std::string_view written_name) {
  return not_found(
      fmt::format(R"(collation "{}" for encoding "UTF8" does not exist)", written_name),
      sqlstate::kUndefinedObject);
}

std::string collation_name(const CatalogSnapshot* catalog, Oid id) {
  const Collation* c = find_collation(id);
  if (c == nullptr) return "default";
  const ObjectPtr own =
      catalog != nullptr && c->name().empty() ? catalog->object(c->oid()) : nullptr;
  return own != nullptr ? own->name : c->name();
}

}  // namespace quorate::sql
