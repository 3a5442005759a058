#include "range/upkeep/merger.h"

#include <absl/cleanup/cleanup.h>
#include <fmt/format.h>

#include "base/mark.h"
#include "range/route/receipts.h"
#include "range/store/call_node.h"
#include "range/store/merge_steps.h"
#include "range/upkeep/directory.h"
#include "range/wire/messages.h"
#include "range/wire/rpc_methods.h"
#include "runtime/sync.h"

namespace quorate::range {
namespace {

// Requests wait while a range is frozen, so together these stay well below their patience.
constexpr uint64_t kStepPatienceMs = 1'000;  // for the latch
constexpr auto kConfirmPatience = std::chrono::seconds(2);
constexpr auto kPreparePatience = std::chrono::seconds(20);  // nothing is frozen yet
constexpr auto kFreezeLook = std::chrono::milliseconds(5);

bool is_followed(const Replica& leader) {
  constexpr uint64_t kBehindMost = 100;  // entries
  const raft::Raft& core = leader.group().core();
  return std::ranges::all_of(core.progress(), [&](const auto& peer) {
    const raft::Progress& progress = peer.second;
    return progress.match && progress.state != raft::Progress::State::kSnapshot &&
           progress.match.value + kBehindMost >= core.log().committed().value;
  });
}

runtime::Task<void> ask_store(Store* store, NodeId node, FreezeQuery query,
                              std::shared_ptr<runtime::OneShot<Status>> out) {
  runtime::Task<Result<Bytes>> call = call_node(store, node, Method::kFrozen, proto::encode(query),
                                                query.left ? kConfirmPatience : kPreparePatience);
  const Result<Bytes> answer = co_await call;
  out->set(answer.status());
}

}  // namespace

Merger::Merger(Store& store, SystemKv& system, const PlacementOptions& placement,
               uint64_t bytes_max)
    : store_(store),
      system_(system),
      executor_(*store.env().executor),
      placement_(placement),
      bytes_max_(bytes_max),
      questions_(executor_) {
  store.rpc().handle(Method::kFrozen,
                     [this](runtime::PeerId, Bytes r) { return on_query(std::move(r)); });
}

runtime::Task<Status> Merger::merge(RangeId left_id, bool prepared) {
  Replica* left = store_.find(left_id);
  const Replica* right =
      left == nullptr ? nullptr : store_.find_by_key(left->descriptor().span.end);
  if (right == nullptr) co_return unavailable("this node does not have both ranges");
  CO_RETURN_IF_ERROR(check_pair(left, right));
  CO_RETURN_IF_ERROR(check_ready(*left, *right));
  if (!prepared && store_.engine().has_large_memtables()) {
    const RangeDescriptor range = right->descriptor();
    co_await prepare(range);
    co_return co_await merge(left_id, true);
  }
  const RangeId right_id = right->range();
  at_work_.insert(left_id);
  at_work_.insert(right_id);
  const absl::Cleanup leave = [this, left_id, right_id] {
    at_work_.erase(left_id);
    at_work_.erase(right_id);
  };
  const Status absorbed = co_await freeze_and_absorb(left->descriptor(), right->descriptor());
  if (absorbed.ok()) store_.env().log.info("r{}: absorbed r{}", left_id.value, right_id.value);
  // If this fails, upkeep goes on with it.
  const RangeId unsettled = absorbed.ok() ? left_id : right_id;
  (void)co_await finish_or_thaw(unsettled);
  co_return absorbed;
}

// So that no range is frozen for a merge that will fail.
Status Merger::check_ready(const Replica& left, const Replica& right) const {
  const Cluster& cluster = store_.cluster();
  if (at_work_.contains(left.range()) || at_work_.contains(right.range()))
    return unavailable("another merge is under way");
  if (left.leaseholder()->run_bytes() > 0) return unavailable("a bulk load is under way");
  if (store_.engine().write_stalled()) return unavailable("the store waits for a checkpoint");
  if (!is_followed(left) || !is_followed(right)) return unavailable("a replica is behind");
  const KeySpan both{left.descriptor().span.start, right.descriptor().span.end};
  const PolicyMapPtr policies = placement_.policies();
  if (policies == nullptr || !policies->border_in(both).empty())
    return unavailable("the two ranges may be in different tablespaces");
  if (store_.engine().span_stats(both).bytes >= bytes_max_ &&
      !ends_inside_row(store_.engine(), left.descriptor().span))
    return failed_precondition("the two ranges are too large");
  for (const ReplicaDescriptor& r : left.descriptor().replicas) {
    if (!cluster.is_up(r.node)) return unavailable(fmt::format("node {} is down", r.node.value));
  }
  return Status();
}

// Large memtables are written before the freeze, so that the checkpoints after it are short.
runtime::Task<void> Merger::prepare(RangeDescriptor range) {
  const runtime::Instant deadline = executor_.now() + kPreparePatience;
  std::vector<std::shared_ptr<runtime::OneShot<Status>>> answers;
  for (const ReplicaDescriptor& r : range.replicas) {
    answers.push_back(std::make_shared<runtime::OneShot<Status>>(executor_));
    const FreezeQuery query{.store = r.store};
    questions_.spawn(ask_store(&store_, r.node, query, answers.back()));
  }
  for (const auto& answer : answers) (void)co_await answer->wait({}, deadline);
}

runtime::Task<Status> Merger::freeze_and_absorb(RangeDescriptor left, RangeDescriptor right) {
  const MergeRequest freeze{MergeStep::kFreeze, right.span.start, left.id, left.generation};
  CO_RETURN_IF_ERROR(co_await take_step(right.id, freeze));
  const Replica* frozen = store_.find(right.id);
  if (frozen == nullptr || !frozen->merge_state().frozen)
    co_return unavailable("the right range has thawed");
  right = frozen->descriptor();
  CO_RETURN_IF_ERROR(co_await confirm(left, right));
  const MergeRequest absorb{MergeStep::kAbsorb, left.span.start, right.id, right.generation};
  co_return co_await take_step(left.id, absorb);
}

runtime::Task<Status> Merger::take_step(RangeId range, MergeRequest request) {
  const auto batch = std::make_shared<BatchRequest>();
  batch->range = range;
  batch->now = store_.clock().now();
  batch->patience_ms = kStepPatienceMs;
  batch->requests.emplace_back(std::move(request));
  runtime::Task<BatchResponse> serving = store_.serve(batch, {});
  const BatchResponse response = co_await serving;
  if (response.outcome == Outcome::kOk) co_return Status();
  if (response.outcome == Outcome::kError) co_return response.error;
  co_return unavailable(fmt::format("this node does not serve range {}", range.value));
}

// The questions run apart, since this store's own checkpoint cannot be given up.
runtime::Task<Status> Merger::confirm(RangeDescriptor left, RangeDescriptor right) {
  const runtime::Instant deadline = executor_.now() + kConfirmPatience;
  std::vector<std::pair<NodeId, std::shared_ptr<runtime::OneShot<Status>>>> answers;
  for (const ReplicaDescriptor& r : right.replicas) {
    if (store_.options().planted.has<"merge_without_all">() && r.store != store_.options().id)
      continue;
    answers.emplace_back(r.node, std::make_shared<runtime::OneShot<Status>>(executor_));
    const FreezeQuery query{r.store, left.id, right.id, left.generation, right.generation};
    questions_.spawn(ask_store(&store_, r.node, query, answers.back().second));
  }
  for (const auto& answer : answers) {
    Status confirmed = co_await answer.second->wait({}, deadline);
    if (confirmed.ok()) confirmed = answer.second->take();
    if (confirmed.ok()) continue;
    MARK("range: a store does not confirm a freeze");
    co_return deadline_exceeded(fmt::format("node {} has not confirmed the merge: {}",
                                            answer.first.value, confirmed.message()));
  }
  co_return Status();
}

runtime::Task<Result<Bytes>> Merger::on_query(Bytes request) {
  FreezeQuery query;
  CO_RETURN_IF_ERROR(proto::decode(request, query));
  if (query.store != store_.options().id) co_return unavailable("this is another store");
  for (const runtime::Instant deadline = executor_.now() + kConfirmPatience;
       query.left && !holds(query);) {
    if (executor_.now() >= deadline) co_return unavailable("its replicas are behind");
    CO_RETURN_IF_ERROR(co_await runtime::sleep_for(executor_, kFreezeLook));
  }
  if (!store_.options().planted.has<"ack_before_checkpoint">())
    CO_RETURN_IF_ERROR(co_await share_checkpoint());
  co_return Bytes();
}

// All who ask during one checkpoint share the next.
runtime::Task<Status> Merger::share_checkpoint() {
  const uint64_t ticket = ++checkpoints_asked_;
  CO_RETURN_IF_ERROR(co_await checkpoint_turn_.acquire(1));
  const absl::Cleanup leave = [this] { checkpoint_turn_.release(1); };
  if (checkpoints_served_ >= ticket) co_return Status();
  const uint64_t asked = checkpoints_asked_;
  CO_RETURN_IF_ERROR(co_await store_.engine().checkpoint_now());
  checkpoints_served_ = asked;
  co_return Status();
}

bool Merger::holds(const FreezeQuery& query) {
  const auto is_at = [this](RangeId range, uint64_t generation) {
    const Replica* replica = store_.find(range);
    return replica != nullptr && replica->started() && replica->applied() &&
           replica->descriptor().generation == generation &&
           !replica->group().core().log().pending_snapshot();
  };
  if (!is_at(query.left, query.left_generation) || !is_at(query.right, query.right_generation))
    return false;
  const std::optional<Freeze>& frozen = store_.find(query.right)->merge_state().frozen;
  return frozen && frozen->left_generation == query.left_generation;
}

runtime::Task<Status> Merger::settle(RangeId range) {
  if (at_work_.contains(range)) co_return Status();
  co_return co_await finish_or_thaw(range);
}

runtime::Task<Status> Merger::finish_or_thaw(RangeId range) {
  const Replica* replica = store_.find(range);
  if (replica == nullptr || replica->leaseholder() == nullptr) co_return Status();
  const MergeState& state = replica->merge_state();
  if (state.absorbing) co_return co_await finish(replica->descriptor(), *state.absorbing);
  if (state.frozen) co_return co_await thaw(replica->descriptor(), *state.frozen);
  co_return Status();
}

runtime::Task<Status> Merger::finish(RangeDescriptor left, MergeReceipt receipt) {
  CO_RETURN_IF_ERROR(co_await publish(&store_, &system_, left));
  CO_RETURN_IF_ERROR(co_await unpublish(&system_, receipt));
  CO_RETURN_IF_ERROR(co_await write_receipt(&system_, receipt));
  MARK("range: a merge is finished");
  co_return co_await end_merging(std::move(left));
}

// The left range may have absorbed this one, finished, and split again at the same key. So the receipt
// is read last.
runtime::Task<Status> Merger::thaw(RangeDescriptor right, Freeze freeze) {
  if (!store_.options().planted.has<"thaw_unasked">()) {
    BatchRequest pass;
    pass.requests.emplace_back(
        MergeRequest{MergeStep::kPass, freeze.left_start, right.id, freeze.left_generation});
    const Result<BatchResponse> passed = co_await system_.send(freeze.left_start, std::move(pass));
    CO_RETURN_IF_ERROR(passed.status());
    CO_ASSIGN_OR_RETURN(const uint64_t absorbed, co_await absorbed_at(&system_, right.id));
    if (is_absorbed(store_.find(right.id), absorbed))
      co_return co_await store_.remove_absorbed(right.id);
  }
  MARK("range: a frozen range thaws");
  store_.env().log.info("r{}: the merge into r{} was given up", right.id.value, freeze.left.value);
  co_return co_await end_merging(std::move(right));
}

runtime::Task<Status> Merger::end_merging(RangeDescriptor unchanged) {
  Replica* replica = store_.find(unchanged.id);
  if (replica == nullptr || replica->descriptor().generation != unchanged.generation)
    co_return unavailable("the range has changed");
  MergeState state = replica->merge_state();
  state.frozen.reset();
  state.absorbing.reset();
  co_return co_await replica->change_merge_state(std::move(state));
}

}  // namespace quorate::range
