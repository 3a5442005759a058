// Executes a session's plans. Every plan starts here, and gets what the session lends it.
#pragma once

#include "sql/context/guess_pace.h"
#include "sql/context/result_sink.h"
#include "sql/context/state.h"
#include "sql/exec/spill/temporary_rows.h"

namespace quorate::sql {

class SessionContext;

// Consumes a plan's rows instead of the client. It is called again for each retry of the statement.
class PlanReader {
 public:
  virtual bool counts_nodes() const { return false; }  // see ExecContext::instrument
  virtual runtime::Task<Status> read(const PlanRef* plan, Execution* execution) = 0;

 protected:
  ~PlanReader() = default;
};

// One statement to be run.
struct Invocation {
  StatementRef statement;
  std::span<const Datum> params;
  std::span<const int16_t> formats;
  ResultSink* sink = nullptr;
  bool describe = false;  // the simple protocol sends RowDescription
  bool commits = false;   // an implicit transaction ends with it
  bool extended = false;
  std::span<const ParsedStatement> following = {};  // the rest of its query string
};

ResultShape shape_of(const CachedStatement& s, std::span<const int16_t> formats);
std::string complete_tag(const CachedStatement& statement, uint64_t rows);

class PlanRunner final : public SessionEffects {
 public:
  explicit PlanRunner(SessionContext& session) : s_(session) {}
  PlanRunner(const PlanRunner&) = delete;

  // Executes a planned statement and sends its command tag. Retries after a conflict if the client
  // has received no output yet. With a reader it returns after the commit, and the caller must end
  // the transaction and send the tag.
  runtime::Task<Status> run_plan(Invocation r, PlanReader* reader = nullptr);
  // Flushes the sink to the client, unless the output has to be held back until the commit.
  runtime::Task<Status> send_output(ResultSink* sink);

  // kIgnored skips the read-only check, for work that a commit does on behalf of earlier
  // statements.
  enum class ReadOnly : uint8_t { kChecked, kIgnored };
  // Starts a plan; call TransactionBlock::begin_statement() first. Fails with 25006 if the plan
  // writes or locks in a read-only transaction. `exec` must outlive the execution.
  Result<std::unique_ptr<Execution>> start(const PlanRef& plan, ExecContext* exec,
                                           std::span<const Datum> params,
                                           ReadOnly read_only = ReadOnly::kChecked);
  // Runs a plan as a separate statement and discards its rows. Returns the number of affected rows.
  runtime::Task<Result<uint64_t>> run_to_end(PlanRef plan, std::span<const Datum> params,
                                             ReadOnly read_only = ReadOnly::kChecked);
  // Fills in an ExecContext for code that uses parts of the executor without a plan.
  void fill_exec(ExecContext* exec, std::span<const Datum> params);
  // Checks the given deferred constraints, or all of them if the list is empty.
  runtime::Task<Status> run_deferred_checks(std::vector<Oid> constraints);
  RowGroup* row_group = nullptr;  // the rows that are being evaluated together, if any

  // --- SessionEffects ---
  void note_restart(RestartReason reason) override;
  Status require_own_session() override;
  void note_row_moved(BytesView old_key) override;
  void note_loaded_row(const TablePtr& table, BytesView key, BytesView value) override;
  CatalogRowCache* catalog_rows(Bytes* key) override;

  StraightRun* straight = nullptr;  // set by the session
  RowBatch batch;                   // of the statement that runs to its end; kept for its memory
  // The scans of an autocommit statement, including those of the functions and procedures that it
  // calls.
  struct OwnScans {
    ScanLocks locks;
    bool counted = false, writes = false;
    std::optional<uint64_t> output_from;  // the sink's mark, while none of the output has left
  } scans;
  GuessPace guess_pace;

 private:
  bool holds_output(const ResultSink& sink);
  runtime::Task<Status> run_deferred_triggers(const std::vector<Oid>* constraints);

  SessionContext& s_;
  TemporaryUse temporary_use_;  // by all statements and portals
};

}  // namespace quorate::sql
