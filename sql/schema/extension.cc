#include "sql/schema/extension.h"

#include "fmt/format.h"
#include "sql/catalog/extension.h"
#include "sql/catalog/routine.h"
#include "sql/catalog/types.h"
#include "sql/schema/access/access.h"
#include "sql/schema/names.h"

namespace quorate::sql {
namespace {

// The schema that the statement puts the extension in. Its members' names must be free there.
Result<Oid> extension_home(const CatalogData& data, DdlContext& c, const ChangeExtension& s,
                           const ExtensionInfo& info) {
  if (s.schema == "pg_catalog")
    return unimplemented("an extension in pg_catalog")
        .with_hint("Put it in another schema, and add that to search_path.");
  ASSIGN_OR_RETURN(const SchemaDescriptor* schema,
                   creation_schema(data, c, {"", s.schema, s.names[0], 0}));
  if (schema->temporary_on) return unimplemented("an extension in a temporary schema");
  for (const ExtensionType& t : info.types)
    if (is_user_type(type_in_schema(data, schema->oid, t.info.name)))
      return ddl_error(sqlstate::kDuplicateObject,
                       fmt::format("type \"{}\" already exists", t.info.name));
  for (const FunctionInfo& f : info.functions)
    for (const RoutinePtr& r :
         RoutinePath{data, c.database, c.search_path}.find(schema->name, f.name))
      if (std::ranges::equal(r->input_types(), f.args))
        return ddl_error(
            sqlstate::kDuplicateFunction,
            fmt::format("function \"{}\" already exists with same argument types", f.name));
  return schema->oid;
}

// Each has one version.
Status update_extension(DdlContext& c, const ExtensionInfo& info, const std::string& version) {
  if (!version.empty() && version != info.version)
    return invalid_argument(
        fmt::format(R"(extension "{}" has no update path from version "{}" to version "{}")",
                    info.name, info.version, version));
  notice(&c, fmt::format(R"(version "{}" of extension "{}" is already installed)", info.version,
                         info.name));
  return {};
}

Status alter_extension(CatalogWriter& w, DdlContext& c, const ChangeExtension& s,
                       ExtensionDescriptor d) {
  if (s.kind == ChangeExtension::Kind::kComment) {
    d.comment = s.comment;
  } else {
    ASSIGN_OR_RETURN(d.parent, extension_home(w.data(), c, s, *find_extension(d.name)));
  }
  return w.put(d);
}

// Whoever may use the schema may call the members, whatever the default privileges say. So those
// may keep functions from PUBLIC only where the schema does the same (docs/decisions/0121).
Status check_default_privileges(const CatalogData& data, const DdlContext& c,
                                const ExtensionInfo& info, Oid schema) {
  const Rights everyone(data, c.database, 0);
  // In PostgreSQL the first superuser creates the members for a role that is none.
  const Oid creator = rights_in(data, c).superuser() ? c.role : kPostgresRole;
  const std::optional<Acl> acl = new_ownership(data, schema, AclKind::kRoutine, creator).acl;
  if (info.functions.empty() || !acl || (everyone.held(*acl) & privilege::kExecute) != 0 ||
      !everyone.require(data, schema, privilege::kUsage).ok())
    return {};
  return unimplemented(fmt::format("revoking the members of extension \"{}\" from PUBLIC by "
                                   "default privileges",
                                   info.name))
      .with_hint(
          "Create the extension in a schema of its own, and grant USAGE on that schema only to the "
          "roles that need it.");
}

Status create_extension(CatalogWriter& w, DdlContext& c, const ChangeExtension& s);

// With CASCADE, it is installed in the same schema if it is missing.
Result<Oid> required_extension(CatalogWriter& w, DdlContext& c, const ChangeExtension& s,
                               std::string_view name) {
  if (installed_extension(w.data(), c.database, name) == nullptr) {
    if (!s.cascade)
      return ddl_error(sqlstate::kUndefinedObject,
                       fmt::format("required extension \"{}\" is not installed", name))
          .with_hint("Use CREATE EXTENSION ... CASCADE to install required extensions too.");
    notice(&c, fmt::format("installing required extension \"{}\"", name));
    ChangeExtension first = s;
    first.names = {std::string(name)};
    first.version.clear();
    RETURN_IF_ERROR(create_extension(w, c, first));
  }
  return installed_extension(w.data(), c.database, name)->oid;
}

constexpr Feature kLoExtension{Version::kFifthRelease, "the extension lo"};

Status create_extension(CatalogWriter& w, DdlContext& c, const ChangeExtension& s) {
  const std::string& name = s.names[0];
  const ExtensionInfo* info = find_extension(name);
  if (info == nullptr && name != "quorate")
    return ddl_error(sqlstate::kFeatureNotSupported,
                     fmt::format("extension \"{}\" is not available", name))
        .with_hint("The view pg_available_extensions lists the extensions that can be installed.");
  if (name == "lo" && !w.active(kLoExtension)) return kLoExtension.refusal();
  if (info == nullptr || info->always_installed() ||
      installed_extension(w.data(), c.database, name)) {
    const std::string message = fmt::format("extension \"{}\" already exists", name);
    if (!s.may_skip) return ddl_error(sqlstate::kDuplicateObject, message);
    notice(&c, message + ", skipping", sqlstate::kDuplicateObject);
    return {};
  }
  if (!s.version.empty() && s.version != info->version)
    return invalid_argument(
        fmt::format(R"(extension "{}" has no installation script nor update path for version "{}")",
                    name, s.version));
  ExtensionDescriptor d;
  if (!info->required.empty()) {
    ASSIGN_OR_RETURN(d.depends_on.emplace_back(), required_extension(w, c, s, info->required));
  }
  ASSIGN_OR_RETURN(d.parent, extension_home(w.data(), c, s, *info));
  RETURN_IF_ERROR(check_default_privileges(w.data(), c, *info, d.parent));
  d.name = name;
  d.ownership.owner = c.role;
  d.comment = info->comment;
  ASSIGN_OR_RETURN(d.oid, w.allocate_oid());
  return w.put(d);
}

}  // namespace

std::vector<ObjectPtr> extensions_in(const CatalogSnapshot& catalog, Oid schema) {
  std::vector<ObjectPtr> out;
  for (const ObjectPtr& object : catalog.objects_of_kind(ObjectKind::kExtension))
    if (object->parent == schema) out.push_back(object);
  return out;
}

Status change_extension(CatalogWriter& w, DdlContext& c, const ChangeExtension& s) {
  if (s.kind == ChangeExtension::Kind::kCreate) return create_extension(w, c, s);
  std::vector<Oid> going;
  for (const std::string& name : s.names) {
    const ExtensionInfo* info = find_extension(name);
    const bool built_in = info != nullptr && info->always_installed();
    if (s.kind == ChangeExtension::Kind::kUpdate &&
        (built_in || installed_extension(w.data(), c.database, name)))
      return update_extension(c, *info, s.version);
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
      return alter_extension(w, c, s, *found);
    }
  }
  return going.empty() ? Status() : drop_with_dependents(w, c, going, s.cascade);
}

}  // namespace quorate::sql
