// What system tables ask of the session that reads them.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "runtime/task.h"
#include "sql/catalog/index_build.h"
#include "sql/jobs/job_control.h"
#include "sql/statistics/statistics.h"
#include "sql/system/activity.h"
#include "sql/system/replication_slots.h"
#include "values/types/type.h"

namespace quorate::sql {

struct StoredJob;  // sql/jobs/job_table.h

// Times in microseconds since 2000-01-01.
struct PreparedRow {
  std::string name, statement;
  int64_t prepared = 0;
  std::vector<Oid> parameters;
  bool from_sql = false;
};
struct CursorRow {
  std::string name, statement;
  bool holdable = false, binary = false, scrollable = false;
  int64_t created = 0;
};
struct AdvisoryLockRow {
  Oid database = 0;
  uint64_t key = 0;
  uint32_t parts = 1;   // of the key
  std::string session;  // "node/pid"
  int32_t pid = 0;      // 0: of a session before this node restarted
  std::string_view mode;
  bool granted = false;
  int64_t since = 0;
};

struct HbaRow {
  int32_t line = 0;
  std::string type, address, netmask, method;
  std::vector<std::string> databases, users, options;
};

// Numbers are in the base unit.
struct SettingRow {
  std::string name, value, unit, description, context, type, source, min, max, boot_value,
      reset_value;
  std::vector<std::string> choices;
};
// A value of ALTER SYSTEM.
struct SystemSettingRow {
  std::string name, value;
  bool applied = false;
};

using ActivityPtr = std::shared_ptr<const Activity>;

class SessionLists {
 public:
  virtual ~SessionLists() = default;
  virtual std::vector<PreparedRow> prepared_statements() const = 0;
  virtual std::vector<CursorRow> cursors() const = 0;
  virtual StatisticsPtr table_statistics(const TableDescriptor& table) const = 0;  // null: none
  virtual std::vector<HbaRow> hba_rules() const = 0;
  virtual std::vector<SettingRow> settings() const = 0;
  virtual std::vector<SystemSettingRow> system_settings() const = 0;
  virtual const SessionUsage& own_usage() const = 0;
  virtual int64_t time_of(Timestamp at) const = 0;  // as a timestamptz
  // Of the whole cluster.
  virtual runtime::Task<Result<std::vector<IndexBuild>>> index_builds() const = 0;
  virtual runtime::Task<Result<std::vector<StoredJob>>> stored_jobs() const = 0;
  virtual runtime::Task<Result<JobRequest>> job_request(uint64_t id) const = 0;
  virtual runtime::Task<Result<std::vector<ReplicationSlot>>> replication_slots() const = 0;
  // For rows that change with the catalog: its own transaction if that has run DDL or changed a
  // replication origin, else a new one.
  virtual std::shared_ptr<txn::Transaction> state_reader() const = 0;
  virtual double estimated_rows(const TableDescriptor& table) const = 0;
  virtual runtime::Task<Result<std::vector<AdvisoryLockRow>>> advisory_locks() = 0;
  // Null if it is unused, or the role may not read it.
  virtual runtime::Task<Result<Datum>> last_value(SequencePtr sequence) = 0;
  // Of the nodes that answer soon.
  virtual runtime::Task<ActivityPtr> activity(ActivityRequest request) = 0;
  // Of all live nodes, for the client to see. It is warned of the others.
  virtual runtime::Task<Result<ActivityPtr>> whole_activity(ActivityRequest request) = 0;
  // As the running statement sees them.
  virtual runtime::Task<Result<std::vector<std::pair<Oid, std::string>>>>
  large_object_comments() = 0;
};

}  // namespace quorate::sql
