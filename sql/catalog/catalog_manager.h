// A node's view of the catalog, under leases (safety: schema-steps).
//
//   statement --snapshot()--> newest version that this node holds a lease on
//   background: reads the head every poll and on a notice; a newer version is leased at once; leases are
//               renewed well before they end, those of older versions while a transaction holds one
//   schema change: changes definitions in version v only when no live lease is left on v - 2
//
// A lease is a row {node, (version, expiry)...}. It is written by a transaction that reads the
// head, so after a version was published nobody can take a lease on an older one; and every
// transaction that used a snapshot commits before lease_expiry() or not at all. Hence a version
// whose leases have all been given back or have expired is out of use for ever. A lease on any
// version but the newest is therefore renewed only before it expires (safety: lease-fence).
//
// A commit may outlive its node. So after a restart the row keeps the leases of the former life
// until they expire, unless that life gave them back when it stopped (safety: version-kept).
//
// The store reactor's manager holds the node's leases. That of a session reactor follows it: it has
// the same version at every moment, and has leases taken by a call.
//
// Sessions hold a snapshot no longer than their transaction: a held
// one keeps schema changes waiting, as PostgreSQL's table locks do.
#pragma once

#include <atomic>
#include <set>

#include "base/shared.h"
#include "runtime/sync.h"
#include "sql/catalog/catalog_store.h"
#include "sql/catalog/lease_holders.h"

namespace quorate::runtime {
class Inbox;
}

namespace quorate::sql {

struct CatalogOptions {
  runtime::Duration lease = std::chrono::seconds(12);
  runtime::Duration renew = std::chrono::seconds(4);
  runtime::Duration poll = std::chrono::milliseconds(100);
  int64_t max_clock_offset_micros = 0;
  bool notices = true;  // see lease_holders.h
};

class CatalogManager {
 public:
  CatalogManager(txn::Client& client, NodeId node, CatalogOptions options = {});
  // A follower of `first`, which runs behind `inbox`. It is not started.
  CatalogManager(txn::Client& client, CatalogManager& first, runtime::Inbox& inbox);
  ~CatalogManager();
  CatalogManager(const CatalogManager&) = delete;

  // Bootstraps a cluster that has no catalog, takes the first lease and begins to renew it.
  // Repeats while the cluster is unavailable, until the token is cancelled.
  // `alone`: there is no other node, at which a commit of the former life could still arrive.
  runtime::Task<Status> start(runtime::CancelToken token = {}, bool alone = false);
  // Once no session is left: gives back all leases but those of commits of unknown outcome. No
  // snapshot can be had afterwards.
  runtime::Task<Status> stop();

  // The newest version with a live lease, or null: then acquire() waits for one.
  CatalogPtr snapshot() const;
  // What was read last, whether or not it may be used.
  CatalogPtr last_known() const { return newest(); }
  // Then followers should call last_known(), so that an idle one gives the old version back.
  std::function<void()> on_new_version;
  // Fails with 57P03 where no lease can be had within nine seconds.
  runtime::Task<Result<CatalogPtr>> acquire(runtime::CancelToken token = {});

  // As catalog_store::load(), from the last known version.
  runtime::Task<Result<CatalogData>> load(txn::Transaction* txn, catalog_store::HeadRow head);

  // Reads the head now, and renews the leases.
  runtime::Task<Status> refresh() { return lease_with_retries(kAnyVersion); }
  // After this node's own schema change has committed: notifies the others, and leases that version
  // or a newer one.
  runtime::Task<Status> announce(uint64_t version);
  // What a notice asks for. Not of a follower.
  runtime::Task<Status> follow(uint64_t version);
  void notify_by(LeaseHolders::Send send) { holders_.send = std::move(send); }
  // Waits until no node begins a transaction on an older version (safety: known-before-answer). Below
  // cluster version 4 it does not wait.
  runtime::Task<Status> wait_until_known(uint64_t version, runtime::CancelToken token);
  // Makes sure that snapshot() is the newest version there is; reads the head alone where it is
  // already.
  runtime::Task<Status> catch_up();
  // Waits until no live lease on a version before `version` is left anywhere. The caller holds no
  // snapshot. Gives a time after all commits under those leases; zero if `until` came first.
  runtime::Task<Result<Timestamp>> wait_for_leases(
      uint64_t version, runtime::CancelToken token = {},
      runtime::Instant until = runtime::Instant::never());
  // Waits until none of these tables is held offline by another's schema change.
  runtime::Task<Status> wait_online(std::vector<Oid> tables, runtime::CancelToken token = {});

  // Whether nothing of a node's present life is left: it has no live lease.
  runtime::Task<Result<bool>> gone(NodeId node);
  // Tables that a schema change of this node holds until that time and could not give back:
  // free_abandoned() does.
  void owe(Oid table, Timestamp until);
  std::set<std::pair<Oid, Timestamp>>& owed() { return owed_; }

  // The temporary schemas of this node's open sessions, by name.
  Guarded<std::set<std::string>>::Access temporary_schemas() {
    return first_.temporary_schemas_.lock();
  }

  txn::Client& client() { return client_; }
  NodeId node() const { return node_; }
  // Later than whatever an earlier life of this node has done.
  Timestamp began() const { return began_; }

 private:
  struct Held {
    uint64_t version;
    std::shared_ptr<LeaseTerm> term;
    std::weak_ptr<const CatalogData> users;
    Timestamp needed_until;  // by a commit of unknown outcome
  };
  const std::shared_ptr<const CatalogData>& newest() const;
  template <class Work>
  auto call_first(runtime::CancelToken token, Work work);
  runtime::Task<void> run();
  static constexpr uint64_t kAnyVersion = UINT64_MAX;
  // Does nothing if the node has that version or a newer one, and has none to give back.
  runtime::Task<Status> lease_once(uint64_t wanted = kAnyVersion);
  runtime::Task<Status> lease_with_retries(uint64_t wanted);
  bool has(uint64_t version) const { return current_ && current_->version() >= version; }
  // One round of a wait for these nodes. Later rounds pause first.
  runtime::Task<Status> urge(std::vector<NodeId> nodes, uint64_t version, int round,
                             runtime::CancelToken token);
  runtime::Task<Result<bool>> head_changed();
  runtime::Task<Result<Timestamp>> read_own_row(txn::Transaction* txn);
  bool is_in_doubt(Held* held);
  bool is_needed(Held* held) { return !held->users.expired() || is_in_doubt(held); }
  bool old_ones_given_back();

  txn::Client& client_;
  const NodeId node_;
  const Timestamp began_;
  const CatalogOptions options_;
  runtime::Executor& executor_;
  CatalogManager& first_ = *this;
  runtime::Inbox* const inbox_ = nullptr;  // of a follower: the first one's
  mutable std::shared_ptr<const CatalogData> current_;
  // current_ for followers.
  Guarded<std::shared_ptr<const CatalogData>> published_;
  std::atomic<uint64_t> published_version_{0};
  std::vector<Held> held_;                    // ascending; the last is current_'s
  runtime::Semaphore leasing_{executor_, 1};  // one lease transaction at a time
  bool stopped_ = false;
  std::optional<NodeLease> former_;  // what is left of the former life's; empty: not read yet
  std::set<std::pair<Oid, Timestamp>> owed_;
  Guarded<std::set<std::string>> temporary_schemas_;
  Status failure_;  // why the last renewal failed; ok: it did not
  LeaseHolders holders_{client_, node_};
  runtime::TaskScope scope_;
};

}  // namespace quorate::sql
