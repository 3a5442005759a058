#include "sql/catalog/locks/node_locks.h"

#include "base/mark.h"
#include "runtime/contain.h"
#include "sql/catalog/catalog_manager.h"

namespace quorate::sql::locks {

using runtime::Task;

namespace {
// How often a node looks at claims that stay.
constexpr runtime::Duration kClaimsInterval = std::chrono::milliseconds(300);
}  // namespace

NodeLocks::NodeLocks(CatalogManager& catalog, const CatalogOptions& options)
    : catalog_(catalog),
      options_(options),
      executor_(*catalog.client().env().executor),
      lease_(catalog.client(), catalog.node(), options.lease) {}

void NodeLocks::start() {
  if (std::exchange(started_, true)) return;
  scope_.spawn(keep_lease());
  scope_.spawn(watch_claims());
}

bool NodeLocks::has_expired(const LeaseRow& row, Timestamp now) const {
  return row.expiry.add_micros(options_.max_clock_offset_micros) < now;
}

// --- answering ---

Task<Result<Answer>> NodeLocks::answer(uint64_t sequence) {
  const bool stale = catalog_.client().planted.has<"stale_answer">();
  if (!stale) CO_RETURN_IF_ERROR(co_await catalog_.follow_claims(sequence));
  if (catalog_.term() == nullptr) co_return unavailable("the node has no lease yet");
  // Each reactor goes by these claims or later ones. What it does not find in their way never will be.
  const ClaimsPtr claims = catalog_.claims();
  Answer out{.lease = catalog_.term()->id};
  std::vector<std::vector<uint64_t>> blocked;
  if (ask_reactors && !claims->list.empty()) {
    auto asking = ask_reactors();
    blocked = co_await asking;
  }
  blocked.push_back(catalog_.table_locks().blocked_claims());
  for (const Claim& claim : claims->list) {
    const auto blocks = [&](const auto& list) { return std::ranges::count(list, claim.number); };
    // A login holds a weak lock until its session is listed, so the sessions come last (safety:
    // database-in-use).
    const bool in_use = meets_session && meets_session(claim) &&
                        !catalog_.client().planted.has<"database_by_name">();
    if (!in_use && std::ranges::none_of(blocked, blocks)) out.cleared.push_back(claim.number);
  }
  if (stale && claims->sequence < sequence) out.cleared.push_back(sequence);
  out.at = catalog_.client().now();
  co_return std::move(out);
}

// --- asking ---

Task<Result<Answer>> NodeLocks::ask(runtime::Executor& from, NodeId node, uint64_t sequence) {
  if (&from == &executor_) return ask_here(node, sequence);
  return inbox_.call(
      from, {}, [this, node, sequence](runtime::CancelToken) { return ask_here(node, sequence); });
}

Task<Result<Answer>> NodeLocks::ask_here(NodeId node, uint64_t sequence) {
  const std::string work = "asking about table locks";
  runtime::Env* const env = &catalog_.client().env();
  if (node == catalog_.node()) co_return co_await runtime::contained(env, work, answer(sequence));
  if (!send) co_return unavailable("the node can't be asked");
  peers_.try_emplace(node);
  Task<Result<Answer>> sending = send(node, sequence);
  co_return co_await sending;
}

void NodeLocks::tell_all(runtime::Executor& from, uint64_t sequence) {
  if (&from != &executor_)
    return executor_.post([this, sequence] { tell_all(executor_, sequence); });
  for (auto& [node, peer] : peers_) {
    peer.due = std::max(peer.due, sequence);
    if (!std::exchange(peer.telling, true)) scope_.spawn_now(tell(node));
  }
}

Task<void> NodeLocks::tell(NodeId node) {
  Peer& peer = peers_.at(node);
  while (peer.due != 0) (void)co_await ask_here(node, std::exchange(peer.due, 0));
  peer.telling = false;
}

// --- in the background ---

// The row also speaks for a node that reaches the store, but not who waits for it.
Task<void> NodeLocks::keep_lease() {
  const std::string work = "renewing the lease on table locks";
  runtime::Instant renew_at = executor_.now() + options_.renew;
  for (LeaseRow stored;;) {
    (void)co_await runtime::sleep_for(executor_, options_.poll);
    const LeaseRow said{.version = catalog_.last_known()->version(), .answer = late_answer_};
    const bool unasked = said.version > std::max(stored.version, catalog_.confirmed());
    const bool lapsed = catalog_.snapshot() == nullptr;
    if (executor_.now() < renew_at && !unasked && !lapsed &&
        std::ranges::includes(stored.answer.cleared, said.answer.cleared))
      continue;
    const Status s =
        co_await runtime::contained(&catalog_.client().env(), work, lease_.renew(said));
    catalog_.note_renewal(s);
    if (!s.ok()) continue;
    stored = said;
    // One range logs the renewals of all nodes, so those of a large cluster come half as often.
    renew_at = executor_.now() + options_.renew * std::min<size_t>(catalog_.polls_a_read(), 2);
  }
}

Task<void> NodeLocks::watch_claims() {
  const std::string work = "watching table locks";
  for (uint64_t seen = 0;;) {
    (void)co_await runtime::sleep_for(executor_, kClaimsInterval);
    const ClaimsPtr claims = catalog_.claims();
    const uint64_t before = std::exchange(seen, claims->sequence);
    if (std::ranges::any_of(claims->list, [&](const Claim& c) { return c.number <= before; }))
      (void)co_await runtime::contained(&catalog_.client().env(), work, look_at_claims());
  }
}

// Answers them without being asked, and ends the leases of owners that are gone.
Task<Status> NodeLocks::look_at_claims() {
  CO_ASSIGN_OR_RETURN(late_answer_, co_await answer(0));
  std::ranges::sort(late_answer_.cleared);
  txn::Client* const client = &catalog_.client();
  const runtime::CancelToken never;
  CO_ASSIGN_OR_RETURN(const std::vector<LeaseRow> leases, co_await read_leases(client, never));
  const ClaimsPtr claims = catalog_.claims();
  for (const LeaseRow& row : leases) {
    const auto owns = [&row](const Claim& c) { return c.owner.lease == row.answer.lease; };
    if (!has_expired(row, client->now()) || std::ranges::none_of(claims->list, owns)) continue;
    MARK("sql: the claims of a lost node are dropped");
    const Result<bool> ended = co_await end_lease(client, row.answer.lease, row.expiry, never);
    if (!ended.ok()) co_return ended.status();
  }
  co_return Status();
}

}  // namespace quorate::sql::locks
