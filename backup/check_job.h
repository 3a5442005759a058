// CHECK BACKUP: reads all that a folder's newest manifest names. Damage fails the job with XX001.
#pragma once

#include "backup/context.h"
#include "backup/format/checker.h"
#include "backup/metrics.h"
#include "sql/context/backups.h"
#include "sql/jobs/job_runner.h"

namespace quorate::backup {

// The job's specification and position. Frozen: on disk.
struct CheckPlan {
  uint8_t format = 1;
  std::string url;
  FolderKey key;
  template <class A>
  void serialize(A& a) {
    a(format, url, key);
  }
};

struct CheckFindings {
  static constexpr size_t kProblemsMax = 100;
  uint8_t format = 1;
  CheckPosition position;
  uint64_t objects = 0, bytes = 0, bad_objects = 0;
  std::vector<std::string> problems;  // the first ones; the log has all
  template <class A>
  void serialize(A& a) {
    a(format, position, objects, bytes, bad_objects, problems);
  }
};

// As sql::Backups::start_check().
runtime::Task<Result<uint64_t>> create_check_job(const Context* context,
                                                 sql::CheckBackupRequest request,
                                                 runtime::CancelToken cancel);

class CheckWorker final : public sql::JobWorker {
 public:
  CheckWorker(const Context& context, BackupMetrics& metrics)
      : context_(context), metrics_(metrics) {}
  runtime::Task<Status> run(const sql::JobRun* run) override;
  runtime::Task<Status> undo(const sql::JobRun* run) override;

 private:
  const Context& context_;
  BackupMetrics& metrics_;
};

}  // namespace quorate::backup
