#include "sql/context/catalog_versions.h"

#include "base/mark.h"
#include "sql/catalog/catalog_store.h"
#include "sql/context/context.h"
#include "sql/context/past.h"
#include "sql/context/staleness.h"

namespace quorate::sql {

using runtime::Task;

static Status no_such_database(const std::string& name) {
  return not_found("database \"" + name + "\" does not exist", sqlstate::kInvalidCatalogName);
}

Status CatalogVersions::check_connect(const DatabaseDescriptor& database) const {
  if (!database.allow_connections)
    return failed_precondition("database \"" + database.name +
                               "\" is not currently accepting connections");
  const Rights rights(*t_.catalog, database.oid, s_.state.about.role);
  if (rights.require(*t_.catalog, database.oid, privilege::kConnect).ok()) return {};
  return denied("permission denied for database \"" + database.name + "\"")
      .with_detail("User does not have CONNECT privilege.");
}

Task<Status> CatalogVersions::need_catalog() {
  if (t_.writer != nullptr) {
    CO_RETURN_IF_ERROR(t_.writer->follow_node());
    s_.statement.hidden_indexes_of.clear();
    t_.catalog = t_.writer->snapshot();
  } else if (t_.catalog == nullptr && t_.modes.as_of &&
             !s_.node.client.planted.has<"past_by_present">()) {
    Result<CatalogPtr> past = co_await past_catalog();
    if (!past.ok()) co_return past.status();
    t_.catalog = *past;
    t_.in_past = true;
  } else if (t_.catalog == nullptr || is_outdated()) {
    Result<CatalogPtr> got = s_.node.catalog.snapshot();
    if (*got == nullptr) got = co_await s_.node.catalog.acquire(s_.cancel);
    if (!got.ok()) co_return got.status();
    s_.statement.hidden_indexes_of.clear();
    t_.catalog = std::move(*got);
  }
  Status found = follow_database();
  if (found.ok() && t_.in_past) found = choose_past_database();
  if (!found.ok()) {
    drop_catalog();
    co_return found;
  }
  t_.visible = t_.catalog;
  co_return check_temporary_schema();
}

bool CatalogVersions::catalog_now() {
  if (t_.writer != nullptr || t_.catalog_unleased) return false;
  if (t_.catalog != nullptr) return !is_outdated();
  if (t_.modes.as_of) return false;
  t_.catalog = s_.node.catalog.snapshot();
  const auto* data = static_cast<const CatalogData*>(t_.catalog.get());
  const DatabaseDescriptor* d = data == nullptr ? nullptr : data->database(s_.state.about.database);
  if (d == nullptr || d->oid != s_.state.own_database || d->oid != s_.state.database ||
      data->oid_floor() > s_.state.oid_floor) {
    drop_catalog();
    return false;
  }
  t_.visible = t_.catalog;
  return true;
}

void CatalogVersions::drop_catalog() {
  t_.catalog.reset();
  t_.visible.reset();
  t_.catalog_unleased = false;
  t_.in_past = false;
  s_.state.database = s_.state.own_database;
}

void CatalogVersions::leave_catalog() {
  if (t_.txn != nullptr || t_.writer != nullptr) return;
  if (t_.modes.stale) withdraw_stale(s_);
  drop_catalog();
  if (t_.block == Block::kNone && !t_.locks.empty()) t_.locks.release_since(0);
}

bool CatalogVersions::is_newest() const {
  const CatalogData& newest = *s_.node.catalog.newest();
  if (t_.writer != nullptr) return t_.catalog->version() >= newest.version();
  return t_.catalog->version() == newest.version() &&
         &t_.catalog->lease_expiry() == &newest.lease_expiry();
}

bool CatalogVersions::is_outdated() const {
  if (t_.catalog.get() == s_.node.catalog.newest()) return false;
  if (t_.modes.as_of || t_.catalog_unleased || s_.statement.catalog_fixed) return false;
  return s_.statement.hidden_indexes_of.empty() || !is_newest();
}

// --- what keeps a transaction's tables as they are ---

Task<Result<bool>> CatalogVersions::use_tables(TableUses used) {
  if (t_.modes.as_of || used.empty()) co_return false;
  normalize(&used);
  co_return co_await s_.tables.use(std::make_shared<const TableUses>(std::move(used)));
}

bool CatalogVersions::catalog_fits() const {
  if (t_.catalog == nullptr || t_.modes.as_of || t_.catalog_unleased) return true;
  const Timestamp snapshot = t_.txn->read_timestamp();
  if (t_.statements == 0 && t_.catalog->published_at() > snapshot) return false;
  const bool new_snapshots = t_.txn->isolation() == txn::Isolation::kReadCommitted;
  return s_.tables.check_lease(new_snapshots ? s_.node.client.now() : snapshot).ok();
}

Task<Status> CatalogVersions::fit_catalog() {
  if (t_.statements == 0) CO_RETURN_IF_ERROR(co_await t_.txn->advance(t_.catalog->published_at()));
  if (catalog_fits()) co_return Status();
  // The lease goes on, unless others have ended it.
  const Result<CatalogPtr> renewed = co_await s_.node.catalog.acquire(s_.cancel);
  if (!renewed.ok()) co_return renewed.status();
  co_return t_.locks.are_lost() ? locks::locks_lost() : Status();
}

Status CatalogVersions::check_locks() const {
  return t_.txn != nullptr && t_.txn->has_locks() ? s_.tables.check_lease(s_.node.client.now())
                                                  : Status();
}

Status CatalogVersions::may_advance(Timestamp from, Timestamp to) const {
  if (t_.exported) return aborted("could not serialize access: the exported snapshot is too old");
  RETURN_IF_ERROR(s_.tables.check_move(from));
  return s_.tables.check_lease(to);
}

// --- other versions ---

// What is missing here may have been made through another node a moment ago.
bool CatalogVersions::may_be_stale(const Status& failure) const {
  const SqlState code = failure.sqlstate();
  const std::string_view state = code.view();
  return t_.writer == nullptr && t_.catalog != nullptr && !t_.modes.as_of &&
         !s_.statement.catalog_fixed && (state.starts_with("42") || state.starts_with("3F"));
}

// True where a newer version of the catalog is at hand now. Where nobody can tell whether there is
// one, what is missing in this one may exist: that is another error than its absence.
Task<Result<bool>> CatalogVersions::catch_up() {
  const uint64_t before = t_.catalog->version();
  drop_catalog();
  Status s = co_await s_.node.catalog.catch_up(s_.cancel);
  if (s.ok()) s = co_await need_catalog();
  if (!s.ok()) co_return s;
  co_return t_.catalog->version() > before;
}

Task<Result<CatalogPtr>> CatalogVersions::past_catalog() {
  PastCatalogs& kept = s_.node.past_catalogs;
  if (const CatalogManager::Known known = s_.node.catalog.known();
      known.data->published_at() <= *t_.modes.as_of && *t_.modes.as_of <= known.until)
    co_return kept.copy_of(*known.data);
  txn::TxnOptions options;
  options.read_from = range::ReadFrom::kClosedReplica;
  options.as_of = t_.modes.as_of;
  std::unique_ptr<txn::Transaction> txn = s_.node.client.begin(options);
  txn->begin_statement();
  txn->set_cancel(s_.cancel);
  auto row = co_await catalog_store::read_head(txn.get(), txn::LockMode::kNone);
  if (!row.ok()) co_return past_error(s_, row.status());
  if (!row->present) co_return bad_moment("the timestamp is too far in the past");
  MARK_IF(row->head.version != s_.node.catalog.newest()->version(),
          "sql: the past is read by a catalog of its time");
  if (CatalogPtr same = kept.find(row->head.version)) co_return same;
  auto loaded = co_await catalog_store::load(txn.get(), *row);
  if (!loaded.ok()) co_return past_error(s_, loaded.status());
  co_await txn->rollback();
  co_return kept.keep(std::move(*loaded));
}

// --- the session's database (safety: bound-by-oid) ---

const DatabaseDescriptor* CatalogVersions::own_database_in(const CatalogData& catalog) const {
  const SessionState& state = s_.state;
  const DatabaseDescriptor* named = catalog.database(state.about.database);
  if (named != nullptr && named->oid == state.own_database) return named;
  if (named != nullptr && s_.node.client.planted.has<"database_by_name">()) return named;
  // On the other side of a RESTORE CLUSTER, the same OID may be another database's.
  if (catalog.oid_floor() != state.oid_floor) return nullptr;
  return database_by_oid(catalog, state.own_database);
}

Status CatalogVersions::follow_database() {
  SessionState& state = s_.state;
  const CatalogPtr newest = t_.in_past ? s_.node.catalog.last_known() : nullptr;
  const auto& present = static_cast<const CatalogData&>(t_.in_past ? *newest : *t_.catalog);
  const bool logs_in = state.own_database == 0;
  const DatabaseDescriptor* own =
      logs_in ? present.database(state.about.database) : own_database_in(present);
  if (own == nullptr)
    return logs_in ? no_such_database(state.about.database)
                   : end_session("the database of this session was dropped");
  if (present.oid_floor() > state.oid_floor) RETURN_IF_ERROR(note_restore(present));
  // Only a node that was cut off for longer than its lease can still have such a session. Its client
  // would go on writing to the retired database.
  if (state.about.database != own->name)
    return end_session("the database of this session was renamed");
  state.database = state.own_database = own->oid;
  return {};
}

// If the session's database did not exist yet, a superuser reads the one that had its name. That is
// how the rows of a dropped database are got back.
Status CatalogVersions::choose_past_database() {
  if (own_database_in(static_cast<const CatalogData&>(*t_.catalog)) != nullptr) return {};
  const DatabaseDescriptor* namesake = t_.catalog->database(s_.state.about.database);
  if (namesake == nullptr) return no_such_database(s_.state.about.database);
  if (!Rights(*s_.node.catalog.last_known(), 0, s_.roles.outer()).superuser())
    return denied_in_past("database", namesake->name);
  s_.state.database = namesake->oid;
  return {};
}

// A restore finds only built-in roles. The id of any other may be a restored role's now (safety:
// oid-floor).
Status CatalogVersions::note_restore(const CatalogData& present) {
  const SessionRow& about = s_.state.about;
  const bool logs_in = s_.state.own_database == 0 && role_name(present, about.role) == about.user;
  if (!logs_in && std::max({about.role, s_.roles.session(), s_.roles.outer()}) >= kFirstUserOid)
    return end_session("the role of this session was dropped before RESTORE CLUSTER");
  s_.state.oid_floor = present.oid_floor();
  return {};
}

Status CatalogVersions::end_session(std::string why) {
  if (s_.terminate) s_.terminate();
  return failed_precondition(std::move(why), sqlstate::kAdminShutdown);
}

// Other nodes drop the schema if this one is cut off for long. The session must not go on then:
// its names would lead to the permanent tables that the temporary ones were hiding.
Status CatalogVersions::check_temporary_schema() {
  if (t_.modes.as_of || !s_.state.temporary_schema_published ||
      t_.catalog->schema(s_.state.database, s_.state.temporary_schema) != nullptr)
    return Status();
  return end_session(
      "the temporary tables of this session were dropped while its node was unreachable");
}

}  // namespace quorate::sql
