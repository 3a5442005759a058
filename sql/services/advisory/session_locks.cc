#include "sql/services/advisory/session_locks.h"

namespace quorate::sql::advisory {

using runtime::Task;

namespace {
constexpr runtime::Duration kReleasePatience = std::chrono::seconds(9);
}

Status locks_lost() {
  return failed_precondition("terminating connection because its advisory locks have expired",
                             sqlstate::kAdminShutdown)
      .with_detail("This node could not renew its lease on them in time.");
}

SessionLocks::~SessionLocks() {
  if (committing_) end_commit(ambiguous("the session has ended"));
  std::vector<TicketPtr> tickets;
  for (const auto& [request, held] : held_) tickets.push_back(held.ticket);
  node_.release(std::move(tickets), in_doubt_until_);
}

Task<Result<bool>> SessionLocks::lock(Request request, bool for_transaction, int32_t pid,
                                      WaitOptions options) {
  if (lost_) co_return locks_lost();
  if (!held_.contains(request)) {
    if (number_ == 0) number_ = node_.new_session();
    CO_ASSIGN_OR_RETURN(const TicketPtr ticket,
                        node_.new_ticket(request.name, request.shared, number_, pid));
    options.holds_others |= !held_.empty();
    // Listed before the wait, in which the session may be destroyed.
    held_[request].ticket = ticket;
    Result<bool> granted = co_await node_.acquire(ticket, options);
    if (!granted.ok() || !*granted) {
      release_unused({&request, 1});
      co_await await_releases(options.cancel);
      co_return granted;
    }
    ticket->on_lost = [this] { lose(); };
  }
  Held& held = held_.at(request);
  if (!for_transaction)
    ++held.by_session;
  else if (!std::exchange(held.by_transaction, true))
    of_transaction_.push_back(request);
  co_return true;
}

bool SessionLocks::unlock(const Request& request) {
  const auto it = held_.find(request);
  if (it == held_.end() || it->second.by_session == 0) return false;
  --it->second.by_session;
  release_unused({&request, 1});
  return true;
}

void SessionLocks::unlock_all() {
  std::vector<Request> requests;
  for (auto& [request, held] : held_) {
    if (request.name.database == 0) continue;  // another service has taken it
    held.by_session = 0;
    requests.push_back(request);
  }
  release_unused(requests);
}

void SessionLocks::unlock_since(size_t mark) {
  if (mark >= of_transaction_.size()) return;
  const auto newer = std::span<const Request>(of_transaction_).subspan(mark);
  for (const Request& request : newer) held_.at(request).by_transaction = false;
  release_unused(newer);
  of_transaction_.resize(mark);
}

void SessionLocks::release_unused(std::span<const Request> requests) {
  std::vector<TicketPtr> tickets;
  for (const Request& request : requests) {
    const Held& held = held_.at(request);
    if (held.by_session > 0 || held.by_transaction) continue;
    tickets.push_back(held.ticket);
    releasing_.push_back(held.ticket);
    held_.erase(request);
  }
  node_.release(std::move(tickets), in_doubt_until_);
}

Task<void> SessionLocks::await_releases(runtime::CancelToken cancel) {
  const std::vector<TicketPtr> tickets = std::exchange(releasing_, {});
  if (node_.client().now() < in_doubt_until_) co_return;
  for (const TicketPtr& ticket : tickets) {
    const runtime::Instant until = node_.client().env().executor->now() + kReleasePatience;
    const Status released = co_await ticket->released.wait(cancel, until);
    if (!released.ok()) break;
  }
}

// All tickets have one lease: a node takes another only when this session has lost its locks.
std::shared_ptr<const Timestamp> SessionLocks::fence() const {
  if (held_.empty()) return nullptr;
  const std::shared_ptr<const Lease>& lease = held_.begin()->second.ticket->lease;
  return {lease, &lease->expiry};
}

bool SessionLocks::has_expired() const {
  return !held_.empty() && node_.client().now() >= *fence();
}

void SessionLocks::lose() {
  if (!std::exchange(lost_, true) && on_lost) on_lost();
}

// The fence alone does not stop a commit that writes nothing.
Status SessionLocks::begin_commit() {
  if (has_expired()) lose();
  if (lost_) return locks_lost();
  committing_ = !held_.empty();
  return Status();
}

void SessionLocks::end_commit(const Status& outcome) {
  if (!std::exchange(committing_, false) || outcome.code() != StatusCode::kAmbiguous) return;
  if (const auto until = fence()) in_doubt_until_ = *until;
}

}  // namespace quorate::sql::advisory
