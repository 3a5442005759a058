// Joins the commands that one range evaluates in one turn of the executor into one Raft entry. They
// would share a log sync anyway; this saves the work per entry on every replica. No timer is used.
//
// Each caller holds its latches until it is answered. So the commands do not conflict, and applying
// their writes in one entry equals applying them in consecutive entries (safety: shared-entry).
#pragma once

#include <memory>

#include "base/planted.h"
#include "range/replica_context.h"

namespace quorate::range {

// True for the steps of a multi-range commit: staging, ending the record, resolving. A traced batch
// keeps its own entry, which its trace follows.
bool may_share_proposal(const BatchRequest& batch);

class SharedProposals {
 public:
  static constexpr size_t kSharedBytesMax = 64u << 10;

  explicit SharedProposals(ReplicaContext& context, PlantedBugs planted = {})
      : context_(context), planted_(planted) {}

  // Like ReplicaContext::propose, for a command without a trigger. Sharers get the same outcome.
  runtime::Task<Status> propose(Command command);
  // The lease is lost: what has not been proposed yet never will be.
  void close() { closed_ = true; }

 private:
  struct Entry;
  class Owner;

  ReplicaContext& context_;
  const PlantedBugs planted_;
  std::weak_ptr<Entry> open_;  // not proposed yet
  bool closed_ = false;
};

}  // namespace quorate::range
