#include "sql/context/tracer.h"

#include <fmt/format.h>

#include "sql/context/context.h"
#include "sql/monitor/story.h"
#include "sql/parse/passphrase.h"

namespace quorate::sql {

using runtime::Task;

namespace {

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

Status check_traceable(const NodeContext& node) {
  if (node.server->consensus() == nullptr)
    return unimplemented("EXPLAIN (CONSENSUS) on this server");
  return Status();
}

void Tracer::attach_trace() {
  if (s_.transaction.tracing == nullptr) {
    if (!check_traceable(s_.node).ok()) return;
    s_.transaction.tracing = std::make_shared<Tracing>(s_.node, false);
  }
  s_.transaction.txn->set_trace(
      std::shared_ptr<txn::Trace>(s_.transaction.tracing, &s_.transaction.tracing->trace));
  s_.transaction.tracing->transaction = s_.transaction.txn->id();
  const std::pair<int64_t, std::string> statement(s_.state.query_start, s_.state.query);
  if (!s_.transaction.tracing->explains &&
      std::exchange(s_.transaction.tracing->statement, statement) != statement)
    s_.transaction.tracing->trace.note(txn::TraceStep::Kind::kStatement,
                                       without_password(s_.state.query));
}

void Tracer::trace_retry(const Status& reason) {
  if (s_.transaction.tracing != nullptr)
    s_.transaction.tracing->trace.note(txn::TraceStep::Kind::kRetry, reason.message());
}

Task<std::string> Tracer::tell_trace(std::optional<bool> committed, bool json, bool timing) {
  // A copy, since requests that write in bulk may still be answered.
  const txn::Trace trace = s_.transaction.tracing->trace;
  Story story;
  story.trace = &trace;
  story.transaction = s_.transaction.tracing->transaction;
  story.total_ns = (s_.node.client.env().executor->now() - trace.began).count();
  if (committed == true)
    story.outcome = has_written(trace) ? Story::Outcome::kCommitted : Story::Outcome::kReadOnly;
  if (committed == false)
    story.outcome =
        s_.statement.commit_untold ? Story::Outcome::kUnknown : Story::Outcome::kRolledBack;
  if (const RangeId range = main_range(trace);
      range && !s_.node.server->consensus()->http_address.empty()) {
    const int64_t last_step = (trace.steps.back().start - trace.began).count() / 1000;
    story.page = fmt::format(
        "http://{}/#at={}&range={}", s_.node.server->consensus()->http_address,
        s_.transaction.tracing->began_micros + static_cast<uint64_t>(last_step), range.value);
  }
  auto asking = s_.node.server->consensus()->replication(proposals_of(trace), s_.cancel);
  const range::ReplicationReport report = co_await asking;
  write_story(report, RowNames(s_.present(), s_.rights(), s_.eval.io), &story);
  co_return json ? story_json(story, timing) : story_text(story, timing);
}

Task<void> Tracer::notify_trace(bool committed) {
  if (s_.client == nullptr || !main_range(s_.transaction.tracing->trace)) co_return;
  if (s_.transaction.tracing->explains ? committed : !s_.settings.typed().trace_consensus)
    co_return;
  auto telling = tell_trace(committed, false, true);
  std::string text = co_await telling;
  s_.notice(s_.client, "NOTICE",
            Status(StatusCode::kFailedPrecondition, sqlstate::kSuccess, std::move(text)));
}

}  // namespace quorate::sql
