// The continuous job.
#include <fmt/format.h>

#include "sim/workloads/sql_backup.h"

namespace quorate::sim {

using check::SqlAnswer;
using check::SqlClient;
using runtime::Random;
using runtime::Task;

namespace {
constexpr char kFindContinuous[] =
    "SELECT job_id, state, error, recovery_point FROM quorate.jobs "
    "WHERE command = 'CONTINUOUS BACKUP' AND ended_at IS NULL";
constexpr auto kRecoveryPointLimit = std::chrono::seconds(90);
}  // namespace

std::string SqlBackup::draw_continuous(Random* random) const {
  std::vector<std::string> options{"continuous",
                                   fmt::format("period = '{} ms'", 250 << random->below(4))};
  if (random->chance(0.7)) options.emplace_back("detached");
  return draw_backup(random, std::move(options));
}

Task<void> SqlBackup::tend_continuous(SqlClient* client, Random* random) {
  std::string text = kFindContinuous;
  const Result<SqlAnswer> jobs = co_await once(client, text);
  if (!jobs.ok()) co_return;
  if (jobs->rows.empty()) {
    text = draw_continuous(random);
    const Result<SqlAnswer> started = co_await once(client, text);
    judge_failure(started.status());
  } else if (jobs->rows[0].at(1) == "paused" || random->chance(0.04)) {
    text = jobs->rows[0].at(0).value();
    co_await disturb(client, random, text);
  } else {
    co_await rest(random->below(1'000));
  }
}

Task<Result<std::string>> SqlBackup::await_recovery_point(SqlClient* client, int64_t moment) {
  const std::string find = kFindContinuous;
  const runtime::Instant end = env().executor->now() + kRecoveryPointLimit;
  std::string trouble;
  while (env().executor->now() < end) {
    co_await rest(700);
    CO_ASSIGN_OR_RETURN(const SqlAnswer jobs, co_await insist(client, find));
    std::string text = draw_continuous(&random_);
    if (!jobs.rows.empty()) {
      const auto& job = jobs.rows[0];
      trouble = fmt::format("job {} is {}: {}", *job[0], *job[1], job[2].value_or("no error"));
      if (trouble.find("backup object") != trouble.npos) break;
      const ShownBackups shown = co_await note_promises(client);
      const bool saved = std::ranges::any_of(
          shown, [&](const ShownBackup& b) { return b.kind == "continuous" && b.to >= moment; });
      // A canceled job may have saved it, and this one begins after a gap.
      if (saved && job[1] == "running" && job[3]) co_return *job[0];
      if (job[1] != "paused") continue;
      text = "RESUME JOB " + *job[0];
    }
    const Result<SqlAnswer> done = co_await client->query(text, std::chrono::seconds(20));
    if (!done.ok()) trouble = done.status().to_string();
  }
  co_return failed_precondition(
      fmt::format("the recovery point does not reach {}; {}", shown_time(moment), trouble));
}

// A pause or an outage outlasts the history that most clusters keep.
Task<void> SqlBackup::hold_up_continuous(SqlClient* client, std::string job) {
  runtime::TaskScope writer(*env().executor);
  writer.spawn(book_late(&random_));
  if (random_.chance(0.3)) {
    co_await stall_owner(job);
  } else {
    const std::string pause = "PAUSE JOB " + job;
    co_await LedgerBank::step(client, &random_);
    co_await await_new_object();  // mostly a log, whose manifest is still to come
    if (random_.chance(0.3))
      (void)co_await client->query(pause, std::chrono::seconds(20));
    else
      bucket_->close();
    for (uint64_t n = 3 + random_.below(12); n > 0; --n) {
      co_await rest(3'000);
      co_await LedgerBank::step(client, &random_);
    }
    (void)co_await note_promises(client);
    keep_remains();
    bucket_->heal();
  }
  while (writer.size() > 0) co_await rest(100);
}

Task<Result<std::string>> SqlBackup::end_continuous(SqlClient* client) {
  CO_ASSIGN_OR_RETURN(std::string job, co_await await_recovery_point(client, true_time()));
  if (long_fault_) {
    // No store is short of space now, so there is no reason for a gap.
    ShownBackup unbroken{"continuous", std::ranges::max(promised_, {}, &ShownBackup::to).to};
    co_await hold_up_continuous(client, job);
    client->close();  // a cancel may be on its way
    unbroken.to = true_time();
    CO_ASSIGN_OR_RETURN(job, co_await await_recovery_point(client, unbroken.to));
    promised_.push_back(unbroken);
  }
  const std::string find = kFindContinuous, cancel = "CANCEL JOB " + job;
  for (int looks = 0; looks < 120; ++looks) {
    (void)co_await client->query(cancel, std::chrono::seconds(20));
    co_await rest(500);
    CO_ASSIGN_OR_RETURN(const SqlAnswer jobs, co_await insist(client, find));
    if (jobs.rows.empty()) co_return co_await finish_jobs(client);
  }
  co_return fmt::format("job {} was canceled and does not end", job);
}

}  // namespace quorate::sim
