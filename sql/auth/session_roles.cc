#include "sql/auth/session_roles.h"

#include <fmt/format.h>

#include "base/archive.h"
#include "sql/catalog/role.h"
#include "sql/catalog/tablespace.h"

namespace quorate::sql {

namespace {

// What the name in a value of "role" or "session_authorization" meant when it was set.
struct RoleMeaning {
  Oid oid = 0;
  bool superuser = false;
  template <class A>
  void serialize(A& a) {
    a(oid, superuser);
  }
};

std::string role_setting_value(const RoleDescriptor& role) {
  return with_meaning(role.name, encode(RoleMeaning{role.oid, role.superuser}));
}

// `otherwise` if the setting names no role.
RoleMeaning role_in_setting(const Settings& settings, std::string_view name,
                            RoleMeaning otherwise) {
  RoleMeaning found;
  return decode(settings.meaning(name), found).ok() ? found : otherwise;
}

}  // namespace

void SessionRoles::log_in(const RoleDescriptor& role, const DatabaseDescriptor& database) {
  state_.login = role.oid;
  settings_.force("session_authorization", role_setting_value(role));
  settings_.force("lc_collate", database.collate());
  settings_.force("lc_ctype", database.ctype());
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

static Status check_default_tablespace(const CatalogSnapshot& catalog, const std::string& name) {
  if (name.empty() || tablespace_named(catalog, name).ok()) return {};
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
  *value = role_setting_value(*role);
  return {};
}

void SessionRoles::roles_changed() {
  const RoleMeaning session = role_in_setting(settings_, "session_authorization", {});
  const RoleMeaning outer = role_in_setting(settings_, "role", session);
  state_.session = session.oid;
  state_.outer = outer.oid;
  settings_.force("is_superuser", outer.superuser ? "on" : "off");
}

}  // namespace quorate::sql
