// Backups of a bank (ledger_bank.h), through SQL alone.
//
//   sql_backup.cc           beside the bank's clients, operators take, pause, cancel and check them
//   sql_backup_judge.cc     each acknowledged one is listed, all check clean, and damage is named
//   sql_backup_restore.cc   the client of the new cluster (sim/restoration.h)
#pragma once

#include "sim/bucket.h"
#include "sim/sim_cluster.h"
#include "sim/workloads/ledger_bank.h"
#include "sql/context/backups.h"

namespace quorate::sim {

class SqlBackup : public LedgerBank {
 public:
  explicit SqlBackup(runtime::Random random);
  std::string_view name() const override { return "sql-backup"; }
  // With each attach().
  void use(Bucket* bucket, SimCluster* cluster) {
    bucket_ = bucket;
    cluster_ = cluster;
  }
  // Keeps a copy of what the bucket would hold if the cluster were lost now.
  void keep_remains();

  // After check(), which draws a backup and may leave an object damaged: for --restore-from.
  sql::RestoreRequest drawn_restore() const;
  // Until the cluster that it is attached to now has restored that backup. Then nothing, or what
  // went wrong. `by_flag`: the nodes restore it unasked.
  runtime::Task<std::string> restore(bool by_flag);
  const Status& last_failure() const { return last_failure_; }
  runtime::Task<Result<std::string>> judge_restored();

 protected:
  runtime::Task<void> step(check::SqlClient* client, runtime::Random* random) override;
  runtime::Task<Result<std::string>> judge(check::SqlClient* client) override;

 private:
  static constexpr char kLive[] = "live", kRemains[] = "remains";  // folders of the bucket
  struct Backup {
    std::string as_of;  // as shown
    int64_t micros = 0;
    bool full = false;
    Window taken;
  };
  // Its window is what the clocks allow.
  static Backup shown_backup(const std::string& kind, const std::string& as_of);
  // WITH (...), of these and the passphrase.
  std::string with(std::vector<std::string> options = {}) const;
  std::string check_statement(std::string_view folder) const;
  std::string draw_backup(runtime::Random* random, bool detached) const;
  void acknowledge(const check::SqlAnswer& answer, int64_t began);
  // Whether it is about a bad object. A node's disk may be damaged too.
  static bool blames_object(const Status& failure);
  void judge_failure(const Status& failure);
  runtime::Task<void> operate(check::SqlClient* client, runtime::Random* random);
  runtime::Task<void> disturb(check::SqlClient* client, runtime::Random* random, std::string job);
  // The job's node stands still until another has taken the job over, and then goes on with it.
  runtime::Task<void> stall_owner(std::string job);

  runtime::Task<Result<std::string>> back_up_through_long_fault(check::SqlClient* client);
  runtime::Task<Result<std::string>> back_up_in_peace(check::SqlClient* client);
  runtime::Task<Result<std::string>> finish_jobs(check::SqlClient* client);
  // Draws one of the folder's backups. It must have the first `acknowledged` of them.
  runtime::Task<Result<std::string>> judge_folder(check::SqlClient* client, std::string folder,
                                                  size_t acknowledged);
  std::string judge_list(std::vector<Backup>* listed, size_t acknowledged) const;
  runtime::Task<Result<std::string>> judge_damage(check::SqlClient* client);
  bool names_damage(const Status& failure) const;
  // Of the drawn folder: ok, or the bad object, or why there is no answer.
  runtime::Task<Status> check_drawn(check::SqlClient* client);

  runtime::Task<void> ask_for_restore(check::SqlClient* client);

  runtime::Random random_;
  const std::string passphrase_;
  const int64_t retention_millis_;  // 0: none
  const double operate_chance_;
  const bool long_fault_;  // hits the last backup, which is then the one to restore
  Bucket* bucket_ = nullptr;
  SimCluster* cluster_ = nullptr;
  size_t operators_ = 0;
  std::vector<Backup> acknowledged_;
  size_t acknowledged_in_remains_ = 0;

  std::string drawn_folder_;
  Backup drawn_;
  bool names_time_ = true;  // the restore does
  Status last_failure_;
};

}  // namespace quorate::sim
