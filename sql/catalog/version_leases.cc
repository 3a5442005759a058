#include "sql/catalog/version_leases.h"

#include "base/mark.h"
#include "base/shared.h"

namespace quorate::sql {

using runtime::Task;

bool VersionLeases::is_in_doubt(Held* held) {
  if (held->term->prolonged.exchange(false)) {
    MARK("sql: a commit of unknown outcome keeps its version of the catalog");
    held->needed_until = held->term->expiry;
  }
  return held->needed_until > client_.now();
}

bool VersionLeases::has_unused() {
  for (Held& h : held_)
    if (!is_needed(&h)) {
      MARK("sql: an old version of the catalog is given back");
      return true;
    }
  return false;
}

// Gives the row's version. The next write rests on it, so a delayed earlier one can't land on top.
Task<Result<Timestamp>> VersionLeases::read_own_row(txn::Transaction* txn) {
  std::vector<Bytes> key{catalog_store::lease_key(node_)};
  CO_ASSIGN_OR_RETURN(const range::RowSet row, co_await txn->get(std::move(key), {}));
  if (!former_) {
    NodeLease stored;
    if (row.present(0) && !client_.planted.has<"doubt_gives_version_back">())
      CO_RETURN_IF_ERROR(decode(row.value(0), stored));
    former_ = std::move(stored);
  }
  std::erase_if(former_->versions,
                [now = client_.now()](const auto& held) { return held.second <= now; });
  co_return row.ts(0);
}

// One transaction that reads the head and writes this node's row.
Task<Result<std::shared_ptr<const CatalogData>>> VersionLeases::renew(const CatalogData* current) {
  auto txn = client_.begin({});
  txn->begin_statement();
  auto row = co_await catalog_store::read_head(txn.get(), txn::LockMode::kNone);
  if (!row.ok()) co_return row.status();
  if (!row->present) co_return unavailable("the cluster has no catalog yet");
  switched_ |= row->head.table_locks;
  std::shared_ptr<CatalogData> fresh;
  std::shared_ptr<LeaseTerm> term;
  if (switched_ && held_.empty()) co_return std::shared_ptr<const CatalogData>();
  if (!switched_ && (current == nullptr || current->version() != row->head.version)) {
    auto loaded = co_await catalog_store::load_after(txn.get(), *row, current);
    if (!loaded.ok()) co_return loaded.status();
    fresh = std::make_shared<CatalogData>(std::move(loaded).value());
    term = std::make_shared<LeaseTerm>();
    fresh->set_lease(term);
  }
  CO_ASSIGN_OR_RETURN(const Timestamp before, co_await read_own_row(txn.get()));
  std::vector<Held> next;
  txn::CommitDeadline deadline;
  for (Held& h : held_) {
    if (h.version != row->head.version) {
      // The present version is in use until its successor stands in its place.
      if (!is_needed(&h) || client_.planted.has<"lease_given_back_early">()) continue;
      if (!client_.planted.has<"expired_version_renewed">()) {
        if (h.term->expiry <= client_.now()) {
          MARK("sql: an old version of the catalog has expired");
          continue;
        }
        deadline.fixed = std::min(deadline.fixed, h.term->expiry);
      }
    }
    next.push_back(h);
  }
  if (fresh) next.push_back({fresh->version(), term, fresh, Timestamp()});
  // After all commits under the versions that are given back.
  deadline.after = client_.now();
  const auto length = std::chrono::duration_cast<std::chrono::microseconds>(length_);
  const Timestamp expiry = deadline.after.add_micros(length.count());
  NodeLease lease = *former_;
  for (const Held& h : next) lease.versions.emplace_back(h.version, expiry);
  CO_RETURN_IF_ERROR(
      txn->put(catalog_store::lease_key(node_), encode(lease), range::kAllColumns, before));
  txn->set_deadline(std::move(deadline));
  CO_RETURN_IF_ERROR(co_await txn->commit());
  for (Held& h : next) {
    store_shared(h.term->expiry, expiry);
    // It may have been noted during the commit.
    const auto known = std::ranges::find(held_, h.version, &Held::version);
    if (known != held_.end()) h.needed_until = known->needed_until;
  }
  held_ = std::move(next);
  co_return std::shared_ptr<const CatalogData>(std::move(fresh));
}

Task<Status> VersionLeases::give_back() {
  if (!former_ || (switched_ && held_.empty())) co_return Status();
  for (Held& h : held_) {
    if (is_in_doubt(&h)) former_->versions.emplace_back(h.version, h.term->expiry);
    store_shared(h.term->expiry, Timestamp());
  }
  held_.clear();
  txn::CommitDeadline deadline;
  deadline.after = client_.now();
  auto txn = client_.begin({});
  txn->begin_statement();
  CO_ASSIGN_OR_RETURN(const Timestamp before, co_await read_own_row(txn.get()));
  CO_RETURN_IF_ERROR(
      txn->put(catalog_store::lease_key(node_), encode(*former_), range::kAllColumns, before));
  txn->set_deadline(std::move(deadline));
  co_return co_await txn->commit();
}

}  // namespace quorate::sql
