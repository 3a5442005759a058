// What sessions ask their node in order to explain consensus (docs/explain.md). Every call has a
// time limit, and leaves out the nodes that don't answer within it.
#pragma once

#include <map>

#include "range/trace_reports.h"
#include "runtime/cancel.h"
#include "runtime/task.h"
#include "sql/system/activity.h"

namespace quorate::sql {

// By the node that served a transaction's requests; one that only read has no proposals.
using ProposalsByNode = std::map<NodeId, std::vector<range::ProposalReport>>;

// As far as this node knows without asking.
struct Reachability {
  std::vector<NodeId> voters;  // of the range; empty: unknown
  std::vector<NodeId> silent;  // among these, or else among all nodes
};

class ConsensusInfo {
 public:
  virtual ~ConsensusInfo() = default;
  // Completes the proposals, and measures the links to these nodes and from them to the replicas.
  virtual runtime::Task<range::ReplicationReport> replication(ProposalsByNode proposals,
                                                              runtime::CancelToken token) = 0;
  // By node.
  virtual runtime::Task<std::vector<range::ReplicaLog>> logs(RangeId range,
                                                             runtime::CancelToken token) = 0;
  virtual runtime::Task<Result<RangeId>> range_of(Bytes key, runtime::CancelToken token) = 0;
  // Those that wrote or locked, oldest first. Empty when this node has been asked too often lately.
  virtual runtime::Task<std::vector<WriterRow>> statements(NodeId node, TxnId txn,
                                                           runtime::CancelToken token) = 0;
  virtual runtime::Task<Reachability> reachability(RangeId range, runtime::CancelToken token) = 0;

  std::string http_address;  // empty: the node serves no page
};

}  // namespace quorate::sql
