#include "backup/continuous/window.h"

#include "backup/continuous/logged_sequences.h"
#include "backup/dropped_tables.h"
#include "backup/saved_keys.h"
#include "base/memory_claim.h"
#include "range/change_record_key.h"
#include "runtime/until_cancelled.h"
#include "txn/history/change_reader.h"

namespace quorate::backup {
namespace {

// A version is copied into its block, compressed, and copied into its object.
constexpr size_t kCopiesOfAVersion = 3;
constexpr int kChangeReadAttempts = 4;
// Closing visits each range, so it comes less often where there are many.
constexpr runtime::Duration kClosePauseOfReplica = std::chrono::microseconds(500);

// An error ends the job's run, which gives up the log so far and a running merge. A wait for a
// large commit should not cost that.
runtime::Task<Result<range::RowSet>> next_changes(txn::ChangeReader* reader,
                                                  runtime::CancelToken cancel) {
  for (int attempt = 1;; ++attempt) {
    Result<range::RowSet> rows = co_await reader->next(cancel);
    if (rows.status().code() != StatusCode::kUnavailable || attempt == kChangeReadAttempts)
      co_return std::move(rows);
  }
}

runtime::Task<Status> close_saved_keys(const Context* context, Timestamp upto,
                                       const std::vector<KeySpan>* left_out,
                                       runtime::CancelToken cancel) {
  // One span costs fewer messages than several.
  const KeySpan all{saved_catalog().front().start, saved_tables().end};
  txn::ChangeReader closer(context->router, span_without(all, *left_out), upto, upto);
  const Result<range::RowSet> closed = co_await next_changes(&closer, cancel);
  co_return closed.status();
}

runtime::Task<Status> log_span(const Context* context, KeySpan span, Window window,
                               LogWriter* writer, runtime::CancelToken cancel) {
  MemoryClaim memory;
  std::vector<KeySpan> spans(1, std::move(span));
  txn::ChangeReader reader(context->router, std::move(spans), window.after, window.upto);
  for (;;) {
    CO_ASSIGN_OR_RETURN(const range::RowSet rows, co_await next_changes(&reader, cancel));
    if (rows.size() == 0) co_return Status();
    CO_RETURN_IF_ERROR(
        memory.raise_to(context->options.writer.object_bytes + kCopiesOfAVersion * rows.bytes()));
    for (size_t i = 0; i < rows.size(); ++i) {
      if (range::keys::is_change_record(rows.key(i))) continue;
      writer->add(rows.key(i), rows.ts(i),
                  rows.present(i) ? std::optional(rows.value(i)) : std::nullopt);
    }
    CO_RETURN_IF_ERROR(co_await writer->flush(cancel));
    co_await runtime::yield(*context->env.executor);
  }
}

}  // namespace

runtime::Task<Result<Timestamp>> choose_window_end(const Context* context,
                                                   runtime::CancelToken cancel) {
  auto choosing = runtime::until_cancelled(
      *context->env.executor, txn::ChangeReader::choose_upto(&context->router), std::move(cancel));
  // That is the last Timestamp of the microsecond before the closable one.
  CO_ASSIGN_OR_RETURN(const Timestamp upto, co_await choosing);
  co_return upto.next();
}

runtime::Task<Status> keep_closing(const Context* context, std::vector<KeySpan> left_out,
                                   runtime::CancelToken cancel) {
  for (;;) {
    const runtime::Duration pause = std::max<runtime::Duration>(
        context->options.close_interval,
        kClosePauseOfReplica * std::ssize(context->router.store().replicas()));
    CO_RETURN_IF_ERROR(co_await runtime::sleep_for(*context->env.executor, pause, cancel));
    const Result<Timestamp> upto = co_await choose_window_end(context, cancel);
    if (upto.ok()) (void)co_await close_saved_keys(context, *upto, &left_out, cancel);
  }
}

runtime::Task<Result<Log>> write_window(const Context* context, Folder folder, Window window,
                                        runtime::CancelToken cancel) {
  CO_RETURN_IF_ERROR(co_await close_saved_keys(context, window.upto, &window.left_out, cancel));
  LogWriter writer(folder, new_layer_id(context->env), context->options.writer);
  std::vector<KeySpan> spans = saved_catalog();
  std::ranges::move(span_without(saved_tables(), window.left_out), std::back_inserter(spans));
  for (const KeySpan& span : spans) {
    const bool ahead =
        span == saved_sequences() && !context->client.planted.has<"log_sequences_behind">();
    auto logging = ahead ? log_sequences(context, window, &writer, cancel)
                         : log_span(context, span, window, &writer, cancel);
    CO_RETURN_IF_ERROR(co_await logging);
  }
  co_return co_await writer.finish(window.after, window.upto, context->cluster_version(), cancel);
}

}  // namespace quorate::backup
