#include "sql/context/staleness.h"

#include "sql/context/context.h"

namespace quorate::sql {
namespace {

// The node's newest catalog holds at the moment, so no acknowledged schema change is missed.
std::optional<Timestamp> stale_moment(SessionContext& session, const CatalogManager::Known& known) {
  if (session.versions.own_database_in(*known.data) == nullptr) return std::nullopt;
  txn::Client& client = session.node.client;
  const Timestamp oldest =
      std::max(client.now().add_micros(-1000 * session.settings.typed().max_staleness_ms),
               session.node.past_catalogs.unchanged_since(*known.data));
  if (known.until < oldest) return std::nullopt;
  return std::min(client.closed_time(oldest).value_or(known.until), known.until);
}

bool may_begin_stale(const SessionContext& session) {
  const TransactionState& t = session.transaction;
  if (t.txn != nullptr || t.writer != nullptr || t.modes.as_of || t.locked_by_name ||
      session.in_routine())
    return false;
  const std::string& temporary = session.state.temporary_schema;
  // Any later statement of a block may use a temporary table, and even write it.
  if (t.block == Block::kExplicit)
    return t.modes.read_only.value_or(session.settings.typed().default_read_only) &&
           temporary.empty();
  // See CatalogVersions::check_temporary_schema().
  return t.block == Block::kNone &&
         (!session.state.temporary_schema_published ||
          session.node.catalog.newest()->schema(session.state.database, temporary) != nullptr);
}

// A block goes by the privileges of each statement's time. A single statement shares its plan with
// those that read the present.
void use_known_catalog(SessionContext& session, const CatalogManager::Known& known) {
  TransactionState& t = session.transaction;
  t.in_past = t.in_block();
  t.visible = t.catalog = t.in_past ? session.node.past_catalogs.copy_of(*known.data) : known.data;
}

bool suits_stale(const CachedStatement& statement, bool in_block) {
  // These confirm the query inside.
  if (statement.tag == "EXPLAIN" || statement.tag == "EXECUTE") return true;
  if (!in_block) return statement.only_reads_tables;
  return statement.plan != nullptr || statement.tag == "DECLARE CURSOR" ||
         statement.tag == "COPY" || statement.tag == "SAVEPOINT";
}

// At READ COMMITTED the bound holds for each statement. False: the catalog is another.
bool renew_stale(SessionContext& session) {
  TransactionState& t = session.transaction;
  const CatalogManager::Known known = session.node.catalog.known();
  const CatalogPtr before = t.catalog;
  t.modes.as_of->forward(stale_moment(session, known).value_or(session.node.client.now()));
  session.versions.drop_catalog();
  if (*t.modes.as_of > known.until) return false;
  use_known_catalog(session, known);
  return t.catalog == before;
}

// Its statements so far, such as SELECT set_config(), have seen nothing of its snapshot.
bool can_leave_stale(const SessionContext& session) {
  const TransactionState& t = session.transaction;
  return t.txn->stats().requests == 0 && t.savepoints.empty() && t.participants.empty() &&
         std::ranges::none_of(session.portals.open,
                              [](const auto& entry) { return entry.second->started; });
}

}  // namespace

void propose_stale(SessionContext& session) {
  withdraw_stale(session);
  if (session.settings.typed().max_staleness_ms == 0 || !may_begin_stale(session)) return;
  const CatalogManager::Known known = session.node.catalog.known();
  TransactionModes& modes = session.transaction.modes;
  modes.as_of = stale_moment(session, known);
  if (!modes.as_of) return;
  modes.stale = true;
  session.versions.drop_catalog();
  use_known_catalog(session, known);
}

void withdraw_stale(SessionContext& session) {
  TransactionState& t = session.transaction;
  if (!t.modes.stale || t.txn != nullptr) return;
  t.modes.stale = false;
  t.modes.as_of.reset();
  session.versions.drop_catalog();
}

bool confirm_stale(SessionContext& session, const CachedStatement* statement) {
  TransactionState& t = session.transaction;
  if (!t.modes.stale || session.in_routine() || t.block == Block::kFailed) return true;
  // The statement may work in the present, as one does whose policy reads a table.
  if (statement == nullptr && t.txn != nullptr && can_leave_stale(session)) t.txn.reset();
  const bool suits = statement != nullptr && suits_stale(*statement, t.in_block());
  const bool needs_no_catalog = statement != nullptr && statement->utility != nullptr;
  if (t.txn == nullptr) {
    if (!suits) withdraw_stale(session);
    return suits || needs_no_catalog;
  }
  const bool reads = statement == nullptr || (suits && !needs_no_catalog);
  return !reads || t.txn->isolation() != txn::Isolation::kReadCommitted || renew_stale(session);
}

runtime::Task<Result<StatementRef>> make_confirmed(SessionContext* session, ParsedStatement parsed,
                                                   std::vector<Type> params) {
  Result<StatementRef> made = co_await session->preparer.make_statement(parsed, params, false);
  if (confirm_stale(*session, made.ok() ? made->get() : nullptr)) co_return made;
  co_return co_await session->preparer.make_statement(parsed, params, false);
}

range::ReadFrom past_read_from(const SessionContext& session) {
  return session.settings.typed().max_staleness_ms > 0 ? range::ReadFrom::kFollowedReplica
                                                       : range::ReadFrom::kClosedReplica;
}

}  // namespace quorate::sql
