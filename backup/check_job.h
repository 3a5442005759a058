// CHECK BACKUP: reads all that a folder's newest manifest names. Damage fails the job with XX001.
#pragma once

#include "backup/format/checker.h"
#include "backup/worker.h"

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

JobCall run_check, undo_check;

}  // namespace quorate::backup
