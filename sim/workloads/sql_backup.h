// Backups of a bank (ledger_bank.h), through SQL alone.
//
//   sql_backup.cc              beside the bank's clients, operators take, pause and check them
//   sql_backup_continuous.cc   in most runs they keep a continuous one going
//   sql_backup_copies.cc       they attach drawn moments, and restore tables, rows and the database
//   sql_backup_judge.cc        each promised moment is listed, all check clean, and damage is named
//   sql_backup_restore.cc      the client of the new cluster (sim/restoration.h)
#pragma once

#include <deque>

#include "sim/bucket.h"
#include "sim/sim_cluster.h"
#include "sim/workloads/ledger_bank.h"
#include "sim/workloads/shown_backups.h"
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

  // After check(), which draws a moment and may leave an object damaged: for --restore-from.
  sql::RestoreRequest drawn_restore() const;
  // Until the cluster that it is attached to now has restored that moment. Then nothing, or what
  // went wrong. `by_flag`: the nodes restore it unasked.
  runtime::Task<std::string> restore(bool by_flag);
  const Status& last_failure() const { return last_failure_; }
  runtime::Task<Result<std::string>> judge_restored();

 protected:
  runtime::Task<void> step(check::SqlClient* client, runtime::Random* random) override;
  runtime::Task<Result<std::string>> judge(check::SqlClient* client) override;

 private:
  static constexpr char kLive[] = "live", kRemains[] = "remains";  // folders of the bucket
  struct Copy {
    enum Kind : uint8_t { kAttached, kTables, kDatabase };
    Kind kind = kAttached;
    std::string name;        // of its schema or database
    std::string make, drop;  // statements
    int64_t moment = 0;
    std::optional<Window> replaced;  // when its rows are of, after RESTORE ROWS
    bool may_expire = false;
    bool promised = false;  // else it is there whole or not at all
  };
  // That of its BACKUP statement, or else what the clocks allow.
  Window window_of(int64_t moment) const;
  int64_t draw_moment(runtime::Random* random, const ShownBackups& listed) const;
  // WITH (...), of these and the passphrase.
  std::string with(std::vector<std::string> options = {}) const;
  std::string check_statement(std::string_view folder) const;
  std::string draw_backup(runtime::Random* random, std::vector<std::string> options = {}) const;
  void acknowledge(const check::SqlAnswer& answer, int64_t began);
  // What the cluster says it has saved; empty without an answer.
  runtime::Task<ShownBackups> note_promises(check::SqlClient* client);
  // Whether it is about a bad object. A node's disk may be damaged too.
  static bool blames_object(const Status& failure);
  void judge_failure(const Status& failure);
  runtime::Task<void> operate(check::SqlClient* client, runtime::Random* random);
  runtime::Task<void> disturb(check::SqlClient* client, runtime::Random* random, std::string job);
  // For at most 3 s.
  runtime::Task<void> await_new_object();
  // The job's node stands still until another has taken the job over, and then goes on with it.
  runtime::Task<void> stall_owner(std::string job);

  std::string draw_continuous(runtime::Random* random) const;
  runtime::Task<void> tend_continuous(check::SqlClient* client, runtime::Random* random);
  // Starts or resumes the job if need be, and gives its id.
  runtime::Task<Result<std::string>> await_recovery_point(check::SqlClient* client, int64_t moment);
  runtime::Task<void> hold_up_continuous(check::SqlClient* client, std::string job);
  runtime::Task<Result<std::string>> end_continuous(check::SqlClient* client);

  Copy* draw_copy(runtime::Random* random, const ShownBackups& listed, std::string_view folder);
  runtime::Task<void> copy_beside_traffic(check::SqlClient* client, runtime::Random* random);
  // Gives the restored tables the rows of the live ones, and judges them.
  runtime::Task<void> replace_rows(check::SqlClient* client, Copy* copy);
  void judge_failure_of(const Copy& copy, const Status& failure);
  runtime::Task<Result<std::string>> judge_copy(const Copy* copy, std::string address);
  // Attached ones are detached then.
  runtime::Task<Result<std::string>> judge_copies(check::SqlClient* client);

  runtime::Task<Result<std::string>> back_up_through_long_fault(check::SqlClient* client);
  runtime::Task<Result<std::string>> back_up_in_peace(check::SqlClient* client);
  runtime::Task<Result<std::string>> finish_jobs(check::SqlClient* client);
  // Draws one of the folder's moments, and copies another. It must keep so many of the promises.
  runtime::Task<Result<std::string>> judge_folder(check::SqlClient* client, std::string folder,
                                                  size_t promises);
  runtime::Task<Result<std::string>> judge_damage(check::SqlClient* client);
  bool names_damage(const Status& failure) const;
  // Of the drawn folder: ok, or the bad object, or why there is no answer.
  runtime::Task<Status> check_drawn(check::SqlClient* client);

  runtime::Task<void> ask_for_restore(check::SqlClient* client);

  runtime::Random random_;
  const std::string passphrase_;
  const int64_t retention_millis_;  // 0: none
  const double operate_chance_;
  const bool long_fault_;  // hits the last backup
  const bool continuous_;
  const double copy_chance_;
  Bucket* bucket_ = nullptr;
  SimCluster* cluster_ = nullptr;
  size_t operators_ = 0;
  bool copying_ = false;
  ShownBackups promised_;
  size_t promised_in_remains_ = 0;
  std::vector<Window> acknowledged_;
  std::deque<Copy> copies_;

  std::string drawn_folder_;
  int64_t drawn_moment_ = 0;
  bool names_time_ = true;  // the restore does
  Status last_failure_;
};

}  // namespace quorate::sim
