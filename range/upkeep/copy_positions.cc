#include "range/upkeep/copy_positions.h"

#include "range/store/call_node.h"
#include "range/wire/messages.h"
#include "range/wire/rpc_methods.h"

namespace quorate::range {
namespace {

constexpr auto kPositionsPatience = std::chrono::seconds(2);

}  // namespace

CopyPositions::CopyPositions(Store& store) : store_(store), scope_(*store.env().executor) {
  store.rpc().handle(Method::kPositions,
                     [this](runtime::PeerId, Bytes r) { return answer(std::move(r)); });
}

// A learner too: it gets its vote before it has the last entries.
bool CopyPositions::needs_entries(const ReplicaDescriptor& replica) const {
  return replica.may_hold_lease() ||
         (replica.role == ReplicaRole::kLearner && !store_.cluster().is_witness(replica.node));
}

void CopyPositions::hold_lacked(const Replica& witness) {
  storage::LogStore& log = store_.engine().log();
  LogIndex least = log.last_index(witness.range());
  for (const ReplicaDescriptor& r : witness.descriptor().replicas)
    if (needs_entries(r)) least = std::min(least, known_[{witness.range(), r.replica}]);
  log.hold(witness.range(), least);
}

void CopyPositions::update(const Replica& witness) {
  hold_lacked(witness);
  const LogIndex last = store_.engine().log().last_index(witness.range());
  for (const ReplicaDescriptor& r : witness.descriptor().replicas) {
    if (!needs_entries(r) || known_[{witness.range(), r.replica}] >= last ||
        !store_.cluster().alive(r.node))
      continue;
    const auto [wanted, is_first] = to_ask_.try_emplace(r.node);
    wanted->second.insert(witness.range());
    if (is_first) scope_.spawn(ask(r.node));
  }
}

runtime::Task<void> CopyPositions::ask(NodeId node) {
  co_await runtime::yield(*store_.env().executor);  // one call for all ranges of a step
  for (std::set<RangeId>& wanted = to_ask_.at(node); !wanted.empty();) {
    const std::vector<RangeId> ranges(wanted.begin(), wanted.end());
    wanted.clear();
    runtime::Task<Result<Bytes>> call =
        call_node(&store_, node, Method::kPositions, proto::encode(ranges), kPositionsPatience);
    const Result<Bytes> encoded = co_await call;
    std::vector<ReplicaPosition> positions;
    if (!encoded.ok() || !proto::decode(*encoded, positions).ok()) break;
    for (const ReplicaPosition& position : positions) {
      const Replica* witness = store_.find(position.range);
      if (witness == nullptr || !witness->started()) continue;
      known_[{position.range, position.replica}] = position.index;
      hold_lacked(*witness);
    }
  }
  to_ask_.erase(node);
}

runtime::Task<Result<Bytes>> CopyPositions::answer(Bytes request) {
  std::vector<RangeId> ranges;
  CO_RETURN_IF_ERROR(proto::decode(request, ranges));
  std::vector<ReplicaPosition> positions;
  for (const RangeId range : ranges) {
    const Replica* replica = store_.find(range);
    if (replica == nullptr || !replica->started()) continue;
    const LogIndex synced = store_.engine().log().durable_index(range);
    positions.push_back({range, replica->id(), std::min(replica->applied(), synced)});
  }
  co_return proto::encode(positions);
}

void CopyPositions::forget_removed() {
  std::erase_if(known_, [this](const auto& entry) {
    const Replica* witness = store_.find(entry.first.first);
    return witness == nullptr ||
           std::ranges::count(witness->descriptor().replicas, entry.first.second,
                              &ReplicaDescriptor::replica) == 0;
  });
}

}  // namespace quorate::range
