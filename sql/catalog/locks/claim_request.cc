#include "sql/catalog/locks/claim_request.h"

#include <fmt/format.h>

#include "base/mark.h"
#include "base/shared.h"
#include "sql/catalog/catalog_manager.h"
#include "sql/catalog/inheritance.h"
#include "txn/retry.h"

namespace quorate::sql::locks {

using runtime::Instant;
using runtime::Task;

namespace {

constexpr runtime::Duration kSilenceMax = std::chrono::seconds(1);
constexpr runtime::Duration kLeasesInterval = std::chrono::milliseconds(100);
constexpr uint64_t kPutAttempts = 30;

Status check_room(const Claims& claims) {
  size_t tables = 0;
  for (const Claim& c : claims.list) tables += c.tables.size();
  if (claims.list.size() <= ClaimRequest::kClaimsMax && tables <= ClaimRequest::kClaimedTablesMax)
    return {};
  return resource_exhausted("out of shared memory", sqlstate::kOutOfMemory)
      .with_detail(fmt::format("A cluster can have {} requests for strong locks, on {} tables.",
                               ClaimRequest::kClaimsMax, ClaimRequest::kClaimedTablesMax));
}

}  // namespace

Status locks_lost() {
  return aborted("could not serialize access because the transaction has lost its table locks")
      .with_detail("Its node could not renew its lease in time.");
}

ClaimRequest::ClaimRequest(CatalogManager& catalog, Holder& holder, const WaitOptions& options)
    : catalog_(catalog),
      client_(catalog.client()),
      executor_(*client_.env().executor),
      holder_(holder),
      wait_(executor_, options),
      claim_{.owner = holder.owner, .serial = entry().serial, .tables = *entry().tables},
      silence_(kSilenceMax) {
  for (const Entry& e : holder.entries)
    for (const TableUse& use : *e.tables)
      if (!e.waiting && std::ranges::binary_search(claim_.tables, use.table, {}, &TableUse::table))
        claim_.held.push_back(use);
  normalize(&claim_.held);
}

Task<Result<Timestamp>> ClaimRequest::run() {
  for (const bool closes = entry().closes;;) {
    CO_RETURN_IF_ERROR(co_await put(closes, true));
    CO_ASSIGN_OR_RETURN(const Outcome outcome, co_await wait_until_clear());
    if (outcome == Outcome::kClear) break;
    MARK_IF(outcome == Outcome::kGivesWay, "sql: a claim gives way to end a cycle");
    if (outcome == Outcome::kGivesWay) continue;
    MARK("sql: a claim opens its tables while it waits");
    CO_RETURN_IF_ERROR(co_await put(false, false));
    const Result<Outcome> passed = co_await wait_until_clear();
    if (!passed.ok()) co_return passed.status();
  }
  Timestamp after = client_.now();
  for (const auto& [lease, asked] : asked_) after = std::max(after, asked.cleared_at);
  co_return after;
}

// --- the row ---

Status ClaimRequest::place(Claims& claims, bool closes, bool at_end) {
  std::erase_if(claims.list, [this](const Claim& c) {
    return c.owner == claim_.owner && c.serial == claim_.serial;
  });
  claim_.closes = closes;
  if (at_end) {
    claim_.number = claims.sequence;
    claim_.passes.clear();
    for (const Claim& other : claims.list) {
      if (!holder_.blocks(other)) continue;
      // It waits for this transaction, and this one would wait for it.
      if (conflict(other.held, claim_.tables) != 0 && !wait_.options().nowait)
        return table_deadlock();
      claim_.passes.push_back(other.number);
    }
  }
  claims.list.push_back(claim_);
  return at_end ? check_room(claims) : Status();
}

Task<Status> ClaimRequest::put_once(bool closes, bool at_end) {
  auto txn = client_.begin({});
  txn->begin_statement();
  txn->set_cancel(wait_.token());
  std::function<Status(Claims&)> change = [=, this](Claims& claims) {
    return place(claims, closes, at_end);
  };
  const Result<Claims> written = co_await update_claims(txn.get(), std::move(change));
  if (!written.ok()) co_return written.status();
  // Who ends the lease must find the claim.
  txn->set_deadline({load_shared(holder_.term->expiry), nullptr});
  // A withdrawal writes the row too, so a commit that is left behind can't follow it.
  CO_RETURN_IF_ERROR(co_await client_.commit_until_cancelled(std::move(txn), wait_.token()));
  entry().order = 2 * claim_.number;
  entry().closes = closes;
  if (!at_end) catalog_.node_locks().tell_all(executor_, written->sequence);
  co_return Status();
}

Task<Status> ClaimRequest::put(bool closes, bool at_end) {
  for (uint64_t attempt = 1;; ++attempt) {
    const Result<CatalogPtr> live = co_await catalog_.acquire(wait_.token());
    if (!live.ok()) co_return live.status();
    if (catalog_.term() != holder_.term) co_return locks_lost();
    const Status s = co_await put_once(closes, at_end);
    if (s.code() != StatusCode::kAborted && s.code() != StatusCode::kAmbiguous) co_return s;
    if (attempt == kPutAttempts)
      co_return unavailable("table locks are not available: " + s.message());
    const runtime::Duration pause = txn::backoff(attempt, *client_.env().random);
    CO_RETURN_IF_ERROR(co_await runtime::sleep_for(executor_, pause, wait_.token()));
  }
}

// --- the nodes ---

void ClaimRequest::note(const Answer& answer) {
  const auto asked = asked_.find(answer.lease);
  if (asked == asked_.end() || std::ranges::count(answer.cleared, claim_.number) == 0) return;
  asked->second.cleared_at = answer.at;
}

Task<void> ClaimRequest::ask(LeaseId lease) {
  auto asking = catalog_.node_locks().ask(executor_, NodeId(lease.node), claim_.number);
  const Result<Answer> answer = co_await asking;
  Asked& asked = asked_.at(lease);
  asked.asking = false;
  if (!answer.ok() || answer->lease != lease) co_return;
  note(*answer);
  asked.heard = executor_.now();
  if (asked.cleared_at || !std::exchange(asked.blocks, true)) news_.set();
}

Task<Status> ClaimRequest::look_at_leases(bool first) {
  Result<std::vector<LeaseRow>> rows = co_await read_leases(&client_, wait_.token());
  while (rows.status().code() == StatusCode::kAborted)
    rows = co_await read_leases(&client_, wait_.token());
  if (!rows.ok()) co_return rows.status();
  for (const LeaseRow& row : *rows) {
    const LeaseId& lease = row.answer.lease;
    if (client_.planted.has<"new_lease_unasked">() &&
        Timestamp(lease.began).add_micros(5'000'000) > client_.now())
      continue;
    if (first) asked_[lease].heard = executor_.now();
  }
  for (auto& [lease, asked] : asked_) {
    const auto is_it = [id = lease](const LeaseRow& row) { return row.answer.lease == id; };
    const auto row = std::ranges::find_if(*rows, is_it);
    asked.ended = row == rows->end();
    if (asked.ended) continue;
    note(row->answer);
    if (asked.cleared_at || !catalog_.node_locks().has_expired(*row, client_.now())) continue;
    const Result<bool> ended = co_await end_lease(&client_, lease, row->expiry, wait_.token());
    asked.ended = ended.ok() && *ended;
  }
  co_return Status();
}

Task<Result<ClaimRequest::Outcome>> ClaimRequest::wait_until_clear() {
  const Instant began = executor_.now();
  const std::chrono::milliseconds limit(wait_.options().queue_timeout_ms);
  // No node need answer a claim that conflicts with no weak lock. But who uses a partitioned table
  // must know that a partition may be attached (safety: partitions-read).
  const bool asks_nodes = std::ranges::any_of(claim_.tables, [this](const TableUse& use) {
    const TablePtr table = catalog_.newest()->table(use.table);
    return conflict(use.mode, TableMode::kRowExclusive) || (table && takes_members(*table));
  });
  asked_.clear();
  runtime::TaskScope questions(executor_);
  if (asks_nodes) CO_RETURN_IF_ERROR(co_await look_at_leases(true));
  for (Instant look_at = began + kLeasesInterval, ask_at = began;;) {
    news_.reset();
    if (executor_.now() >= ask_at) {
      ask_at = wait_.next_look();
      for (auto& [lease, asked] : asked_)
        if (!asked.cleared_at && !asked.ended && !std::exchange(asked.asking, true))
          questions.spawn_now(ask(lease));
    }
    const Status read = co_await catalog_.follow_claims(claim_.number, wait_.token());
    if (!read.ok()) co_return read;
    if (catalog_.term() != holder_.term) co_return locks_lost();

    Oid met = 0;
    bool open = false, silent = false, heard_all = true;
    for (const Claim& other : catalog_.claims()->list)
      if (met == 0 && claim_.waits_for(other)) met = conflict(claim_.tables, other.tables);
    for (const auto& [lease, asked] : asked_) {
      if (asked.cleared_at || asked.ended) continue;
      open = true;
      heard_all &= asked.blocks;
      silent |= executor_.now() - asked.heard > silence_;
      if (met == 0 && (asked.blocks || silent)) met = claim_.tables[0].table;
    }
    if (met == 0 && !open) co_return Outcome::kClear;
    CO_RETURN_IF_ERROR(met != 0 ? wait_.blocked_on(met) : wait_.check());
    entry().queued |= met != 0 && (heard_all || silent);
    if (wait_.must_give_way()) co_return Outcome::kGivesWay;
    if (claim_.closes && silent) {
      MARK("sql: a claim meets a silent node");
      silence_ *= 2;  // it may only be slow
      co_return Outcome::kTooLong;
    }
    if (claim_.closes && limit.count() > 0 && met != 0 && executor_.now() - began >= limit)
      co_return Outcome::kTooLong;

    (void)co_await news_.wait(wait_.token(), ask_at);
    if (open && executor_.now() >= look_at) {
      CO_RETURN_IF_ERROR(co_await look_at_leases(false));
      look_at = executor_.now() + kLeasesInterval;
    }
  }
}

}  // namespace quorate::sql::locks
