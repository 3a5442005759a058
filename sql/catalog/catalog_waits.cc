// CatalogManager's waits for other nodes.
#include "base/mark.h"
#include "sql/catalog/catalog_manager.h"

namespace quorate::sql {

using runtime::Task;

// Before the switch a node needs two notices: it leases the new version, and only then stops using the old one.
Task<Status> CatalogManager::urge(std::vector<NodeId> nodes, uint64_t version, int round,
                                  runtime::CancelToken token) {
  if (round >= 2) {
    const runtime::Duration pause = std::chrono::microseconds(250 << std::min(round, 10));
    CO_RETURN_IF_ERROR(
        co_await runtime::sleep_for(executor_, std::min(pause, options_.poll), token));
  }
  holders_.notify(nodes, version);
  const Position wanted{.version = version};
  if (!has(wanted) || (std::ranges::count(nodes, node_) > 0 && versions_.has_unused()))
    (void)co_await update(wanted, token);  // else in the next round
  const runtime::Instant until = executor_.now() + options_.poll;
  co_await holders_.wait_for_answers(std::move(nodes), token, until);
  co_return token.status();
}

// Those that may begin a statement on an older version. It ends the leases that have expired.
Task<Result<std::vector<NodeId>>> CatalogManager::nodes_before(uint64_t version,
                                                               runtime::CancelToken token) {
  std::vector<NodeId> out;
  if (!switch_complete_) {
    // A node with a slow clock uses its lease for longer.
    CO_ASSIGN_OR_RETURN(
        LeaseHolders::Found found,
        co_await holders_.older_than(version, token, options_.max_clock_offset_micros));
    out = std::move(found.nodes);
    if (out.empty() && uses_table_locks() && holders_.live().empty()) switch_complete_ = true;
  }
  if (!versions_.switched()) co_return std::move(out);
  CO_ASSIGN_OR_RETURN(const auto rows, co_await locks::read_leases(&client_, token));
  std::vector<NodeId> live;
  for (size_t i = 0; i < rows.size(); ++i) {
    const LeaseId lease = rows[i].answer.lease;
    if (node_locks_->has_expired(rows[i], client_.now())) {
      const Result<bool> ended = co_await locks::end_lease(&client_, lease, rows[i].expiry, token);
      if (ended.ok() && *ended) continue;
    }
    // An earlier life begins no statement.
    if (i + 1 < rows.size() && rows[i + 1].answer.lease.node == lease.node) continue;
    live.emplace_back(lease.node);
    if (rows[i].version < version) out.emplace_back(lease.node);
  }
  holders_.set_live(std::move(live));
  co_return std::move(out);
}

Task<Status> CatalogManager::wait_until_known(uint64_t version, runtime::CancelToken token) {
  if (!client_.active(Version::kThirdRelease) || client_.planted.has<"answer_before_known">())
    co_return Status();
  if (inbox_ != nullptr) {
    auto call = call_first(token, [version](CatalogManager& m, runtime::CancelToken t) {
      return m.wait_until_known(version, t);
    });
    co_return co_await call;
  }
  const auto knows = [this, version](NodeId node) {
    return node == node_ ? has({.version = version}) : holders_.has_confirmed(node, version);
  };
  for (int round = 0;; ++round) {
    const Result<std::vector<NodeId>> found = co_await nodes_before(version, token);
    std::vector<NodeId> behind;
    if (found.ok()) std::ranges::remove_copy_if(*found, std::back_inserter(behind), knows);
    if (found.ok() && behind.empty()) co_return Status();
    CO_RETURN_IF_ERROR(co_await urge(behind, version, round, token));
    if (found.ok() && std::ranges::all_of(behind, knows)) co_return Status();
    MARK("sql: a schema change waits until a node knows it");
  }
}

// No version after the switch is leased, so all leases are on older ones.
Task<Status> CatalogManager::wait_for_switch(runtime::CancelToken token) {
  if (first_.switch_complete_) co_return Status();
  const Result<Timestamp> free = co_await wait_for_leases(newest()->version(), token);
  if (!free.ok()) co_return free.status();
  // Whatever this node reads from now on has their commits.
  CO_RETURN_IF_ERROR(co_await catch_up(token, *free));
  first_.switch_complete_ = true;
  co_return Status();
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
  if (client_.planted.has<"change_waits_for_nobody">()) co_return client_.now();
  for (int round = 0;; ++round) {
    Result<LeaseHolders::Found> found = co_await holders_.older_than(version, token);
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
  if (lives) co_return false;
  const runtime::CancelToken never;
  CO_ASSIGN_OR_RETURN(const auto leases, co_await locks::read_leases(&client_, never));
  co_return std::ranges::none_of(leases, [&](const locks::LeaseRow& lease) {
    return lease.answer.lease.node == node.value && lease.expiry > txn->read_timestamp();
  });
}

// The node's own poll brings the news. If each waiter read the head, the change's commit would be
// pushed to a later timestamp again and again.
Task<Status> CatalogManager::wait_online(std::vector<Oid> tables, runtime::CancelToken token) {
  for (;;) {
    bool waiting = !snapshot();
    for (Oid oid : tables) {
      TablePtr t = newest() != nullptr ? newest()->table(oid) : nullptr;
      waiting |= t != nullptr && t->offline_until > client_.now();
    }
    if (!waiting) co_return Status();
    MARK("sql: a table's schema change is waited for");
    CO_RETURN_IF_ERROR(co_await runtime::sleep_for(executor_, std::chrono::milliseconds(5), token));
  }
}

}  // namespace quorate::sql
