#include "range/upkeep/reporter.h"

#include <cmath>

#include "base/mark.h"
#include "range/allocator/calls.h"
#include "range/route/row_lanes.h"
#include "range/store/call_node.h"
#include "range/store/merge_steps.h"
#include "range/wire/rpc_methods.h"

namespace quorate::range {
namespace {

constexpr size_t kRangesAReport = 1000;
constexpr auto kReportPatience = std::chrono::seconds(3);
constexpr auto kReportPause = std::chrono::milliseconds(5);  // changes come in bursts
constexpr auto kLearnerStuckAfter = std::chrono::seconds(60);

uint64_t rounded(double rate) { return static_cast<uint64_t>(std::llround(rate)); }

}  // namespace

Reporter::Reporter(Store& store, Retirement& retirement, MemberChanges& changes, Router& router,
                   const PlacementOptions& options)
    : executor_(*store.env().executor),
      store_(store),
      cluster_(store.cluster()),
      retirement_(retirement),
      changes_(changes),
      commits_(*router.sampler()),
      lanes_(*router.lanes()),
      options_(options),
      started_(executor_.now()),
      answered_(started_),
      wake_(executor_),
      scope_(executor_) {}

void Reporter::start() { scope_.spawn(loop()); }

bool Reporter::has_allocator() const { return executor_.now() - answered_ < options_.patience; }

ReplicaReport Reporter::report_of(const Replica& leader, const ReplicaDescriptor& replica,
                                  Led& led) {
  ReplicaReport report{replica.node};
  report.failed = retirement_.damaged(leader.range(), replica.replica);
  report.witness = replica.is_witness();
  report.non_voter = replica.role == ReplicaRole::kNonVoter;
  const auto& all = leader.group().core().progress();
  if (report.non_voter && all.contains(replica.replica)) {
    // Not by its lag, which changes all the time.
    const raft::Progress& known = all.at(replica.replica);
    report.caught_up = known.match && known.state != raft::Progress::State::kSnapshot;
  }
  if (replica.role != ReplicaRole::kLearner) return report;
  report.learner = true;
  report.caught_up = changes_.caught_up(leader, replica);
  const std::tuple progress(
      replica.replica, all.contains(replica.replica) ? all.at(replica.replica).match : LogIndex(),
      store_.snapshot_sender().sent_bytes(leader.range(), replica.replica));
  if (std::exchange(led.progress, progress) != progress || report.caught_up)
    led.progressed = executor_.now();
  const bool stuck = executor_.now() - led.progressed >= kLearnerStuckAfter;
  MARK_IF(stuck, "range: a learner gets nowhere");
  report.failed |= stuck || !changes_.learner_trouble(replica).empty();
  return report;
}

void Reporter::note(const Replica& leader, const RequestRates& rates, uint64_t bytes) {
  const RangeDescriptor& descriptor = leader.descriptor();
  Led& led = led_[descriptor.id];
  RangeReport report{descriptor.id, descriptor.span, leader.group().core().term(),
                     descriptor.generation};
  for (const ReplicaDescriptor& replica : descriptor.replicas)
    report.replicas.push_back(report_of(leader, replica, led));
  for (const ReplicaId id : leader.conf().outgoing)
    report.outgoing.emplace_back(leader.conf().store_of(id).value);
  report.bytes = bytes;
  report.pinned = leader.merge_state().pinned;
  report.merging = leader.merge_state().merging();
  report.loading = leader.leaseholder()->run_bytes() > 0;
  if (std::exchange(led.examined, leader.applied()) != leader.applied())
    led.ends_inside_row = ends_inside_row(store_.engine(), descriptor.span);
  report.ends_inside_row = led.ends_inside_row && cluster_.version().gate().active(kBoundaryRepair);
  report.requests = rounded(rates.total());
  report.work = report.requests + rounded(rates.yields.value());
  report.entries = rounded(rates.entries.value());
  if (report.requests > 0) {
    report.gateway = rates.top_gateway();
    report.gateway_requests = rounded(rates.top_share() * rates.total());
  }
  const RangeReport& last = led.report;
  if (report == last) return;
  if (report.term != last.term || report.generation != last.generation ||
      report.replicas != last.replicas || report.outgoing != last.outgoing)
    wake_.set();
  led.report = std::move(report);
  unsent_.insert(descriptor.id);
}

void Reporter::note_released(RangeId range) {
  if (led_.erase(range) > 0) unsent_.insert(range);
}

void Reporter::describe_node() {
  const runtime::Instant now = executor_.now();
  NodeInfo& self = cluster_.mutable_self();
  self.locality = options_.locality;
  self.capacity = rounded(options_.cores * 1e6);
  self.free_bytes = store_.env().disk->free_bytes();
  self.restarted = store_.liveness().has_restarted() && now - started_ < options_.restart_grace;
  const NodeInfo* allocator = find_allocator(cluster_);
  if (allocator != nullptr && allocator->allocator != allocator_) wake_.set();
  if (!options_.processor_time) return;
  const runtime::Duration used = options_.processor_time();
  if (processor_time_) {
    busy_.add(std::chrono::duration<double, std::micro>(used - *processor_time_).count(),
              std::chrono::duration<double>(now - measured_).count());
    self.busy = rounded(busy_.value());
  }
  processor_time_ = used;
  measured_ = now;
}

runtime::Task<void> Reporter::loop() {
  for (;;) {
    wake_.reset();
    runtime::Duration wait = options_.round, pause = kReportPause;
    if (const NodeInfo* allocator = find_allocator(cluster_)) {
      const Status sent = co_await send(allocator->id, allocator->allocator);
      if (!sent.ok()) {
        store_.env().log.debug("the allocator takes no report: {}", sent.message());
        wait = {};
        pause = options_.round / 8;
      }
    }
    (void)co_await runtime::sleep_for(executor_, pause);
    (void)co_await wake_.wait({}, executor_.now() + wait);
  }
}

NodeReport Reporter::next_report(Term allocator) {
  if (std::exchange(allocator_, allocator) != allocator) {
    unsent_.clear();
    (void)commits_.take({});  // they may be of any age
    for (const auto& [range, led] : led_) unsent_.insert(range);
  }
  NodeReport report{allocator, cluster_.self(), cluster_.mutable_self().incarnation, ++sequence_};
  while (!unsent_.empty() && report.ranges.size() + report.released.size() < kRangesAReport) {
    const RangeId range = unsent_.extract(unsent_.begin()).value();
    if (const auto found = led_.find(range); found != led_.end())
      report.ranges.push_back(found->second.report);
    else
      report.released.push_back(range);
  }
  const bool has_tenants = cluster_.version().gate().active(kTenantPlacement);
  report.commits = commits_.take(has_tenants ? options_.lead_of_key : LeadOfKey());
  report.complete = unsent_.empty();
  if (!report.complete) wake_.set();
  return report;
}

runtime::Task<Status> Reporter::send(NodeId to, Term allocator) {
  const NodeReport report = next_report(allocator);
  runtime::Task<Result<Bytes>> call =
      call_node(&store_, to, Method::kReport, proto::encode(report), kReportPatience);
  const Result<Bytes> encoded = co_await call;
  ReportAnswer answer;
  const Status taken = encoded.ok() ? proto::decode(*encoded, answer) : encoded.status();
  if (taken.ok()) {
    follow(answer);
  } else {
    for (const RangeReport& range : report.ranges) unsent_.insert(range.range);
    unsent_.insert(report.released.begin(), report.released.end());
  }
  co_return taken;
}

void Reporter::follow(const ReportAnswer& answer) {
  answered_ = executor_.now();
  lanes_.set_indexes(answer.laned);
  if (answer.snapshot_rate != 0) store_.set_snapshot_rate(answer.snapshot_rate);
  // A decommission that was begun at this node itself is not the allocator's to cancel.
  NodeInfo& self = cluster_.mutable_self();
  if (std::exchange(told_to_leave_, answer.leaving) != answer.leaving)
    self.leaving = answer.leaving;
  const bool empty =
      store_.replicas().empty() || store_.options().planted.has<"released_with_replicas">();
  if (answer.emptied && empty && on_emptied) on_emptied();
}

}  // namespace quorate::range
