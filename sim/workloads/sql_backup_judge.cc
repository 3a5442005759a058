// What the bucket holds when the first cluster has healed.
#include <fmt/format.h>

#include "sim/workloads/sql_backup.h"

namespace quorate::sim {

using check::SqlAnswer;
using check::SqlClient;
using runtime::Task;

Task<Result<std::string>> SqlBackup::judge(SqlClient* client) {
  CO_ASSIGN_OR_RETURN(std::string wrong, co_await finish_jobs(client));
  if (!wrong.empty()) co_return wrong;
  auto last = continuous_   ? end_continuous(client)
              : long_fault_ ? back_up_through_long_fault(client)
                            : back_up_in_peace(client);
  CO_ASSIGN_OR_RETURN(wrong, co_await last);
  if (!wrong.empty()) co_return wrong;
  if (continuous_ && random_.chance(0.2)) CO_RETURN_IF_ERROR(co_await back_up_in_peace(client));
  const Window now{true_time(), true_time()};
  CO_ASSIGN_OR_RETURN(wrong, co_await judge_state(client, now));
  if (!wrong.empty()) co_return wrong;

  // A copy, since the cluster may still be deleting what has expired.
  std::string folder = "last";
  bucket_->copy(kLive, folder);
  CO_ASSIGN_OR_RETURN(wrong, co_await judge_folder(client, folder, promised_.size()));
  if (wrong.empty() && (continuous_ || !long_fault_) && promised_in_remains_ > 0 &&
      random_.chance(0.7)) {
    folder = kRemains;
    CO_ASSIGN_OR_RETURN(wrong, co_await judge_folder(client, folder, promised_in_remains_));
  }
  if (!wrong.empty()) co_return fmt::format("in the folder \"{}\": {}", folder, wrong);
  CO_ASSIGN_OR_RETURN(wrong, co_await judge_copies(client));
  if (!wrong.empty()) co_return wrong;
  co_return co_await judge_damage(client);
}

Task<Result<std::string>> SqlBackup::back_up_in_peace(SqlClient* client) {
  const int64_t began = true_time();
  const std::string text = draw_backup(&random_);
  CO_ASSIGN_OR_RETURN(const SqlAnswer answer, co_await insist(client, text));
  acknowledge(answer, began);
  co_return std::string();
}

// Few of the nemesis's faults outlast a node's lease, and none the retries of a request.
Task<Result<std::string>> SqlBackup::back_up_through_long_fault(SqlClient* client) {
  runtime::TaskScope writer(*env().executor);
  writer.spawn(book_late(&random_));
  std::vector<std::string> options{"detached", "rate = 4096"};
  std::string text =
      fmt::format("BACKUP INTO '{}'{}", Bucket::url(kLive), with(std::move(options)));
  CO_ASSIGN_OR_RETURN(const SqlAnswer started, co_await insist(client, text));
  const std::string job = started.rows.at(0).at(0).value();
  // The writer commits below the backup's time, after that time and before the scan.
  const std::string pause = "PAUSE JOB " + job, resume = "RESUME JOB " + job;
  (void)co_await client->query(pause, std::chrono::seconds(20));
  while (writer.size() > 0) co_await rest(100);
  (void)co_await client->query(resume, std::chrono::seconds(20));
  co_await rest(random_.below(1'500));
  if (random_.chance(0.6)) {
    co_await stall_owner(job);
    // The job then reads what both owners have recorded (safety: job-claim).
    co_await rest(1'000);
    (void)co_await client->query(pause, std::chrono::seconds(20));
    co_await rest(1'500);
  } else {
    bucket_->close();
    co_await rest(40'000);
    bucket_->heal();
  }
  CO_ASSIGN_OR_RETURN(std::string wrong, co_await finish_jobs(client));
  text = "SELECT error FROM quorate.jobs WHERE state <> 'succeeded' AND job_id = " + job;
  CO_ASSIGN_OR_RETURN(const SqlAnswer failed, co_await insist(client, text));
  if (!wrong.empty() || failed.rows.empty()) co_return wrong;
  co_return fmt::format("job {} has failed: {}", job, failed.rows[0].at(0).value_or(""));
}

Task<Result<std::string>> SqlBackup::finish_jobs(SqlClient* client) {
  const std::string ask = fmt::format(
      "SELECT job_id, state, error FROM quorate.jobs WHERE command ~ 'BACKUP|RESTORE' AND "
      "(ended_at IS NULL AND command <> 'CONTINUOUS BACKUP' OR "
      "error LIKE '%backup object%' AND (command <> 'RESTORE' OR {}))",
      retention_millis_ == 0);
  for (int looks = 0;; ++looks) {
    CO_ASSIGN_OR_RETURN(const SqlAnswer jobs, co_await insist(client, ask));
    if (jobs.rows.empty()) co_return std::string();
    const auto& job = jobs.rows[0];
    if (job[1] == "failed" || looks == 200)
      co_return fmt::format("job {} is {}: {}", *job[0], *job[1], job[2].value_or("no error"));
    const std::string resume = "RESUME JOB " + *job[0];
    if (job[1] == "paused") (void)co_await client->query(resume, std::chrono::seconds(20));
    co_await rest(500);
  }
}

Task<Result<std::string>> SqlBackup::judge_folder(SqlClient* client, std::string folder,
                                                  size_t promises) {
  const std::string show = fmt::format("SHOW BACKUPS IN '{}'{}", Bucket::url(folder), with());
  CO_ASSIGN_OR_RETURN(const SqlAnswer shown, co_await insist(client, show));
  const ShownBackups listed = shown_backups(shown);
  std::string wrong =
      broken_promise(listed, std::span(promised_).first(promises), retention_millis_ * 1'000);
  if (!wrong.empty()) co_return wrong;
  const int64_t newest = listed.back().to;
  drawn_folder_ = folder;
  drawn_moment_ = long_fault_ && !continuous_ ? newest : draw_moment(&random_, listed);
  names_time_ = drawn_moment_ < newest || random_.chance(0.5);
  const Status checked = co_await check_drawn(client);
  if (!checked.ok()) co_return "CHECK BACKUP fails: " + std::string(checked.message());
  if (random_.chance(0.5)) co_return std::string();

  // Beside faults any such statement may fail. This one must not.
  Copy* const copy = draw_copy(&random_, listed, folder);
  const std::string make = copy->make + with();
  const Result<SqlAnswer> made = co_await client->query(make, std::chrono::minutes(1));
  copy->promised = made.ok();
  if (made.ok() || !client->connected()) co_return std::string();
  co_return fmt::format("{}: {}", make, made.status().to_string());
}

Task<Status> SqlBackup::check_drawn(SqlClient* client) {
  const std::string connect = "SELECT 1", text = check_statement(drawn_folder_);
  Status checked;
  for (int tries = 0; tries < 10; ++tries) {
    CO_RETURN_IF_ERROR(co_await insist(client, connect));
    const Result<SqlAnswer> answer = co_await client->query(text, std::chrono::minutes(1));
    checked = answer.status();
    if (checked.ok() || blames_object(checked)) break;
    co_await rest(500);
  }
  co_return checked;
}

// An object that a check misses when it is gone belongs to a backup, so any change must be named.
Task<Result<std::string>> SqlBackup::judge_damage(SqlClient* client) {
  const std::vector<std::string> names = bucket_->names(drawn_folder_);
  const auto is_manifest = [](const std::string& n) { return n.find("/manifest/") != n.npos; };
  std::string victim = names[random_.below(names.size())];
  std::vector<Bucket::Damage> damages;
  // Only the newest manifest is read, and without it the backup is the one before.
  if (is_manifest(victim))
    victim = *std::ranges::find_if(names, is_manifest);
  else
    damages.push_back(Bucket::Damage::kRemoved);
  damages.push_back(random_.chance(0.6)   ? Bucket::Damage::kFlipped
                    : random_.chance(0.5) ? Bucket::Damage::kCut
                                          : Bucket::Damage::kSwapped);
  for (const Bucket::Damage how : damages) {
    bucket_->damage(victim, how);
    const Status checked = co_await check_drawn(client);
    // Then the restore must do without it.
    if (checked.ok() && how == Bucket::Damage::kRemoved) {
      bucket_->give_up();
      co_return std::string();
    }
    if (!names_damage(checked))
      co_return fmt::format("{} is damaged, and CHECK BACKUP says: {}", victim,
                            checked.to_string());
  }
  bucket_->repair();
  if (random_.chance(0.4)) bucket_->damage(victim, damages[random_.below(damages.size())]);
  co_return std::string();
}

bool SqlBackup::names_damage(const Status& failure) const {
  const std::string& name = bucket_->damaged();
  return !name.empty() && blames_object(failure) &&
         failure.message().find(name.substr(name.rfind('/'))) != std::string::npos;
}

}  // namespace quorate::sim
