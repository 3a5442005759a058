// CatalogVersions before the switch to table locks (safety: version-kept, read-within-lease).
#include "base/mark.h"
#include "sql/context/context.h"

namespace quorate::sql {

using runtime::Task;

namespace {

Status outlived_lease() {
  return concurrent_schema_change().with_detail("The transaction outlived its schema lease.");
}

}  // namespace

void CatalogVersions::give_back_catalog() {
  if (t_.writer == nullptr && t_.statements > 0 && t_.catalog != nullptr) t_.used.keep(t_.catalog);
  t_.used.give_back(s_.state.database, t_.txn->has_writes());
  s_.runner.release_catalogs();
  drop_catalog();
}

// See PlanRunner::await_missing(). Above READ COMMITTED the snapshot is as old as the copy.
bool CatalogVersions::replaced_during_wait() const {
  return !t_.by_locks && !needs_no_lease() && !load_shared(t_.catalog->lease_expiry()) &&
         t_.txn != nullptr && t_.txn->isolation() == txn::Isolation::kReadCommitted;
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

bool CatalogVersions::leased_version_fits() const {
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

Task<Status> CatalogVersions::fit_leased_version() {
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

Status CatalogVersions::check_leased_snapshot() const {
  if (needs_no_lease() || t_.txn == nullptr) return {};
  const Timestamp snapshot = t_.txn->read_timestamp();
  // A stable function reads at the snapshot of its caller, which may have waited since.
  if (snapshot < t_.catalog->published_at()) return t_.used.check(*t_.catalog);
  // The node may have stood still since catalog_fits().
  const Timestamp expiry = load_shared(t_.catalog->lease_expiry());
  return expiry && snapshot >= expiry ? may_advance(snapshot, snapshot) : Status();
}

Status CatalogVersions::check_leased_locks() const {
  if (needs_no_lease() || (load_shared(t_.catalog->lease_expiry()) && !t_.used.gave_back()) ||
      t_.txn == nullptr || !t_.txn->has_locks())
    return {};
  return check_unchanged_until(s_.node.client.now());
}

// A replaced table's old storage never changes again, so a refresh would not notice.
Status CatalogVersions::may_advance_leased(Timestamp from, Timestamp to) const {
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
  if (s_.node.client.planted.has<"snapshot_past_lease">()) return {};
  const CatalogPtr present = s_.node.catalog.snapshot();
  if (present == nullptr || time >= load_shared(present->lease_expiry())) return outlived_lease();
  UsedVersions all = t_.used;
  all.keep(t_.catalog);
  all.give_back(s_.state.database, false);
  return all.check(*present);
}

// True if a schema change held one of them. Then the catalog is dropped: analyze again.
Task<Result<bool>> CatalogVersions::wait_for_tables(std::vector<Oid> used) {
  std::vector<Oid> waiting;
  for (Oid oid : used) {
    const bool ours = t_.writer != nullptr && (t_.writer->is_own(oid) || t_.taken->contains(oid));
    TablePtr t = t_.catalog->table(oid);
    if (!ours && t != nullptr && t->offline_until > s_.node.client.now()) waiting.push_back(oid);
  }
  if (waiting.empty() || s_.node.client.planted.has<"use_offline_tables">()) co_return false;
  // The change waits until nobody uses an older version: we may not.
  if (t_.txn != nullptr && t_.statements > 0) {
    if (s_.in_routine()) t_.offline_tables = waiting;
    co_return concurrent_schema_change();
  }
  drop_catalog();
  t_.used.clear();
  const WaitScope wait(s_.statement.waiting, wait_event::kTableLock);
  CO_RETURN_IF_ERROR(co_await s_.node.catalog.wait_online(std::move(waiting), s_.cancel));
  co_return true;
}

}  // namespace quorate::sql
