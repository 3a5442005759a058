#include "sql/catalog/locks/transaction_locks.h"

#include "base/mark.h"
#include "base/shared.h"
#include "sql/catalog/catalog_manager.h"

namespace quorate::sql::locks {

using runtime::Task;

namespace {
// So many lists are kept as they come. Later ones only if they add a lock.
constexpr size_t kPlainEntries = 32;
// Less than the second within which a cancel takes effect.
constexpr runtime::Duration kWithdrawalWait = std::chrono::milliseconds(500);
}  // namespace

bool TransactionLocks::holds(const TableUsesPtr& tables) const {
  const auto first = std::span(holder_.entries).first(std::min(mark(), kPlainEntries));
  return std::ranges::find(first, tables, &Entry::tables) != first.end();
}

TableUses TransactionLocks::missing(const TableUses& wanted) const {
  TableUses out;
  for (const TableUse& use : wanted) {
    const auto has = [use](const Entry& e) { return covers(*e.tables, use); };
    if (std::ranges::none_of(holder_.entries, has)) out.push_back(use);
  }
  return out;
}

bool TransactionLocks::are_lost() const {
  return !empty() && holder_.term != reactor_.catalog().term();
}

bool TransactionLocks::has_claims() const {
  return last_serial_ != 0 &&
         std::ranges::any_of(holder_.entries, [](const Entry& e) { return e.serial != 0; });
}

void TransactionLocks::append(Entry entry) {
  if (empty()) {
    holder_.term = reactor_.catalog().term();
    reactor_.add(&holder_);
  }
  holder_.entries.push_back(std::move(entry));
}

// The claims are read after the lease, so they are at least as new.
void TransactionLocks::append_weak(TableUsesPtr tables) {
  append({.tables = std::move(tables), .waiting = true});
  holder_.entries.back().order = 2 * reactor_.catalog().claims()->sequence + 1;
}

void TransactionLocks::drop_last() {
  holder_.entries.pop_back();
  if (empty()) reactor_.remove(&holder_);
}

// --- weak locks ---

bool TransactionLocks::is_closed() const {
  CatalogManager& catalog = reactor_.catalog();
  return !catalog.client().planted.has<"closed_table_used">() &&
         std::ranges::any_of(catalog.claims()->list,
                             [this](const Claim& claim) { return holder_.waits_for(claim); });
}

bool TransactionLocks::try_lock(const TableUsesPtr& tables) {
  const bool is_long = mark() >= kPlainEntries;
  if (is_long) {
    if (summary_.empty())
      for (const Entry& e : holder_.entries) summary_.insert(e.tables->begin(), e.tables->end());
    if (std::ranges::all_of(*tables, [this](TableUse use) { return summary_.contains(use); }))
      return true;
  }
  append_weak(tables);
  if (is_closed()) {
    drop_last();
    return false;
  }
  holder_.entries.back().waiting = false;
  if (is_long) summary_.insert(tables->begin(), tables->end());
  return true;
}

Task<Status> TransactionLocks::wait_until_open(const WaitOptions* options) {
  CatalogManager& catalog = reactor_.catalog();
  LockWait wait(*catalog.client().env().executor, *options);
  // The holder may have let go through another node a moment ago.
  if (is_closed()) CO_RETURN_IF_ERROR(co_await catalog.catch_up(wait.token()));
  while (is_closed()) {
    MARK("sql: a statement waits for a table lock");
    Entry& request = holder_.entries.back();
    const ClaimsPtr claims = catalog.claims();
    for (const Claim& claim : claims->list)
      if (holder_.waits_for(claim))
        CO_RETURN_IF_ERROR(wait.blocked_on(conflict(*request.tables, claim.tables)));
    request.queued = true;
    if (wait.must_give_way()) request.order = 2 * claims->sequence + 1;
    // Without a lease it would never hear of the release.
    const Result<CatalogPtr> live = co_await catalog.acquire(wait.token());
    if (!live.ok()) co_return live.status();
    if (are_lost()) break;
    if (is_closed()) co_await catalog.wait_for_news(wait.token());
  }
  co_return are_lost() ? locks_lost() : Status();
}

// --- strong locks ---

Task<Status> TransactionLocks::claim(TableUses tables, bool closes, const WaitOptions* options) {
  CatalogManager& catalog = reactor_.catalog();
  if (are_lost()) co_return locks_lost();
  const size_t before = mark();
  append({.tables = std::make_shared<const TableUses>(std::move(tables)),
          .order = UINT64_MAX,  // until it has its place
          .serial = ++last_serial_,
          .waiting = true,
          .closes = closes});
  if (holder_.owner.lease != holder_.term->id)
    holder_.owner = {holder_.term->id, options->pid, catalog.client().now().packed};
  Result<Timestamp> granted = Timestamp();
  {
    ClaimRequest request(catalog, holder_, *options);
    granted = co_await request.run();
  }
  if (granted.ok() && closes) {
    holder_.entries.back().waiting = false;
  } else if (const auto gone = release_since(before); !granted.ok()) {
    // So that the next statement, of any session, does not meet the claim.
    const runtime::CancelToken never;
    (void)co_await gone->wait(never, catalog.client().env().executor->now() + kWithdrawalWait);
    co_return granted.status();
  }
  granted_at_ = std::max(granted_at_, *granted);
  co_return co_await catalog.catch_up(options->cancel, granted_at_);
}

Task<Status> TransactionLocks::lock(TableUses tables, const WaitOptions* options) {
  TableUses weak, strong;
  for (const TableUse& use : missing(tables)) (is_weak(use.mode) ? weak : strong).push_back(use);
  if (!strong.empty()) CO_RETURN_IF_ERROR(co_await claim(std::move(strong), true, options));
  if (weak.empty()) co_return Status();
  summary_.clear();
  append_weak(std::make_shared<const TableUses>(std::move(weak)));
  const Status opened = co_await wait_until_open(options);
  holder_.let_pass.clear();
  holder_.entries.back().waiting = false;
  if (!opened.ok()) drop_last();
  co_return opened;
}

Task<Status> TransactionLocks::wait_for_holders(TableUses tables, const WaitOptions* options) {
  return claim(std::move(tables), false, options);
}

// --- the end ---

std::shared_ptr<runtime::Event> TransactionLocks::release_since(size_t mark) {
  if (mark >= holder_.entries.size()) return nullptr;
  if (committing_) end_commit(ambiguous("the session has ended"));
  uint32_t first = 0;
  for (; holder_.entries.size() > mark; drop_last())
    if (holder_.entries.back().serial != 0) first = holder_.entries.back().serial;
  summary_.clear();
  if (first == 0) return nullptr;
  auto gone = reactor_.withdraw(holder_.owner, first, last_serial_, in_doubt_until_);
  return in_doubt_until_ ? nullptr : gone;
}

void TransactionLocks::end_commit(const Status& outcome) {
  if (!std::exchange(committing_, false) || outcome.code() != StatusCode::kAmbiguous ||
      reactor_.catalog().client().planted.has<"locks_released_in_doubt">())
    return;
  in_doubt_until_ = load_shared(holder_.term->expiry);
  reactor_.keep_until(holder_, in_doubt_until_);
}

}  // namespace quorate::sql::locks
