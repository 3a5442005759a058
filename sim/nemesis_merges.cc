// Merges of ranges under load, which the allocator would leave apart, and faults at their steps.
#include "range/keys.h"
#include "sim/nemesis.h"

namespace quorate::sim {
namespace {

constexpr auto kMergeSetUp = std::chrono::milliseconds(300);
constexpr auto kMergeStepPatience = std::chrono::seconds(2);

runtime::Task<void> run_merge(node::KvNode* node, RangeId left, Bytes border,
                              std::shared_ptr<const range::BatchRequest> late_split) {
  range::BatchRequest unpin;
  unpin.requests.emplace_back(range::MergeRequest{range::MergeStep::kUnpin, border});
  (void)co_await node->system().send(border, std::move(unpin));
  const Status merged = co_await node->upkeep().merger().merge(left);
  node->env().log.info("operator: merge into r{}: {}", left.value, merged.to_string());
  if (merged.ok() && late_split != nullptr) (void)co_await node->store().serve(late_split, {});
}

runtime::Task<void> run_hand_over(node::KvNode* node, RangeId range, NodeId to) {
  if (range::Replica* replica = node->store().find(range))
    (void)co_await replica->transfer_lease(to);
}

// Whether the newest entry of its log absorbs a range.
bool has_logged_merge(const range::Replica* left) {
  if (left == nullptr) return false;
  const raft::LogView& log = left->group().core().log();
  if (log.committed() == log.last_index()) return false;
  const auto last = log.entries(log.last_index(), log.last_index().next(), 1);
  range::Command command;
  if (!last.ok() || last->empty() || !last->front().payload ||
      !decode(*last->front().payload, command).ok())
    return false;
  const auto* step = std::get_if<range::MergeTrigger>(&command.trigger);
  return step != nullptr && step->absorbed;
}

const range::Replica* left_of(node::KvNode* node, const Bytes& border) {
  if (node == nullptr) return nullptr;
  for (const auto& [id, replica] : node->store().replicas())
    if (replica->descriptor().span.end == border) return replica.get();
  return nullptr;
}

}  // namespace

void Nemesis::merge() {
  Bytes border = workload_.split_key(random_);
  const size_t leader = leaseholder_of(border);
  const range::Replica* right = replica_on(leader, border);
  if (right == nullptr) return;
  note("merge");
  if (const Bytes& start = right->descriptor().span.start;
      start > range::keys::tables_span().start) {
    border = start;
    if (const range::Replica* left = left_of(cluster_.node(leader), border))
      give_lease(left->descriptor().span.start, leader);
  } else {
    cluster_.spawn(leader, run_split(this, cluster_.node(leader), border));
  }
  later(kMergeSetUp, [this, border, own = own_draw("merge")] { merge_at(border, own); });
}

void Nemesis::merge_at(const Bytes& border, runtime::Random own) {
  const size_t leader = leaseholder_of(border);
  const range::Replica* left = left_of(cluster_.node(leader), border);
  if (left == nullptr) return;
  cluster_.spawn(leader, run_merge(cluster_.node(leader), left->range(), border, splits_[border]));
  if (own.chance(0.5)) {
    const Bytes again = own.chance(0.5) ? border : workload_.split_key(own);
    later(std::chrono::milliseconds(own.between(50, 1'500)), [this, again] {
      if (const size_t i = leaseholder_of(again); cluster_.node(i) != nullptr)
        cluster_.spawn(i, run_split(this, cluster_.node(i), again));
    });
  }
  if (!in_sequence_ && own.chance(profile_.trouble))
    disturb_merge(leader, left->descriptor().span.start, border, own);
}

// A store is hit when it has applied the freeze, has it in its checkpoint, or has applied the merge.
void Nemesis::disturb_merge(size_t leader, const Bytes& left, const Bytes& border,
                            runtime::Random own) {
  const std::vector<size_t> followers = followers_of(leader, border);
  if (followers.empty()) return;
  const size_t follower = followers[own.below(followers.size())];
  if (own.chance(0.25)) {
    // Both ranges get new leaders, and the right one does not know that the merge will commit.
    return await([=, this] { return has_logged_merge(replica_on(follower, left)); },
                 kMergeStepPatience,
                 [this, leader](bool logged) {
                   if (!logged || !cluster_.up(leader)) return;
                   note("merge, crash before the commit " + cluster_.host(leader));
                   kill(leader, runtime::SimCrash::kPower, 0);
                 });
  }
  const size_t hit = own.chance(0.4) ? leader : follower;
  const uint64_t step = own.below(3), how = own.below(4);
  const auto reached = [=, this] {
    range::Replica* replica = replica_on(hit, border);
    if (replica == nullptr) return false;
    if (replica->descriptor().span.start != border) return true;
    const bool checkpointed =
        replica->engine().checkpointed_index(replica->range()) >= replica->changed_at();
    return replica->merge_state().frozen && (step == 0 || (step == 1 && checkpointed));
  };
  const auto disturb = [=, this] {
    if (!cluster_.up(hit)) return;
    if (how == 0) return trouble(hit);
    if (how == 1) return isolate(hit, "merge, isolate ");
    if (how == 2) {
      note("merge, crash " + cluster_.host(hit));
      return kill(hit, runtime::SimCrash::kPower, 0);
    }
    // No request reaches a frozen range.
    range::Replica* moved = replica_on(leader, hit == leader ? left : border);
    if (moved == nullptr || cluster_.node(follower) == nullptr) return;
    if (const auto* to = moved->descriptor().find(StoreId(cluster_.node(follower)->id().value)))
      cluster_.spawn(leader, run_hand_over(cluster_.node(leader), moved->range(), to->node));
  };
  const runtime::Duration delay = std::chrono::microseconds(own.below(200u << own.below(9)));
  await(reached, kMergeStepPatience, [=, this](bool ready) {
    if (ready) later(delay, disturb);
  });
}

}  // namespace quorate::sim
