// What the roles of a session may do.
#include "sql/catalog/database_catalog.h"
#include "sql/session/session_impl.h"

namespace quorate::sql {

// --- SessionWorld ---

CatalogPtr SessionWorld::present() const {
  return catalog != nullptr && !in_past ? catalog : node_.catalog.last_known();
}

bool SessionWorld::may_read(const TableDescriptor& table, ColumnId column) const {
  if (!in_past) return (rights().held(table, column) & privilege::kSelect) != 0;
  const TablePtr now = present()->table(table.oid);
  const ColumnDescriptor* c = now ? now->column(column) : nullptr;
  if (c == nullptr || c->dropped) return rights().superuser();
  return (rights().held(*now, column) & privilege::kSelect) != 0;
}

Status SessionWorld::require(Oid object, uint32_t privileges) const {
  if (roles.current() == kPostgresRole) return {};
  return rights().require(DatabaseCatalog(*present(), database), object, privileges);
}

std::vector<HbaRow> SessionWorld::hba_rules() const {
  std::vector<HbaRow> out;
  if (const auto rules = node_.auth.rules ? node_.auth.rules() : nullptr)
    for (const HbaRule& rule : *rules) out.push_back(rule.row);
  return out;
}

Status SessionWorld::may_signal(Oid role, bool terminates) const {
  const Rights own = rights();
  if (!own.superuser() && Rights(*present(), database, role).superuser())
    return denied(terminates ? "must be a superuser to terminate superuser process"
                             : "must be a superuser to cancel superuser query");
  if (own.acts_as(role) || own.acts_as(kSignalBackendRole)) return {};
  return denied(
      fmt::format("must be a member of the role whose {} or member of pg_signal_backend",
                  terminates ? "process is being terminated" : "query is being canceled"));
}

// --- SessionImpl ---

Status SessionImpl::admit() {
  const RolePtr role = find_role(*catalog_, about_.role);
  if (!role)
    return invalid_argument("role \"" + about_.user + "\" does not exist",
                            sqlstate::kInvalidAuthorizationSpecification);
  const DatabaseDescriptor& database = *catalog_->database(world_.database_name);
  if (!database.allow_connections)
    return failed_precondition("database \"" + database.name +
                               "\" is not currently accepting connections");
  if (!Rights(*catalog_, database.oid, role->oid)
           .require(*catalog_, database.oid, privilege::kConnect)
           .ok())
    return denied("permission denied for database \"" + database.name + "\"")
        .with_detail("User does not have CONNECT privilege.");
  if (!role->superuser && (role->connection_limit >= 0 || database.connection_limit >= 0)) {
    const int32_t of_role =
        node_.directory.count([&](const auto& s) { return s.role == role->oid; });
    const int32_t of_database =
        node_.directory.count([&](const auto& s) { return s.database == database.name; });
    if (role->connection_limit >= 0 && of_role > role->connection_limit)
      return resource_exhausted("too many connections for role \"" + role->name + "\"",
                                sqlstate::kTooManyConnections);
    if (database.connection_limit >= 0 && of_database > database.connection_limit)
      return resource_exhausted("too many connections for database \"" + database.name + "\"",
                                sqlstate::kTooManyConnections);
  }
  world_.roles.log_in(*role, database);
  return {};
}

void SessionImpl::audit(std::string_view event, std::string_view text, const Status& outcome) {
  if (!node_.auth.audit) return;
  const SqlState state = outcome.sqlstate();
  node_.client.env().log.info(
      "audit: {} session={} user={} database={} from={} sqlstate={}{}", event, world_.pid,
      logged_text(about_.user), logged_text(about_.database), about_.client_addr, state.view(),
      text.empty() ? ""
                   : fmt::format(" role={} statement={}", logged_text(world_.current_user()),
                                 logged_text(without_password(std::string(text)))));
}

Result<std::pair<std::string, std::string>> SessionImpl::check_stored_setting(
    const std::string& name, const std::vector<std::string>& values) {
  Settings trial = settings_;
  trial.guard = nullptr;
  if (!values.empty())
    RETURN_IF_ERROR(trial.set(name, values, false));
  else if (!trial.find(name))
    RETURN_IF_ERROR(trial.set(name, "", false));
  ASSIGN_OR_RETURN(const Settings::Shown shown, trial.show(name));
  if (shown.name == "session_authorization") return unimplemented("a stored session authorization");
  // PostgreSQL keeps a value as it was written.
  const bool as_given = values.size() == 1 && shown.name != "search_path";
  return std::pair(std::string(shown.name), as_given ? values[0] : shown.value);
}

}  // namespace quorate::sql
