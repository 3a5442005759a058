#include "sql/context/context.h"

#include <algorithm>

#include "runtime/fault_points.h"
#include "sql/catalog/database_catalog.h"
#include "sql/catalog/temporary_schema.h"
#include "sql/context/change_recorder.h"
#include "sql/parse/logged_statement.h"
#include "sql/system/text_search.h"
#include "values/types/time/date_time.h"

namespace quorate::sql {

namespace {

CatalogFacts catalog_facts(const NodeContext& node, Oid role) {
  return {role, static_cast<int64_t>(node.started_micros) - kEpochMicros};
}

}  // namespace

SessionContext::SessionContext(NodeContext& node, SessionState state)
    : node(node), state(std::move(state)) {
  eval.io.catalog = this;
  eval.io.tid_aliases = &this->state.tid_aliases;
  eval.io.types = &types;
  changes = make_change_sink(*this);
}

void SessionContext::close() {
  // Executions look at the transaction, which rolls back by itself.
  portals.open.clear();
  renew(transaction, &node.catalog.table_locks());
  renew(statement);
}

// --- settings ---

void SessionContext::follow_settings() {
  const int64_t transaction_micros = eval.io.transaction_micros;
  eval.io = settings.typed().io;
  eval.io.memory_limit = value_limit(node.space.memory, settings.typed().statement_memory);
  eval.io.catalog = this;
  eval.io.tid_aliases = &this->state.tid_aliases;
  eval.io.types = &types;
  eval.io.transaction_micros = transaction_micros;
}

void SessionContext::take_server_defaults() {
  if (transaction.block != Block::kNone || transaction.txn != nullptr || settings.mark() != 0)
    return;
  state.reloaded_at = node.defaults->apply_to(&settings);
  block.show_modes();
}

void SessionContext::undo_settings(size_t mark) {
  settings.rollback_to(mark);
  follow_settings();
}

namespace {

// A missing privilege is reported before an invalid value.
Result<Settings::Shown> check_value_to_store(Settings& settings, const std::string& name,
                                             const std::vector<std::string>& values,
                                             bool superuser) {
  Result<Settings::Shown> checked = settings.check_for_catalog(name, values);
  if (!checked.ok() && checked.status().sqlstate() != sqlstate::kInvalidParameterValue)
    return checked;
  const Result<Settings::Shown> known = settings.show(name);
  if (known.ok() && is_superuser_setting(known->name) && !superuser)
    return denied(fmt::format("permission denied to set parameter \"{}\"", known->name));
  return checked;
}

}  // namespace

Result<std::pair<std::string, std::string>> SessionContext::setting_value(
    const std::string& name, const std::vector<std::string>& values) {
  ASSIGN_OR_RETURN(const Settings::Shown shown,
                   values.empty()
                       ? settings.show(name)
                       : check_value_to_store(settings, name, values, rights().superuser()));
  return std::pair(std::string(shown.name), shown.value);
}

Result<std::pair<std::string, std::string>> SessionContext::check_stored_setting(
    const std::string& name, const std::vector<std::string>& values) {
  ASSIGN_OR_RETURN(const Settings::Shown shown,
                   check_value_to_store(settings, name, values, rights().superuser()));
  if (shown.name == "session_authorization") return unimplemented("a stored session authorization");
  return std::pair(std::string(shown.name), shown.value);
}

// --- names ---

std::string SessionContext::database_name() const {
  const CatalogPtr catalog = transaction.visible != nullptr ? transaction.visible : present();
  const DatabaseDescriptor* d = versions.own_database_in(static_cast<const CatalogData&>(*catalog));
  return d != nullptr ? d->name : state.about.database;
}

std::vector<std::string> SessionContext::search_path() const {
  std::vector<std::string> path = settings.typed().search_path;
  for (std::string& s : path)
    if (s == "$user") s = role_name(*present(), roles.current());
  std::erase_if(path, [this](const std::string& s) {
    const SchemaDescriptor* d = (transaction.visible != nullptr ? transaction.visible : present())
                                    ->schema(state.database, s);
    return d != nullptr && !require(d->oid, privilege::kUsage).ok();
  });
  std::erase_if(path, [](const std::string& s) { return is_temporary_schema(s); });
  if (!state.temporary_schema.empty()) {
    const auto named = std::find(path.begin(), path.end(), kTemporaryAlias);
    path.insert(named != path.end() ? named : path.begin(), state.temporary_schema);
  }
  return path;
}

std::vector<std::string> SessionContext::current_schemas(bool implicit) const {
  std::vector<std::string> out;
  std::vector<std::string> path = search_path();
  bool named = std::find(path.begin(), path.end(), "pg_catalog") != path.end();
  if (!state.temporary_schema.empty() &&
      std::find(path.begin(), path.end(), kTemporaryAlias) == path.end()) {
    if (implicit) out.push_back(state.temporary_schema);
    path.erase(path.begin());
  }
  if (implicit && !named) out.push_back("pg_catalog");
  for (const std::string& s : path) {
    bool known = is_system_schema(s) || (transaction.visible != nullptr &&
                                         transaction.visible->schema(state.database, s) != nullptr);
    if (known && std::find(out.begin(), out.end(), s) == out.end()) out.push_back(s);
  }
  return out;
}

CatalogReader SessionContext::reader() const {
  CatalogFacts facts = catalog_facts(node, roles.current());
  if (transaction.in_past) facts.present = present();
  if (transaction.shows_snapshot_catalog())
    facts.snapshot = transaction.snapshot_catalog.last_read();
  return CatalogReader(transaction.visible, state.database, search_path(), std::move(facts));
}

Result<Oid> SessionContext::resolve(Oid type, std::string_view name) const {
  if (transaction.visible != nullptr) return reader().resolve(type, name);
  // Bind reads its parameters before the statement has taken a catalog.
  return CatalogReader(present(), state.database, search_path(),
                       catalog_facts(node, roles.current()))
      .resolve(type, name);
}

bool SessionContext::qualify_configuration(std::string* name) const {
  const CatalogReader reader(present(), state.database, search_path());
  const Result<Oid> found = reader.resolve(oid::kRegconfig, *name);
  const SearchNames names = system::search_names(reader.view());
  if (found.ok()) *name = names.qualified(*names.by_oid(oid::kRegconfig, *found));
  return found.ok();
}

std::string SessionContext::name_of(Oid type, Oid object) const {
  return transaction.visible == nullptr ? std::string() : reader().name_of(type, object);
}

StatisticsPtr SessionContext::table_statistics(const TableDescriptor& table) const {
  for (auto own = transaction.analyzed.rbegin(); own != transaction.analyzed.rend(); ++own)
    if ((*own)->storage == table.storage) return *own;
  return node.table_statistics->find(table.storage);
}

DdlContext SessionContext::ddl_context() {
  DdlContext c;
  c.manager = &node.catalog;
  c.database = state.database;
  c.database_name = state.about.database;
  c.search_path = search_path();
  c.system_tables = node.system_tables;
  c.default_tablespace = *settings.find("default_tablespace");
  c.wants_md5_passwords = settings.find("password_encryption") == "md5";
  c.user = state.about.user;
  c.pid = state.about.pid;
  c.role = roles.current();
  c.session_role = roles.session();
  c.check_setting = [this](const auto& name, const auto& values) {
    return check_stored_setting(name, values);
  };
  c.io = &eval.io;
  c.eval = &eval;
  c.use_catalog = [this](CatalogPtr used) { transaction.visible = std::move(used); };
  c.lock_tables = [this](TableUses wanted) { return tables.lock(std::move(wanted)); };
  c.usage = &usage;
  c.wait_for_holders = [this](TableUses of) { return tables.wait_for_holders(std::move(of)); };
  c.lock_timeout_ms = static_cast<uint64_t>(settings.typed().lock_timeout_ms);
  c.cancel = cancel;
  return c;
}

// --- rights ---

CatalogPtr SessionContext::present() const {
  return transaction.visible != nullptr && !transaction.in_past ? transaction.visible
                                                                : node.catalog.last_known();
}

bool SessionContext::may_read(const TableDescriptor& table, ColumnId column) const {
  if (const Oid cause = roles.cause_of_key_action(); cause != 0) {
    const Rights reader(*present(), database_oid(), cause);
    if (!reader.reads_all_of(table, column)) return false;
  }
  if (!transaction.in_past) return rights().reads_all_of(table, column);
  const TablePtr now = present()->table(table.oid);
  const ColumnDescriptor* c = now ? now->column(column) : nullptr;
  if (c == nullptr || c->dropped) return rights().superuser();
  return rights().reads_all_of(*now, column);
}

Status SessionContext::require(Oid object, uint32_t privileges) const {
  if (roles.current() == kPostgresRole) return {};
  return rights().require(DatabaseCatalog(*present(), state.database), object, privileges);
}

// --- telling ---

void SessionContext::notice(ResultSink* sink, std::string_view severity, const Status& s) const {
  int level = settings.typed().client_min_messages;
  if (level == 2 || (level == 1 && severity != "WARNING")) return;
  sink->notice(severity, s);
}

void SessionContext::warn(ResultSink* sink, SqlState code, std::string message) const {
  notice(sink, "WARNING", Status(StatusCode::kFailedPrecondition, code, std::move(message)));
}

void SessionContext::audit(std::string_view event, std::string_view text,
                           const Status& outcome) const {
  if (!node.auth.audit) return;
  const SqlState code = outcome.sqlstate();
  node.client.env().log.info(
      "audit: {} session={} user={} database={} from={} sqlstate={}{}", event, state.about.pid,
      logged_text(state.about.user), logged_text(state.about.database), state.about.client_addr,
      code.view(),
      text.empty() ? ""
                   : fmt::format(" role={} statement={:?}", logged_text(current_user()),
                                 logged_statement(text, LoggedComments::kDropped)));
}

int64_t SessionContext::clock_micros() const { return node.client.wall_micros() - kEpochMicros; }

int64_t SessionContext::time_of(Timestamp at) const {
  return node.client.clock_offsets()->wall_micros(at) - kEpochMicros;
}

uint64_t SessionContext::random_u64() const {
  uint64_t v = 0;
  node.client.env().entropy(reinterpret_cast<char*>(&v), sizeof v);
  return v;
}

void SessionContext::perhaps_fail_check() const {
  if (runtime::fires(node.client.env().faults, runtime::FaultPoint::kFailCheck))
    UNREACHABLE("a fault point");
}

}  // namespace quorate::sql
