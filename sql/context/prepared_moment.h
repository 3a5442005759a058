// The moment at which a prepared statement reads. AS OF SYSTEM TIME or quorate.max_staleness gives it
// anew for each execution, and the plan is made by the catalog of that moment.
#pragma once

#include <span>

#include "sql/context/state.h"

namespace quorate::sql {

class SessionContext;

// Preparer::current() for an execution. `alone`: outside a block, its transaction ends with it.
runtime::Task<Result<StatementRef>> current_to_run(SessionContext* session,
                                                   PreparedStatement* prepared,
                                                   std::span<const Datum> params, bool alone);

// For Parse, Describe and PREPARE, which must leave the transaction no moment.
class TrialMoment {
 public:
  explicit TrialMoment(SessionContext& session);
  ~TrialMoment() { undo(); }
  TrialMoment(const TrialMoment&) = delete;

  // Preparer::current(). By today's catalog if the moment is not known yet, or if it fails there.
  runtime::Task<Result<StatementRef>> current(PreparedStatement* prepared,
                                              std::span<const Datum> params = {});

 private:
  runtime::Task<Result<StatementRef>> current_in_past(PreparedStatement* prepared,
                                                      std::span<const Datum> params);
  void undo();

  SessionContext& s_;
  TransactionModes before_;
};

}  // namespace quorate::sql
