// Reads that travel between the session reactors of two nodes, on their own connections, and so wake
// neither store reactor (docs/decisions/0107-direct-reads.md). Each session reactor has one of these
// objects, which both sends such reads and serves them.
//
// Only a read's first attempt goes this way. Unless the leaseholder answers it, the node's router
// takes over (safety: direct-once).
//
// Such a connection can stall while the nodes' own one works, as when a firewall lets only one of
// them dial. So it is probed while a read waits, and after a failure until it answers again.
#pragma once

#include <map>

#include "range/route/range_router.h"
#include "range/route/remote_batches.h"
#include "runtime/inbox.h"

namespace quorate::range {

class DirectReads {
 public:
  // `env` belongs to the session reactor, and its network is that reactor's branch. `store` is the
  // inbox of the store reactor.
  DirectReads(runtime::Env& env, RangeRouter& router, runtime::Inbox& store,
              runtime::StoreLock& lock);

  // Whether the batch is of a kind that may go this way.
  static bool carries(const BatchRequest& batch);
  // Whether `node` is another node that is known to take direct reads now.
  bool reaches(NodeId node);
  // Sends the batch to a node that reaches() has just accepted. The result is as of Router::send().
  runtime::Task<BatchResponse> send(NodeId node, BatchRequest batch, runtime::CancelToken token);

 private:
  struct Known {
    RemoteBatches::Target target;  // without a peer if the node takes no direct reads
    runtime::Instant until;
    bool has_failed = false, is_probed = false;
  };

  RemoteBatches::Target look_up(NodeId node);
  runtime::Task<void> watch_calls();
  void begin_probe(Known& known);
  runtime::Task<void> probe(Known* known);
  runtime::Task<Result<Bytes>> serve(runtime::PeerId from, Bytes encoded);
  runtime::Task<BatchResponse> serve_on_store(std::shared_ptr<const BatchRequest> request);
  bool serve_in_place(const BatchRequest& request, BatchResponse* response);

  runtime::Env& env_;
  RangeRouter& router_;
  runtime::Inbox& store_;
  runtime::StoreLock& lock_;
  LargeReads large_reads_{env_, std::bind_front(&DirectReads::serve_on_store, this)};
  runtime::Rpc rpc_;
  RemoteBatches remote_;
  std::map<NodeId, Known> nodes_;
  runtime::TaskScope watcher_, probes_;
};

}  // namespace quorate::range
