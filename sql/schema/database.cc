#include "sql/schema/database.h"

#include "fmt/format.h"
#include "sql/catalog/collation.h"
#include "sql/catalog/privileges.h"
#include "sql/catalog/role.h"
#include "sql/schema/access/steps.h"
#include "sql/schema/changes.h"
#include "sql/schema/subscriptions.h"
#include "sql/schema/tablespaces.h"

namespace quorate::sql {
namespace {

constexpr std::string_view kPublicSchemaComment = "standard public schema";

bool is_as_created(const CatalogData& data, Oid database) {
  const SchemaDescriptor* schema = data.schema(database, "public");
  if (schema == nullptr || data.schemas(database).size() > 1 ||
      !data.referrers(schema->oid).empty() || !data.referrers(database).empty() ||
      (!schema->comment.empty() && schema->comment != kPublicSchemaComment) ||
      encode(schema->ownership) != encode(public_schema_ownership()))
    return false;
  return std::ranges::none_of(all_roles(data), [database](const RolePtr& role) {
    return std::ranges::count(role->default_acls, database, &DefaultAcl::database) > 0;
  });
}

// Null: an empty one.
Result<const DatabaseDescriptor*> template_named(const CatalogData& data, const DdlContext& c,
                                                 const std::string& name) {
  const DatabaseDescriptor* const none = nullptr;
  const DatabaseDescriptor* const source = data.database(name);
  if (name == "template0") return none;
  if (name == "template1" && source == nullptr) return none;
  if (source == nullptr)
    return ddl_error(sqlstate::kInvalidCatalogName,
                     "template database \"" + name + "\" does not exist");
  if (!source->is_template() && !rights_in(data, c).acts_as(source->ownership.owner))
    return denied("permission denied to copy database \"" + name + "\"");
  return source;
}

// With the provider icu, LOCALE may be one of ICU's.
Status check_locale_names(const CreateDatabase& s) {
  for (const std::string& name : {s.collate, s.ctype})
    if (!name.empty() && !(s.provider == "icu" && name == s.icu_locale) &&
        !is_known_libc_locale(name))
      return ddl_error(sqlstate::kWrongObjectType, "invalid locale name: \"" + name + "\"")
          .with_hint("Use a name such as \"en_US.UTF-8\", or \"C\" for the order of bytes.");
  return {};
}

// Every locale other than C has the letters of Unicode.
Status choose_ctype(const CreateDatabase& s, NewDatabase* made) {
  bool& ascii_letters = made->descriptor.ascii_letters;
  if (s.ctype.empty() || is_c_locale(s.ctype) == ascii_letters) return {};
  if (made->source != 0)
    return invalid_argument("new LC_CTYPE (" + s.ctype +
                            ") is incompatible with the LC_CTYPE of the template database (" +
                            std::string(made->descriptor.ctype()) + ")")
        .with_hint(
            "Use the same LC_CTYPE as in the template database, or use template0 as template.");
  ascii_letters = !ascii_letters;
  return {};
}

// What the statement makes of the template's locale, which `d` has.
Status apply_locale_options(const CreateDatabase& s, DatabaseDescriptor* d) {
  DatabaseLocale& locale = d->locale;
  if (!s.collate.empty()) locale.collate = s.collate;
  if (!s.ctype.empty()) locale.ctype = s.ctype;
  const bool icu = s.provider.empty() ? !locale.icu_locale.empty() : s.provider == "icu";
  if (!icu && !s.icu_locale.empty())
    return ddl_error(sqlstate::kInvalidObjectDefinition,
                     "ICU locale cannot be specified unless locale provider is ICU");
  if (!icu || !s.icu_locale.empty()) locale.icu_locale = s.icu_locale;
  if (icu && locale.icu_locale.empty())
    return invalid_argument("ICU locale must be specified", sqlstate::kInvalidParameterValue);
  const CollationRules rules = default_rules(*d);
  if (icu) RETURN_IF_ERROR(rules.check());
  if (rules.order().is_bytewise())
    locale = {};
  else if (!s.collation_version.empty())
    locale.version = s.collation_version;
  return {};
}

Status choose_order(const CreateDatabase& s, NewDatabase* made) {
  DatabaseDescriptor& d = made->descriptor;
  const DatabaseDescriptor source = d;
  RETURN_IF_ERROR(apply_locale_options(s, &d));
  if (made->source == 0) {
    if (s.collation_version.empty()) d.locale.version = default_rules(d).version();
    return {};
  }
  if (default_rules(d).order() == default_rules(source).order()) return {};
  const auto named = [](const DatabaseDescriptor& database) {
    return default_rules(database).locale;
  };
  return invalid_argument(fmt::format("new collation ({}) is incompatible with the collation of "
                                      "the template database ({})",
                                      named(d), named(source)))
      .with_hint(
          "Use the same collation as in the template database, or use template0 as template.");
}

// In SQL_ASCII only the letters of ASCII have a case, whatever the locale.
Status choose_encoding(const CreateDatabase& s, const DatabaseDescriptor* source,
                       NewDatabase* made) {
  DatabaseDescriptor& d = made->descriptor;
  const bool inherited = source != nullptr && source->sql_ascii;
  d.sql_ascii = s.sql_ascii.value_or(inherited);
  if (d.sql_ascii != inherited && made->source != 0)
    return invalid_argument(std::string("new encoding (") + d.encoding() +
                            ") is incompatible with the encoding of the template database (" +
                            source->encoding() + ")")
        .with_hint(
            "Use the same encoding as in the template database, or use template0 as template.");
  if (d.sql_ascii) d.ascii_letters = true;
  return {};
}

}  // namespace

Result<NewDatabase> describe_database(const CatalogData& data, const DdlContext& c,
                                      const CreateDatabase& s) {
  ASSIGN_OR_RETURN(const DatabaseDescriptor* source, template_named(data, c, s.source));
  if (data.database(s.name) != nullptr || s.name == "template0")
    return ddl_error(sqlstate::kDuplicateDatabase, "database \"" + s.name + "\" already exists");
  NewDatabase out;
  DatabaseDescriptor& d = out.descriptor;
  d.name = s.name;
  d.ownership.owner = s.owner;
  d.connection_limit = s.connection_limit;
  d.allow_connections = s.allow_connections;
  if (s.is_template) d.set_template(true);
  if (source != nullptr) d.tablespace = source->tablespace;
  RETURN_IF_ERROR(set_tablespace(data, c, s.tablespace, &d));
  if (source != nullptr && !is_as_created(data, source->oid)) out.source = source->oid;
  if (source != nullptr) d.ascii_letters = source->ascii_letters;
  if (source != nullptr) d.locale = source->locale;
  RETURN_IF_ERROR(check_locale_names(s));
  RETURN_IF_ERROR(choose_ctype(s, &out));
  RETURN_IF_ERROR(choose_order(s, &out));
  RETURN_IF_ERROR(choose_encoding(s, source, &out));
  return out;
}

Status create_database(CatalogWriter& w, DdlContext& c, const CreateDatabase& s) {
  ASSIGN_OR_RETURN(NewDatabase made, describe_database(w.data(), c, s));
  if (made.source != 0) return changed_since_analysis();
  ASSIGN_OR_RETURN(made.descriptor.oid, w.allocate_oid());
  SchemaDescriptor schema;
  schema.database = made.descriptor.oid;
  schema.name = "public";
  schema.ownership = public_schema_ownership();
  schema.comment = kPublicSchemaComment;
  ASSIGN_OR_RETURN(schema.oid, w.allocate_oid());
  RETURN_IF_ERROR(w.put(std::move(made.descriptor)));
  return w.put(std::move(schema));
}

Status check_database_droppable(const CatalogData& data, const DdlContext& c,
                                const DatabaseDescriptor& database) {
  if (database.oid == c.database)
    return ddl_error(sqlstate::kObjectInUse, "cannot drop the currently open database");
  if (database.template_flag.value_or(database.oid == kTemplate1Database))
    return ddl_error(sqlstate::kWrongObjectType, "cannot drop a template database");
  return check_no_subscription_in(data, database);
}

Status check_database_renamable(const CatalogData& data, const DdlContext& c,
                                const DatabaseDescriptor& database, const std::string& new_name) {
  if (database.oid == c.database)
    return ddl_error(sqlstate::kFeatureNotSupported, "current database cannot be renamed");
  if (data.database(new_name) != nullptr || new_name == "template0")
    return ddl_error(sqlstate::kDuplicateDatabase, "database \"" + new_name + "\" already exists");
  return {};
}

}  // namespace quorate::sql
