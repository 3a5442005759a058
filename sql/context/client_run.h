// A client's statement that has a plan. It sends the rows to the client's ResultSink and commits an
// implicit transaction. While the client has seen nothing, the whole transaction can start over.
#pragma once

#include "sql/context/plan_runner.h"
#include "sql/context/statement_run.h"

namespace quorate::sql {

class ClientRun final : public StatementRun {
 public:
  // See PlanRunner::run_plan().
  ClientRun(SessionContext& session, Invocation* r, PlanReader* reader);
  ~ClientRun() override;

  uint64_t rows() const { return rows_; }

 private:
  // Where the row of a write may come from, besides the leaseholder's storage.
  enum class Guess : uint8_t { kNone, kProposal, kProposalOrReplica };

  runtime::Task<Status> attempt() override;
  Status judge(Status outcome) override;
  bool take_back() override;
  runtime::Task<Status> plan_again(Status failure) override;
  runtime::Task<Status> restart_transaction(Status failure) override;

  void begin_attempt();
  runtime::Task<Result<std::unique_ptr<Execution>>> delegate();
  runtime::Task<Status> lock_partitions();
  Guess allowed_guess();
  void begin_statement();
  runtime::Task<Status> give_rows(Execution* execution, ExecContext* exec);
  bool may_end_uncertainty() const;
  bool may_restart_transaction() const;
  runtime::Task<Status> renew_transaction(Status failure);
  runtime::Task<Status> follow_catalog(Status failure);

  Invocation& r_;
  PlanReader* const reader_;
  // The sink's marks before the statement, and between the RowDescription and the first row.
  uint64_t output_mark_, rows_mark_;
  PlanRef described_;  // set once the client has received its RowDescription
  uint64_t rows_ = 0;
  int transactions_ = 0;  // that have been given up
  Guess guess_ = Guess::kNone;
  bool commits_ = false;  // the present attempt has come to its commit
};

}  // namespace quorate::sql
