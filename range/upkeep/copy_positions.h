// Tells a witness which entries the voters with rows still lack. It asks them, not the leader, so an
// answer needs no quorum. One that does not answer lacks all since its last answer.
#pragma once

#include "range/store/store.h"

namespace quorate::range {

class CopyPositions {
 public:
  explicit CopyPositions(Store& store);

  // Lets go of the entries that all of them have, and asks those that may lack any.
  void update(const Replica& witness);
  void forget_removed();

 private:
  bool needs_entries(const ReplicaDescriptor& replica) const;
  void hold_lacked(const Replica& witness);
  runtime::Task<void> ask(NodeId node);
  runtime::Task<Result<Bytes>> answer(Bytes request);

  Store& store_;
  std::map<std::pair<RangeId, ReplicaId>, LogIndex> known_;
  std::map<NodeId, std::set<RangeId>> to_ask_;  // of the nodes for which ask() runs
  runtime::TaskScope scope_;
};

}  // namespace quorate::range
