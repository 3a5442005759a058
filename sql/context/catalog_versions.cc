#include "sql/context/catalog_versions.h"

#include "base/mark.h"
#include "sql/catalog/catalog_store.h"
#include "sql/context/context.h"
#include "sql/context/past.h"

namespace quorate::sql {

using runtime::Task;

namespace {

Status outlived_lease() {
  return concurrent_schema_change().with_detail("The transaction outlived its schema lease.");
}

}  // namespace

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
  if (t_.writer != nullptr && t_.writer->begun()) {
    t_.catalog = t_.writer->snapshot();
  } else if (t_.catalog == nullptr && t_.modes.as_of && !s_.node.client.planted.past_by_present) {
    Result<CatalogPtr> past = co_await past_catalog();
    if (!past.ok()) co_return past.status();
    t_.catalog = *past;
    t_.in_past = true;
  } else if (t_.catalog == nullptr) {
    t_.catalog = s_.node.catalog.snapshot();
    if (t_.catalog == nullptr) {
      Result<CatalogPtr> got = co_await s_.node.catalog.acquire(s_.cancel);
      if (!got.ok()) co_return got.status();
      t_.catalog = *got;
    }
  }
  t_.visible = t_.catalog;
  const DatabaseDescriptor* d = t_.catalog->database(s_.state.about.database);
  if (d == nullptr) {
    drop_catalog();
    co_return not_found("database \"" + s_.state.about.database + "\" does not exist",
                        sqlstate::kInvalidCatalogName);
  }
  // It was dropped and made again. The right to connect was checked for the old one.
  const bool replaced = s_.state.database != 0 && d->oid != s_.state.database && !t_.in_past;
  if (Status s = replaced ? check_connect(*d) : Status(); !s.ok()) {
    drop_catalog();
    co_return s;
  }
  s_.state.database = d->oid;
  co_return check_temporary_schema();
}

bool CatalogVersions::catalog_now() {
  if (t_.writer != nullptr || t_.catalog_unleased) return false;
  if (t_.catalog != nullptr) return true;
  if (t_.modes.as_of) return false;
  t_.catalog = s_.node.catalog.snapshot();
  const DatabaseDescriptor* d =
      t_.catalog == nullptr ? nullptr : t_.catalog->database(s_.state.about.database);
  if (d == nullptr || d->oid != s_.state.database) {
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
  if (t_.txn == nullptr) t_.used.clear();
}

void CatalogVersions::give_back_catalog() {
  if (t_.writer == nullptr && t_.statements > 0 && t_.catalog != nullptr) t_.used.keep(t_.catalog);
  t_.used.give_back(s_.state.database, t_.txn->has_writes());
  s_.runner.release_catalogs();
  drop_catalog();
}

// See PlanRunner::await_missing(). Above READ COMMITTED the snapshot is as old as the copy.
bool CatalogVersions::replaced_during_wait() const {
  return !needs_no_lease() && !load_shared(t_.catalog->lease_expiry()) && t_.txn != nullptr &&
         t_.txn->isolation() == txn::Isolation::kReadCommitted;
}

Task<Status> CatalogVersions::follow_replacement() {
  t_.used.keep(t_.catalog);
  // The statements around a routine may still write by their old plans.
  t_.used.give_back(s_.state.database, s_.in_routine() || t_.txn->has_writes());
  s_.runner.release_catalogs();
  const CatalogPtr copy = t_.catalog;
  Status s = co_await s_.node.catalog.catch_up();
  if (!s.ok()) co_return s;
  drop_catalog();
  s = co_await need_catalog();
  if (s.ok())
    (void)t_.used.resume(*t_.catalog);  // else it is tried again before the next write counts
  else
    t_.visible = t_.catalog = copy;
  co_return s;
}

bool CatalogVersions::needs_no_lease() const {
  return t_.catalog == nullptr || t_.writer != nullptr || t_.modes.as_of || t_.catalog_unleased;
}

bool CatalogVersions::catalog_fits() const {
  if (needs_no_lease()) return true;
  if (t_.statements == 0 && t_.catalog->published_at() > t_.txn->read_timestamp()) return false;
  const bool new_snapshots = t_.txn->isolation() == txn::Isolation::kReadCommitted;
  // Until such a routine writes or locks, nothing that it reads rests on what was given back.
  if (t_.used.gave_back() && !(new_snapshots && s_.in_routine() && !t_.holds_rows())) return false;
  // A new snapshot may be past a rewrite once the lease has expired (safety: read-within-lease).
  const Timestamp expiry = load_shared(t_.catalog->lease_expiry());
  if (new_snapshots) return s_.node.client.now() < expiry;
  // A copy that a wait has left has no expiry, and is as old as the snapshot.
  return t_.statements > 0 || !expiry || t_.txn->read_timestamp() < expiry;
}

Task<Status> CatalogVersions::fit_catalog() {
  // An older snapshot would find a table empty that was rewritten since.
  if (t_.statements == 0) {
    CO_RETURN_IF_ERROR(co_await t_.txn->advance(t_.catalog->published_at()));
    if (catalog_fits()) co_return Status();
  }
  if (replaced_during_wait()) {
    CO_RETURN_IF_ERROR(co_await follow_replacement());
    if (catalog_fits()) co_return Status();
  }
  if (t_.used.gave_back()) {
    CO_RETURN_IF_ERROR(t_.used.resume(*t_.catalog));
    if (catalog_fits()) co_return Status();
  }
  MARK("sql: a statement finds its version of the catalog expired");
  CO_RETURN_IF_ERROR(co_await s_.node.catalog.refresh());
  if (catalog_fits()) co_return Status();
  co_return outlived_lease();
}

Status CatalogVersions::check_snapshot() const {
  if (needs_no_lease() || t_.txn == nullptr) return {};
  const Timestamp snapshot = t_.txn->read_timestamp();
  // A stable function reads at the snapshot of its caller, which may have waited since.
  if (snapshot < t_.catalog->published_at()) return t_.used.check(*t_.catalog);
  // The node may have stood still since catalog_fits().
  const Timestamp expiry = load_shared(t_.catalog->lease_expiry());
  return expiry && snapshot >= expiry ? may_advance(snapshot, snapshot) : Status();
}

Status CatalogVersions::check_locks() const {
  if (needs_no_lease() || (load_shared(t_.catalog->lease_expiry()) && !t_.used.gave_back()) ||
      t_.txn == nullptr || !t_.txn->has_locks())
    return {};
  return check_unchanged_until(s_.node.client.now());
}

// A replaced table's old storage never changes again, so a refresh would not notice.
Status CatalogVersions::may_advance(Timestamp from, Timestamp to) const {
  if (needs_no_lease()) return {};
  // Such a statement was planned after the versions were given back.
  const bool of_present = t_.txn != nullptr &&
                          t_.txn->isolation() == txn::Isolation::kReadCommitted &&
                          from >= t_.catalog->published_at();
  if (to < t_.used.deadline(t_.catalog).now() && (of_present || !t_.used.gave_back())) return {};
  MARK("sql: a snapshot moves past the lease of its catalog");
  return check_unchanged_until(to);
}

// Of the tables in all versions that the transaction has used.
Status CatalogVersions::check_unchanged_until(Timestamp time) const {
  if (s_.node.client.planted.snapshot_past_lease) return {};
  const CatalogPtr present = s_.node.catalog.snapshot();
  if (present == nullptr || time >= load_shared(present->lease_expiry())) return outlived_lease();
  UsedVersions all = t_.used;
  all.keep(t_.catalog);
  all.give_back(s_.state.database, false);
  return all.check(*present);
}

// What is missing here may have been made through another node a moment ago.
bool CatalogVersions::may_be_stale(const Status& failure) const {
  const SqlState code = failure.sqlstate();
  const std::string_view state = code.view();
  return t_.writer == nullptr && t_.catalog != nullptr && !t_.modes.as_of &&
         (state.starts_with("42") || state.starts_with("3F"));
}

// True where a newer version of the catalog is at hand now. Where nobody can tell whether there is
// one, what is missing in this one may exist: that is another error than its absence.
Task<Result<bool>> CatalogVersions::catch_up() {
  const uint64_t before = t_.catalog->version();
  if (t_.statements > 0 && !s_.node.client.planted.used_version_given_back)
    t_.used.keep(t_.catalog);
  drop_catalog();
  Status s = co_await s_.node.catalog.catch_up();
  if (s.ok()) s = co_await need_catalog();
  if (!s.ok()) co_return s;
  // Past an expired lease a table may have been rewritten, which an older snapshot finds empty.
  if (t_.txn != nullptr &&
      (t_.txn->isolation() != txn::Isolation::kReadCommitted || s_.in_routine()) &&
      s_.node.client.now() >= t_.used.deadline(t_.catalog).fixed)
    t_.used.give_back(s_.state.database, s_.in_routine() || t_.txn->has_writes());
  co_return t_.catalog->version() > before;
}

// True if a schema change held one of them. Then the catalog is dropped: analyze again.
Task<Result<bool>> CatalogVersions::wait_for_tables(std::vector<Oid> used) {
  std::vector<Oid> waiting;
  for (Oid oid : used) {
    const bool ours = t_.writer != nullptr && (t_.writer->is_own(oid) || t_.taken->contains(oid));
    TablePtr t = t_.catalog->table(oid);
    if (!ours && t != nullptr && t->offline_until > s_.node.client.now()) waiting.push_back(oid);
  }
  if (waiting.empty() || s_.node.client.planted.use_offline_tables) co_return false;
  // The change waits until nobody uses an older version: we may not.
  if (t_.txn != nullptr && t_.statements > 0) {
    if (s_.in_routine()) t_.offline_tables = waiting;
    co_return concurrent_schema_change();
  }
  drop_catalog();
  t_.used.clear();
  const WaitScope wait(s_.statement.waiting, wait_event::kSchemaChange);
  CO_RETURN_IF_ERROR(co_await s_.node.catalog.wait_online(std::move(waiting), s_.cancel));
  co_return true;
}

Task<Result<CatalogPtr>> CatalogVersions::past_catalog() {
  txn::TxnOptions options;
  options.as_of = t_.modes.as_of;
  std::unique_ptr<txn::Transaction> txn = s_.node.client.begin(options);
  txn->begin_statement();
  txn->set_cancel(s_.cancel);
  auto row = co_await catalog_store::read_head(txn.get(), txn::LockMode::kNone);
  if (!row.ok()) co_return past_error(s_, row.status());
  if (!row->present) co_return bad_moment("the timestamp is too far in the past");
  auto loaded = co_await catalog_store::load(txn.get(), *row);
  if (!loaded.ok()) co_return past_error(s_, loaded.status());
  co_await txn->rollback();
  const CatalogPtr known = s_.node.catalog.last_known();
  // The name may have been another database's.
  const DatabaseDescriptor* then = loaded->database(s_.state.about.database);
  const DatabaseDescriptor* now = known->database(s_.state.about.database);
  if (then != nullptr && (now == nullptr || now->oid != then->oid) &&
      !Rights(*known, 0, s_.roles.outer()).superuser())
    co_return denied_in_past("database", then->name);
  MARK_IF(known->version() != loaded->version(), "sql: the past is read by a catalog of its time");
  co_return CatalogPtr(std::make_shared<const CatalogData>(std::move(*loaded)));
}

// Other nodes drop the schema if this one is cut off for long. The session must not go on then:
// its names would lead to the permanent tables that the temporary ones were hiding.
Status CatalogVersions::check_temporary_schema() {
  if (t_.modes.as_of || !s_.state.temporary_schema_published ||
      t_.catalog->schema(s_.state.database, s_.state.temporary_schema) != nullptr)
    return Status();
  if (s_.terminate) s_.terminate();
  return failed_precondition(
      "the temporary tables of this session were dropped while its node was unreachable",
      sqlstate::kAdminShutdown);
}

}  // namespace quorate::sql
