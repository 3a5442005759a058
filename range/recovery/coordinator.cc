#include "range/recovery/coordinator.h"

#include <fmt/format.h>

#include "base/mark.h"
#include "range/keys.h"
#include "range/recovery/steps.h"
#include "range/recovery_mark.h"
#include "range/route/receipts.h"
#include "range/store/call_node.h"
#include "range/upkeep/directory.h"
#include "range/wire/rpc_methods.h"

namespace quorate::range::recovery {

using runtime::Task;

namespace {

// A range that counts a quorum, and still has no leaseholder after this time, is recovered too.
constexpr auto kSettlePatience = std::chrono::seconds(10);
constexpr auto kProbePatience = std::chrono::seconds(1);
constexpr auto kSecondLook = std::chrono::milliseconds(100);
constexpr size_t kStepsBeside = 64;

bool lists(const std::vector<NodeId>& nodes, NodeId node) {
  return std::ranges::find(nodes, node) != nodes.end();
}

Status silent_survivor(NodeId node) {
  return unavailable(
      fmt::format("node {} does not answer; start it, or name it in --lost", node.value));
}

Status check_nodes(const Situation& situation) {
  std::set<NodeId> known, accounted(situation.lost.begin(), situation.lost.end());
  for (const NodeSurvey& survivor : situation.survivors) {
    known.insert(survivor.known.begin(), survivor.known.end());
    accounted.insert(survivor.gone.begin(), survivor.gone.end());
    accounted.insert(survivor.node);
    for (const NodeId node : situation.lost) {
      if (!lists(survivor.heard, node)) continue;
      return unavailable(
          fmt::format("node {} has lately heard of node {}", survivor.node.value, node.value));
    }
  }
  // Numbers are given out in order. A survivor that restarts forgets a node that never served.
  for (const NodeId node : situation.lost)
    if (!node || known.lower_bound(node) == known.end())
      return not_found(fmt::format("node {} does not exist", node.value));
  for (const NodeId node : known)
    if (!accounted.contains(node)) return silent_survivor(node);
  return Status();
}

// Other ranges go on meanwhile, which changes only the numbers that a plan gives out.
auto choices_of(const Plan& made) {
  std::vector<std::tuple<StepKind, NodeId, RangeId, LogEnd, std::vector<KeySpan>>> out;
  for (const auto& stage : made.stages) {
    for (const RecoveryStep& step : stage) {
      std::vector<KeySpan> spans;
      for (const RangeDescriptor& piece : step.pieces) spans.push_back(piece.span);
      out.emplace_back(step.kind, step.node, step.range, step.end, std::move(spans));
    }
  }
  return out;
}

}  // namespace

Status check_losses(const std::vector<Loss>& losses, bool accept_empty) {
  const KeySpan catalog{keys::tables_span().start, keys::table_prefix(keys::kFirstUserTable)};
  Status outcome;
  for (const Loss& loss : losses) {
    if (loss.survivor) continue;
    if (loss.span.overlaps(catalog)) {
      return failed_precondition("no surviving node has the catalog")
          .with_hint("Bring one of its nodes back, or restore a backup into a new cluster.");
    }
    if (accept_empty) continue;
    outcome = failed_precondition("some keys have no surviving replica")
                  .with_hint("Bring one of their nodes back, or give them up with --accept-empty.");
  }
  return outcome;
}

// A survivor that has just started has heard of nobody.
Task<Status> Coordinator::check_silent(std::vector<NodeId> lost) {
  std::vector<Task<Result<Bytes>>> probes;
  for (const NodeId node : lost) {
    const RecoveryStep nothing{StepKind::kReadLog, node};
    probes.push_back(
        call_node(&store_, node, Method::kRecoveryStep, proto::encode(nothing), kProbePatience));
  }
  const auto answers = co_await runtime::when_all(*store_.env().executor, std::move(probes));
  for (size_t i = 0; i < lost.size(); ++i) {
    if (!answers[i].ok()) continue;
    co_return failed_precondition(fmt::format("node {} is live", lost[i].value))
        .with_hint("Name only nodes that will never run again.");
  }
  co_return Status();
}

Task<Status> Coordinator::survey_all(Situation* situation) {
  const Cluster& cluster = store_.cluster();
  std::vector<Task<Result<Bytes>>> calls;
  for (const auto& [id, node] : cluster.nodes()) {
    if (lists(situation->lost, id) || !cluster.is_up(id)) continue;
    calls.push_back(send_step(&store_, {.node = id, .lost = situation->lost}));
  }
  const auto answers = co_await runtime::when_all(*store_.env().executor, std::move(calls));
  if (answers.empty()) co_return failed_precondition("this node is named as lost");
  situation->survivors.clear();
  for (const Result<Bytes>& answer : answers) {
    CO_RETURN_IF_ERROR(answer.status());
    CO_RETURN_IF_ERROR(proto::decode(*answer, situation->survivors.emplace_back()));
  }
  situation->now = store_.clock().now();
  situation->planted = store_.options().planted;
  co_return check_nodes(*situation);
}

Status Coordinator::check_settled(const Plan& found) {
  const runtime::Instant now = store_.env().executor->now();
  if (now - std::exchange(looked_, now) > kSettlePatience) unsettled_.clear();
  std::erase_if(unsettled_, [&](const auto& e) { return !found.unsettled.contains(e.first); });
  size_t awaited = 0;
  for (const RangeAt& range : found.unsettled)
    awaited += now - unsettled_.try_emplace(range, now).first->second < kSettlePatience;
  if (awaited > 0) return unavailable("ranges are electing leaders or catching up");
  MARK_IF(!unsettled_.empty(), "range: a recovery waits no longer for a range");
  return Status();
}

// Stores answer at different moments, so one survey may miss a range that moves or splits.
Task<Result<Plan>> Coordinator::settled_plan(Situation* situation) {
  CO_RETURN_IF_ERROR(co_await check_silent(situation->lost));
  CO_RETURN_IF_ERROR(co_await survey_all(situation));
  Plan first = plan(*situation);
  if (first.stages.empty()) co_return std::move(first);
  CO_RETURN_IF_ERROR(check_settled(first));
  CO_RETURN_IF_ERROR(co_await runtime::sleep_for(*store_.env().executor, kSecondLook));
  CO_RETURN_IF_ERROR(co_await survey_all(situation));
  Plan second = plan(*situation);
  if (choices_of(first) != choices_of(second)) co_return unavailable("ranges are changing");
  co_return std::move(second);
}

Task<Result<Plan>> Coordinator::look(std::vector<NodeId> lost) {
  Situation situation{.lost = std::move(lost)};
  co_return co_await settled_plan(&situation);
}

Task<Result<std::vector<RangeDescriptor>>> Coordinator::apply(std::vector<NodeId> lost,
                                                              bool accept_empty) {
  Situation situation{.lost = lost};
  CO_ASSIGN_OR_RETURN(Plan found, co_await settled_plan(&situation));
  CO_RETURN_IF_ERROR(check_losses(found.losses, accept_empty));
  if (fenced_ != lost) {
    CO_RETURN_IF_ERROR(co_await fence(&situation));
    co_return unavailable("the lost nodes are shut out");
  }
  CO_RETURN_IF_ERROR(co_await set_mark(&found));
  for (const auto& stage : found.stages) CO_RETURN_IF_ERROR(co_await run_stage(stage));
  if (!found.stages.empty()) co_return unavailable("the survivors take over");
  const Status finished = co_await finish(lost, found.serving);
  if (!finished.ok()) co_return unavailable(finished.message());
  co_return std::move(found.serving);
}

// Afterwards every survivor's clock has passed all that the lost nodes served (safety: recover-fenced).
Task<Status> Coordinator::fence(const Situation* situation) {
  std::vector<RecoveryStep> steps;
  for (const NodeSurvey& survivor : situation->survivors)
    steps.push_back({.kind = StepKind::kFence, .node = survivor.node, .lost = situation->lost});
  CO_RETURN_IF_ERROR(co_await run_stage(std::move(steps)));
  const std::chrono::microseconds offset(store_.clock().max_offset_micros());
  CO_RETURN_IF_ERROR(co_await runtime::sleep_for(*store_.env().executor, offset));
  fenced_ = situation->lost;
  co_return Status();
}

// A system range that does not serve gets it with its own revival (safety: recover-marked).
Task<Status> Coordinator::set_mark(const Plan* found) {
  const Bytes key = recovery_mark_key();
  for (const RangeDescriptor& range : found->serving) {
    if (!range.span.contains(key)) continue;
    router_.learn(range);  // the directory may have no quorum
    const Status marked = co_await mark_recovery(&system_, store_.clock().now());
    if (!marked.ok()) co_return unavailable(marked.message());
  }
  co_return Status();
}

Task<Status> Coordinator::run_stage(std::vector<RecoveryStep> steps) {
  Status outcome;
  for (auto next = steps.begin(); next != steps.end();) {
    std::vector<Task<Result<Bytes>>> calls;
    for (; next != steps.end() && calls.size() < kStepsBeside; ++next)
      calls.push_back(send_step(&store_, std::move(*next)));
    const auto answers = co_await runtime::when_all(*store_.env().executor, std::move(calls));
    for (const Result<Bytes>& answer : answers)
      if (!answer.ok()) outcome = answer.status();
  }
  co_return outcome;
}

Task<Status> Coordinator::finish(std::vector<NodeId> lost, std::vector<RangeDescriptor> ranges) {
  CO_RETURN_IF_ERROR(co_await rebuild_directory(&system_, std::move(ranges)));
  CO_RETURN_IF_ERROR(co_await note_lost_receipts(&system_, store_.clock().now()));
  if (store_.options().planted.has<"recover_unfenced">()) co_return Status();
  for (const NodeId node : lost) CO_RETURN_IF_ERROR(co_await version_.remove(node));
  co_return Status();
}

}  // namespace quorate::range::recovery
