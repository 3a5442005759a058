#include "sql/catalog/lease_holders.h"

#include "base/mark.h"

namespace quorate::sql {

using runtime::Task;

LeaseHolders::LeaseHolders(txn::Client& client, NodeId self)
    : self_(self), answers_(*client.env().executor), scope_(*client.env().executor) {}

void LeaseHolders::notify(std::span<const NodeId> nodes, uint64_t version) {
  if (!send) return;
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
