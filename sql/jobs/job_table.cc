#include "sql/jobs/job_table.h"

#include "base/ordered_encoding.h"
#include "range/keys.h"
#include "sql/catalog/reserved_tables.h"
#include "txn/retry.h"
#include "values/types/user_oid.h"

namespace quorate::sql {

using runtime::Task;

namespace {

constexpr size_t kUnfinishedJobsMax = 64, kEndedJobsListedMax = 10'000, kOldJobsAtOnce = 100;
constexpr size_t kPiecesRemovedAtOnce = 1000, kPieceNameBytesMax = 256;
constexpr int64_t kEndedJobKeptMicros = int64_t{7} * 86'400'000'000;
constexpr uint64_t kJobConflictsMax = 30;

enum class JobRows : uint8_t { kRecords = 1, kProgress, kPieces, kEnded, kLastId };

struct LastJobId {
  uint8_t format = 1;
  uint64_t id = 0;
  template <class A>
  void serialize(A& a) {
    a(format, id);
  }
};

Bytes job_prefix(JobRows rows) {
  return range::keys::index_prefix(reserved_table::kJobs, IndexId(static_cast<uint8_t>(rows)));
}

Bytes job_key(JobRows rows, uint64_t id) {
  Bytes key = job_prefix(rows);
  put_ordered_u64(id, key);
  return key;
}

template <class Row>
Status put_job_row(txn::Transaction* txn, BytesView key, const Row& row) {
  return txn->put(key, encode(row), range::kAllColumns, std::nullopt);
}

template <class Row>
Task<Result<std::optional<Row>>> get_job_row(txn::Transaction* txn, Bytes key, bool locks = false) {
  txn->begin_statement();
  std::vector<Bytes> keys(1, std::move(key));
  const txn::ReadOptions options{.lock = locks ? txn::LockMode::kExclusive : txn::LockMode::kNone,
                                 .check = locks};
  CO_ASSIGN_OR_RETURN(const range::RowSet found, co_await txn->get(std::move(keys), options));
  std::optional<Row> row;
  if (found.present(0)) CO_RETURN_IF_ERROR(decode(found.value(0), row.emplace()));
  co_return std::move(row);
}

// Each name is a whole key.
Task<Result<std::vector<JobPiece>>> scan_job_span(txn::Transaction* txn, KeySpan rest, size_t limit,
                                                  bool reverse) {
  txn->begin_statement();
  std::vector<JobPiece> out;
  while (!rest.empty() && out.size() < limit) {
    txn::ScanOptions options;
    options.span = rest;
    options.reverse = reverse;
    options.rows_max = limit == SIZE_MAX ? 0 : limit - out.size();
    CO_ASSIGN_OR_RETURN(const range::RowSet found, co_await txn->scan(std::move(options), &rest));
    for (size_t i = 0; i < found.size() && out.size() < limit; ++i)
      out.push_back({Bytes(found.key(i)), Bytes(found.value(i))});
  }
  co_return std::move(out);
}

template <class Row>
Task<Result<std::vector<Row>>> scan_job_rows(txn::Transaction* txn, JobRows rows, size_t limit,
                                             bool reverse) {
  const KeySpan span = KeySpan::prefix(job_prefix(rows));
  CO_ASSIGN_OR_RETURN(const auto found, co_await scan_job_span(txn, span, limit, reverse));
  std::vector<Row> out;
  for (const JobPiece& row : found) CO_RETURN_IF_ERROR(decode(row.value, out.emplace_back()));
  co_return std::move(out);
}

Task<Result<StoredJob>> with_job_progress(txn::Transaction* txn, JobRecord record) {
  const Bytes key = job_key(JobRows::kProgress, record.id);
  CO_ASSIGN_OR_RETURN(const auto progress, co_await get_job_row<JobProgress>(txn, key));
  co_return StoredJob{std::move(record), progress.value_or(JobProgress())};
}

// safety: job-claim
Task<Result<JobRecord>> claimed_record(txn::Transaction* txn, JobClaim claim) {
  CHECK(txn->isolation() == txn::Isolation::kSerializable);
  CO_ASSIGN_OR_RETURN(auto record, co_await find_unfinished_job(txn, claim.id));
  if (!record ||
      (record->claim != claim.number && !claim.client->planted.has<"ignore_job_claim">()))
    co_return job_claim_lost(claim.id);
  co_return std::move(*record);
}

bool is_old_job(const StoredJob& job, Timestamp now) {
  return job.record.ended.add_micros(kEndedJobKeptMicros) < now;
}

Task<Status> read_recent_jobs(std::vector<StoredJob>* out, txn::Transaction* txn) {
  auto ended = scan_job_rows<StoredJob>(txn, JobRows::kEnded, kEndedJobsListedMax, true);
  CO_ASSIGN_OR_RETURN(*out, co_await ended);
  std::erase_if(*out,
                [txn](const StoredJob& job) { return is_old_job(job, txn->read_timestamp()); });
  CO_ASSIGN_OR_RETURN(const auto records, co_await unfinished_jobs(txn));
  for (const JobRecord& record : records) {
    CO_ASSIGN_OR_RETURN(StoredJob job, co_await with_job_progress(txn, record));
    out->push_back(std::move(job));
  }
  co_return Status();
}

}  // namespace

std::string_view job_command(JobType type) {
  switch (type) {
    case JobType::kBackup:
      return "BACKUP";
    case JobType::kContinuousBackup:
      return "CONTINUOUS BACKUP";
    case JobType::kCheckBackup:
      return "CHECK BACKUP";
    case JobType::kRestore:
      return "RESTORE";
    case JobType::kSubscription:
      return "SUBSCRIPTION";
  }
  return "unknown";
}

std::string_view job_state_name(const JobRecord& record, JobRequest request) {
  switch (record.state) {
    case JobState::kRunning:
      break;
    case JobState::kUndoing:
      return record.error.code() == StatusCode::kCancelled ? "canceling" : "failing";
    case JobState::kSucceeded:
      return "succeeded";
    case JobState::kFailed:
      return "failed";
    case JobState::kCancelled:
      return "canceled";
  }
  return job_state_name(request);
}

Job JobRecord::as_job() const {
  return {.id = id,
          .role = role,
          .node = node,
          .claims = takeovers,
          .started = started,
          .abandoned = state == JobState::kUndoing,
          .record = encode(*this)};
}

std::optional<double> StoredJob::fraction() const {
  if (record.state == JobState::kSucceeded) return 1;
  if (progress.total == 0) return std::nullopt;
  return std::min(1.0, static_cast<double>(progress.done) / static_cast<double>(progress.total));
}

std::optional<int64_t> StoredJob::micros_left() const {
  if (record.state != JobState::kRunning || !progress.setback.ok() ||
      progress.done <= record.done_when_claimed || progress.done >= progress.total ||
      progress.saved <= record.claimed)
    return std::nullopt;
  constexpr double kMicrosMax = 1e17;
  const double pace = static_cast<double>(progress.saved.micros() - record.claimed.micros()) /
                      static_cast<double>(progress.done - record.done_when_claimed);
  const double left = pace * static_cast<double>(progress.total - progress.done);
  return (static_cast<int64_t>(std::min(left, kMicrosMax)) + 999'999) / 1'000'000 * 1'000'000;
}

Task<Status> in_transaction(txn::Client* client, const TransactionBody* body,
                            runtime::CancelToken cancel) {
  runtime::Env& env = client->env();
  for (uint64_t attempt = 0;; ++attempt) {
    auto txn = client->begin({});
    txn->set_cancel(cancel);
    txn->begin_statement();
    Status s = co_await (*body)(txn.get());
    if (s.ok()) s = co_await txn->commit();
    // A shortage that passes, such as a lock's full queue, is a conflict too.
    const bool conflict = s.code() == StatusCode::kAborted ||
                          (s.code() == StatusCode::kResourceExhausted && is_passing(s));
    if (!conflict || attempt == kJobConflictsMax) co_return s;
    txn.reset();
    const runtime::Duration pause = txn::backoff(attempt, *env.random);
    CO_RETURN_IF_ERROR(co_await runtime::sleep_for(*env.executor, pause, cancel));
  }
}

std::unique_ptr<txn::Transaction> begin_reading_jobs(txn::Client* client,
                                                     runtime::CancelToken cancel) {
  auto txn = client->begin({.read_only = true});
  txn->set_cancel(std::move(cancel));
  txn->begin_statement();
  return txn;
}

Task<Result<uint64_t>> create_job(txn::Transaction* txn, NewJob job) {
  CO_ASSIGN_OR_RETURN(const auto others, co_await unfinished_jobs(txn));
  if (others.size() >= kUnfinishedJobsMax)
    co_return resource_exhausted("too many jobs", sqlstate::kConfigurationLimitExceeded)
        .with_hint("Wait for those in quorate.jobs, or cancel some.");
  const Bytes key = job_prefix(JobRows::kLastId);
  const bool locks = txn->isolation() != txn::Isolation::kSerializable;
  CO_ASSIGN_OR_RETURN(const auto stored, co_await get_job_row<LastJobId>(txn, key, locks));
  LastJobId last = stored.value_or(LastJobId());
  if (++last.id == kFirstUserOid) last.id = kObjectOidMax + 1;
  CO_RETURN_IF_ERROR(put_job_row(txn, key, last));
  StoredJob made;
  made.record = {.id = last.id,
                 .type = job.type,
                 .role = job.role,
                 .description = std::move(job.description),
                 .specification = std::move(job.specification),
                 .node = job.node,
                 .started = txn->read_timestamp()};
  CO_RETURN_IF_ERROR(put_job(txn, made));
  co_return last.id;
}

Task<Result<std::optional<JobRecord>>> find_unfinished_job(txn::Transaction* txn, uint64_t id) {
  return get_job_row<JobRecord>(txn, job_key(JobRows::kRecords, id));
}

Task<Result<std::optional<StoredJob>>> find_job(txn::Transaction* txn, uint64_t id) {
  CO_ASSIGN_OR_RETURN(const auto record, co_await find_unfinished_job(txn, id));
  const Bytes ended = job_key(JobRows::kEnded, id);
  if (!record) co_return co_await get_job_row<StoredJob>(txn, ended);
  CO_ASSIGN_OR_RETURN(std::optional<StoredJob> job, co_await with_job_progress(txn, *record));
  co_return std::move(job);
}

Task<Result<std::vector<JobRecord>>> unfinished_jobs(txn::Transaction* txn) {
  return scan_job_rows<JobRecord>(txn, JobRows::kRecords, SIZE_MAX, false);
}

Task<Result<std::vector<StoredJob>>> recent_jobs(txn::Client* client, runtime::CancelToken cancel) {
  std::vector<StoredJob> jobs;
  const TransactionBody body = std::bind_front(read_recent_jobs, &jobs);
  CO_RETURN_IF_ERROR(co_await in_transaction(client, &body, cancel));
  std::ranges::sort(jobs, {}, [](const StoredJob& job) { return job.record.id; });
  co_return std::move(jobs);
}

Status job_claim_lost(uint64_t id) {
  return cancelled("job " + std::to_string(id) + " has ended or was taken over");
}

Task<Status> check_job_claim(txn::Transaction* txn, JobClaim claim) {
  const Result<JobRecord> record = co_await claimed_record(txn, claim);
  co_return record.status();
}

Task<Result<StoredJob>> claimed_job(txn::Transaction* txn, JobClaim claim) {
  CO_ASSIGN_OR_RETURN(const JobRecord record, co_await claimed_record(txn, claim));
  co_return co_await with_job_progress(txn, record);
}

Task<Status> save_job_progress(txn::Transaction* txn, JobClaim claim, JobProgress progress) {
  CO_RETURN_IF_ERROR(co_await check_job_claim(txn, claim));
  progress.saved = claim.client->now();
  progress.setback = Status();
  co_return put_job_row(txn, job_key(JobRows::kProgress, claim.id), progress);
}

Task<Status> put_job_piece(txn::Transaction* txn, JobClaim claim, JobPiece piece) {
  CHECK(piece.name.size() <= kPieceNameBytesMax);
  CO_RETURN_IF_ERROR(co_await check_job_claim(txn, claim));
  co_return txn->put(job_key(JobRows::kPieces, claim.id) + piece.name, piece.value,
                     range::kAllColumns, std::nullopt);
}

Task<Result<std::vector<JobPiece>>> read_job_pieces(txn::Transaction* txn, uint64_t id, Bytes first,
                                                    size_t limit) {
  const Bytes prefix = job_key(JobRows::kPieces, id);
  KeySpan span = KeySpan::prefix(prefix);
  span.start += first;
  CO_ASSIGN_OR_RETURN(auto pieces, co_await scan_job_span(txn, span, limit, false));
  for (JobPiece& piece : pieces) piece.name.erase(0, prefix.size());
  co_return std::move(pieces);
}

Task<Status> remove_job_pieces(txn::Transaction* txn, uint64_t id) {
  for (KeySpan rest = KeySpan::prefix(job_key(JobRows::kPieces, id));;) {
    CO_ASSIGN_OR_RETURN(const auto rows,
                        co_await scan_job_span(txn, rest, kPiecesRemovedAtOnce, false));
    for (const JobPiece& row : rows) CO_RETURN_IF_ERROR(txn->remove(row.name, std::nullopt));
    if (rows.size() < kPiecesRemovedAtOnce) co_return Status();
    rest.start = rows.back().name + '\0';
    CO_RETURN_IF_ERROR(co_await txn->relieve());
  }
}

Task<Status> answer_job(txn::Transaction* txn, JobClaim claim, Bytes result) {
  CO_ASSIGN_OR_RETURN(StoredJob job, co_await claimed_job(txn, claim));
  if (!job.record.result.empty()) co_return Status();
  job.record.result = std::move(result);
  co_return put_job_row(txn, job_key(JobRows::kRecords, claim.id), job.record);
}

Task<Status> end_job(txn::Transaction* txn, JobClaim claim, Bytes result) {
  CO_ASSIGN_OR_RETURN(StoredJob job, co_await claimed_job(txn, claim));
  CO_RETURN_IF_ERROR(co_await remove_job_pieces(txn, claim.id));
  JobRecord& record = job.record;
  if (!result.empty()) record.error = Status();
  record.state = record.error.ok()                               ? JobState::kSucceeded
                 : record.error.code() == StatusCode::kCancelled ? JobState::kCancelled
                                                                 : JobState::kFailed;
  record.result = std::move(result);
  record.ended = claim.client->now();
  record.specification.clear();
  job.progress.position.clear();
  job.progress.setback = Status();
  CO_RETURN_IF_ERROR(txn->remove(job_key(JobRows::kRecords, claim.id), std::nullopt));
  CO_RETURN_IF_ERROR(txn->remove(job_key(JobRows::kProgress, claim.id), std::nullopt));
  CO_RETURN_IF_ERROR(remove_job_request(txn, claim.id));
  co_return put_job_row(txn, job_key(JobRows::kEnded, claim.id), job);
}

Status put_job(txn::Transaction* txn, const StoredJob& job) {
  RETURN_IF_ERROR(put_job_row(txn, job_key(JobRows::kRecords, job.record.id), job.record));
  return put_job_row(txn, job_key(JobRows::kProgress, job.record.id), job.progress);
}

Task<Status> remove_old_jobs(txn::Transaction* txn) {
  auto reading = scan_job_rows<StoredJob>(txn, JobRows::kEnded, kOldJobsAtOnce, false);
  CO_ASSIGN_OR_RETURN(const auto jobs, co_await reading);
  for (const StoredJob& job : jobs)
    if (is_old_job(job, txn->read_timestamp()))
      CO_RETURN_IF_ERROR(txn->remove(job_key(JobRows::kEnded, job.record.id), std::nullopt));
  co_return Status();
}

}  // namespace quorate::sql
