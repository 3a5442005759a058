// The one loop that runs a statement again, for clients, portals, routines, COPY and subscriptions.
//
// An attempt that may be repeated fails with kAborted and leaves its RestartReason in the statement's
// state. The table in statement_run.cc gives each reason its limit, and says how much of the statement
// must be undone. A run that cannot undo so much passes the failure on, to a run around it or to the
// restart of the whole transaction.
#pragma once

#include <absl/functional/function_ref.h>

#include <array>

#include "sql/context/state.h"

namespace quorate::sql {

class SessionContext;

class StatementRun {
 public:
  explicit StatementRun(SessionContext& session) : s_(session) {}
  virtual ~StatementRun() { release_savepoint(); }
  StatementRun(const StatementRun&) = delete;

  // Makes attempts until one succeeds, or fails for good.
  runtime::Task<Status> run();

  // --- these say what can be undone ---
  // Notes the state of the session that undoing goes back to.
  void mark();
  // The statement, at READ COMMITTED, from now on. It keeps its locks and gets a new snapshot.
  void allow_new_snapshot();
  void forbid_new_snapshot() { renewable_ = TxnId(); }
  // The writes of the present attempt, which has a mark. The session must have a transaction.
  void set_savepoint();
  void release_savepoint();

 protected:
  virtual runtime::Task<Status> attempt() = 0;
  // Sees the outcome of each attempt first.
  virtual Status judge(Status outcome) { return outcome; }
  // Drops what the attempt has made and given. False: some of its output has left for good.
  virtual bool take_back() { return true; }
  // Ok: the next attempt has a plan for the present catalog.
  virtual runtime::Task<Status> plan_again(Status failure) { co_return failure; }
  // Ok: the next attempt has a new transaction.
  virtual runtime::Task<Status> restart_transaction(Status failure) { co_return failure; }

  bool has_irreversible_effects() const;
  // Those on settings, notifications, advisory locks and the like.
  void undo_effects();

  SessionContext& s_;

 private:
  struct Mark {
    size_t settings = 0, warnings = 0;
    Participants::Marks participants = {};
    DeferredChecks::Mark deferred = {};
    // These can't be undone.
    uint64_t irreversible_calls = 0;
    size_t schema_changes = 0, cursors = 0;
  };
  static constexpr size_t kReasons = static_cast<size_t>(RestartReason::kFurtherPartition) + 1;

  Mark present() const;
  runtime::Task<Status> start_over(Status failure);
  bool can_undo() const;
  bool renew_snapshot(const Status& failure);
  bool roll_back_to_savepoint();
  void undo_statement();

  Mark mark_;
  TxnId renewable_;  // the transaction whose snapshot may be renewed
  std::optional<uint64_t> savepoint_;
  std::array<int, kReasons> restarts_ = {};
};

// A run whose steps are functions, which must outlive it. Without `plan_again`, each attempt makes its
// own plan.
class RepeatedSteps final : public StatementRun {
 public:
  using Step = absl::FunctionRef<runtime::Task<Status>()>;
  RepeatedSteps(SessionContext& session, Step attempt, std::optional<Step> plan_again = {})
      : StatementRun(session), attempt_(attempt), plan_again_(plan_again) {}

 private:
  runtime::Task<Status> attempt() override { return attempt_(); }
  runtime::Task<Status> plan_again(Status /*failure*/) override {
    return plan_again_ ? (*plan_again_)() : StatementRun::plan_again(Status());
  }

  const Step attempt_;
  const std::optional<Step> plan_again_;
};

// An execution that starts over by itself at READ COMMITTED, while no row has left it for good.
std::unique_ptr<Execution> make_restarting_execution(SessionContext& session, PlanRef plan,
                                                     ExecContext& context);

}  // namespace quorate::sql
