// The schema quorate and its contents are shown as a built-in extension, so that pg_dump and other
// tools don't take them for a user's objects.
#include "sql/catalog/extension_members.h"
#include "sql/system/catalog_functions.h"
#include "sql/system/extensions.h"
#include "sql/system/rows.h"
#include "sql/system/system_tables.h"
#include "values/functions/registry.h"
#include "values/functions/row_list.h"
#include "values/types/array.h"

namespace quorate::sql::system {
namespace {
constexpr Oid kQuorateExtension = 13102, kPlpgsqlExtension = 13699;

using RowSet = Result<std::unique_ptr<RowGenerator>>;

constexpr OutColumn kAvailableColumns[] = {
    {"name", oid::kName}, {"default_version", oid::kText}, {"comment", oid::kText}};
constexpr OutColumn kExtensionVersionColumns[] = {
    {"name", oid::kName},          {"version", oid::kText},     {"superuser", oid::kBool},
    {"trusted", oid::kBool},       {"relocatable", oid::kBool}, {"schema", oid::kName},
    {"requires", oid::kNameArray}, {"comment", oid::kText}};

Datum fixed_schema(const ExtensionInfo& e) {
  return e.always_installed() ? text("pg_catalog") : null();
}

Datum required_names(const ExtensionInfo& e) {
  return e.required.empty() ? null() : Array::of(oid::kName, {text(e.required)}).to_datum();
}

RowSet list_extensions(EvalContext&, Args) {
  std::vector<Datum> values;
  for (const ExtensionInfo& e : available_extensions())
    values.insert(values.end(), {text(e.name), text(e.version), text(e.comment)});
  return RowSet(std::make_unique<RowList>(std::move(values), std::size(kAvailableColumns)));
}

RowSet list_extension_versions(EvalContext&, Args) {
  std::vector<Datum> values;
  for (const ExtensionInfo& e : available_extensions())
    values.insert(values.end(), {text(e.name), text(e.version), flag(true), flag(e.trusted),
                                 flag(!e.always_installed()), fixed_schema(e), required_names(e),
                                 text(e.comment)});
  return RowSet(std::make_unique<RowList>(std::move(values), std::size(kExtensionVersionColumns)));
}

constexpr FunctionInfo kExtensionFunctions[] = {
    // clang-format off
    {3082, "pg_available_extensions", oid::kRecord, {}, Volatility::kStable, true, nullptr, list_extensions, 0, false, 0, kAvailableColumns},
    {3083, "pg_available_extension_versions", oid::kRecord, {}, Volatility::kStable, true, nullptr, list_extension_versions, 0, false, 0, kExtensionVersionColumns},
    // clang-format on
};

}  // namespace

std::span<const FunctionInfo> extension_functions() { return kExtensionFunctions; }

std::vector<InstalledExtension> installed_extensions(const CatalogSnapshot& catalog, Oid database) {
  std::vector<InstalledExtension> out;
  for (const ExtensionInfo& e : available_extensions()) {
    if (e.always_installed())
      out.push_back({&e, kPlpgsqlExtension, kPgCatalog, kSuperuser, std::string(e.comment)});
    else if (const ObjectPtr d = installed_extension(catalog, database, e.name))
      out.push_back({&e, d->oid, d->parent, d->ownership.owner, d->comment});
  }
  return out;
}

void fill_available_extensions(const Source& s, Rows* out) {
  for (const ExtensionInfo& e : available_extensions()) {
    const bool installed =
        e.always_installed() || installed_extension(s.catalog, s.database, e.name);
    out->add(
        {text(e.name), text(e.version), installed ? text(e.version) : null(), text(e.comment)});
  }
}

void fill_extension_versions(const Source& s, Rows* out) {
  for (const ExtensionInfo& e : available_extensions())
    out->add({text(e.name), text(e.version),
              flag(e.always_installed() || installed_extension(s.catalog, s.database, e.name)),
              flag(true), flag(e.trusted), flag(!e.always_installed()), fixed_schema(e),
              required_names(e), text(e.comment)});
}

void fill_extension(const Source& s, Rows* out) {
  for (const InstalledExtension& e : installed_extensions(s.catalog, s.database))
    out->add({num(e.oid), text(e.info->name), num(e.owner), num(e.schema),
              flag(!e.info->always_installed()), text(e.info->version), null(), null()});
  out->add({num(kQuorateExtension), text("quorate"), num(kSuperuser), num(kPgCatalog), flag(false),
            text("1.0"), null(), null()});
}

void add_extension_members(const Source& s, Rows* depend) {
  for (const InstalledExtension& e : installed_extensions(s.catalog, s.database)) {
    if (e.info->always_installed()) continue;
    depend->add({num(kExtensionClass), num(e.oid), num(0), num(kNamespaceClass), num(e.schema),
                 num(0), letter('n')});
    if (const ObjectPtr required = installed_extension(s.catalog, s.database, e.info->required))
      depend->add({num(kExtensionClass), num(e.oid), num(0), num(kExtensionClass),
                   num(required->oid), num(0), letter('n')});
    for (const ExtensionMember& m : members_of(*e.info, {s.catalog, s.database, s.path()}))
      depend->add({num(m.catalog), num(m.oid), num(0), num(kExtensionClass), num(e.oid), num(0),
                   letter('e')});
    for (const ExtensionType& t : e.info->types)
      depend->add({num(kTypeClass), num(t.array.oid), num(0), num(kTypeClass), num(t.info.oid),
                   num(0), letter('i')});
  }
  const auto add = [depend](Oid catalog, Oid member) {
    depend->add({num(catalog), num(member), num(0), num(kExtensionClass), num(kQuorateExtension),
                 num(0), letter('e')});
  };
  add(kNamespaceClass, kQuorateSchema);
  for (const ShapedTable* t : shaped_tables())
    if (t->schema() == "quorate") add(kRelationClass, t->oid());
  for (const FunctionInfo* f : all_functions())
    if (f->name.starts_with("quorate.")) add(kProcClass, f->oid);
}

}  // namespace quorate::sql::system
