// The node's ClusterView as a session reactor sees it: each member is a call to the store reactor.
#pragma once

#include "node/cluster_view.h"
#include "runtime/inbox.h"

namespace quorate::node {

class ClusterViewPort final : public sql::ClusterInfo {
 public:
  template <class Row>
  using Rows = runtime::Task<Result<std::vector<Row>>>;

  ClusterViewPort(runtime::Executor& executor, ClusterView& view, runtime::Inbox& store)
      : executor_(executor), view_(view), store_(store) {}

  template <class Member, class... Args>
  auto call(Member member, Args... args) {
    return store_.call(executor_, {}, [view = &view_, member, args...](runtime::CancelToken) {
      return (view->*member)(args...);
    });
  }

  Rows<sql::RangeRow> ranges() override { return call(&ClusterView::ranges); }
  Rows<sql::NodeRow> nodes() override { return call(&ClusterView::nodes); }
  Rows<sql::EventRow> events() override { return call(&ClusterView::events); }
  Rows<sql::VersionRow> versions() override { return call(&ClusterView::versions); }
  Rows<sql::LockRow> locks() override { return call(&ClusterView::locks); }
  Rows<sql::ChecksumRow> replica_checksums() override {
    return call(&ClusterView::replica_checksums);
  }
  Rows<sql::SessionRow> sessions() override { return call(&ClusterView::sessions); }
  runtime::Task<Status> transfer_lease(uint64_t range, uint64_t node) override {
    return call(&ClusterView::transfer_lease, range, node);
  }

 private:
  runtime::Executor& executor_;
  ClusterView& view_;
  runtime::Inbox& store_;
};

}  // namespace quorate::node
