// BACKUP INTO.
//
//   statement   chooses the folder, the kind and the time; creates the job and its protection
//   job         writes the layer ──► decides the manifest ──► writes it ──► removes leftovers ──► ends
//
// Once its manifest is decided, a backup is not taken back: undo() finishes it. If the store is away
// then, the job fails, and the next backup to that URL writes the manifest.
#pragma once

#include "backup/worker.h"

namespace quorate::backup {

// The job's specification. Frozen: on disk.
struct BackupPlan {
  uint8_t format = 1;
  std::string url;
  FolderKey key;
  Layer layer;                    // without its root
  Timestamp recovered;            // range::last_recovery() at the start
  uint64_t retention_micros = 0;  // 0: nothing expires
  uint64_t bytes_per_second = 0;
  uint64_t period_micros = 0;  // 0: it is not continuous
  std::vector<std::string> notices;
  template <class A>
  void serialize(A& a) {
    a(format, url, key, layer, recovered, retention_micros, bytes_per_second, period_micros,
      notices);
  }
};

inline std::string protection_of(uint64_t job) { return "job " + std::to_string(job); }

// As sql::Backups::start_backup(). 55006 while another backup to that URL has not ended.
runtime::Task<Result<uint64_t>> create_backup_job(const Context* context,
                                                  sql::BackupRequest request,
                                                  runtime::CancelToken cancel);

JobCall run_backup, undo_backup;

// The sql::BackupOutcome for the statement.
Bytes encode_outcome(const BackupPlan& plan, const Manifest& manifest);

}  // namespace quorate::backup
