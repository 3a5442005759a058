#include "txn/trace.h"

namespace quorate::txn {
namespace {

// A commit may add as many again, so that a long scan does not push it out.
constexpr size_t kTraceStepsMax = 200;

void describe_request(const range::Request& request, TraceStep& step) {
  using Kind = TraceStep::Kind;
  if (const auto* get = std::get_if<range::GetRequest>(&request)) {
    step.kind = Kind::kRead;
    step.count = get->keys.size();
    if (step.count > 0) step.key = get->keys[0];
    step.locks = get->lock != range::LockMode::kNone;
  } else if (const auto* scan = std::get_if<range::ScanRequest>(&request)) {
    step.kind = Kind::kScan;
    step.key = scan->span.start;
    step.locks = scan->lock != range::LockMode::kNone;
  } else if (const auto* refresh = std::get_if<range::RefreshRequest>(&request)) {
    step.kind = Kind::kRefresh;
    step.count = refresh->reads.size();
  } else if (const auto* commit = std::get_if<range::CommitRequest>(&request)) {
    step.kind = commit->kind == range::CommitKind::kOnePhase ? Kind::kCommit : Kind::kStage;
    step.has_record = commit->kind == range::CommitKind::kStageAnchor;
    step.count = commit->writes.size();
    for (const range::CommitPart& part : commit->others) step.count += part.writes.size();
    if (step.count > 0) step.key = commit->writes[0].key;
  } else if (const auto* run = std::get_if<range::LayRunRequest>(&request)) {
    step.kind = Kind::kBulk;
    step.key = run->first;
  } else if (std::holds_alternative<range::PushRequest>(request)) {
    step.kind = Kind::kReadRecord;
  }
}

}  // namespace

void Trace::add(TraceStep step) {
  if (steps.size() < kTraceStepsMax * (committing_ ? 2 : 1))
    steps.push_back(std::move(step));
  else
    ++omitted;
}

void Trace::note(TraceStep::Kind kind, std::string text) {
  TraceStep step;
  step.kind = kind;
  step.start = step.end = executor_.now();
  step.text = std::move(text);
  add(std::move(step));
  if (kind != TraceStep::Kind::kRetry) return;
  ++retries;
  committing_ = false;
  commit_round_trips = 0;
}

void Trace::guessed(BytesView key) {
  TraceStep step;
  step.kind = TraceStep::Kind::kGuess;
  step.start = step.end = executor_.now();
  step.key = key;
  step.count = 1;
  add(std::move(step));
}

void Trace::read_clocks(runtime::Instant asked, size_t nodes) {
  TraceStep step;
  step.kind = TraceStep::Kind::kClocks;
  step.start = asked;
  step.end = executor_.now();
  step.count = nodes;
  step.round_trips.to_leaseholders = 1;
  round_trips = round_trips + step.round_trips;
  add(std::move(step));
}

void Trace::went_to(TraceStep::Kind kind, NodeId to, runtime::Instant asked) {
  TraceStep step;
  step.kind = kind;
  step.start = asked;
  step.end = executor_.now();
  step.leaseholder = to;
  step.round_trips.to_leaseholders = 1;
  round_trips = round_trips + step.round_trips;
  add(std::move(step));
}

Trace::Traffic Trace::take_traffic() {
  traffic_.round_trips =
      round_trips.total() - std::exchange(round_trips_taken_, round_trips.total());
  return std::exchange(traffic_, Traffic());
}

void Trace::admitted() {
  TraceStep step;
  step.kind = TraceStep::Kind::kAdmission;
  step.start = steps.empty() ? began : steps.back().end;
  step.end = executor_.now();
  add(std::move(step));
}

std::unique_ptr<Trace::Request> Trace::sends(range::BatchRequest& batch) {
  batch.trace = true;
  auto request = std::make_unique<Request>();
  request->before = round_trips;
  request->step.start = executor_.now();
  request->step.range = batch.range;
  request->step.requests = batch.requests.size();
  describe_request(batch.requests.front(), request->step);
  return request;
}

void Trace::answered(Request& request, const range::BatchResponse& response) {
  TraceStep& step = request.step;
  step.end = executor_.now();
  step.leaseholder = NodeId(response.store.value);  // a store has its node's number
  step.outcome = response.outcome;
  step.by_follower = response.by_follower;
  step.text = response.error.message();
  step.events = response.trace;
  if (step.leaseholder) traffic_.leaseholders.insert(step.leaseholder);
  if (step.requests > 1) step.count = 0;
  for (const range::Response& r : response.responses) {
    if (const auto* scan = std::get_if<range::ScanResponse>(&r)) step.count += scan->rows.size();
    if (const auto* get = std::get_if<range::GetResponse>(&r); get != nullptr && step.requests > 1)
      step.count += get->rows.size();
    if (step.leaseholder != node) traffic_.bytes_received += range::answer_bytes(r);
  }
  const bool reads = step.kind == TraceStep::Kind::kRead || step.kind == TraceStep::Kind::kScan;
  if (reads && !step.locks && step.outcome == range::Outcome::kNeedTimestamp) ++uncertain_reads;

  if (step.leaseholder && step.leaseholder != node) ++step.round_trips.to_leaseholders;
  for (const range::TraceEvent& e : step.events) {
    // The proposals of one request run side by side.
    if (e.kind == range::TraceKind::kProposal && e.count > 1) step.round_trips.to_quorums = 1;
    if (e.kind == range::TraceKind::kRedirected && e.node != node)
      step.round_trips.to_leaseholders += e.count;
  }
  if (const RoundTrips chain = request.before + step.round_trips;
      chain.total() > round_trips.total()) {
    if (committing_) commit_round_trips += chain.total() - round_trips.total();
    round_trips = chain;
  }
  add(std::move(step));
}

void Trace::read_in_place(TraceStep::Kind kind, RangeId range, BytesView key, size_t count,
                          range::LockMode lock) {
  TraceStep step;
  step.kind = kind;
  step.start = step.end = executor_.now();
  step.range = range;
  step.leaseholder = node;
  traffic_.leaseholders.insert(node);
  step.key = key;
  step.count = count;
  step.locks = lock != range::LockMode::kNone;
  add(std::move(step));
}

void Trace::append(const Trace& later) {
  for (const TraceStep& step : later.steps) add(step);
  omitted += later.omitted;
  retries += later.retries;
  uncertain_reads += later.uncertain_reads;
  round_trips = round_trips + later.round_trips;
}

}  // namespace quorate::txn
