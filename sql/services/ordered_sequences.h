// How a node's sessions get the values of sequences with CACHE 1: a value that is requested after
// another one was returned is greater, on whichever node (safety: sequence-order).
//
//   session --try_draw()--> this node's SequenceServer, if the node holds the lease of the row
//   session --draw()--> batch on the store reactor --one call--> the leaseholder's SequenceServer
//
// Requests that arrive before a batch is sent share it. A batch that is under way takes no further
// request, because its values may be older than one that another node has returned since. Nor does it
// delay the next batch. If the leaseholder does not answer, this node serves the batch itself.
//
// There is one object for each node. It lives on the store reactor, and any reactor may call it with
// its own client or executor. Waits end when the token is cancelled.
#pragma once

#include "runtime/inbox.h"
#include "sql/services/sequence_server.h"

namespace quorate::sql {

class OrderedSequences : public std::enable_shared_from_this<OrderedSequences> {
 public:
  // One request draws at most so many values.
  static constexpr int64_t kDrawMax = 1024;

  struct Drawn {
    NodeId server;
    SequenceValues values;
  };

  OrderedSequences(txn::Client& client, NodeId node);
  OrderedSequences(const OrderedSequences&) = delete;

  // Only for the store reactor.
  SequenceServer& server() { return server_; }

  // Nothing: call draw().
  std::optional<Drawn> try_draw(txn::Client& client, const SequenceDescriptor& sequence,
                                int64_t count);
  // Gives at least one value and at most `count`. Fails with 2200H at the end of the sequence.
  runtime::Task<Result<Drawn>> draw(runtime::Executor& from, SequencePtr sequence, int64_t count,
                                    runtime::CancelToken cancel);
  // Does not wait. The values become a gap if later ones were drawn in the meantime.
  void give_back(runtime::Executor& from, Oid sequence, const Drawn& unused);
  // As in SequenceServer.
  runtime::Task<Result<std::optional<int64_t>>> last_value(runtime::Executor& from, Oid sequence,
                                                           Timestamp version,
                                                           runtime::CancelToken cancel);
  runtime::Task<Status> release(runtime::Executor& from, Oid sequence, runtime::CancelToken cancel);

 private:
  struct Batch;
  template <class Work>
  auto on_store_reactor(runtime::Executor& from, runtime::CancelToken cancel, Work work);
  template <class T>
  runtime::Task<T> in_background(runtime::Task<T> work, runtime::CancelToken cancel);

  std::shared_ptr<Batch> open_batch(const SequencePtr& sequence);
  runtime::Task<Result<Drawn>> draw_in_batch(SequencePtr sequence, int64_t count,
                                             runtime::CancelToken cancel);
  runtime::Task<void> run_batch(std::shared_ptr<Batch> batch);
  void close_batch(const Batch& batch);
  runtime::Task<Result<Drawn>> route(SequencePtr sequence, int64_t count);
  runtime::Task<void> send_unused(Oid sequence, Drawn unused);

  txn::Client& client_;
  const NodeId node_;
  runtime::Executor& executor_;
  Counter& requests_;
  SequenceServer server_;
  std::map<Oid, std::shared_ptr<Batch>> open_;  // the batches that have not been sent
  runtime::TaskScope scope_{executor_};         // its tasks use the members above
  runtime::Inbox inbox_{executor_};
};

}  // namespace quorate::sql
