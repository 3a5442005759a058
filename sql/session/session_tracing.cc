// EXPLAIN (ANALYZE, CONSENSUS) and the setting quorate.trace_consensus.
#include <fmt/format.h>

#include "sql/monitor/story.h"
#include "sql/session/routine_host.h"
#include "sql/session/session_impl.h"

namespace quorate::sql {

using runtime::Task;

struct SessionImpl::Tracing {
  Tracing(NodeServices& node, bool explains)
      : trace(*node.client.env().executor, node.catalog.node()),
        began_micros(node.client.env().clock->wall_micros()),
        explains(explains) {}
  txn::Trace trace;
  const uint64_t began_micros;
  const bool explains;  // one statement, not a whole transaction
  TxnId transaction;
  std::pair<int64_t, std::string> statement;  // the last one noted, with its start
};

namespace {

Status check_traceable(const NodeServices& node) {
  if (node.consensus == nullptr) return unimplemented("EXPLAIN (CONSENSUS) on this server");
  if (node.client.active(Version::kFullCatalog)) return Status();
  return failed_precondition("EXPLAIN (CONSENSUS) needs cluster version 3",
                             sqlstate::kFeatureNotSupported)
      .with_hint("Finalize the upgrade first.");
}

// The range of the last request that wrote, or else of the last request. Zero: there was none.
RangeId main_range(const txn::Trace& trace) {
  RangeId any, written;
  for (const txn::TraceStep& step : trace.steps) {
    if (step.is_request()) any = step.range;
    if (step.kind == txn::TraceStep::Kind::kCommit || step.has_record) written = step.range;
  }
  return written ? written : any;
}

bool has_written(const txn::Trace& trace) {
  return trace.round_trips.to_quorums > 0 ||
         std::any_of(trace.steps.begin(), trace.steps.end(), [](const txn::TraceStep& step) {
           return step.kind >= txn::TraceStep::Kind::kCommit;
         });
}

}  // namespace

void SessionImpl::attach_trace() {
  if (tracing_ == nullptr) {
    if (!check_traceable(node_).ok()) return;
    tracing_ = std::make_shared<Tracing>(node_, false);
  }
  txn_->set_trace(std::shared_ptr<txn::Trace>(tracing_, &tracing_->trace));
  tracing_->transaction = txn_->id();
  const std::pair<int64_t, std::string> statement(query_start_, query_);
  if (!tracing_->explains && std::exchange(tracing_->statement, statement) != statement)
    tracing_->trace.note(txn::TraceStep::Kind::kStatement, without_password(query_));
}

void SessionImpl::trace_retry(const Status& reason) {
  if (tracing_ != nullptr) tracing_->trace.note(txn::TraceStep::Kind::kRetry, reason.message());
}

Task<std::string> SessionImpl::tell_trace(std::optional<bool> committed, bool json, bool timing) {
  // A copy, since requests that write in bulk may still be answered.
  const txn::Trace trace = tracing_->trace;
  Story story;
  story.trace = &trace;
  story.transaction = tracing_->transaction;
  story.total_ns = (node_.client.env().executor->now() - trace.began).count();
  if (committed == true)
    story.outcome = has_written(trace) ? Story::Outcome::kCommitted : Story::Outcome::kReadOnly;
  if (committed == false)
    story.outcome = commit_untold_ ? Story::Outcome::kUnknown : Story::Outcome::kRolledBack;
  if (const RangeId range = main_range(trace); range && !node_.consensus->http_address.empty()) {
    const int64_t last_step = (trace.steps.back().start - trace.began).count() / 1000;
    story.page =
        fmt::format("http://{}/#at={}&range={}", node_.consensus->http_address,
                    tracing_->began_micros + static_cast<uint64_t>(last_step), range.value);
  }
  auto asking = node_.consensus->replication(proposals_of(trace), cancel_.token());
  const range::ReplicationReport report = co_await asking;
  write_story(report, RowNames(world_.present(), world_.rights(), eval_.io), &story);
  co_return json ? story_json(story, timing) : story_text(story, timing);
}

Task<void> SessionImpl::notify_trace(bool committed) {
  if (routines_->client == nullptr || !main_range(tracing_->trace)) co_return;
  if (tracing_->explains ? committed : !settings_.typed().trace_consensus) co_return;
  auto telling = tell_trace(committed, false, true);
  std::string text = co_await telling;
  notice(routines_->client, "NOTICE",
         Status(StatusCode::kFailedPrecondition, sqlstate::kSuccess, std::move(text)));
}

// Retries as the statement would without EXPLAIN. One that fails tells its story in a notice.
Task<Status> SessionImpl::explain_consensus(const ExplainStatement* s, Invocation r) {
  CO_RETURN_IF_ERROR(check_traceable(node_));
  if (tracing_ == nullptr && settings_.typed().trace_consensus)
    tracing_ = std::make_shared<Tracing>(node_, false);
  const auto own = std::make_shared<Tracing>(node_, true);
  const auto outer = std::exchange(tracing_, own);
  const uint64_t statements = statements_in_txn_;
  const size_t settings_mark = settings_.mark();
  const notify::SessionChannels::Mark channels_mark = world_.channels.mark();
  const uint64_t irreversible_calls = world_.irreversible_calls;
  Status outcome;
  for (int attempt = 0; outcome.ok(); ++attempt) {
    outcome = co_await explain(s, r);
    if (outcome.ok() || txn_ == nullptr || routines_->running()) break;
    statements_in_txn_ = statements;
    if (!may_retry(outcome, attempt) || !txn_->can_restart(outcome) ||
        world_.irreversible_calls != irreversible_calls)
      break;
    trace_retry(outcome);
    world_.settled();
    world_.channels.rollback_to(channels_mark);
    routines_->undo_settings(settings_mark);
    deferred_.forget_checks();
    outcome = co_await txn_->restart();
  }
  if (tracing_ == nullptr) co_return outcome;  // the transaction has ended
  if (!outcome.ok()) co_await notify_trace(false);
  tracing_ = txn_ != nullptr && (outcome.ok() || in_block()) ? outer : nullptr;
  if (txn_ != nullptr) txn_->set_trace(nullptr);
  if (tracing_ != nullptr) {
    tracing_->statement = std::make_pair(query_start_, query_);
    tracing_->trace.append(own->trace);
    attach_trace();
  }
  co_return outcome;
}

Task<void> SessionImpl::add_consensus(const ExplainStatement* s, bool committed,
                                      std::vector<std::string>* lines) {
  const bool json = s->format == ExplainStatement::Format::kJson;
  auto telling = tell_trace(committed ? std::optional<bool>(true) : std::nullopt, json, s->timing);
  const std::string story = co_await telling;
  if (json) {
    std::string& plan = lines->back();
    plan.insert(plan.find_last_not_of(" \n", plan.rfind('}') - 1) + 1,
                ",\n    \"Consensus\": " + story);
    co_return;
  }
  for (size_t at = 0; at < story.size(); at += lines->back().size() + 1)
    lines->push_back(story.substr(at, story.find('\n', at) - at));
}

}  // namespace quorate::sql
