// Sequences against a node that a schema change waits for: it holds a table. The change scans as soon
// as that is released, or the node's lease has expired.
#include <fmt/format.h>

#include "base/archive.h"
#include "range/keys.h"
#include "sim/nemesis.h"
#include "sql/catalog/catalog_store.h"
#include "sql/catalog/locks/claims.h"
#include "txn/retry.h"

namespace quorate::sim {

namespace {
constexpr auto kLockHolderPatience = std::chrono::seconds(6);
// Longer than a transaction that does not pause keeps a lock.
constexpr auto kLockHolderKept = std::chrono::milliseconds(300);
constexpr auto kLeaseMoves = std::chrono::milliseconds(50);
constexpr auto kSplitEnds = std::chrono::milliseconds(500);
constexpr auto kClogSlice = std::chrono::milliseconds(150);

// Of a lease that has not cleared the first claim of another node.
Timestamp expiry_if_in_the_way(storage::ReadView& view, NodeId node) {
  const auto row = view.newest(sql::locks::claims_key());
  sql::locks::Claims claims;
  if (!row.ok() || !*row || !decode((*row)->value, claims).ok() || claims.list.empty()) return {};
  const sql::locks::Claim& claim = claims.list.front();
  const KeySpan leases{sql::locks::lease_key({node.value, 0}),
                       sql::locks::lease_key({node.value + 1, 0})};
  const auto newest = view.rows({.span = leases, .ts = Timestamp::max(), .reverse = true});
  sql::locks::LeaseRow lease;
  if (claim.owner.lease.node == node.value || !newest->valid() ||
      !decode(newest->value(), lease).ok())
    return {};
  return std::ranges::count(lease.answer.cleared, claim.number) == 0 ? lease.expiry : Timestamp();
}
}  // namespace

Timestamp Nemesis::lock_holder_expiry(size_t i) {
  if (cluster_.node(i) == nullptr) return {};
  const Bytes key = sql::locks::claims_key();
  for (size_t host = 0; host < cluster_.size(); ++host) {
    range::Replica* replica = replica_on(host, key);
    if (replica == nullptr || !replica->look_at_lease(Timestamp()).held) continue;
    const auto view = replica->engine().view();
    return expiry_if_in_the_way(*view, cluster_.node(i)->id());
  }
  return {};
}

// Begins a sequence, and goes on with a host that holds a table that another node has claimed.
void Nemesis::await_lock_holder(std::function<void(size_t)> then) {
  if (cluster_.options().make_node == nullptr || !begin_sequence()) return;
  struct Seen {
    std::map<size_t, runtime::Instant> since;  // by host
    size_t host = 0;
  };
  const auto seen = std::make_shared<Seen>();
  const auto kept = [this, seen] {
    const runtime::Instant now = cluster_.world().now();
    for (seen->host = 0; seen->host < cluster_.size(); ++seen->host) {
      if (!lock_holder_expiry(seen->host))
        seen->since.erase(seen->host);
      else if (now - seen->since.try_emplace(seen->host, now).first->second >= kLockHolderKept)
        return true;
    }
    return false;
  };
  await(kept, kLockHolderPatience,
        [this, seen, then](bool found) { found ? then(seen->host) : end_sequence(); });
}

// The change goes ahead, and the node wakes with a transaction that is still open (safety:
// lease-fence).
void Nemesis::pause_past_lease() {
  await_lock_holder([this, beyond = draw(500, 4'000)](size_t i) {
    const std::chrono::microseconds left(
        static_cast<int64_t>(lock_holder_expiry(i).micros()) -
        static_cast<int64_t>(cluster_.node(i)->clock().peek().micros()));
    // Its ranges need other leaseholders first. A wild clock may have dated the lease.
    const runtime::Duration length =
        beyond + std::clamp<runtime::Duration>(left, cluster_.options().node.liveness.support,
                                               std::chrono::seconds(15));
    note("pause-past-lease " + cluster_.host(i));
    cluster_.env(i).executor().pause_for(length);
    later(length + std::chrono::seconds(2), [this] { end_sequence(); });
  });
}

// The node reaches the catalog but not the tables. It gives up on a commit, which arrives later
// (safety: doubt-holds).
void Nemesis::delay_commit() {
  if (cluster_.options().make_node == nullptr || in_sequence_) return;
  const Bytes tables = range::keys::table_prefix(range::keys::kFirstUserTable);
  const runtime::Duration length = draw(11'000, 15'000);
  if (start_writer_ && random_.chance(0.5) && begin_sequence()) {
    later(kSplitEnds,
          [=, this, i = random_.below(cluster_.size())] { delay_commit_of(i, length, true); });
  } else {
    await_lock_holder([this, length](size_t i) { delay_commit_of(i, length, false); });
  }
  if (const size_t i = leaseholder_of(tables); cluster_.node(i) != nullptr)
    cluster_.spawn(i, run_split(this, cluster_.node(i), tables));
}

// All tables get one leaseholder, since only a commit in one phase can move above a scan by itself.
void Nemesis::delay_commit_of(size_t gateway, runtime::Duration length, bool starts_writer) {
  const Bytes catalog = sql::catalog_store::head_key();
  const size_t leader = leaseholder_of(catalog);
  std::vector<size_t> others = followers_of(leader, catalog);
  others.insert(others.begin(), leader);
  std::erase(others, gateway);
  if (others.size() < 2 || cluster_.node(others[1]) == nullptr) return end_sequence();
  const size_t holder = others[1];
  give_lease(catalog, others[0]);
  for (const auto& [range, replica] : cluster_.node(holder)->store().replicas()) {
    const Bytes start = replica->descriptor().span.start;
    if (start >= range::keys::table_prefix(range::keys::kFirstUserTable)) give_lease(start, holder);
  }
  note(fmt::format("delay-commit {} -> {}", cluster_.host(gateway), cluster_.host(holder)));
  const auto clog = [=, this] {
    cluster_.world().network().clog(cluster_.host(gateway), cluster_.host(holder),
                                    txn::kCommitPatience + kClogSlice);
    later(txn::kCommitPatience, [=, this] {
      prolong_delay(gateway, holder, catalog_changed_at(), length - txn::kCommitPatience);
    });
  };
  if (!starts_writer) return later(kLeaseMoves, clog);
  const auto written = std::make_shared<bool>(false);
  start_writer_(gateway, others[0], written);
  await([written] { return *written; }, kLockHolderPatience,
        [this, clog](bool ready) { ready ? clog() : end_sequence(); });
}

// A commit lands only before its deadline, so it arrives soon after the next schema change.
void Nemesis::prolong_delay(size_t gateway, size_t holder, Timestamp changed_at,
                            runtime::Duration left) {
  cluster_.world().network().clog(cluster_.host(gateway), cluster_.host(holder), 2 * kClogSlice);
  if (left > kClogSlice && catalog_changed_at() <= changed_at) {
    return later(kClogSlice,
                 [=, this] { prolong_delay(gateway, holder, changed_at, left - kClogSlice); });
  }
  later(std::chrono::seconds(1), [this] { end_sequence(); });
}

Timestamp Nemesis::catalog_changed_at() {
  const Bytes key = sql::catalog_store::head_key();
  Timestamp latest;
  for (size_t host = 0; host < cluster_.size(); ++host) {
    range::Replica* const replica = replica_on(host, key);
    if (replica == nullptr) continue;
    const auto row = replica->engine().view()->newest(key);
    if (row.ok() && *row) latest.forward((*row)->ts);
  }
  return latest;
}

}  // namespace quorate::sim
