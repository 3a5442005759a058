// What a running routine needs of its session. Every call is made on a fiber and may wait.
#pragma once

#include <absl/functional/function_ref.h>

#include "sql/analyze/routines.h"
#include "sql/exec/execution.h"

namespace quorate::sql::routine {

// What a statement without a plan gave.
struct UtilityResult {
  std::vector<PlanColumn> columns;
  std::vector<std::vector<Datum>> rows;
  uint64_t count = 0;  // of its command tag
};

class Host {
 public:
  virtual ~Host() = default;

  virtual EvalContext& eval() = 0;
  virtual const CatalogPtr& catalog() const = 0;
  virtual AnalyzeContext analyze_context() = 0;
  // Plans stay valid as long as this and the catalog are the same.
  virtual const std::string& plan_key() = 0;
  // Whether that key alone tells: the catalog is the node's, without changes of the transaction.
  virtual bool key_tells_catalog() const = 0;
  // Differs after any change of a setting or of the current role.
  virtual std::pair<uint64_t, Oid> settings_and_role() const = 0;
  virtual std::optional<std::string> setting(std::string_view name) const = 0;
  // Brings eval() up to date with the settings, which any expression may have changed.
  virtual void follow_settings() = 0;
  virtual Status notice(std::string_view severity, const Status& notice) = 0;
  // Lets other sessions run, and tells whether the statement is cancelled.
  virtual Status breathe() = 0;

  // Runs `work` inside the present statement, which goes on with its own snapshot afterwards.
  virtual Status nested(absl::FunctionRef<Status()> work) = 0;
  // Runs `work` with the routine's SET clauses and role.
  virtual Status as_routine(const RoutineDescriptor& r, absl::FunctionRef<Status()> work) = 0;
  // As those of Routines.
  virtual Oid begin_key_action(Oid owner) = 0;
  virtual void end_key_action(Oid before) = 0;
  virtual Status restricted(Oid owner, absl::FunctionRef<Status()> work) = 0;
  // 42501 unless the role may call the routine. Role 0: the current one.
  virtual Status may_call(const RoutineDescriptor& r, Oid role) = 0;
  // Undoes what `work` did if it fails with an error that can be caught.
  virtual Status subtransaction(absl::FunctionRef<Status()> work) = 0;
  // Whether the client's statement is a CALL or DO outside a transaction block.
  virtual bool may_end_transaction() const = 0;
  virtual Status end_transaction(bool commit, bool chain) = 0;

  virtual Result<PlanRef> plan(const ParsedStatement& parsed, Variables* variables,
                               bool* cacheable) = 0;
  // Locks the tables of a plan that was made earlier. False: make it again.
  virtual bool try_use(const Plan& plan) = 0;
  // Those two leave out partitions (Plan::named_tables). For a plan that has any, this repeats
  // `attempt` until it has locked those that it reaches. The next two are only for such an attempt.
  virtual Status repeat_for_partitions(absl::FunctionRef<Status()> attempt,
                                       absl::FunctionRef<Status()> plan_again) = 0;
  virtual Status lock_all_partitions(const Plan& plan) = 0;
  // Locks those that the plan reads with these values. Gives the plan for start_on_partitions().
  virtual Result<PlanRef> lock_partitions(const PlanRef& plan, std::span<const Datum> params) = 0;
  // Takes a new snapshot.
  virtual Status begin_statement(const Plan& plan) = 0;
  // `exec` outlives the execution. If it is a rehearsal's, it gets only the parameters.
  virtual Result<std::unique_ptr<Execution>> start(const PlanRef& plan, ExecContext* exec,
                                                   std::span<const Datum> params) = 0;
  // A plan that writes runs to its end here.
  virtual Result<std::unique_ptr<Execution>> start_on_partitions(const PlanRef& plan,
                                                                 ExecContext* exec,
                                                                 std::span<const Datum> params) = 0;
  // For who keeps rows without a plan.
  virtual void fill_exec(ExecContext* exec, std::span<const Datum> params) = 0;
  virtual Result<UtilityResult> run_utility(const ParsedStatement& parsed,
                                            Variables* variables) = 0;

  // The query's `plan` once more, with the keys that WHERE CURRENT OF needs.
  virtual Result<PlanRef> plan_with_keys(const ParsedStatement& query, Variables* names,
                                         PlanRef plan) = 0;
  // Reads all rows at once. An empty name is replaced by a new one. The plans are null for a statement
  // that gives rows without one, such as EXECUTE or SHOW.
  virtual Status open_cursor(std::string* name, const ParsedStatement& query, Variables* names,
                             PlanRef plan, PlanRef keyed, std::vector<Datum> params,
                             bool scroll) = 0;
  virtual Result<UtilityResult> fetch(const FetchStatement& fetch) = 0;
  // See AnalyzeContext::current_row.
  virtual Result<std::optional<std::vector<Datum>>> current_row(const std::string& cursor,
                                                                const TableDescriptor& table,
                                                                CursorPosition* position) = 0;
  virtual Status close_cursor(const std::string& name) = 0;

  // quorate.verify(); `relation` is null without an argument.
  virtual Result<std::unique_ptr<RowGenerator>> verify(const Datum* relation) = 0;
};

// A conflict between transactions, a cancellation or a failure of the cluster ends the client's
// statement whatever handlers there are.
inline bool can_be_caught(const Status& error) {
  const std::string state(error.sqlstate().view());
  return error.code() == StatusCode::kInvalidArgument ||
         (error.code() != StatusCode::kAborted && !state.starts_with("57") &&
          !state.starts_with("08"));
}

}  // namespace quorate::sql::routine
