// The session behind sql/session/session.h. Split by what it does:
//
//   session.cc              opening, simple queries, cancelling, timeouts
//   session_prepare.cc      from text to a statement that can run: plan cache, literals, analysis
//   session_run.cc          running a plan: rows to the sink, retries
//   session_extended.cc     the extended protocol's messages
//   session_now.cc          those of them that need not wait
//   session_transaction.cc  transaction blocks
//   session_constraints.cc  SET CONSTRAINTS, deferred checks
//   session_advisory.cc     advisory locks
//   session_notify.cc       LISTEN and NOTIFY
//   session_past.cc         AS OF SYSTEM TIME
//   session_utility.cc      SET, SHOW, PREPARE, EXPLAIN and their like; DDL
//   session_lock_table.cc   LOCK TABLE
//   session_create_as.cc    CREATE TABLE ... AS
//   session_temporary.cc    the temporary schema, ON COMMIT
//   session_cursor.cc       DECLARE, FETCH, MOVE, CLOSE
//   session_move.cc         changing reactors: it must name every data member
//   session_copy.cc         COPY
//   session_verify.cc       quorate.verify()
//   session_rights.cc       admission, privileges, the audit log
//   session_statements.cc   statement statistics, spans
//   session_tracing.cc      EXPLAIN (CONSENSUS)
//   error_details.cc        details of conflicts
//   routine_host.cc         statements inside routines
//   statement_effects.cc    what is undone when a statement starts over
//
// State of a transaction:
//
//   kNone ──statement──► kImplicit ──end of the query string or Sync──► kNone
//     │ BEGIN                │ BEGIN
//     └────────► kExplicit ◄─┘ ──error──► kFailed ──ROLLBACK, COMMIT──► kNone
//                    ▲                        │ ROLLBACK TO
//                    └────────────────────────┘
//
// A transaction of txn/ is begun by the first statement that needs one, which also fixes the
// catalog's version for all its statements.
#pragma once

#include "runtime/cancel.h"
#include "sql/exec/deferred_checks.h"
#include "sql/exec/kept_rows.h"
#include "sql/parse/normalize.h"
#include "sql/schema/schema_change.h"
#include "sql/session/session.h"
#include "sql/session/session_functions.h"

namespace quorate::sql {

class RowWriter;  // sql/exec/row_writer.h
struct NewRow;
struct CopyBatch;  // session_copy.cc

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

// A bound statement, or a cursor.
struct Portal {
  std::string name;
  std::shared_ptr<PreparedStatement> prepared;  // until it runs
  StatementRef statement;
  bool empty = false;
  std::vector<Datum> params;
  std::vector<int16_t> formats;

  // Running.
  bool started = false, done = false;
  bool kept = false;  // what is left of the result is in hand
  ExecContext exec;
  std::unique_ptr<Execution> execution;
  RowBatch batch;
  size_t at = 0;      // in batch
  uint64_t sent = 0;  // rows
  // Utility statements with rows run to their end at once.
  std::vector<PlanColumn> columns;

  std::string text;  // that with DECLARE
  int64_t made = 0;  // microseconds since 2000-01-01
  // A cursor: rows fetched so far where it may go back, and where it stands (0: before the first).
  bool is_cursor = false, scroll = false, hold = false, from_earlier_transaction = false;
  Timestamp used_at;  // of a cursor: when it was opened, or last moved
  PlanRef keyed;      // the statement's plan, followed by the keys that WHERE CURRENT OF needs
  std::unique_ptr<KeptRows> rows;
  bool all_fetched = false;
  int64_t position = 0;
  uint64_t given = 0;          // rows of the last FETCH or MOVE
  std::vector<Datum> current;  // the row at `position`; empty: it stands on none
  uint64_t made_at_mark = 0;   // savepoints since are older than it
  bool failed = false;         // a FETCH of it did: it can only be closed
};

class SessionImpl final : public Session {
 public:
  SessionImpl(NodeServices* node, SessionOptions options);
  ~SessionImpl() override;
  runtime::Task<Status> start(SessionOptions options, Oid role);

  runtime::Task<Status> run_query(std::string_view text, ResultSink* sink) override;
  runtime::Task<Status> parse(std::string_view name, std::string_view text, std::vector<Oid> types,
                              ResultSink* sink) override;
  Status bind(std::string_view portal, std::string_view statement,
              std::span<const BoundParameter> params,
              std::span<const int16_t> result_formats) override;
  runtime::Task<Result<Description>> describe_statement(std::string_view name) override;
  runtime::Task<Result<Description>> describe_portal(std::string_view name) override;
  runtime::Task<Status> execute(std::string_view portal, uint64_t rows_max, bool commits,
                                ResultSink* sink) override;
  Status bind_now(std::string_view portal, std::string_view statement,
                  std::span<const BoundParameter> params,
                  std::span<const int16_t> result_formats) override;
  bool describe_portal_now(std::string_view name, Description* out) override;
  bool execute_now(std::string_view portal, uint64_t rows_max, bool commits,
                   ResultSink* sink) override;
  bool sync_now(ResultSink* sink) override;
  void close_statement(std::string_view name) override;
  void close_portal(std::string_view name) override;
  runtime::Task<Status> sync(ResultSink* sink) override;
  runtime::Task<void> fail() override;
  char transaction_status() const override;
  bool commit_untold() const override { return commit_untold_; }
  bool is_listening() const override { return !world_.channels.channels().empty(); }
  notify::NotificationPtr next_notification() override;
  bool can_move() const override;
  std::shared_ptr<MovedSession> depart() override;
  void cancel(Status reason) override;
  bool is_running() const override { return running_; }
  runtime::CancelToken running_token() const override;
  bool terminate() override;
  SessionRow activity() const override;
  runtime::Duration idle_limit() const override;
  Status idle_error() const override;
  void report_settings(ResultSink* sink) const override;

 private:
  friend struct MovedSession;
  enum class Block : uint8_t { kNone, kImplicit, kExplicit, kFailed };
  // One statement to be run.
  struct Invocation {
    StatementRef statement;
    std::span<const Datum> params;
    std::span<const int16_t> formats;
    ResultSink* sink = nullptr;
    bool describe = false;  // the simple protocol sends RowDescription
    bool commits = false;   // an implicit transaction ends with it
    bool extended = false;
    std::string_view tag;  // another than the statement's own; empty: its own
  };
  struct Savepoint {
    std::string name;
    uint64_t mark = 0;
    size_t settings_mark = 0;
    size_t catalog_mark = 0;  // CatalogWriter::mark()
    DeferredChecks::Mark deferred_mark = {};
    size_t locks_mark = 0;  // SessionLocks::mark()
    std::optional<bool> read_only = {};
    notify::SessionChannels::Mark channels_mark = {};
  };
  // Of the open transaction, which SET TRANSACTION may have made read-only after it began.
  bool is_read_only() const { return world_.is_read_only(); }
  // The client's statement that runs.
  struct Measured {
    StatementRef statement;
    StatementKey key;
    StatementCost cost;
    uint64_t txn_round_trips = 0;  // already charged
    std::optional<TraceParent> trace;
    bool traced_by_comment = false;
  };
  // Holds what is true while a statement runs: cancellable, under its timeout.
  class Running;
  class RoutineHost;

  // --- session_prepare.cc ---
  runtime::Task<Status> need_catalog();
  void drop_catalog();
  // Before a wait for somebody who may wait for the transaction's versions of the catalog.
  void give_back_catalog();
  // A statement's defect, where a fault point wants one (base/defect.h).
  void perhaps_fail_check() const;
  const std::string& cache_prefix();
  AnalyzeContext analyze_context();
  PlanContext plan_context();
  bool may_be_stale(const Status& failure) const;
  runtime::Task<Result<bool>> catch_up();
  runtime::Task<Result<bool>> wait_for_tables(std::vector<Oid> used);
  runtime::Task<Result<StatementRef>> make_statement(ParsedStatement parsed,
                                                     std::vector<Type> params, bool infer);
  Result<StatementRef> make_now(const ParsedStatement& parsed, std::vector<Type> params, bool infer,
                                std::vector<Oid>* used);
  StatementRef find_simple(std::string_view text);
  runtime::Task<Result<StatementRef>> simple_statement(std::string_view text,
                                                       ParsedStatement parsed);
  Status literal_params(std::string_view text, const CachedStatement& statement);
  runtime::Task<Result<StatementRef>> current(PreparedStatement* prepared);
  std::vector<PreparedRow> list_prepared() const;
  std::vector<CursorRow> list_cursors() const;

  // --- session_analyze.cc ---
  runtime::Task<Status> analyze_tables(const VacuumStatement* s, Invocation r);
  runtime::Task<void> share_statistics(bool committed);

  // --- session.cc ---
  runtime::Task<Status> run_query_inner(std::string_view text, ResultSink* sink, Running& running);
  runtime::Task<Status> run_many(std::vector<ParsedStatement> list, ResultSink* sink,
                                 Running& running);
  void note_query(std::string_view text);
  void log_statement(std::string_view tag);
  void log_end();
  void tell_settings(ResultSink* sink);
  void watch_client();
  void notice(ResultSink* sink, std::string_view severity, const Status& s);
  void warn(ResultSink* sink, SqlState state, std::string message);

  // --- session_run.cc ---
  // Runs the statement whatever it is, and tells its completion.
  runtime::Task<Status> run(Invocation r);
  runtime::Task<Status> run_plan(Invocation r);
  runtime::Task<Status> run_plan_once(const Invocation* r, uint64_t* rows);
  void fill_exec(ExecContext* exec, std::span<const Datum> params);
  bool may_retry(const Status& failure, int attempt) const;
  runtime::Task<Status> start_over(Status failure, int attempt, Invocation* r);
  std::string complete_tag(const CachedStatement& statement, std::string_view tag,
                           uint64_t rows) const;
  runtime::Task<Status> fetch_rows(Portal* portal, uint64_t rows_max, ResultSink* sink,
                                   ResultShape shape, bool* more);
  runtime::Task<Status> settle_portals(const CachedStatement& next);
  ResultShape shape_of(const CachedStatement& s, std::span<const int16_t> formats) const;

  // --- session_extended.cc ---
  Status check_room_for_statement(size_t size) const;
  Status check_room_for_portal(const Portal& added) const;
  runtime::Task<Status> execute_portal(std::string name, uint64_t rows_max, bool commits,
                                       ResultSink* sink);
  runtime::Task<Status> execute_some(Portal* portal, uint64_t rows_max, ResultSink* sink);

  // --- session_now.cc ---
  bool catalog_now();
  const CachedStatement* current_now(const PreparedStatement& prepared);
  bool query_now(const CachedStatement& statement, const Portal& portal, bool commits,
                 ResultSink* sink);
  bool control_now(const CachedStatement& statement, std::string_view text, ResultSink* sink);
  bool read_now(const CachedStatement& statement, const Portal& portal, ResultSink* sink,
                uint64_t* rows);
  bool read_point_now(const PlanNode& node, const Frame& frame);
  bool read_range_now(const PlanNode& node, const Frame& frame);

  // --- session_transaction.cc ---
  bool has_modes() const { return modes_.isolation || modes_.read_only || modes_.deferrable; }
  bool in_block() const { return block_ == Block::kExplicit || block_ == Block::kFailed; }
  runtime::Task<Status> need_txn();
  // Whether the open transaction may read with catalog_ as they are; else fit_catalog().
  bool catalog_fits();
  runtime::Task<Status> fit_catalog();
  void begin_statement();
  // Commits what is open and leaves the session idle, whatever comes of it.
  runtime::Task<Status> commit_all();
  // The transaction's commit alone; the session's state stays.
  runtime::Task<Status> commit_txn();
  runtime::Task<void> rollback_all();
  runtime::Task<void> end_transaction(bool committed);
  bool changes_schema() const { return writer_ != nullptr || (taken_ && !taken_->empty()); }
  // Descriptors are written only at COMMIT.
  bool has_writes() const { return writer_ != nullptr || txn_->has_writes(); }
  void forget_transaction(bool committed);
  void forget_objects(Oid first);
  // After an error of a statement.
  runtime::Task<void> failed();
  runtime::Task<Status> transaction_control(const TransactionStatement* t, Invocation r);
  runtime::Task<Status> begin_block(const TransactionStatement* t, Invocation r);
  runtime::Task<Status> commit_block(bool chain, Invocation r);
  runtime::Task<Status> rollback_block(bool chain, Invocation r);
  runtime::Task<Status> savepoint_statement(const TransactionStatement* t, Invocation r);
  Status set_modes(const TransactionModes& modes);
  void show_modes();
  void drop_portals(bool committed);

  // --- session_constraints.cc ---
  runtime::Task<Status> set_constraints(const SetStatement* s);
  // `constraints` empty: all.
  runtime::Task<Status> run_deferred_checks(std::vector<Oid> constraints);
  runtime::Task<Status> run_deferred_triggers(const std::vector<Oid>* constraints);
  // 55006 for a change of a table whose writes have left deferred checks.
  Status check_none_deferred(const Ddl& ddl, std::string_view tag);

  // --- session_advisory.cc ---
  runtime::Task<Status> await_missing(ExecContext* exec);
  runtime::Task<Status> renew_snapshot();

  // --- session_notify.cc ---
  runtime::Task<Status> channel_statement(const ChannelStatement* s, Invocation r);
  // --- session_rights.cc ---
  // CONNECT and the limits on connections; then the session takes its role.
  Status admit();
  void audit(std::string_view event, std::string_view text, const Status& outcome);
  Result<std::pair<std::string, std::string>> check_stored_setting(
      const std::string& name, const std::vector<std::string>& values);

  // --- session_statements.cc ---
  void begin_measuring(std::string_view text);
  void measure(const StatementRef& statement);
  // Charges the statement with what the transaction has cost since the last call. Before it goes.
  void measure_transaction();
  void measure_next_statement();  // of the same text
  void end_measuring(const Status& outcome);
  void measured_in_place(const CachedStatement& statement, uint64_t rows);
  void record_statement(const CachedStatement* statement, const Status& outcome);
  void describe_work(SessionRow* row) const;
  // --- without_lease.cc ---
  // Before need_catalog() for a statement of the client.
  void choose_catalog(std::string_view text, const std::vector<Type>& params);

  // --- session_tracing.cc ---
  struct Tracing;
  bool is_traced() const { return tracing_ != nullptr || settings_.typed().trace_consensus; }
  void attach_trace();
  void trace_retry(const Status& reason);
  // `committed` is empty while the transaction is open.
  runtime::Task<std::string> tell_trace(std::optional<bool> committed, bool json, bool timing);
  runtime::Task<void> notify_trace(bool committed);
  runtime::Task<Status> explain_consensus(const ExplainStatement* s, Invocation r);
  runtime::Task<void> add_consensus(const ExplainStatement* s, bool committed,
                                    std::vector<std::string>* lines);

  // --- error_details.cc ---
  // For an error that goes to the client, after its transaction has released its locks.
  runtime::Task<Status> explain_error(Status error);

  // --- session_past.cc ---
  Status set_as_of(std::string_view text);
  Status import_snapshot(const std::string& identifier);
  Status look_back(const ParsedStatement& parsed);
  Result<int64_t> moment_of(std::string_view text) const;
  runtime::Task<Result<CatalogPtr>> past_catalog();
  Status past_error(Status failure) const;

  // --- session_utility.cc ---
  runtime::Task<Status> run_utility(Invocation r);
  runtime::Task<Status> run_body(Statement* statement, Invocation r);
  runtime::Task<Status> finish(Invocation r, std::string tag);
  runtime::Task<Status> finish(Invocation r, std::string_view tag);
  runtime::Task<Status> finish(Invocation r, const char* tag) {
    return finish(r, std::string(tag));
  }
  runtime::Task<Status> set_variable(const SetStatement* s, Invocation r);
  Status set_value(const SetStatement& s);
  Status set_characteristics(const TransactionModes& modes);
  std::vector<PlanColumn> show_columns(const ShowStatement& s) const;
  runtime::Task<Status> show_variable(const ShowStatement* s, Invocation r);
  // Rows that a utility statement gives.
  Status tell_rows(const std::vector<PlanColumn>& columns,
                   const std::vector<std::vector<Datum>>& rows, const Invocation& r);
  runtime::Task<Status> discard(const DiscardStatement* s, Invocation r);
  runtime::Task<Status> sql_prepare(PrepareStatement* s, Invocation r);
  runtime::Task<Result<StatementRef>> execute_target(const ExecuteStatement* s,
                                                     std::vector<Datum>* params);
  runtime::Task<Status> sql_execute(const ExecuteStatement* s, Invocation r);
  runtime::Task<Status> sql_deallocate(const DeallocateStatement* s, Invocation r);
  runtime::Task<Status> explain(const ExplainStatement* s, Invocation r);
  runtime::Task<Status> vacuum(const VacuumStatement* s, Invocation r);
  DdlContext ddl_context();
  void join_block(DdlContext* c);
  void tell_notices(DdlContext* c, ResultSink* sink);
  runtime::Task<Status> ddl(const Ddl* d, Invocation r);
  runtime::Task<Status> ddl_in_block(const Ddl* d, DdlContext* c);
  runtime::Task<Status> split_ranges(const SplitAtStatement* s, Invocation r);
  runtime::Task<Result<Description>> describe_utility(const CachedStatement* s);

  // --- session_lock_table.cc ---
  runtime::Task<Status> lock_tables(const LockTableStatement* s, Invocation r);
  runtime::Task<Result<bool>> wait_for_table_locks(const LockTableStatement* s);
  TakenTables& taken();

  // --- session_create_as.cc ---
  runtime::Task<Status> create_table_as(CreateTableAsStatement* s, Invocation r);
  runtime::Task<Status> materialize(const Ddl* d, Invocation r);
  runtime::Task<Status> empty_concurrently(const Ddl* d);
  runtime::Task<Result<uint64_t>> fill_materialized_view(const ObjectName* name);
  runtime::Task<Result<uint64_t>> insert_rows(const Query* insert, std::span<const Datum> params);
  runtime::Task<Status> create_schema_elements(const CreateSchema* s, ResultSink* sink);
  runtime::Task<Status> create_schema_element(const std::string* sql, ResultSink* sink);

  // --- session_temporary.cc ---
  bool has_temporary_schema() const { return !world_.temporary_schema.empty(); }
  // Names the session's temporary schema if the statement needs one.
  void claim_temporary_schema(const Ddl& ddl);
  void release_temporary_schema();
  // After a schema change has committed.
  void note_temporary_schema();
  Status check_temporary_schema();
  runtime::Task<Status> discard_temporary();
  runtime::Task<Status> run_on_commit_actions();
  Result<PlanRef> plan_emptying(const TableDescriptor& table);

  // --- session_cursor.cc ---
  runtime::Task<Status> declare(DeclareStatement* s, Invocation r);
  Result<PlanRef> plan_with_keys(const CachedStatement& statement);
  runtime::Task<Status> start_cursor(Portal* portal);
  runtime::Task<Status> cursor_fill(Portal* portal, int64_t until);
  runtime::Task<Status> hold_cursors();
  runtime::Task<Status> fetch(const FetchStatement* s, Invocation r);
  runtime::Task<Status> fetch_from(Portal* p, const FetchStatement* s, Invocation r);
  Result<std::optional<std::vector<Datum>>> current_row(const std::string& cursor,
                                                        const TableDescriptor& table) const;
  runtime::Task<Status> close_cursor(const CloseStatement* s, Invocation r);

  // --- session_copy.cc ---
  runtime::Task<Status> copy(CopyStatement* s, Invocation r);
  runtime::Task<Status> copy_to(CopyStatement* s, Invocation r);
  runtime::Task<Status> copy_from(CopyStatement* s, Invocation r);
  runtime::Task<Status> copy_rows(CopyStatement* s, const Plan* plan, Invocation* r,
                                  uint64_t* rows);
  runtime::Task<Status> copy_batch(CopyBatch* batch, RowWriter* writer, uint64_t* rows);
  // Evaluates again while a function has to wait (for a sequence).
  runtime::Task<Status> copy_evaluate(const CompiledExpr* expr, std::span<const Datum> row,
                                      Datum* out);
  runtime::Task<Status> copy_defaults(const PlanNode* node, const std::vector<bool>* given,
                                      std::vector<Datum>* values);

  NodeServices& node_;
  Settings settings_;
  SessionWorld world_;
  EvalContext eval_;
  std::unique_ptr<RoutineHost> routines_;

  Block block_ = Block::kNone;
  txn::Obstacle obstacle_;
  std::shared_ptr<Tracing> tracing_;
  std::unique_ptr<txn::Transaction> txn_;
  TransactionModes modes_;          // of this block
  uint64_t statements_in_txn_ = 0;  // that have succeeded
  bool commit_untold_ = false;      // until the next statement begins
  bool transaction_time_fixed_ = false;
  std::vector<Savepoint> savepoints_;
  DeferredChecks deferred_{&node_.memory};
  CatalogPtr catalog_;                     // the version that this transaction's statements use
  bool catalog_unleased_ = false;          // see choose_catalog()
  UsedVersions used_;                      // those before catalog_
  std::unique_ptr<CatalogWriter> writer_;  // where the transaction changes the catalog
  std::optional<TakenTables> taken_;       // by this transaction
  bool temporary_schema_published_ = false;

  TemporaryUse temporary_use_;  // by all statements and portals

  std::map<std::string, std::shared_ptr<PreparedStatement>, std::less<>> prepared_;
  using Portals = std::map<std::string, std::unique_ptr<Portal>, std::less<>>;
  Portals portals_;
  Portals::node_type spare_portal_;          // the last nameless one, for the next Bind
  StatementRef described_;                   // keeps a Description's columns alive
  std::vector<PlanColumn> utility_columns_;  // the same for utility statements
  std::vector<int16_t> described_formats_;

  std::string prefix_, prefix_fingerprint_;
  uint64_t prefix_version_ = 0, prefix_statistics_ = 0;
  Oid prefix_role_ = 0;
  std::string key_;  // used again for each look-up
  NormalizedText normalized_;
  std::vector<Datum> params_;  // of a simple query's lifted literals
  RowBatch batch_;             // of the statement that runs to its end

  // Used again by every read in place.
  std::vector<Bytes> now_key_ = std::vector<Bytes>(1);
  txn::ScanOptions now_scan_;
  range::RowSet now_rows_;
  std::vector<Datum> now_values_;

  bool running_ = false;
  runtime::CancelSource cancel_;
  std::function<void()> terminate_;
  SessionDirectory::Listing listing_;
  // For pg_stat_activity; times in microseconds since 2000-01-01.
  SessionRow about_;  // what does not change
  std::string query_;
  int64_t query_start_ = 0, state_change_ = 0;
  bool query_logged_ = false;
  Measured measured_;
  std::function<void(const ClientWatch&)> watch_client_;
  std::optional<ClientWatch> client_watch_;  // as it was told last
  std::vector<Status> notices_;              // of the analysis being made
};

}  // namespace quorate::sql
