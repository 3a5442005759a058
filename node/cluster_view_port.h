// The node's ClusterView as SQL sees it. Each member runs on the store reactor, and a cancel ends it
// wherever it waits.
#pragma once

#include "node/cluster_view.h"
#include "runtime/inbox.h"
#include "runtime/until_cancelled.h"

namespace quorate::node {

class ClusterViewPort final : public sql::ClusterInfo {
 public:
  // `store` is null on the store reactor itself.
  ClusterViewPort(runtime::Executor& executor, ClusterView& view, runtime::Inbox* store)
      : executor_(executor), view_(view), store_(store) {}

  template <class T, class... Args>
  runtime::Task<T> call(Token token, runtime::Task<T> (ClusterView::*member)(Args...),
                        Args... args) {
    runtime::Executor* there = store_ != nullptr ? &store_->executor() : &executor_;
    auto work = [there, view = &view_, member, args...](Token t) {
      return runtime::until_cancelled(*there, (view->*member)(args...), std::move(t));
    };
    if (store_ == nullptr) return work(std::move(token));
    return store_->call(executor_, std::move(token), std::move(work));
  }

  Rows<sql::RangeRow> ranges(Token t) override { return call(t, &ClusterView::ranges); }
  Rows<sql::NodeRow> nodes(Token t) override { return call(t, &ClusterView::nodes); }
  Rows<sql::EventRow> events(Token t) override { return call(t, &ClusterView::events); }
  Rows<sql::MoveRow> moves(Token t) override { return call(t, &ClusterView::moves); }
  Rows<sql::VersionRow> versions(Token t) override { return call(t, &ClusterView::versions); }
  Rows<sql::LockRow> locks(Token t) override { return call(t, &ClusterView::locks); }
  Rows<sql::ChecksumRow> replica_checksums(Token t) override {
    return call(t, &ClusterView::replica_checksums);
  }
  runtime::Task<Status> transfer_lease(uint64_t range, uint64_t node, Token t) override {
    return call(t, &ClusterView::transfer_lease, range, node);
  }
  runtime::Task<Status> move_replica(uint64_t range, uint64_t from, uint64_t to, Token t) override {
    return call(t, &ClusterView::move_replica, range, from, to);
  }

 private:
  runtime::Executor& executor_;
  ClusterView& view_;
  runtime::Inbox* const store_;
};

}  // namespace quorate::node
