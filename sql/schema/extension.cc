#include "sql/schema/extension.h"

#include "fmt/format.h"
#include "sql/catalog/extension.h"
#include "sql/schema/names.h"

namespace quorate::sql {
namespace {

Status create_extension(CatalogWriter& w, DdlContext& c, const ChangeExtension& s) {
  const std::string& name = s.names[0];
  const ExtensionInfo* info = find_extension(name);
  if (info == nullptr)
    return ddl_error(sqlstate::kFeatureNotSupported,
                     fmt::format("extension \"{}\" is not available", name))
        .with_hint("The view pg_available_extensions lists the extensions that can be installed.");
  if (info->always_installed() || installed_extension(w.data(), c.database, name)) {
    const std::string message = fmt::format("extension \"{}\" already exists", name);
    if (!s.may_skip) return ddl_error(sqlstate::kDuplicateObject, message);
    notice(&c, message + ", skipping", sqlstate::kDuplicateObject);
    return {};
  }
  if (!s.version.empty() && s.version != info->version)
    return invalid_argument(
        fmt::format(R"(extension "{}" has no installation script nor update path for version "{}")",
                    name, s.version));
  ASSIGN_OR_RETURN(const SchemaDescriptor* schema,
                   creation_schema(w.data(), c, {"", s.schema, name, 0}));
  if (schema->temporary_on) return unimplemented("an extension in a temporary schema");
  ExtensionDescriptor d;
  d.parent = schema->oid;
  d.name = name;
  d.ownership.owner = c.role;
  d.comment = info->comment;
  ASSIGN_OR_RETURN(d.oid, w.allocate_oid());
  return w.put(d);
}

}  // namespace

std::vector<ObjectPtr> extensions_in(const CatalogSnapshot& catalog, Oid schema) {
  std::vector<ObjectPtr> out;
  for (const auto& [oid, object] : catalog.objects())
    if (object->kind() == ObjectKind::kExtension && object->parent == schema) out.push_back(object);
  return out;
}

Status change_extension(CatalogWriter& w, DdlContext& c, const ChangeExtension& s) {
  if (s.kind == ChangeExtension::Kind::kCreate) return create_extension(w, c, s);
  std::vector<Oid> going;
  for (const std::string& name : s.names) {
    const ExtensionInfo* info = find_extension(name);
    const bool built_in = info != nullptr && info->always_installed();
    if (built_in && s.comment == info->comment) continue;  // old dumps repeat it
    if (built_in || name == "quorate") return unimplemented("changing a built-in extension");
    const auto found =
        object_as<ExtensionDescriptor>(installed_extension(w.data(), c.database, name));
    if (found == nullptr) {
      const std::string message = fmt::format("extension \"{}\" does not exist", name);
      if (!s.may_skip) return ddl_error(sqlstate::kUndefinedObject, message);
      notice(&c, message + ", skipping");
    } else if (s.kind == ChangeExtension::Kind::kDrop) {
      going.push_back(found->oid);
    } else {
      ExtensionDescriptor changed = *found;
      changed.comment = s.comment;
      RETURN_IF_ERROR(w.put(changed));
    }
  }
  return going.empty() ? Status() : drop_with_dependents(w, c, going, s.cascade);
}

}  // namespace quorate::sql
