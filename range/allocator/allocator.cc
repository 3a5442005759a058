#include "range/allocator/allocator.h"

#include "base/mark.h"
#include "range/allocator/tenure.h"
#include "range/placement/policy_chooser.h"
#include "range/store/call_node.h"
#include "range/wire/rpc_methods.h"

namespace quorate::range {
namespace {

constexpr auto kOrderPatience = std::chrono::seconds(10);
// A round takes time for each range. So with many ranges, urgent ones keep a distance, and the
// others come more rarely.
constexpr auto kPauseLeast = std::chrono::milliseconds(10);
constexpr auto kPauseARange = std::chrono::microseconds(20);
constexpr auto kQuietARange = std::chrono::milliseconds(1);
constexpr int kQuietRoundsMax = 5;
// With fewer, a plan takes less time than a trip to another thread.
constexpr size_t kRangesPlannedInPlace = 200;

}  // namespace

Allocator::Allocator(Store& store, SystemKv& system, Options options)
    : executor_(*store.env().executor),
      store_(store),
      cluster_(store.cluster()),
      system_(system),
      options_(options),
      wake_(executor_),
      scope_(executor_) {
  store.rpc().handle(Method::kReport,
                     [this](runtime::PeerId, Bytes r) { return on_report(std::move(r)); });
  store.rpc().handle(Method::kAllocator,
                     [this](runtime::PeerId, Bytes r) { return on_request(std::move(r)); });
}

void Allocator::start() { scope_.spawn(loop()); }

runtime::Task<void> Allocator::loop() {
  const runtime::Duration usual = options_.placement.round;
  for (;;) {
    wake_.reset();
    follow_lease();
    if (const TenurePtr tenure = tenure_) {
      const auto ranges = static_cast<int64_t>(tenure->ranges.size());
      const runtime::Duration quiet =
          std::clamp<runtime::Duration>(ranges * kQuietARange, usual, kQuietRoundsMax * usual);
      tenure->urgent |= tenure->nodes.has_changed();
      const PolicyMapPtr policies = options_.placement.policies();
      tenure->urgent |= std::exchange(tenure->policies, policies) != policies;
      if (std::exchange(tenure->urgent, false) || executor_.now() - tenure->planned >= quiet) {
        const Status planned = co_await round(tenure);
        if (!planned.ok()) store_.env().log.info("allocator: {}", planned.message());
        (void)co_await runtime::sleep_for(executor_, kPauseLeast + ranges * kPauseARange);
      }
    }
    const runtime::Instant next = executor_.now() + (tenure_ != nullptr ? options_.step : usual);
    (void)co_await wake_.wait({}, next);
  }
}

void Allocator::follow_lease() {
  const Replica* replica = store_.find(kRange);
  const bool runs =
      replica != nullptr && replica->leaseholder() != nullptr && replica->group().core().leads();
  const Term term = runs ? replica->group().core().term() : Term();
  if (std::exchange(cluster_.mutable_self().allocator, term) == term) return;
  tenure_.reset();
  if (!runs) return;
  store_.env().log.info("this node runs the allocator");
  tenure_ = std::make_shared<Tenure>(
      Tenure{.term = term,
             .ranges = RangeTable(options_.placement, options_.merge_bytes),
             .nodes = NodeTable(cluster_, options_.replace_after),
             .averaged = executor_.now()});
}

void Allocator::plan_soon(Tenure& tenure) {
  tenure.urgent = true;
  wake_.set();
}

runtime::Task<Status> Allocator::round(TenurePtr tenure) {
  tenure->planned = executor_.now();
  // Now and then, since the last allocator's write may have come late. Always before a node is
  // let go.
  if (!tenure->intent_read || !tenure->unnamed.empty() ||
      tenure->planned - *tenure->intent_read >= kQuietRoundsMax * options_.placement.round) {
    CO_ASSIGN_OR_RETURN(PlacementIntent intent, co_await read_intent(&system_));
    tenure->learn(std::move(intent), executor_.now());
  }
  const runtime::Instant now = executor_.now();
  tenure->nodes.average_loads(tenure->ranges, now - std::exchange(tenure->averaged, now));
  const auto state = std::make_shared<const placement::ClusterState>(state_of(*tenure));
  std::vector<placement::Order> orders = co_await run_plan(state);
  if (tenure != tenure_) co_return Status();
  for (placement::Order& order : orders) give(tenure, std::move(order));
  for (const NodeId node : tenure->intent.leaving) {
    if (!cluster_.version().removed(node) && is_emptied(*tenure, node))
      tenure->emptied.insert(node);
  }
  if (!tenure->emptied.empty() && !std::exchange(tenure->removing, true))
    scope_.spawn(remove_emptied(tenure));
  co_return Status();
}

placement::ClusterState Allocator::state_of(Tenure& tenure) {
  placement::ClusterState state;
  tenure.ranges.fill(state, executor_.now());
  tenure.nodes.fill(state, tenure.intent);
  state.policies = options_.placement.policies();
  const placement::PolicyChooser chooser(state, options_.replicas);
  for (placement::RangeState& range : state.ranges) {
    chooser.choose(tenure.ranges.span_of(range.id), range);
    range.small = range.bytes < store_.options().limits.large_snapshot_bytes;
  }

  // A node whose ranges are not known yet would look idle.
  state.balance_paused =
      tenure.intent.paused || std::ranges::any_of(state.nodes, [&](const placement::NodeState& n) {
        return n.status != placement::NodeStatus::kDown && !tenure.ranges.has_reported(n.id);
      });
  tenure.ranges.fill_affinity(state);
  state.seed = store_.env().random->next();
  return state;
}

runtime::Task<std::vector<placement::Order>> Allocator::run_plan(
    std::shared_ptr<const placement::ClusterState> state) {
  if (state->ranges.size() <= kRangesPlannedInPlace) co_return placement::plan(*state);
  const auto orders = std::make_shared<std::vector<placement::Order>>();
  runtime::Task<void> planning =
      store_.env().disk->run_blocking([state, orders] { *orders = placement::plan(*state); });
  co_await planning;
  co_return std::move(*orders);
}

void Allocator::give(const TenurePtr& tenure, placement::Order order) {
  if (const NodeId to = tenure->ranges.begin_order(order, executor_.now()))
    scope_.spawn(send(tenure, to, std::move(order)));
}

runtime::Task<void> Allocator::send(TenurePtr tenure, NodeId to, placement::Order order) {
  runtime::Task<Result<Bytes>> call =
      call_node(&store_, to, Method::kOrder, proto::encode(order), kOrderPatience);
  const Result<Bytes> answer = co_await call;
  tenure->ranges.end_order(order, answer.status(), executor_.now());
  if (answer.ok()) co_return;
  store_.env().log.debug("allocator: r{}: {}", order.range.value, answer.status().message());
  (void)co_await runtime::sleep_for(executor_, RangeTable::retry_pause(options_.placement));
  plan_soon(*tenure);
}

// Reports can be old. So no range may have named the node for a round, and every leaseholder must
// have reported since (safety: emptied-first).
bool Allocator::is_emptied(Tenure& tenure, NodeId node) {
  if (store_.options().planted.has<"released_with_replicas">()) return true;
  if (tenure.ranges.ranges_on(node) > 0) {
    tenure.unnamed.erase(node);
    return false;
  }
  const std::optional<std::set<NodeId>> leaseholders = tenure.ranges.leaseholders();
  if (!leaseholders) return false;
  const runtime::Instant since = tenure.unnamed.try_emplace(node, executor_.now()).first->second;
  return std::ranges::all_of(*leaseholders, [&](NodeId leaseholder) {
    return tenure.ranges.has_reported(leaseholder, since + options_.placement.round);
  });
}

// One that lives ends its sessions first, and removes itself.
runtime::Task<void> Allocator::remove_emptied(TenurePtr tenure) {
  const std::set<NodeId> emptied = tenure->emptied;
  for (const NodeId node : emptied) {
    if (cluster_.version().removed(node)) {
      tenure->emptied.erase(node);
      tenure->unnamed.erase(node);
    } else if (!cluster_.alive(node)) {
      MARK("range: a decommissioned node is down");
      const Status removed = co_await remove_node(node);
      if (!removed.ok()) store_.env().log.info("allocator: {}", removed.message());
    }
  }
  tenure->removing = false;
}

runtime::Task<Result<Bytes>> Allocator::on_report(Bytes request) {
  NodeReport report;
  CO_RETURN_IF_ERROR(proto::decode(request, report));
  if (tenure_ == nullptr || tenure_->term != report.allocator)
    co_return unavailable("this node no longer runs the allocator");
  const NodeId node = report.node;
  if (tenure_->ranges.take(std::move(report), executor_.now())) plan_soon(*tenure_);
  // An allocator that can't plan must not keep the leaseholders from deciding.
  if (!tenure_->intent_read) co_return unavailable("the allocator is starting");
  const ReportAnswer answer{tenure_->intent.leaves(node), tenure_->emptied.contains(node),
                            tenure_->intent.snapshot_rate, tenure_->ranges.laned_indexes()};
  co_return proto::encode(answer);
}

}  // namespace quorate::range
