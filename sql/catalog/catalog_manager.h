// A node's view of the catalog and of the claims on tables.
//
//   statement --snapshot()--> the newest version, while the node's lease lasts
//   background: reads the head and the claims every poll and on a notice, and installs both at once
//   schema change: answers when each node has installed it, or has lost its lease
//
// The store reactor's manager does the reading. That of a session reactor follows it: it has the same
// view at every moment, and has the rest done by a call.
#pragma once

#include <atomic>
#include <set>

#include "base/shared.h"
#include "runtime/contain.h"
#include "runtime/sync.h"
#include "sql/catalog/catalog_store.h"
#include "sql/catalog/lease_holders.h"
#include "sql/catalog/locks/node_locks.h"
#include "sql/catalog/locks/reactor_locks.h"
#include "sql/catalog/oid_pool.h"

namespace quorate::sql {

struct CatalogOptions {
  // A schema change waits this long for a dead node. What is left at a renewal must outlast a failover.
  runtime::Duration lease = std::chrono::milliseconds(3'500);
  runtime::Duration renew = std::chrono::milliseconds(500);
  // For so long after its lease has expired, a node keeps its jobs and temporary tables: see gone().
  runtime::Duration grace = std::chrono::milliseconds(8'500);
  runtime::Duration poll = std::chrono::milliseconds(100);
  int64_t max_clock_offset_micros = 0;
  // Of all stored descriptors. Every node keeps them in memory, and could not start if they did not fit.
  size_t bytes_max = SIZE_MAX;
  bool notices = true;  // see lease_holders.h and locks/node_locks.h
};

class CatalogManager {
 public:
  CatalogManager(txn::Client& client, NodeId node, CatalogOptions options = {});
  // A follower of `first`, which runs behind `inbox`. It is not started.
  CatalogManager(txn::Client& client, CatalogManager& first, runtime::Inbox& inbox);
  ~CatalogManager();
  CatalogManager(const CatalogManager&) = delete;

  // Bootstraps a cluster that has no catalog, or converts the catalog of an earlier release
  // (conversion.h). Then takes the first lease and begins to renew it.
  // Repeats while the cluster is unavailable, until the token is cancelled.
  // `alone`: there is no other node, at which a commit of the former life could still arrive.
  runtime::Task<Status> start(runtime::CancelToken token = {}, bool alone = false);
  // Once no session is left: ends the lease, unless a commit's outcome is unknown. No snapshot
  // can be had afterwards.
  runtime::Task<Status> stop();

  // --- the view. A reference holds until the next of these calls ---
  // The newest version, or null without a live lease: then acquire() waits for one.
  CatalogPtr snapshot() const;
  // Fails with 57P03 where no lease can be had within nine seconds.
  runtime::Task<Result<CatalogPtr>> acquire(runtime::CancelToken token = {});
  // What was read last, whether or not it may be used.
  CatalogPtr last_known() const { return view().data; }
  // The same, and a time at which it was still the newest version.
  struct Known {
    std::shared_ptr<const CatalogData> data;
    Timestamp until;
  };
  Known known() const;
  const CatalogData* newest() const { return view().data.get(); }
  const locks::ClaimsPtr& claims() const { return view().claims; }
  const LeaseTermPtr& term() const { return view().term; }
  // Until the view has changed, or for a poll's time.
  runtime::Task<void> wait_for_news(runtime::CancelToken token);
  // Then followers should call last_known(), so that an idle one gives the old version back.
  std::function<void()> on_new_version;

  // --- bringing it up to date ---
  // Reads the head now.
  runtime::Task<Status> refresh() { return update_with_retries({.version = kAnyVersion}, {}); }
  // Makes sure that the view has all that was committed up to now, and up to `after`.
  runtime::Task<Status> catch_up(runtime::CancelToken token = {}, Timestamp after = {});
  // After this node's own schema change has committed: notifies the others, and installs that version
  // or a newer one.
  runtime::Task<Status> announce(uint64_t version);
  // What a notice asks for. Not of a follower.
  runtime::Task<Status> follow(uint64_t version);
  runtime::Task<Status> follow_claims(uint64_t sequence, runtime::CancelToken token = {});
  // The newest version that another node was told this one has.
  uint64_t confirmed() const { return confirmed_; }
  void note_renewal(Status outcome) { failure_ = std::move(outcome); }
  // As catalog_store::load(), from the last known version.
  runtime::Task<Result<CatalogData>> load(txn::Transaction* txn, catalog_store::HeadRow head);

  // --- other nodes (catalog_waits.cc) ---
  // While no table is claimed, only one poll in so many reads the head. Notices bring the news.
  std::function<size_t()> polls_a_read = [] { return size_t{1}; };
  void notify_by(LeaseHolders::Send send) { holders_.send = std::move(send); }
  // Waits until no node begins a statement on an older version (safety: known-before-answer).
  runtime::Task<Status> wait_until_known(uint64_t version, runtime::CancelToken token);
  // Whether nothing of a node's present life is left: its lease has been ended, or the grace is over.
  runtime::Task<Result<bool>> gone(NodeId node);

  // Index builds that have failed on this node and that their statements could not undo, each with
  // the time at which it may be forgotten. The node undoes them in the background.
  void owe(Oid index, Timestamp until);
  std::set<std::pair<Oid, Timestamp>>& owed() { return owed_; }

  // The temporary schemas of this node's open sessions, by name.
  Guarded<std::set<std::string>>::Access temporary_schemas() {
    return first_.temporary_schemas_.lock();
  }
  OidPool& oids() { return first_.oids_; }
  locks::NodeLocks& node_locks() { return *first_.node_locks_; }
  locks::ReactorLocks& table_locks() { return table_locks_; }

  txn::Client& client() const { return client_; }
  NodeId node() const { return node_; }
  // Later than whatever an earlier life of this node has done.
  Timestamp began() const { return began_; }

  int64_t max_clock_offset_micros() const { return options_.max_clock_offset_micros; }
  size_t bytes_max() const { return options_.bytes_max; }

 private:
  struct View {
    std::shared_ptr<const CatalogData> data;
    locks::ClaimsPtr claims = std::make_shared<const locks::Claims>();
    LeaseTermPtr term;
  };
  // How new a view is, or is wanted.
  struct Position {
    uint64_t version = 0, claims = 0;
  };
  static constexpr uint64_t kAnyVersion = UINT64_MAX;

  const View& view() const {
    if (inbox_ != nullptr && installs_seen_ != first_.installs_.load()) copy_view();
    return view_;
  }
  void copy_view() const;
  bool has(Position wanted) const;
  void install(std::shared_ptr<const CatalogData> data, locks::ClaimsPtr claims);
  template <class Work>
  auto call_first(runtime::CancelToken token, Work work);
  runtime::Task<void> run();
  runtime::Task<Result<Position>> read_position(runtime::CancelToken token, Timestamp after);
  // Does nothing if the node has that or something newer.
  runtime::Task<Status> update(Position wanted, runtime::CancelToken token);
  runtime::Task<Status> update_with_retries(Position wanted, runtime::CancelToken token);
  runtime::Task<Status> read_view(runtime::CancelToken token);
  runtime::Task<Status> end_former_leases();

  // One round of a wait for these nodes. Later rounds pause first.
  runtime::Task<Status> urge(std::vector<NodeId> nodes, uint64_t version, int round,
                             runtime::CancelToken token);
  runtime::Task<Result<std::vector<NodeId>>> nodes_before(uint64_t version,
                                                          runtime::CancelToken token);

  txn::Client& client_;
  const NodeId node_;
  const Timestamp began_;
  const CatalogOptions options_;
  runtime::Executor& executor_;
  CatalogManager& first_ = *this;
  runtime::Inbox* const inbox_ = nullptr;  // of a follower: the first one's
  mutable View view_;
  mutable uint64_t installs_seen_ = 0;
  mutable runtime::WaitList news_{executor_};
  Guarded<View> installed_;  // for followers
  std::atomic<uint64_t> installs_{0};
  runtime::Semaphore updating_{executor_, 1};
  bool stopped_ = false;
  uint64_t confirmed_ = 0;
  Timestamp polled_;  // when the head last named the installed version. Followers read it
  std::set<std::pair<Oid, Timestamp>> owed_;
  Guarded<std::set<std::string>> temporary_schemas_;
  OidPool oids_;
  Status failure_;  // why the last renewal failed; ok: it did not
  LeaseHolders holders_{client_, node_};
  locks::ReactorLocks table_locks_{*this};
  std::unique_ptr<locks::NodeLocks> node_locks_;  // of the first one
  runtime::TaskScope scope_;
};

template <class Work>
auto CatalogManager::call_first(runtime::CancelToken token, Work work) {
  return inbox_->call(executor_, std::move(token), [first = &first_, work](runtime::CancelToken t) {
    return runtime::contained(&first->client_.env(), "the lease on the catalog", work(*first, t));
  });
}

}  // namespace quorate::sql
