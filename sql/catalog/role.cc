#include "sql/catalog/role.h"

#include <algorithm>
#include <set>

namespace quorate::sql {
namespace {

constexpr Oid kReadAllSettingsRole = 3374, kStatScanTablesRole = 3377;
constexpr std::pair<Oid, std::string_view> kBuiltInRoles[] = {
    {kPostgresRole, "postgres"},
    {kDatabaseOwnerRole, "pg_database_owner"},
    {kReadAllDataRole, "pg_read_all_data"},
    {kWriteAllDataRole, "pg_write_all_data"},
    {kMonitorRole, "pg_monitor"},
    {kReadAllSettingsRole, "pg_read_all_settings"},
    {kReadAllStatsRole, "pg_read_all_stats"},
    {kStatScanTablesRole, "pg_stat_scan_tables"},
    {4569, "pg_read_server_files"},
    {4570, "pg_write_server_files"},
    {4571, "pg_execute_server_program"},
    {kSignalBackendRole, "pg_signal_backend"},
    {kCheckpointRole, "pg_checkpoint"}};

RolePtr built_in_role(Oid oid, std::string_view name) {
  auto r = std::make_shared<RoleDescriptor>();
  r->oid = oid;
  r->name = name;
  r->superuser = r->create_role = r->create_database = r->login = r->replication = r->bypass_rls =
      oid == kPostgresRole;
  if (oid == kMonitorRole)
    for (Oid part : {kReadAllSettingsRole, kReadAllStatsRole, kStatScanTablesRole})
      r->member_of.push_back({part, kPostgresRole, false});
  return r;
}

}  // namespace

bool DefaultAcl::applies(const CatalogSnapshot& catalog) const {
  return schema != 0 ? catalog.schema(schema) != nullptr
                     : database_by_oid(catalog, database) != nullptr;
}

const DatabaseDescriptor* database_by_oid(const CatalogSnapshot& catalog, Oid database) {
  return catalog.database(database);
}

RolePtr find_role(const CatalogSnapshot& catalog, Oid role) {
  if (RolePtr stored = object_as<RoleDescriptor>(catalog.object(role))) return stored;
  for (const auto& [oid, name] : kBuiltInRoles)
    if (oid == role) return built_in_role(oid, name);
  return nullptr;
}

RolePtr find_role(const CatalogSnapshot& catalog, std::string_view name) {
  const std::vector<ObjectPtr> stored = catalog.objects(RoleDescriptor::kKind, 0, name);
  if (!stored.empty()) return object_as<RoleDescriptor>(stored[0]);
  for (const auto& [oid, own] : kBuiltInRoles)
    if (own == name && catalog.object(oid) == nullptr) return built_in_role(oid, name);
  return nullptr;
}

Result<Oid> role_named(const CatalogSnapshot& catalog, std::string_view name) {
  if (const RolePtr role = find_role(catalog, name)) return role->oid;
  return not_found(std::string("role \"").append(name) + "\" does not exist");
}

std::vector<RolePtr> all_roles(const CatalogSnapshot& catalog) {
  std::vector<RolePtr> out;
  for (const auto& [oid, name] : kBuiltInRoles)
    if (catalog.object(oid) == nullptr) out.push_back(built_in_role(oid, name));
  for (const ObjectPtr& object : catalog.objects_of_kind(ObjectKind::kRole))
    out.push_back(object_as<RoleDescriptor>(object));
  return out;
}

std::string role_name(const CatalogSnapshot& catalog, Oid role) {
  const RolePtr found = find_role(catalog, role);
  return found ? found->name : std::to_string(role);
}

std::vector<Oid> roles_of(const CatalogSnapshot& catalog, Oid database, Oid role, bool inherited) {
  const DatabaseDescriptor* d = database_by_oid(catalog, database);
  std::vector<Oid> out{role};
  std::set<Oid> seen{role};
  for (size_t i = 0; i < out.size(); ++i) {
    const RolePtr r = find_role(catalog, out[i]);
    if (!r || (inherited && !r->inherit)) continue;
    for (const RoleMembership& m : r->member_of)
      if (seen.insert(m.role).second) out.push_back(m.role);
    if (d != nullptr && d->ownership.owner == r->oid && seen.insert(kDatabaseOwnerRole).second)
      out.push_back(kDatabaseOwnerRole);
  }
  return out;
}

bool is_role_member(const CatalogSnapshot& catalog, Oid database, Oid member, Oid role) {
  const RolePtr r = find_role(catalog, member);
  return r &&
         (r->superuser || std::ranges::count(roles_of(catalog, database, member, false), role) > 0);
}

bool is_role_admin(const CatalogSnapshot& catalog, Oid member, Oid role) {
  for (Oid one : roles_of(catalog, 0, member, false)) {
    const RolePtr r = find_role(catalog, one);
    if (!r) continue;
    if (one == member && r->superuser) return true;
    for (const RoleMembership& m : r->member_of)
      if (m.role == role && m.admin) return true;
  }
  return false;
}

bool is_superuser_setting(std::string_view name) {
  if (name == "log_parameter_max_length_on_error" || name == "wal_sender_timeout" ||
      name == "wal_skip_threshold" || name == "quorate.max_staleness")
    return false;
  for (std::string_view prefix : {"log_",
                                  "track_",
                                  "wal_",
                                  "allow_",
                                  "quorate.max_",
                                  "commit_delay",
                                  "compute_query_id",
                                  "deadlock_timeout",
                                  "debug_discard_caches",
                                  "lc_messages",
                                  "lo_compat_privileges",
                                  "max_stack_depth",
                                  "session_preload_libraries",
                                  "session_replication_role",
                                  "temp_file_limit",
                                  "backtrace_functions",
                                  "composite_type_mismatch",
                                  "dynamic_library_path",
                                  "ignore_checksum_failure",
                                  "jit_debugging_support",
                                  "jit_dump_bitcode",
                                  "jit_profiling_support",
                                  "output_plugin_libraries",
                                  "update_process_title",
                                  "zero_damaged_pages",
                                  "quorate.slow_statement_time"})
    if (name.starts_with(prefix) && name.find('.', prefix.size()) == name.npos) return true;
  return false;
}

}  // namespace quorate::sql
