#include "sql/services/services.h"

#include <bit>

#include "sql/context/feeds.h"
#include "sql/context/staleness.h"
#include "sql/jobs/job_table.h"
#include "sql/services/advisory/session_part.h"
#include "sql/services/configuration.h"
#include "sql/services/functions.h"
#include "sql/services/large_objects/access.h"
#include "sql/services/large_objects/functions.h"
#include "sql/services/notify/session_part.h"
#include "sql/services/other_sessions.h"
#include "sql/settings/cluster_settings.h"
#include "sql/system/catalog_functions.h"
#include "sql/system/collations.h"
#include "sql/system/io_functions.h"
#include "sql/system/publications.h"
#include "sql/system/statistics_objects.h"
#include "sql/system/text_search.h"
#include "values/search/functions.h"

namespace quorate::sql {

using runtime::Task;

namespace {

const FunctionRegistration kMonitoringFunctions{configuration_functions(), usage_functions(),
                                                view_functions(), system::precision_functions()};
const FunctionRegistration kServiceFunctions{
    sequence_functions(),      transaction_functions(), advisory::functions(), notify::functions(),
    other_session_functions(), consensus_functions(),   demo_functions(),      server_functions(),
    size_functions(),          slot_functions()};
const FunctionRegistration kReplicationOriginFunctions{origin_functions()};
const FunctionRegistration kCatalogFunctions{
    system::comment_functions(),   system::definition_functions(),
    system::extension_functions(), system::index_functions(),
    system::lookup_functions(),    system::partition_functions(),
    system::privilege_functions(), system::publication_functions(),
    system::routine_functions(),   system::statistics_object_functions(),
    system::updatable_functions(), system::visibility_functions()};
const FunctionRegistration kLargeObjectFamily{large_objects::functions()};
const FunctionRegistration kTypeFunctions{system::callable_io_functions()};
const FunctionRegistration kFunctionsOnCollations{system::collation_functions()};
const FunctionRegistration kTextSearchFunctions{
    search::vector_functions(), search::query_functions(), search::document_functions(),
    system::search_functions()};

}  // namespace

SessionServices::SessionServices(NodeServices& node, SessionContext& session, SessionHandle* self,
                                 State state)
    : state_(std::move(state)), node(node), session(session) {
  session.eval.session = this;
  session.lists = this;
  channels.on_lost = [this, self] {
    this->node.client.env().log.info("session {}: too far behind its notifications", backend_pid());
    self->terminate();
  };
  locks.on_lost = [this, self] {
    this->node.client.env().log.info("session {}: {}", backend_pid(),
                                     advisory::locks_lost().message());
    self->cancel(advisory::locks_lost());
    self->terminate();
  };
}

void SessionServices::notice(const Status& notice) {
  constexpr size_t kNoticesMax = 16;
  std::vector<std::string>& told = session.statement.notices_told;
  if (session.client == nullptr || told.size() >= kNoticesMax ||
      std::ranges::count(told, notice.message()) > 0)
    return;
  told.push_back(notice.message());
  session.notice(session.client, "NOTICE", notice);
}

bool SessionServices::can_move() const {
  return locks.fence() == nullptr && channels.channels().empty() && channels.usage() == 0;
}

Task<Status> SessionServices::discard() {
  CO_RETURN_IF_ERROR(notify::in_transaction(*this).unlisten(""));
  if (channels.pending()) session.block.begin_implicit();
  locks.unlock_all();
  co_await locks.await_releases(session.cancel);
  sequences.discard();
  co_return Status();
}

void SessionServices::set_seed(double seed) {
  session.state.seeded.emplace(std::bit_cast<uint64_t>(seed));
}

double SessionServices::random_double() {
  return session.state.seeded ? session.state.seeded->uniform()
                              : node.client.env().random->uniform();
}

// A session outlives its role. No text may stand in for the name then: it would be stored in rows.
static std::string name_of_own_role(const SessionContext& session, Oid role) {
  const RolePtr found = find_role(*session.present(), role);
  if (found == nullptr) throw Refusal(not_found("invalid role OID: " + std::to_string(role)));
  return found->name;
}

std::string SessionServices::current_user() {
  return name_of_own_role(session, session.roles.current());
}

std::string SessionServices::session_user() {
  return name_of_own_role(session, session.roles.session());
}

Result<std::string> SessionServices::setting(std::string_view name) {
  Result<Settings::Shown> shown = show_setting(session.settings, node.client, name);
  if (!shown.ok()) return shown.status();
  return shown->value;
}

Result<std::string> SessionServices::set_setting(std::string_view name, std::string_view value,
                                                 bool local) {
  RETURN_IF_ERROR(session.require_own_session());
  const std::string text(value);
  RETURN_IF_ERROR(change_setting(name, {&text, 1}, local));
  return setting(name);
}

std::vector<SettingRow> SessionServices::settings() const { return list_settings(session); }

std::vector<SystemSettingRow> SessionServices::system_settings() const {
  return list_system_settings(session);
}

std::vector<HbaRow> SessionServices::hba_rules() const {
  if (!node.auth.rules)
    return {{.type = "host",
             .address = "all",
             .netmask = "",
             .method = "trust",
             .databases = {"all"},
             .users = {"all"},
             .options = {}}};
  std::vector<HbaRow> out;
  if (const auto rules = node.auth.rules ? node.auth.rules() : nullptr)
    for (const HbaRule& rule : *rules) out.push_back(rule.row);
  return out;
}

Result<CatalogReader> SessionServices::catalog_reader() const {
  if (session.transaction.visible == nullptr)
    return internal_error("catalog lookup outside a transaction");
  return session.reader();
}

Task<Result<Datum>> SessionServices::last_value(SequencePtr sequence) {
  if (!session.require(sequence->oid, privilege::kSelect | privilege::kUsage).ok())
    co_return Datum::null();
  const Result<SequenceState> state = co_await sequences.sequence_state(sequence);
  // It may have been dropped since the statement's version of the catalog.
  if (!state.ok() && state.status().code() != StatusCode::kNotFound) co_return state.status();
  co_return state.ok() && state->is_called ? Datum::of_int(state->last_value) : Datum::null();
}

Task<Result<std::vector<AdvisoryLockRow>>> SessionServices::advisory_locks() {
  return advisory::list_locks(this);
}

Task<Result<std::vector<ReplicationSlot>>> SessionServices::replication_slots() const {
  Feeds* feeds = node.server->feeds();
  if (feeds == nullptr) co_return std::vector<ReplicationSlot>();
  co_return co_await feeds->slots(session.cancel);
}

Task<ActivityPtr> SessionServices::activity(ActivityRequest request) {
  return gather_activity(this, request);
}

Task<Result<ActivityPtr>> SessionServices::whole_activity(ActivityRequest request) {
  return gather_whole_activity(this, request);
}

runtime::Task<Result<std::vector<StoredJob>>> SessionServices::stored_jobs() const {
  return recent_jobs(&node.client, session.cancel);
}

std::shared_ptr<txn::Transaction> SessionServices::state_reader() const {
  if (session.transaction.writer == nullptr && !session.transaction.changes_origins)
    return begin_reading_jobs(&node.client, session.cancel);
  return {session.transaction.txn.get(), [](txn::Transaction*) {}};
}

Task<Result<std::vector<std::pair<Oid, std::string>>>> SessionServices::large_object_comments() {
  return large_objects::read_comments(&session, std::nullopt);
}

}  // namespace quorate::sql
