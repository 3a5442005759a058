#include "sql/catalog/catalog_manager.h"

#include <absl/cleanup/cleanup.h>

#include "base/mark.h"
#include "sql/catalog/conversion.h"

namespace quorate::sql {

using runtime::Task;

CatalogManager::CatalogManager(txn::Client& client, NodeId node, CatalogOptions options)
    : client_(client),
      node_(node),
      began_(client.now()),
      options_(options),
      executor_(*client.env().executor),
      node_locks_(std::make_unique<locks::NodeLocks>(*this, options_)),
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

void CatalogManager::owe(Oid index, Timestamp until) {
  if (inbox_ == nullptr)
    owed_.emplace(index, until);
  else
    inbox_->executor().post([first = &first_, index, until] { first->owe(index, until); });
}

namespace {

Task<Status> bootstrap_once(txn::Client* client) {
  auto txn = client->begin({});
  txn->begin_statement();
  auto row = co_await catalog_store::read_head(txn.get(), txn::LockMode::kExclusive);
  if (!row.ok()) co_return row.status();
  if (row->present) {
    co_await txn->rollback();
    co_return Status();
  }
  CO_RETURN_IF_ERROR(catalog_store::bootstrap(txn.get()));
  co_return co_await txn->commit();
}

struct HeadAndClaims {
  catalog_store::HeadRow row;
  locks::Claims claims;
};

// In one snapshot: a table opens only with the change that it was closed for.
Task<Result<HeadAndClaims>> read_head_and_claims(txn::Transaction* txn) {
  std::vector<Bytes> keys{catalog_store::head_key(), locks::claims_key()};
  const txn::ReadOptions plain;
  CO_ASSIGN_OR_RETURN(const range::RowSet rows, co_await txn->get(std::move(keys), plain));
  HeadAndClaims out;
  CO_ASSIGN_OR_RETURN(out.row, catalog_store::head_in(rows));
  if (rows.present(1)) CO_RETURN_IF_ERROR(decode(rows.value(1), out.claims));
  co_return std::move(out);
}

std::unique_ptr<txn::Transaction> begin_reading(txn::Client& client, runtime::CancelToken token) {
  txn::TxnOptions options;
  options.read_only = true;
  auto txn = client.begin(options);
  txn->begin_statement();
  txn->set_cancel(std::move(token));
  return txn;
}

// With a count of its own, so that statements of different reactors share none.
template <class T>
void copy_pointer(const std::shared_ptr<const T>& from, std::shared_ptr<const T>* to) {
  if (from == *to) return;
  const auto own = std::make_shared<std::shared_ptr<const T>>(from);
  *to = std::shared_ptr<const T>(own, own->get());
}

}  // namespace

// --- life ---

Task<Status> CatalogManager::end_former_leases() {
  const runtime::CancelToken never;
  CO_ASSIGN_OR_RETURN(const auto rows, co_await locks::read_leases(&client_, never));
  for (const locks::LeaseRow& row : rows) {
    const LeaseId id = row.answer.lease;
    if (id.node != node_.value) continue;
    const Result<bool> ended = co_await locks::end_lease(&client_, id, Timestamp::max(), never);
    if (!ended.ok()) co_return ended.status();
  }
  co_return Status();
}

Task<Status> CatalogManager::start(runtime::CancelToken token, bool alone) {
  const ConversionOptions conversion{.ignored_node = alone ? node_ : NodeId(),
                                     .max_clock_offset_micros = options_.max_clock_offset_micros,
                                     .poll = options_.poll};
  for (;;) {
    Status s = co_await bootstrap_once(&client_);
    if (s.ok()) s = co_await convert_catalog(&client_, conversion, token);
    if (s.ok() && alone) s = co_await end_former_leases();
    alone &= !s.ok();
    const Position any{.version = kAnyVersion};
    if (s.ok()) s = co_await update(any, token);
    if (s.ok()) break;
    CO_RETURN_IF_ERROR(co_await runtime::sleep_for(executor_, options_.poll, token));
  }
  scope_.spawn(run());
  co_return Status();
}

Task<Status> CatalogManager::stop() {
  stopped_ = true;
  CO_RETURN_IF_ERROR(co_await updating_.acquire(1));
  const absl::Cleanup done = [this] { updating_.release(1); };
  co_return co_await node_locks_->lease().end();
}

Task<void> CatalogManager::run() {
  const runtime::CancelToken never;
  for (size_t round = 0;; ++round) {
    Status slept = co_await runtime::sleep_for(executor_, options_.poll);
    if (!slept.ok()) co_return;
    // Not every release of a claim comes with a notice.
    const bool reads = !claims()->list.empty() || round % polls_a_read() == 0;
    const LeaseTermPtr lease = node_locks_->lease().term();
    bool due = lease != nullptr && lease != view_.term;
    if (!due && reads) {
      Task<Result<Position>> reading = read_position(never, Timestamp());
      const Result<Position> now =
          co_await runtime::contained(&client_.env(), "watching the catalog", std::move(reading));
      due = now.ok() && !has(*now);
    }
    if (!due) continue;
    Task<Status> updating = update({.version = kAnyVersion}, never);
    failure_ = co_await runtime::contained(&client_.env(), "the lease on the catalog",
                                           std::move(updating));
  }
}

// --- the view ---

void CatalogManager::copy_view() const {
  installs_seen_ = first_.installs_.load();
  const View now = *first_.installed_.lock();
  copy_pointer(now.data, &view_.data);
  copy_pointer(now.claims, &view_.claims);
  copy_pointer(now.term, &view_.term);
  news_.wake_all();
}

void CatalogManager::install(std::shared_ptr<const CatalogData> data, locks::ClaimsPtr claims) {
  view_.term = data->lease();
  view_.data = std::move(data);
  view_.claims = std::move(claims);
  *installed_.lock() = view_;
  ++installs_;
  news_.wake_all();
  if (on_new_version) on_new_version();
}

bool CatalogManager::has(Position wanted) const {
  const View& now = view();
  return now.data != nullptr && now.data->version() >= wanted.version &&
         now.claims->sequence >= wanted.claims;
}

CatalogPtr CatalogManager::snapshot() const {
  const View& now = view();
  if (client_.planted.has<"lease_outlived">()) return now.data;
  if (!now.data || client_.now() >= load_shared(now.data->lease_expiry())) return nullptr;
  return now.data;
}

// The time comes first. If the view is newer than that poll, it was published later.
CatalogManager::Known CatalogManager::known() const {
  const Timestamp polled = load_shared(first_.polled_);
  const std::shared_ptr<const CatalogData>& data = view().data;
  return {data, std::max(polled, data->published_at())};
}

Task<void> CatalogManager::wait_for_news(runtime::CancelToken token) {
  (void)co_await news_.wait(token, executor_.now() + options_.poll);
}

Task<Result<CatalogPtr>> CatalogManager::acquire(runtime::CancelToken token) {
  if (CatalogPtr live = snapshot()) co_return live;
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
      // A client would take the unknown outcome of the lease's commit for that of its own.
      const bool explains = !failure_.ok() && failure_.code() != StatusCode::kAmbiguous;
      co_return unavailable(
          "the catalog is not available: " +
          (explains ? failure_.message() : "no quorum of its range has confirmed a schema lease"));
    }
    CO_RETURN_IF_ERROR(co_await runtime::sleep_for(executor_, options_.poll, token));
  }
}

Task<Result<CatalogData>> CatalogManager::load(txn::Transaction* txn, catalog_store::HeadRow head) {
  const std::shared_ptr<const CatalogData> known = view().data;
  co_return co_await catalog_store::load_after(txn, head, known.get());
}

// --- bringing it up to date ---

// The lease comes first. So who claims a table finds the lease, or the node finds the claim (safety:
// claim-or-lease).
Task<Status> CatalogManager::read_view(runtime::CancelToken token) {
  locks::LockLease& lease = node_locks_->lease();
  if (lease.term() == nullptr) {
    const locks::LeaseRow nothing_known;
    CO_RETURN_IF_ERROR(co_await lease.renew(nothing_known));
  }
  const LeaseTermPtr term = lease.term();
  if (term == nullptr) co_return unavailable("the node has lost its lease");
  const auto txn = begin_reading(client_, token);
  CO_ASSIGN_OR_RETURN(HeadAndClaims now, co_await read_head_and_claims(txn.get()));
  const Position found{now.row.head.version, now.claims.sequence};
  if (has(found) && view_.term == term) co_return Status();
  // A clock that was set back can give an older snapshot.
  if (!now.row.head.table_locks || now.claims.sequence < view_.claims->sequence ||
      (view_.data != nullptr && found.version < view_.data->version()))
    co_return unavailable("the newest version of the catalog is not visible yet");
  std::shared_ptr<const CatalogData> data = view_.data;
  if (data == nullptr || data->version() != found.version || view_.term != term) {
    CO_ASSIGN_OR_RETURN(CatalogData loaded, co_await load(txn.get(), now.row));
    loaded.set_lease(term);
    data = std::make_shared<const CatalogData>(std::move(loaded));
  }
  install(std::move(data), std::make_shared<const locks::Claims>(std::move(now.claims)));
  node_locks_->start();
  co_return Status();
}

Task<Status> CatalogManager::update(Position wanted, runtime::CancelToken token) {
  if (inbox_ != nullptr) {
    auto call = call_first(
        token, [wanted](CatalogManager& m, runtime::CancelToken t) { return m.update(wanted, t); });
    co_return co_await call;
  }
  CO_RETURN_IF_ERROR(co_await updating_.acquire(1, token));
  const absl::Cleanup done = [this] { updating_.release(1); };
  if (stopped_) co_return unavailable("the node is stopping");
  if (has(wanted)) co_return Status();
  co_return co_await read_view(token);
}

Task<Status> CatalogManager::update_with_retries(Position wanted, runtime::CancelToken token) {
  for (int attempt = 0; attempt < 50; ++attempt) {
    Status s = co_await update(wanted, token);
    if (s.ok()) co_return s;
    if (s.code() != StatusCode::kAborted && s.code() != StatusCode::kUnavailable &&
        s.code() != StatusCode::kAmbiguous)
      co_return s;
    MARK("sql: a lease on the catalog is tried again");
    CO_RETURN_IF_ERROR(
        co_await runtime::sleep_for(executor_, std::chrono::milliseconds(10), token));
  }
  co_return unavailable("the catalog can't be read");
}

Task<Result<CatalogManager::Position>> CatalogManager::read_position(runtime::CancelToken token,
                                                                     Timestamp after) {
  const auto txn = begin_reading(client_, std::move(token));
  CO_RETURN_IF_ERROR(co_await txn->advance(after));
  CO_ASSIGN_OR_RETURN(const HeadAndClaims now, co_await read_head_and_claims(txn.get()));
  if (inbox_ == nullptr && view_.data != nullptr && view_.data->version() == now.row.head.version)
    store_shared(polled_, std::max(polled_, txn->read_timestamp()));
  co_await txn->rollback();
  co_return Position{now.row.head.version, now.claims.sequence};
}

Task<Status> CatalogManager::catch_up(runtime::CancelToken token, Timestamp after) {
  CO_ASSIGN_OR_RETURN(const Position now, co_await read_position(token, after));
  if (has(now)) co_return Status();
  CO_RETURN_IF_ERROR(co_await update_with_retries(now, token));
  co_return has(now) ? Status() : unavailable("the version of the catalog is not visible yet");
}

Task<Status> CatalogManager::announce(uint64_t version) {
  if (inbox_ != nullptr) {
    auto call = call_first(
        {}, [version](CatalogManager& m, runtime::CancelToken) { return m.announce(version); });
    co_return co_await call;
  }
  holders_.notify_all(version);
  confirmed_ = std::max(confirmed_, version);
  const Position wanted{.version = version};
  const runtime::CancelToken never;
  co_return co_await update_with_retries(wanted, never);
}

Task<Status> CatalogManager::follow(uint64_t version) {
  const Position wanted{.version = version};
  Task<Status> updating = update(wanted, {});
  CO_RETURN_IF_ERROR(
      co_await runtime::contained(&client_.env(), "the lease on the catalog", std::move(updating)));
  if (!has(wanted)) co_return unavailable("the version of the catalog is not visible yet");
  confirmed_ = std::max(confirmed_, version);
  co_return Status();
}

Task<Status> CatalogManager::follow_claims(uint64_t sequence, runtime::CancelToken token) {
  const Position wanted{.claims = sequence};
  if (!has(wanted)) CO_RETURN_IF_ERROR(co_await update(wanted, token));
  co_return has(wanted) ? Status() : unavailable("the claims on tables are not visible yet");
}

}  // namespace quorate::sql
