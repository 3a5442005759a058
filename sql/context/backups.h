// What the backup statements ask of the node. backup/service.h answers, on the store's reactor.
//
// The caller has checked the role and the cluster version. An empty passphrase is none.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/status.h"
#include "base/timestamp.h"
#include "runtime/cancel.h"
#include "runtime/task.h"
#include "values/types/type.h"

namespace quorate::sql {

struct BackupLocation {
  std::string url;  // as typed
  std::string passphrase;
};

struct BackupRequest {
  BackupLocation location;
  Oid role = 0;
  bool full = false;
  std::optional<int64_t> retention_micros;  // above 0
  uint64_t bytes_per_second = 0;            // 0: no limit
};

struct CheckBackupRequest {
  BackupLocation location;
  Oid role = 0;
};

struct RestoreRequest {
  BackupLocation location;
  Oid role = 0;
  // The last Timestamp of the microsecond that was named, so that a time which SHOW BACKUPS has
  // shown is not before its backup. None: the newest.
  std::optional<Timestamp> as_of;
};

// A row of SHOW BACKUPS.
struct ListedBackup {
  std::string url, folder;
  std::string kind;  // "full" or "incremental"
  Timestamp restorable_from, restorable_to;
  uint64_t rows = 0, bytes = 0;
  bool encrypted = false;
};

// Encoded, the result of each of the three jobs (end_job()). Frozen: on disk.
// A check that finds damage fails instead: XX001, with the objects' names in message and detail.
struct BackupOutcome {
  uint8_t format = 1;
  std::string kind;                  // of BACKUP: "full" or "incremental"
  Timestamp as_of;                   // of BACKUP and RESTORE
  uint64_t rows = 0;                 // likewise
  uint64_t objects = 0;              // of CHECK BACKUP
  uint64_t bytes = 0;                // written to the destination, or read from it
  std::vector<std::string> notices;  // for the client that waits
  template <class A>
  void serialize(A& a) {
    a(format, kind, as_of, rows, objects, bytes, notices);
  }
};

class Backups {
 public:
  virtual ~Backups() = default;
  // These create a job (sql/jobs/job_table.h) and give its id. What can be refused at once is: a wrong
  // URL or passphrase. Once the job may have been created, they ignore `cancel`.
  virtual runtime::Task<Result<uint64_t>> start_backup(BackupRequest request,
                                                       runtime::CancelToken cancel) = 0;
  virtual runtime::Task<Result<uint64_t>> start_check(CheckBackupRequest request,
                                                      runtime::CancelToken cancel) = 0;
  virtual runtime::Task<Result<uint64_t>> start_restore(RestoreRequest request,
                                                        runtime::CancelToken cancel) = 0;
  // In the order to be shown. Without a location: those that this cluster has made.
  virtual runtime::Task<Result<std::vector<ListedBackup>>> list(
      std::optional<BackupLocation> location, runtime::CancelToken cancel) = 0;
};

}  // namespace quorate::sql
