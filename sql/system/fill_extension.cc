// The schema quorate and its contents are shown as a built-in extension, so that pg_dump and other
// tools don't take them for a user's objects.
#include "sql/system/extensions.h"
#include "sql/system/rows.h"
#include "sql/system/system_tables.h"
#include "values/functions/registry.h"

namespace quorate::sql::system {
namespace {
constexpr Oid kQuorateExtension = 13102, kPlpgsqlExtension = 13699;
}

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
              flag(true), flag(true), flag(false),
              text(e.always_installed() ? "pg_catalog" : "public"), null(), text(e.comment)});
}

void fill_extension(const Source& s, Rows* out) {
  for (const InstalledExtension& e : installed_extensions(s.catalog, s.database))
    out->add({num(e.oid), text(e.info->name), num(e.owner), num(e.schema), flag(false),
              text(e.info->version), null(), null()});
  out->add({num(kQuorateExtension), text("quorate"), num(kSuperuser), num(kPgCatalog), flag(false),
            text("1.0"), null(), null()});
}

void add_extension_members(const Source& s, Rows* depend) {
  for (const InstalledExtension& e : installed_extensions(s.catalog, s.database))
    for (const FunctionInfo& f : e.info->functions)
      depend->add({num(kProcClass), num(f.oid), num(0), num(kExtensionClass), num(e.oid), num(0),
                   letter('e')});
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
