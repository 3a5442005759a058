#include "sql/catalog/catalog_manager.h"

#include "base/mark.h"
#include "runtime/contain.h"
#include "runtime/inbox.h"

namespace quorate::sql {

using runtime::Task;

CatalogManager::CatalogManager(txn::Client& client, NodeId node, CatalogOptions options)
    : client_(client),
      node_(node),
      began_(client.now()),
      options_(options),
      executor_(*client.env().executor),
      scope_(executor_) {}

CatalogManager::CatalogManager(txn::Client& client, CatalogManager& first, runtime::Inbox& inbox)
    : client_(client),
      node_(first.node_),
      began_(first.began_),
      options_(first.options_),
      executor_(*client.env().executor),
      first_(first),
      inbox_(&inbox),
      scope_(executor_) {}

CatalogManager::~CatalogManager() = default;

const std::shared_ptr<const CatalogData>& CatalogManager::newest() const {
  if (inbox_ != nullptr && (!current_ || current_->version() != first_.published_version_.load())) {
    // With a count of its own, so that statements of different reactors share none.
    const auto own =
        std::make_shared<std::shared_ptr<const CatalogData>>(*first_.published_.lock());
    current_ = std::shared_ptr<const CatalogData>(own, own->get());
  }
  return current_;
}

template <class Work>
auto CatalogManager::call_first(runtime::CancelToken token, Work work) {
  return inbox_->call(executor_, std::move(token), [first = &first_, work](runtime::CancelToken t) {
    return runtime::contained(&first->client_.env(), "the lease on the catalog", work(*first, t));
  });
}

void CatalogManager::owe(Oid table, Timestamp until) {
  if (inbox_ == nullptr)
    owed_.emplace(table, until);
  else
    inbox_->executor().post([first = &first_, table, until] { first->owe(table, until); });
}

namespace {

int64_t micros(runtime::Duration d) {
  return std::chrono::duration_cast<std::chrono::microseconds>(d).count();
}

struct LeaseTurn {
  runtime::Semaphore* turns;
  ~LeaseTurn() { turns->release(1); }
};

Task<Status> bootstrap_once(txn::Client* client) {
  auto txn = client->begin({});
  txn->begin_statement();
  auto row = co_await catalog_store::read_head(txn.get(), txn::LockMode::kExclusive);
  if (!row.ok()) co_return row.status();
  if (row->present) {
    co_await txn->rollback();
    co_return Status();
  }
  CO_RETURN_IF_ERROR(catalog_store::bootstrap(txn.get(), !client->active(Version::kFullCatalog)));
  co_return co_await txn->commit();
}

}  // namespace

Task<Status> CatalogManager::start(runtime::CancelToken token, bool alone) {
  if (alone) former_.emplace();
  for (;;) {
    Status s = co_await bootstrap_once(&client_);
    if (s.ok()) s = co_await lease_once();
    if (s.ok()) break;
    CO_RETURN_IF_ERROR(co_await runtime::sleep_for(executor_, options_.poll, token));
  }
  scope_.spawn(run());
  co_return Status();
}

Task<Status> CatalogManager::stop() {
  stopped_ = true;
  CO_RETURN_IF_ERROR(co_await leasing_.acquire(1));
  const LeaseTurn turn{&leasing_};
  if (!former_) co_return Status();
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

CatalogPtr CatalogManager::snapshot() const {
  if (client_.planted.lease_outlived) return newest();
  if (!newest() || client_.now() >= load_shared(current_->lease_expiry())) return nullptr;
  return current_;
}

Task<Result<CatalogPtr>> CatalogManager::acquire(runtime::CancelToken token) {
  if (inbox_ != nullptr) {
    auto call =
        call_first(token, [](CatalogManager& m, runtime::CancelToken t) { return m.acquire(t); });
    co_return co_await call;
  }
  runtime::Instant deadline = executor_.now() + std::chrono::seconds(9);
  for (;;) {
    CatalogPtr c = snapshot();
    if (c) co_return c;
    if (executor_.now() >= deadline) {
      MARK("sql: no lease on the catalog can be had");
      co_return unavailable(
          "the catalog is not available: " +
          (failure_.ok() ? "could not acquire a schema lease" : failure_.message()));
    }
    CO_RETURN_IF_ERROR(co_await runtime::sleep_for(executor_, options_.poll, token));
  }
}

bool CatalogManager::is_in_doubt(Held* held) {
  if (held->term->prolonged.exchange(false)) {
    MARK("sql: a commit of unknown outcome keeps its version of the catalog");
    held->needed_until = held->term->expiry;
  }
  return held->needed_until > client_.now();
}

bool CatalogManager::old_ones_given_back() {
  for (size_t i = 0; i + 1 < held_.size(); ++i)
    if (!is_needed(&held_[i])) {
      MARK("sql: an old version of the catalog is given back");
      return true;
    }
  return false;
}

// Gives the row's version. The next write rests on it, so a delayed earlier one can't land on top.
Task<Result<Timestamp>> CatalogManager::read_own_row(txn::Transaction* txn) {
  std::vector<Bytes> key{catalog_store::lease_key(node_)};
  CO_ASSIGN_OR_RETURN(const range::RowSet row, co_await txn->get(std::move(key), {}));
  if (!former_) {
    NodeLease stored;
    if (row.present(0) && !client_.planted.doubt_gives_version_back)
      CO_RETURN_IF_ERROR(decode(row.value(0), stored));
    former_ = std::move(stored);
  }
  std::erase_if(former_->versions,
                [now = client_.now()](const auto& held) { return held.second <= now; });
  co_return row.ts(0);
}

Task<Result<CatalogData>> CatalogManager::load(txn::Transaction* txn, catalog_store::HeadRow head) {
  if (!newest()) co_return co_await catalog_store::load(txn, head);
  CatalogData earlier = *current_;
  co_return co_await catalog_store::load(txn, head, &earlier);
}

// Takes or renews: one transaction that reads the head and writes this node's row.
Task<Status> CatalogManager::lease_once(uint64_t wanted) {
  if (inbox_ != nullptr) {
    auto call = call_first(
        {}, [wanted](CatalogManager& m, runtime::CancelToken) { return m.lease_once(wanted); });
    co_return co_await call;
  }
  CO_RETURN_IF_ERROR(co_await leasing_.acquire(1));
  const LeaseTurn turn{&leasing_};
  if (stopped_) co_return unavailable("the node is stopping");
  if (has(wanted) && !old_ones_given_back()) co_return Status();
  auto txn = client_.begin({});
  txn->begin_statement();
  auto row = co_await catalog_store::read_head(txn.get(), txn::LockMode::kNone);
  if (!row.ok()) co_return row.status();
  if (!row->present) co_return unavailable("the cluster has no catalog yet");
  std::shared_ptr<CatalogData> fresh;
  std::shared_ptr<LeaseTerm> term;
  if (!current_ || current_->version() != row->head.version) {
    auto loaded = co_await load(txn.get(), *row);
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
      if (!is_needed(&h) || client_.planted.lease_given_back_early) continue;
      if (!client_.planted.expired_version_renewed) {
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
  const Timestamp expiry = deadline.after.add_micros(micros(options_.lease));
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
  if (!fresh) co_return Status();
  current_ = std::move(fresh);
  *published_.lock() = current_;
  published_version_ = current_->version();
  if (on_new_version) on_new_version();
  co_return Status();
}

Task<Result<bool>> CatalogManager::head_changed() {
  txn::TxnOptions options;
  options.read_only = true;
  auto txn = client_.begin(options);
  txn->begin_statement();
  auto row = co_await catalog_store::read_head(txn.get(), txn::LockMode::kNone);
  if (!row.ok()) co_return row.status();
  co_await txn->rollback();
  co_return row->present && (!newest() || row->head.version != current_->version());
}

Task<void> CatalogManager::run() {
  runtime::Instant renew_at = executor_.now() + options_.renew;
  for (;;) {
    Status slept = co_await runtime::sleep_for(executor_, options_.poll);
    if (!slept.ok()) co_return;
    bool due = executor_.now() >= renew_at || old_ones_given_back();
    if (!due) {
      auto changed =
          co_await runtime::contained(&client_.env(), "watching the catalog", head_changed());
      due = changed.ok() && *changed;
    }
    if (!due) continue;
    Status leased =
        co_await runtime::contained(&client_.env(), "the lease on the catalog", lease_once());
    failure_ = leased;
    if (leased.ok()) renew_at = executor_.now() + options_.renew;
  }
}

Task<Status> CatalogManager::lease_with_retries(uint64_t wanted) {
  for (int attempt = 0; attempt < 50; ++attempt) {
    Status s = co_await lease_once(wanted);
    if (s.ok()) co_return s;
    if (s.code() != StatusCode::kAborted && s.code() != StatusCode::kUnavailable &&
        s.code() != StatusCode::kAmbiguous)
      co_return s;
    MARK("sql: a lease on the catalog is tried again");
    CO_RETURN_IF_ERROR(co_await runtime::sleep_for(executor_, std::chrono::milliseconds(10)));
  }
  co_return unavailable("the catalog can't be read");
}

Task<Status> CatalogManager::catch_up() {
  CO_ASSIGN_OR_RETURN(bool changed, co_await head_changed());
  if (!changed) co_return Status();
  co_return co_await refresh();
}

Task<Status> CatalogManager::announce(uint64_t version) {
  if (inbox_ != nullptr) {
    auto call = call_first(
        {}, [version](CatalogManager& m, runtime::CancelToken) { return m.announce(version); });
    co_return co_await call;
  }
  holders_.notify_all(version);
  co_return co_await lease_with_retries(version);
}

Task<Status> CatalogManager::follow(uint64_t version) {
  CO_RETURN_IF_ERROR(
      co_await runtime::contained(&client_.env(), "the lease on the catalog", lease_once(version)));
  co_return has(version) ? Status() : unavailable("the version of the catalog is not visible yet");
}

// A node needs two notices: it leases the new version, and only then stops using the old one.
Task<Status> CatalogManager::urge(std::vector<NodeId> nodes, uint64_t version, int round,
                                  runtime::CancelToken token) {
  if (round >= 2) {
    const runtime::Duration pause = std::chrono::microseconds(250 << std::min(round, 10));
    CO_RETURN_IF_ERROR(
        co_await runtime::sleep_for(executor_, std::min(pause, options_.poll), token));
  }
  holders_.notify(nodes, version);
  if (!has(version) || (std::ranges::count(nodes, node_) > 0 && old_ones_given_back()))
    (void)co_await lease_once(version);  // else in the next round
  const runtime::Instant until = executor_.now() + options_.poll;
  co_await holders_.wait_for_answers(std::move(nodes), token, until);
  co_return token.status();
}

Task<Status> CatalogManager::wait_until_known(uint64_t version, runtime::CancelToken token) {
  if (!client_.active(Version::kThirdRelease) || client_.planted.answer_before_known)
    co_return Status();
  if (inbox_ != nullptr) {
    auto call = call_first(token, [version](CatalogManager& m, runtime::CancelToken t) {
      return m.wait_until_known(version, t);
    });
    co_return co_await call;
  }
  const auto knows = [this, version](NodeId node) {
    return node == node_ ? has(version) : holders_.has_confirmed(node, version);
  };
  for (int round = 0;; ++round) {
    // A node with a slow clock uses its lease for longer.
    auto found = co_await holders_.older_than(version, options_.max_clock_offset_micros);
    std::vector<NodeId> behind;
    if (found.ok()) std::ranges::remove_copy_if(found->nodes, std::back_inserter(behind), knows);
    if (found.ok() && behind.empty()) co_return Status();
    CO_RETURN_IF_ERROR(co_await urge(behind, version, round, token));
    if (found.ok() && std::ranges::all_of(behind, knows)) co_return Status();
    MARK("sql: a schema change waits until a node knows it");
  }
}

Task<Result<Timestamp>> CatalogManager::wait_for_leases(uint64_t version,
                                                        runtime::CancelToken token,
                                                        runtime::Instant until) {
  if (inbox_ != nullptr) {
    auto call = call_first(token, [version, until](CatalogManager& m, runtime::CancelToken t) {
      return m.wait_for_leases(version, t, until);
    });
    co_return co_await call;
  }
  if (client_.planted.change_waits_for_nobody) co_return client_.now();
  for (int round = 0;; ++round) {
    Result<LeaseHolders::Found> found = co_await holders_.older_than(version);
    if (found.ok() && found->nodes.empty()) co_return found->at;
    if (executor_.now() >= until) co_return Timestamp();
    MARK("sql: a schema change waits for old leases");
    std::vector<NodeId> nodes;
    if (found.ok()) nodes = std::move(found->nodes);
    CO_RETURN_IF_ERROR(co_await urge(std::move(nodes), version, round, token));
  }
}

Task<Result<bool>> CatalogManager::gone(NodeId node) {
  txn::TxnOptions options;
  options.read_only = true;
  auto txn = client_.begin(options);
  txn->begin_statement();
  std::vector<Bytes> key{catalog_store::lease_key(node)};
  auto row = co_await txn->get(std::move(key), {});
  if (!row.ok()) co_return row.status();
  bool lives = false;
  if (row->present(0)) {
    NodeLease lease;
    CO_RETURN_IF_ERROR(decode(row->value(0), lease));
    for (const auto& [version, expiry] : lease.versions) lives |= expiry > txn->read_timestamp();
  }
  co_await txn->rollback();
  co_return !lives;
}

// The node's own poll brings the news. If each waiter read the head, the change's commit would be
// pushed to a later timestamp again and again.
Task<Status> CatalogManager::wait_online(std::vector<Oid> tables, runtime::CancelToken token) {
  for (;;) {
    bool waiting = !snapshot();
    for (Oid oid : tables) {
      TablePtr t = current_ ? current_->table(oid) : nullptr;
      waiting |= t != nullptr && t->offline_until > client_.now();
    }
    if (!waiting) co_return Status();
    MARK("sql: a table's schema change is waited for");
    CO_RETURN_IF_ERROR(co_await runtime::sleep_for(executor_, std::chrono::milliseconds(5), token));
  }
}

}  // namespace quorate::sql
