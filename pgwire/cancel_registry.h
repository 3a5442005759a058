// Who may cancel what: the keys that clients got in BackendKeyData. One a node, on the store reactor.
#pragma once

#include <map>

#include "pgwire/codec.h"
#include "runtime/env.h"
#include "sql/session/session.h"

namespace quorate::pgwire {

class CancelRegistry {
 public:
  explicit CancelRegistry(runtime::Env& env) : env_(env) {}
  CancelRegistry(const CancelRegistry&) = delete;

  // Makes process ids unique in the cluster: those of node 2 begin at 2000001.
  void set_node(NodeId node) { first_pid_ = first_pid_of(node); }
  static bool is_of_node(CancelKey key, NodeId node) {
    return key.pid - first_pid_of(node) < uint32_t{sql::kPidsPerNode};
  }
  // A process id that no live connection has, with a secret that cannot be guessed.
  CancelKey reserve() {
    do next_pid_ = next_pid_ % (sql::kPidsPerNode - 1) + 1;
    while (entries_.contains(first_pid_ + next_pid_));
    CancelKey key{.pid = first_pid_ + next_pid_};
    env_.entropy(reinterpret_cast<char*>(&key.secret), sizeof key.secret);
    entries_[key.pid] = {key.secret, nullptr};
    return key;
  }
  void attach(CancelKey key, sql::Session* session) { entries_[key.pid].session = session; }
  void release(CancelKey key) { entries_.erase(key.pid); }
  // A wrong key changes nothing, and nobody is told.
  runtime::Task<void> cancel(CancelKey key) {
    return forward && !entries_.contains(key.pid) ? forward(key) : cancel_here(key);
  }
  // For a key that is not this node's: a load balancer may send the request anywhere.
  std::function<runtime::Task<void>(CancelKey)> forward;
  runtime::Task<void> cancel_here(CancelKey key) {
    auto it = entries_.find(key.pid);
    if (it == entries_.end() || it->second.secret != key.secret) co_return;
    if (it->second.session != nullptr)
      it->second.session->cancel(cancelled());
    else if (cancel_moved)
      co_await cancel_moved(static_cast<int32_t>(key.pid));
  }
  // For a session that has changed reactors. The client's request ends after it, so that it can't
  // hit a later statement.
  std::function<runtime::Task<void>(int32_t pid)> cancel_moved;
  size_t size() const { return entries_.size(); }

 private:
  static uint32_t first_pid_of(NodeId node) {
    constexpr uint32_t kNodesMax = 2000;  // so that they fit an int4
    return static_cast<uint32_t>(node.value % kNodesMax) * sql::kPidsPerNode;
  }

  struct Entry {
    uint32_t secret = 0;
    sql::Session* session = nullptr;
  };
  runtime::Env& env_;
  std::map<uint32_t, Entry> entries_;
  uint32_t first_pid_ = 0, next_pid_ = 0;
};

}  // namespace quorate::pgwire
