// CatalogManager's waits for other nodes.
#include "base/mark.h"
#include "sql/catalog/catalog_manager.h"

namespace quorate::sql {

using runtime::Task;

Task<Status> CatalogManager::urge(std::vector<NodeId> nodes, uint64_t version, int round,
                                  runtime::CancelToken token) {
  if (round >= 2) {
    const runtime::Duration pause = std::chrono::microseconds(250 << std::min(round, 10));
    CO_RETURN_IF_ERROR(
        co_await runtime::sleep_for(executor_, std::min(pause, options_.poll), token));
  }
  holders_.notify(nodes, version);
  const Position wanted{.version = version};
  if (!has(wanted)) (void)co_await update(wanted, token);  // else in the next round
  const runtime::Instant until = executor_.now() + options_.poll;
  co_await holders_.wait_for_answers(std::move(nodes), token, until);
  co_return token.status();
}

// Those that may begin a statement on an older version. It ends the leases that have expired.
Task<Result<std::vector<NodeId>>> CatalogManager::nodes_before(uint64_t version,
                                                               runtime::CancelToken token) {
  std::vector<NodeId> out;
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
  if (client_.planted.has<"answer_before_known">()) co_return Status();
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

Task<Result<bool>> CatalogManager::gone(NodeId node) {
  const Timestamp since =
      client_.now().add_micros(-(options_.grace / std::chrono::microseconds(1)));
  const runtime::CancelToken never;
  CO_ASSIGN_OR_RETURN(const auto leases, co_await locks::read_leases(&client_, never));
  co_return std::ranges::none_of(leases, [&](const locks::LeaseRow& lease) {
    return lease.answer.lease.node == node.value && lease.expiry > since;
  });
}

}  // namespace quorate::sql
