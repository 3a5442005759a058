// Serves other nodes' batches so that reads of large rows take turns.
//
// Nobody knows how large an answer is before it is read. Hundreds of such reads that arrive together
// would hold up the thread with their copies, and fill the memory faster than the network empties it.
// So a read is first tried without large rows. If it meets one, it runs again when the one before it
// has ended and the connection has room. Small reads never wait here.
#pragma once

#include <functional>
#include <map>

#include "range/api.h"
#include "runtime/env.h"
#include "runtime/sync.h"

namespace quorate::range {

class LargeReads {
 public:
  using Serve = std::function<runtime::Task<BatchResponse>(std::shared_ptr<const BatchRequest>)>;
  LargeReads(runtime::Env& env, Serve serve) : env_(env), serve_(std::move(serve)) {}

  // 53200 if its turn does not come within the batch's patience.
  runtime::Task<BatchResponse> serve(runtime::PeerId from, std::shared_ptr<BatchRequest> request);

 private:
  struct Peer {
    explicit Peer(runtime::Executor& executor) : queue(executor, 1) {}
    runtime::Semaphore queue;
    runtime::Instant next_turn;
  };
  runtime::Task<bool> await_turn(runtime::PeerId from, Peer* peer, runtime::Instant deadline);

  runtime::Env& env_;
  const Serve serve_;
  std::map<runtime::PeerId, Peer> peers_;
};

}  // namespace quorate::range
