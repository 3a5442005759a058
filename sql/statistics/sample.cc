#include "sql/statistics/sample.h"

#include <algorithm>

#include "runtime/sync.h"
#include "sql/catalog/index_keys.h"

namespace quorate::sql {

using runtime::Task;

namespace {

constexpr size_t kSampleChunkRows = 1024, kSampleChunkBytes = 64u << 10, kSampleChunkRanges = 100;
constexpr int kRestFactor = 50;  // background work rests this many times as long as it took
constexpr runtime::Duration kRestMax = std::chrono::milliseconds(250);

Task<Result<range::RowSet>> read_sample_chunk(txn::Client* client, const SampleOptions* options,
                                              KeySpan* rest) {
  txn::ScanOptions scan;
  scan.span = *rest;
  scan.rows_max = kSampleChunkRows;
  scan.wait = txn::WaitPolicy::kSkipLocked;  // without a lock: the read is not remembered
  if (options->txn != nullptr) co_return co_await options->txn->scan(scan, rest);
  txn::TxnOptions reading;
  reading.read_only = true;
  if (options->automatic) reading.as_of = client->now().add_micros(-kSampleLag.count());
  const auto own = client->begin(reading);
  own->set_cancel(options->cancel);
  own->begin_statement();
  Result<range::RowSet> rows = co_await own->scan(scan, rest);
  (void)co_await own->commit();
  co_return std::move(rows);
}

Task<Status> rest_after(runtime::Executor* executor, runtime::Instant begun,
                        const SampleOptions* options) {
  const runtime::Duration pause = std::min(kRestMax, (executor->now() - begun) * kRestFactor);
  if (options->automatic) co_return co_await runtime::sleep_for(*executor, pause);
  co_await runtime::yield(*executor);
  co_return options->cancel.status();
}

}  // namespace

Task<Result<StatisticsPtr>> sample_table(txn::Client* client, TablePtr table,
                                         SampleOptions options) {
  runtime::Executor* executor = client->env().executor;
  // Of the oldest data, so that they never replace those of an ANALYZE that has seen more.
  const Timestamp taken = client->now().add_micros(options.automatic ? -kSampleLag.count() : 0);
  RowSample sample(table, std::move(options.expressions), RowSample::Effort::kFull);
  KeySpan rest = KeySpan::prefix(primary_prefix(*table));
  while (!rest.empty()) {
    const runtime::Instant begun = executor->now();
    // A read ends with its range. To rest after each of many small ones would take minutes.
    for (size_t reads = 0, count = 0, bytes = 0;
         !rest.empty() && reads < kSampleChunkRanges && count < kSampleChunkRows &&
         bytes < kSampleChunkBytes;
         ++reads) {
      CO_ASSIGN_OR_RETURN(const range::RowSet rows,
                          co_await read_sample_chunk(client, &options, &rest));
      for (size_t i = 0; i < rows.size(); ++i, ++count) {
        CO_RETURN_IF_ERROR(sample.add(rows.key(i), rows.value(i)));
        bytes += rows.value(i).size();
      }
    }
    CO_RETURN_IF_ERROR(co_await rest_after(executor, begun, &options));
  }
  co_return co_await summarize_sample(client, &sample, taken, options);
}

Task<Result<StatisticsPtr>> summarize_sample(txn::Client* client, RowSample* sample,
                                             Timestamp taken, SampleOptions options) {
  runtime::Executor* executor = client->env().executor;
  auto out = std::make_shared<TableStatistics>();
  out->format = 2;
  out->storage = sample->table().storage;
  out->automatic = options.automatic;
  out->taken = taken;
  for (bool more = true; more;) {
    const runtime::Instant begun = executor->now();
    more = sample->summarize_next(out.get());
    CO_RETURN_IF_ERROR(co_await rest_after(executor, begun, &options));
  }
  co_return StatisticsPtr(std::move(out));
}

}  // namespace quorate::sql
