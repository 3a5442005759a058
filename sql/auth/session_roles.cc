#include "sql/auth/session_roles.h"

#include <fmt/format.h>
#include <strings.h>

#include "sql/catalog/role.h"
#include "sql/catalog/tablespace.h"

namespace quorate::sql {

void SessionRoles::log_in(const RoleDescriptor& role, const DatabaseDescriptor& database) {
  state_.login = role.oid;
  state_.session_names[role.name] = {role.oid, role.superuser};
  settings_.force("session_authorization", role.name);
  roles_changed();

  // One that has become invalid must not lock the role out.
  const auto apply = [this](const StoredSettings& stored, SettingSource source) {
    for (const auto& [name, value] : stored)
      if (settings_.set(name, value, false, SettingInput::kCatalog).ok())
        settings_.make_default(name, source);
  };
  applying_stored_ = true;
  apply(database.settings, SettingSource::kDatabase);
  for (Oid where : {Oid{0}, database.oid})
    if (const auto at = role.settings.find(where); at != role.settings.end())
      apply(at->second, where == 0 ? SettingSource::kRole : SettingSource::kRoleInDatabase);
  applying_stored_ = false;
}

Rights SessionRoles::rights() const {
  if (current() == kPostgresRole) return Rights();
  return Rights(*catalog_.present(), catalog_.database_oid(), current());
}

// Release 0.2 took pg_default in any case.
static Status check_default_tablespace(const CatalogSnapshot& catalog, const std::string& name) {
  if (name.empty() || strcasecmp(name.c_str(), "pg_default") == 0 ||
      tablespace_named(catalog, name).ok())
    return {};
  return invalid_argument(
             fmt::format("invalid value for parameter \"default_tablespace\": \"{}\"", name))
      .with_detail(fmt::format("Tablespace \"{}\" does not exist.", name));
}

Status SessionRoles::check_setting(std::string_view setting, std::string* value) {
  if (setting == "default_tablespace" && value != nullptr)
    return check_default_tablespace(*catalog_.present(), *value);
  if (setting == "default_text_search_config" && value != nullptr &&
      !catalog_.qualify_configuration(value) && !applying_stored_)
    return invalid_argument(
        fmt::format(R"(invalid value for parameter "{}": "{}")", setting, *value));
  const bool of_role = setting == "role";
  if (!of_role && setting != "session_authorization") {
    if (applying_stored_ || !is_superuser_setting(setting) || rights().superuser()) return {};
    return denied(fmt::format("permission denied to set parameter \"{}\"", setting));
  }
  if (definer_ != 0)
    return denied(fmt::format("cannot set parameter \"{}\" within security-{}", setting,
                              restricted() ? "restricted operation" : "definer function"));
  if (value == nullptr || (of_role && *value == "none")) return {};
  const CatalogPtr catalog = catalog_.present();
  const RolePtr role = find_role(*catalog, *value);
  if (!role) return invalid_argument("role \"" + *value + "\" does not exist");
  if (of_role && !is_role_member(*catalog, catalog_.database_oid(), state_.session, role->oid))
    return denied("permission denied to set role \"" + *value + "\"");
  if (!of_role && role->oid != state_.login && !Rights(*catalog, 0, state_.login).superuser())
    return denied("permission denied to set session authorization \"" + *value + "\"");
  (of_role ? state_.role_names : state_.session_names)[*value] = {role->oid, role->superuser};
  return {};
}

void SessionRoles::roles_changed() {
  const RoleState::Named session = state_.session_names[*settings_.find("session_authorization")];
  const std::string role = *settings_.find("role");
  const RoleState::Named outer = role == "none" ? session : state_.role_names[role];
  state_.session = session.oid;
  state_.outer = outer.oid;
  settings_.force("is_superuser", outer.superuser ? "on" : "off");
}

}  // namespace quorate::sql
