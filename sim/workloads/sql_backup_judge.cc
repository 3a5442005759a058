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
  auto last = long_fault_ ? back_up_through_long_fault(client) : back_up_in_peace(client);
  CO_ASSIGN_OR_RETURN(wrong, co_await last);
  if (!wrong.empty()) co_return wrong;
  const Window now{true_time(), true_time()};
  CO_ASSIGN_OR_RETURN(wrong, co_await judge_state(client, now));
  if (!wrong.empty()) co_return wrong;

  // A copy, since the cluster may still be deleting what has expired.
  std::string folder = "last";
  bucket_->copy(kLive, folder);
  CO_ASSIGN_OR_RETURN(wrong, co_await judge_folder(client, folder, acknowledged_.size()));
  if (wrong.empty() && !long_fault_ && acknowledged_in_remains_ > 0 && random_.chance(0.7)) {
    folder = kRemains;
    CO_ASSIGN_OR_RETURN(wrong, co_await judge_folder(client, folder, acknowledged_in_remains_));
  }
  if (!wrong.empty()) co_return fmt::format("in the folder \"{}\": {}", folder, wrong);
  co_return co_await judge_damage(client);
}

Task<Result<std::string>> SqlBackup::back_up_in_peace(SqlClient* client) {
  const int64_t began = true_time();
  const std::string text = draw_backup(&random_, false);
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
  const std::string ask =
      "SELECT job_id, state, error FROM quorate.jobs WHERE command LIKE '%BACKUP' AND "
      "(ended_at IS NULL OR error LIKE '%backup object%')";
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
                                                  size_t acknowledged) {
  const std::string show = fmt::format("SHOW BACKUPS IN '{}'{}", Bucket::url(folder), with());
  CO_ASSIGN_OR_RETURN(const SqlAnswer shown, co_await insist(client, show));
  std::vector<Backup> listed;
  listed.reserve(shown.rows.size());
  for (const auto& row : shown.rows) listed.push_back(shown_backup(*row.at(2), *row.at(4)));
  std::string wrong = judge_list(&listed, acknowledged);
  if (!wrong.empty()) co_return wrong;
  const size_t drawn = long_fault_ ? listed.size() - 1 : random_.below(listed.size());
  drawn_folder_ = std::move(folder);
  drawn_ = listed[drawn];
  names_time_ = drawn + 1 < listed.size() || random_.chance(0.5);
  const Status checked = co_await check_drawn(client);
  co_return checked.ok() ? std::string() : "CHECK BACKUP fails: " + std::string(checked.message());
}

// Sorts them, and gives the acknowledged ones their windows.
std::string SqlBackup::judge_list(std::vector<Backup>* listed, size_t acknowledged) const {
  std::ranges::sort(*listed, {}, &Backup::micros);
  if (listed->empty() || !listed->front().full) return "the list does not begin with a full backup";
  const int64_t oldest = listed->front().micros;
  const bool covers_retention =
      retention_millis_ > 0 && listed->back().micros - oldest >= retention_millis_ * 1'000;
  for (size_t n = 0; n < acknowledged_.size(); ++n) {
    const Backup& backup = acknowledged_[n];
    const auto found = std::ranges::find(*listed, backup.micros, &Backup::micros);
    if (found != listed->end())
      found->taken = backup.taken;
    else if (n < acknowledged && !(covers_retention && backup.micros < oldest))
      return fmt::format("the backup of {} was acknowledged and is not listed", backup.as_of);
  }
  return {};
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
