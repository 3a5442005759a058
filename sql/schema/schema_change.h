// DDL carried out.
//
// Alone (execute_ddl): the change is online and done when the task ends. It runs in transactions of
// its own:
//
//   CREATE INDEX          delete-only -> write-only -> backfill in chunks -> public, each step
//                         published and waited for, while writes go on. Another node finishes
//                         it if its own dies
//   what needs the table  the table is taken offline (TableDescriptor::offline_until), leases on
//                         older versions drain, then it is changed: TRUNCATE, keys and constraints
//                         on filled tables, DROP COLUMN
//   everything else       one transaction
//
// A change that fails is undone before its error is returned.
//
// In a block (execute_ddl_in): the change belongs to the session's transaction and is seen by its
// later statements through CatalogWriter::snapshot(). From its first change on a block keeps other
// schema changes out; older tables are taken offline, in transactions of their own, when a
// statement needs them, and stay so until the block ends (taken_tables.h): after COMMIT the session
// calls finish_block(), after ROLLBACK TakenTables::give_back().
//
// The session holds no CatalogPtr while either runs, or the change waits for itself.
#pragma once

#include "sql/analyze/analyze.h"
#include "sql/catalog/catalog_manager.h"
#include "sql/catalog/catalog_writer.h"
#include "sql/jobs/job.h"
#include "sql/schema/taken_tables.h"

namespace quorate::sql {

// Of one statement, and made anew for each.
struct DdlContext {
  CatalogManager* manager = nullptr;
  Oid database = 0;
  std::string database_name;
  std::vector<std::string> search_path;
  std::string user;
  int32_t pid = 0;
  std::optional<int64_t> sequence_value;  // ALTER SEQUENCE: the current one
  Oid role = kPostgresRole, session_role = kPostgresRole;
  // The name and value to store for a setting; without values, its current one.
  std::function<Result<std::pair<std::string, std::string>>(const std::string& name,
                                                            const std::vector<std::string>& values)>
      check_setting;
  // Called when the change has the catalog for itself. It may assign a newer analysis of the same kind to the Ddl.
  std::function<Status(CatalogWriter&)> analyze_again = [](CatalogWriter&) { return Status(); };
  const IoContext* io = nullptr;
  // For defaults that are evaluated for each row: the session's functions, and its way to await
  // what one of them found missing (sql/exec/execution.h).
  EvalContext* eval = nullptr;
  std::function<runtime::Task<Status>()> await_missing;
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
  uint64_t published = 0;  // the last version that it or its block has published
  // Those of its block, or of the change if it is alone.
  TakenTables* taken = nullptr;
  // Whether a session whose transaction began before that time waits for a lock of this one.
  std::function<runtime::Task<bool>(Timestamp)> blocks_older_transaction;
  // Why a block's statement failed with 40001: it may wait for these once it has given up its lock.
  std::vector<Oid> held_by_others;
};

runtime::Task<Status> execute_ddl(const Ddl* ddl, DdlContext* context);
runtime::Task<Status> execute_ddl_in(const Ddl* ddl, CatalogWriter* writer, DdlContext* context);

// LOCK TABLE in a block that has changed the schema: takes the tables at once.
runtime::Task<Status> take_locked_tables(CatalogWriter* writer, DdlContext* context);

// After a block with DDL: its version is known to this node before the session goes on.
runtime::Task<Status> finish_block(DdlContext* context);

// Online index builds, as sql/jobs takes them over.
const JobKind& index_build_jobs();

}  // namespace quorate::sql
