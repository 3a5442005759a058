#include "sql/catalog/lease_holders.h"

#include "base/mark.h"
#include "base/ordered_encoding.h"
#include "sql/catalog/catalog_store.h"

namespace quorate::sql {

using runtime::Task;

LeaseHolders::LeaseHolders(txn::Client& client, NodeId self)
    : client_(client),
      self_(self),
      answers_(*client.env().executor),
      scope_(*client.env().executor) {}

Task<Result<LeaseHolders::Found>> LeaseHolders::older_than(uint64_t version,
                                                           runtime::CancelToken token,
                                                           int64_t margin_micros) {
  txn::TxnOptions read_only;
  read_only.read_only = true;
  auto txn = client_.begin(read_only);
  txn->begin_statement();
  txn->set_cancel(std::move(token));
  const Timestamp now = txn->read_timestamp();
  txn::ScanOptions options;
  options.span = catalog_store::leases_span();
  Found found;
  std::vector<NodeId> live;
  while (!options.span.empty()) {
    KeySpan rest;
    CO_ASSIGN_OR_RETURN(const range::RowSet rows, co_await txn->scan(options, &rest));
    for (size_t i = 0; i < rows.size(); ++i) {
      NodeId node;
      BytesView id = rows.key(i).substr(rows.key(i).size() - sizeof(uint64_t));
      if (!take_ordered_u64(id, node.value)) co_return corruption("a lease's key without its node");
      NodeLease lease;
      CO_RETURN_IF_ERROR(decode(rows.value(i), lease));
      uint64_t oldest = UINT64_MAX;
      for (const auto& [held, expiry] : lease.versions)
        if (expiry.add_micros(margin_micros) > now) oldest = std::min(oldest, held);
      if (oldest != UINT64_MAX) live.push_back(node);
      if (oldest < version) found.nodes.push_back(node);
    }
    options.span = rest;
  }
  live_ = std::move(live);
  found.at = txn->read_timestamp();
  co_await txn->rollback();
  co_return std::move(found);
}

void LeaseHolders::notify(std::span<const NodeId> nodes, uint64_t version) {
  if (!send || !client_.active(Version::kThirdRelease)) return;
  for (const NodeId node : nodes)
    if (node != self_ && !std::exchange(peers_[node].asked, true)) scope_.spawn(ask(node, version));
}

Task<void> LeaseHolders::ask(NodeId node, uint64_t version) {
  Task<Status> sending = send(node, version);
  const Status answer = co_await sending;
  MARK_IF(!answer.ok(), "sql: a notice of the catalog is not confirmed");
  Peer& peer = peers_[node];
  peer.asked = false;
  if (answer.ok()) peer.confirmed = std::max(peer.confirmed, version);
  answers_.wake_all();
}

Task<void> LeaseHolders::wait_for_answers(std::vector<NodeId> nodes, runtime::CancelToken token,
                                          runtime::Instant until) {
  for (const NodeId node : nodes) {
    while (peers_[node].asked) {
      const Status woken = co_await answers_.wait(token, until);
      if (!woken.ok()) co_return;
    }
  }
}

}  // namespace quorate::sql
