// The interface through which SQL statements take, check and restore backups. backup/service.h
// implements it on the store reactor.
//
// The caller must have checked the role's privileges. An empty passphrase means no encryption.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/status.h"
#include "base/timestamp.h"
#include "range/api.h"
#include "runtime/cancel.h"
#include "runtime/task.h"
#include "sql/catalog/catalog.h"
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
  // A continuous job keeps running. It calls answer_job() once its first image can be restored.
  bool continuous = false;
  int64_t period_micros = 5'000'000;  // 100 ms to an hour
  bool new_folder = false;            // may be started if the cluster's folder is missing
};

struct CheckBackupRequest {
  BackupLocation location;
  Oid role = 0;
};

// A table of a backup.
struct SavedTableName {
  std::string database;              // the session's, if none was written
  std::vector<std::string> schemas;  // the first that has it counts: as written, or the search path
  std::string name;
};

// The Timestamps in this file are wall times (ClockOffsets::to_wall()).

struct RestoreRequest {
  enum class Scope : uint8_t { kCluster, kDatabase, kTables };

  BackupLocation location;
  Oid role = 0;
  // The time to restore to; if unset, the newest backup. It is the last Timestamp within the given
  // microsecond, so that a time copied from SHOW BACKUPS is never before its backup.
  std::optional<Timestamp> as_of;
  Scope scope = Scope::kCluster;
  std::string database;                // of kDatabase: its name in the backup
  std::vector<SavedTableName> tables;  // of kTables: 1 to 1,000, perhaps one twice
  Oid target_database = 0;             // of kTables: the session's
  std::string into;                    // the new database, or the schema. Empty: as in the backup
};

struct AttachRequest {
  BackupLocation location;
  Oid role = 0;
  std::optional<Timestamp> as_of;  // as in RestoreRequest
  std::string database;            // of the backup: the option, or the name of the session's
  Oid target_database = 0;         // the session's
  std::string name;
};

struct AttachOutcome {
  Timestamp as_of;
  uint64_t tables = 0;
  std::vector<std::string> notices;
};

// One moment of a backup.
struct OpenedBackup {
  CatalogPtr catalog;
  Bytes address;                  // for Backups::read()
  std::set<Oid> types_with_oids;  // of its columns: those that hold a regclass or the like
};

struct SavedChunk {
  range::RowSet rows;
  KeySpan rest;  // empty after the last chunk
};

struct CopyDatabaseRequest {
  Oid source = 0;
  DatabaseDescriptor database;  // the new one, without its OID
};

// A row of SHOW BACKUPS.
struct ListedBackup {
  std::string url, folder;
  std::string kind;  // "full", "incremental" or "continuous"
  Timestamp restorable_from, restorable_to;
  uint64_t rows = 0, bytes = 0;
  bool encrypted = false;
};

// A foreign key between a restored table and one that is not restored.
// One without a subject is for a partition, in case that its table can't have the key.
struct LeftOutKey {
  std::string subject;    // foreign key "a" of table "b"
  std::string statement;  // that adds it
  std::string notice() const { return subject + " is left out. To add it, run: " + statement; }
  template <class A>
  void serialize(A& a) {
    a(subject, statement);
  }
};

// The result of a job, which end_job() and answer_job() store. Its encoding is on disk and frozen.
// A check that finds damage has no outcome: it fails with XX001 and names the damaged objects.
struct BackupOutcome {
  uint8_t format = 1;
  std::string kind;                  // of BACKUP: as in ListedBackup
  Timestamp as_of;                   // of BACKUP and RESTORE
  uint64_t rows = 0;                 // likewise
  uint64_t objects = 0;              // of CHECK BACKUP
  uint64_t bytes = 0;                // written to the destination, or read from it
  std::vector<std::string> notices;  // for the client that waits
  std::vector<LeftOutKey> keys;      // that the job has yet to add. With these the format is 2
  template <class A>
  void serialize(A& a) {
    a(format, kind, as_of, rows, objects, bytes, notices);
    if (format >= 2) a(keys);
  }
};

class Backups {
 public:
  virtual ~Backups() = default;
  // These create a job (sql/jobs/job_table.h) and return its id. Errors that can be detected early,
  // such as a wrong URL or passphrase, are returned at once. From the moment that the job may
  // exist, they ignore `cancel`.
  virtual runtime::Task<Result<uint64_t>> start_backup(BackupRequest request,
                                                       runtime::CancelToken cancel) = 0;
  virtual runtime::Task<Result<uint64_t>> start_check(CheckBackupRequest request,
                                                      runtime::CancelToken cancel) = 0;
  virtual runtime::Task<Result<uint64_t>> start_restore(RestoreRequest request,
                                                        runtime::CancelToken cancel) = 0;
  // Creates no job, but commits a transaction of its own.
  virtual runtime::Task<Result<AttachOutcome>> attach(AttachRequest request,
                                                      runtime::CancelToken cancel) = 0;
  // These read a backup without a job. `as_of` is as in RestoreRequest.
  virtual runtime::Task<Result<OpenedBackup>> open(BackupLocation location,
                                                   std::optional<Timestamp> as_of,
                                                   runtime::CancelToken cancel) = 0;
  virtual runtime::Task<Result<SavedChunk>> read(Bytes address, KeySpan span,
                                                 runtime::CancelToken cancel) = 0;
  // Implements CREATE DATABASE ... TEMPLATE, also in a transaction of its own. Returns warnings for
  // the client. The caller may retry after kAborted.
  virtual runtime::Task<Result<std::vector<std::string>>> copy_database(
      CopyDatabaseRequest request, runtime::CancelToken cancel) = 0;
  // Returns the backups in display order. Without a location, lists those that this cluster has
  // made.
  virtual runtime::Task<Result<std::vector<ListedBackup>>> list(
      std::optional<BackupLocation> location, runtime::CancelToken cancel) = 0;
};

}  // namespace quorate::sql
