// DDL carried out.
//
// A change belongs to a transaction, and is seen by its later statements through
// CatalogWriter::snapshot(). It holds PostgreSQL's table locks until the transaction ends
// (locked_change.h).
//
// CREATE INDEX outside a block is online instead, in transactions of its own: delete-only ->
// write-only -> backfill in chunks -> public, each step published and waited for, while writes go on.
// Another node finishes it if its own dies. One that fails is undone before its error is returned.
#pragma once

#include "range/policy.h"
#include "sql/analyze/analyze.h"
#include "sql/catalog/catalog_manager.h"
#include "sql/catalog/catalog_writer.h"
#include "sql/jobs/job.h"

namespace quorate::sql {

class SessionUsage;  // sql/statistics/usage.h

// Of one statement, and made anew for each.
struct DdlContext {
  CatalogManager* manager = nullptr;
  Oid database = 0;
  std::string database_name;
  std::vector<std::string> search_path;
  const SystemTables* system_tables = nullptr;
  std::string default_tablespace;
  bool wants_md5_passwords = false;  // password_encryption
  std::string user;
  int32_t pid = 0;
  std::optional<int64_t> sequence_value;  // ALTER SEQUENCE: the current one
  Oid role = kPostgresRole, session_role = kPostgresRole;
  // The name and value to store for a setting. Without values, only the name counts.
  std::function<Result<std::pair<std::string, std::string>>(const std::string& name,
                                                            const std::vector<std::string>& values)>
      check_setting;
  // Called when the change has the catalog for itself. It may assign a newer analysis of the same kind to the Ddl.
  std::function<Status(CatalogWriter&)> analyze_again = [](CatalogWriter&) { return Status(); };
  const IoContext* io = nullptr;
  // For defaults that are evaluated for each row: the session's functions, and its way to await
  // what one of them found missing (sql/exec/execution.h).
  EvalContext* eval = nullptr;
  // Tells the session which catalog such defaults are evaluated with, and that none is any more.
  std::function<void(CatalogPtr)> use_catalog;
  runtime::CancelToken cancel;
  // When the session's advisory locks expire; null: it has none (safety: advisory-fence).
  std::shared_ptr<const Timestamp> fence;
  // Notices in order (SQLSTATE 00000 and a message), for the client.
  std::vector<Status> notices;
  // Whether IF NOT EXISTS has found the relation.
  bool skipped_existing() const {
    return std::ranges::count(notices, sqlstate::kDuplicateTable, &Status::sqlstate) > 0;
  }
  std::optional<range::Policy> new_policy;  // that the statement has given to a tablespace
  uint64_t published = 0;                   // the last version that it or its block has published
  // Takes table locks for the session's transaction. True: it lacked some. Empty: there is no session.
  std::function<runtime::Task<Result<bool>>(TableUses)> lock_tables;
  // As TransactionLocks::wait_for_holders(), for the session.
  std::function<runtime::Task<Status>(TableUses)> wait_for_holders;
  SessionUsage* usage = nullptr;  // what its transaction has read and written; null: no session
  uint64_t lock_timeout_ms = 0;
};

// 25001 for a command that PostgreSQL refuses in a transaction block.
Status check_allowed_in_block(const Ddl& ddl);
// Whether build_index() can carry it out.
bool builds_online(const CatalogData& data, const DdlContext& context, const Ddl& ddl);
runtime::Task<Status> build_index(const CreateIndex* s, DdlContext* context);
// Whether retire_index() can carry it out.
bool drops_online(const CatalogData& data, const DdlContext& context, const Ddl& ddl);
// DROP INDEX CONCURRENTLY: the steps of a build in reverse. If it fails, the index may stay invalid.
runtime::Task<Status> retire_index(const DropObjects* s, DdlContext* context);
// Waits until all nodes know what the context has published. A cancel leaves a warning.
runtime::Task<void> make_known(DdlContext* context);

// Online index builds, as sql/jobs takes them over.
const JobKind& index_build_jobs();

}  // namespace quorate::sql
