// The state of a session, divided by lifetime: the session, the transaction and the statement.
//
// Each struct is reset by destroying it, so a new field needs no cleanup code. The struct that
// holds a field decides whether it survives COMMIT, and whether it moves with the session to
// another reactor.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "runtime/random.h"
#include "sql/analyze/analyze.h"
#include "sql/auth/session_directory.h"
#include "sql/auth/session_roles.h"
#include "sql/catalog/catalog_writer.h"
#include "sql/catalog/locks/transaction_locks.h"
#include "sql/catalog/snapshot_catalog.h"
#include "sql/context/participant.h"
#include "sql/context/unseen_changes.h"
#include "sql/context/vacated_keys.h"
#include "sql/exec/write/deferred_checks.h"
#include "sql/monitor/wait_event.h"
#include "sql/plan/cached_statement.h"
#include "sql/settings/settings.h"
#include "sql/system/session_lists.h"
#include "values/types/system/tid.h"

namespace quorate::sql {

struct Tracing;  // sql/context/tracer.h

struct PreparedStatement {
  std::string text;  // of the protocol's Parse; what the tree's positions refer to
  ParsedStatement parsed;
  bool empty = false;  // Parse of an empty text
  std::vector<Type> declared;
  bool infer = true;
  std::string statement;  // the text with PREPARE; empty: the protocol's
  int64_t made = 0;       // microseconds since 2000-01-01
  StatementRef current;
  std::string prefix;  // of the cache's key when `current` was made
};

// The replication origin that the session's transactions are marked with.
struct SessionOrigin {
  std::string name;  // empty: none
  uint32_t id = 0;   // 0: it belongs to a subscription, which stores its own progress
  // Where and when the transaction that is being replayed committed at its origin. 0: not given.
  uint64_t lsn = 0;
  int64_t committed = 0;
};

// Lives from login to disconnect. Between two transactions it may move to another reactor
// (safety: session-move). It must therefore not refer to its reactor's objects or hold a Datum:
// plans share Datums, and their reference counts are not atomic. Times are in microseconds since
// 2000-01-01.
struct SessionState {
  // Who logged in, and from where. `about.database` is the name that its database had when the
  // session last took a catalog.
  SessionRow about;
  SessionDirectory::Listing listing;
  // The database that it logged in to. It never changes (safety: bound-by-oid).
  Oid own_database = 0;
  // The database whose objects its statements name. It is another only while a superuser reads a
  // time at which `own_database` did not exist.
  Oid database = 0;
  Oid oid_floor = 0;  // of the last catalog that it used
  Settings settings;
  int64_t reloaded_at = 0;  // the last pg_reload_conf() that they have followed
  RoleState roles;
  // Before the session moves, each prepared statement's plan is replaced by an outline of it.
  std::map<std::string, std::shared_ptr<PreparedStatement>, std::less<>> prepared;
  std::string temporary_schema;  // empty: none yet
  bool temporary_schema_published = false;
  bool replication = false;  // its client may send the commands of that protocol
  std::map<std::string, std::shared_ptr<void>> temporary_slots;  // each ends with its pointer
  std::optional<runtime::Random> seeded;                         // by setseed()
  SessionOrigin origin;
  // A commit with inferred keys has failed, and none has succeeded since (safety: inferred-key).
  bool reads_free_keys = false;
  uint64_t unnamed_cursors = 0;
  TidAliases tid_aliases;
  std::string query;  // the running or last one
  int64_t query_start = 0, state_change = 0;
};

//   kNone ──statement──► kImplicit ──end of the query string or Sync──► kNone
//     │ BEGIN                │ BEGIN
//     └────────► kExplicit ◄─┘ ──error──► kFailed ──ROLLBACK, COMMIT──► kNone
//                    ▲                        │ ROLLBACK TO
//                    └────────────────────────┘
enum class Block : uint8_t { kNone, kImplicit, kExplicit, kFailed };

struct Savepoint {
  std::string name;
  uint64_t mark = 0;  // the transaction's
  size_t settings_mark = 0;
  size_t catalog_mark = 0;  // CatalogWriter::mark()
  size_t locks_mark = 0;
  DeferredChecks::Mark deferred_mark = {};
  Participants::Marks participant_marks = {};
  std::optional<bool> read_only = {};
};

// Lives until the client's transaction commits or rolls back. `txn` may be replaced during that
// time, when the first statement is retried.
struct TransactionState {
  explicit TransactionState(locks::ReactorLocks* reactor) : locks(*reactor) {}

  bool in_block() const { return block == Block::kExplicit || block == Block::kFailed; }
  bool has_modes() const { return modes.isolation || modes.read_only || modes.deferrable; }
  // SET TRANSACTION can make a transaction read-only after it has begun.
  bool is_read_only() const {
    return modes.read_only.value_or(false) || (txn != nullptr && txn->read_only());
  }
  bool shows_snapshot_catalog() const {
    return in_block() && is_read_only() && writer == nullptr && !modes.as_of && txn != nullptr &&
           txn->isolation() != txn::Isolation::kReadCommitted;
  }
  // Descriptors are written only at COMMIT.
  bool has_writes() const { return writer != nullptr || (txn != nullptr && txn->has_writes()); }
  // Whether the transaction has writes or row locks, which refer to the tables' present storage.
  bool holds_rows() const { return txn->has_writes() || txn->has_locks(); }

  Block block = Block::kNone;
  // Why the block failed while its client was idle, until the client has been told.
  Status untold_failure;
  TransactionModes modes;
  uint64_t statements = 0;  // that have succeeded
  uint64_t begun = 0;       // statements, those inside routines included
  bool exported = false;    // others read at its snapshot, which must therefore stay where it is
  bool time_fixed = false;  // now()
  std::vector<Savepoint> savepoints;
  DeferredChecks deferred;
  VacatedKeys vacated_keys;
  Participants participants;

  CatalogPtr catalog;  // the version that its statements use; null: none yet
  // The version that functions see. It differs while a schema change evaluates expressions.
  CatalogPtr visible;
  bool catalog_unleased = false;          // see Preparer::choose_catalog()
  bool in_past = false;                   // `catalog` is that of AS OF SYSTEM TIME
  std::unique_ptr<CatalogWriter> writer;  // set if it changes the catalog
  locks::TransactionLocks locks;
  size_t statements_locked_ahead = 0;  // of those to come: see commands/lock_ahead.h
  bool locked_by_name = false;         // it has run LOCK TABLE
  bool changes_origins = false;        // it has written the rows of replication origins
  Timestamp commit_above;  // keeps its place in change streams behind what it has emitted
  UnseenChanges unseen;
  SnapshotCatalog snapshot_catalog;

  std::vector<StatisticsPtr> analyzed;  // for its own plans, the latest last

  // The results of the next statements of a pipeline, which have run on another node. The first is last.
  std::vector<std::unique_ptr<Execution>> delegated;

  std::shared_ptr<Tracing> tracing;
  uint64_t charged_round_trips = 0;  // of `txn`, to statements

  // Started by the first statement that needs it. It is the last field, so that it is destroyed
  // first.
  std::unique_ptr<txn::Transaction> txn;
};

// Lives until the client's next statement or message begins. Statements inside a function or
// procedure share the state of the client's statement that called it.
struct StatementState {
  // A commit with writes has begun, and the client has not yet been told its outcome.
  bool commit_untold = false;
  const WaitEvent* waiting = nullptr;
  TxnId waiting_txn;  // another transaction that waits for a lock in the session's place
  int64_t table_wait_began = 0;
  // The sorted tables whose newest indexes the statement must not use, because its snapshot is
  // older.
  std::vector<Oid> hidden_indexes_of;
  TableUses wanted_partitions;  // it could not have them without a wait or a new plan
  bool catalog_fixed = false;   // it goes by definitions of its snapshot's time, without locks
  RestartReason restart_reason = RestartReason::kConflict;  // of the attempt that has just failed
  // Counts effects that a rollback cannot undo, such as taking a session-level advisory lock. After
  // such an effect, the statement is not retried.
  uint64_t irreversible_calls = 0;
  bool lock_taken = false;       // see TransactionBlock::renew_snapshot()
  std::vector<Status> warnings;  // raised by functions, sent when the statement ends
  ActivityPtr seen_activity;     // the cluster's sessions as it last read them
  std::weak_ptr<const VerifyProgress> verifying;
  std::vector<std::string> notices_told;  // by built-in functions

  // --- of routines ---
  Variables* variables = nullptr;  // of the statement that is being analyzed
  bool top_level_call = false;     // a CALL or DO outside a block, which may commit
  bool in_schema_change = false;   // the routine was called by one
  std::string_view utility_tag;    // of its last statement without a plan
};

// Resets a state without changing its address. Running executions keep pointers to it across a
// COMMIT inside a procedure.
template <class State, class... Args>
void renew(State& state, Args... args) {
  std::destroy_at(&state);
  std::construct_at(&state, args...);
}

}  // namespace quorate::sql
